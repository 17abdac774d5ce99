// The answers to the requests of etcd's API (request.h).

#ifndef DISTDB_CORE_ETCD_ANSWER_H_
#define DISTDB_CORE_ETCD_ANSWER_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/etcd/range.h"
#include "core/store/lineage.h"

namespace distdb::etcd {

struct KeyValue {
  std::string key;
  std::string value;
  Lineage lineage;

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(key, value, lineage);
  }
};

struct RangeAnswer {
  std::vector<KeyValue> kvs;
  bool more = false;
  int64_t count = 0;
  bool is_deferred = false;  // Then the rest is not set: see Answer::deferred.

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(kvs, more, count, is_deferred);
  }
};

struct PutAnswer {
  std::optional<KeyValue> previous;
  bool is_deferred =
      false;  // Then `previous` is not set: see Answer::deferred.

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(previous, is_deferred);
  }
};

struct DeleteAnswer {
  int64_t deleted = 0;
  std::vector<KeyValue> previous;
  bool is_deferred = false;  // Then `previous` is empty: see Answer::deferred.

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(deleted, previous, is_deferred);
  }
};

struct OperationAnswer;

struct TxnAnswer {
  bool succeeded = false;
  std::vector<OperationAnswer> responses;

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(succeeded, responses);
  }
};

struct OperationAnswer {
  Revision revision = 0;
  std::variant<RangeAnswer, PutAnswer, DeleteAnswer, TxnAnswer> is;

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(revision, is);
  }
};

struct LeaseAnswer {
  int64_t id = 0;
  int64_t ttl = 0;

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(id, ttl);
  }
};

// Nothing was done: a code of gRPC, and etcd's own words, which clients compare.
struct Refusal {
  uint8_t code = 0;
  std::string why;

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(code, why);
  }
  friend bool operator==(const Refusal&, const Refusal&) = default;
};

// A transaction can read a state between two of its writes, which no revision has. This is how a
// range in that state differs from the revision before the transaction.
struct Overlay {
  // The transaction had made so many changes in the MVCC history. Their keys are as it has left
  // them in the end, since a valid transaction changes no key twice.
  uint64_t changes = 0;
  int64_t count = 0;  // All keys of the range.

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(changes, count);
  }
};

struct DeferredRange : Range {
  std::optional<Overlay> overlay = {};

  template <typename Archive>
  void Fields(Archive& archive) {
    Range::Fields(archive);
    archive(overlay);
  }
};

struct Answer {
  Revision revision = 0;  // Of the store, after it.
  struct Done {
    template <typename Archive>
    void Fields(Archive&) {}
  };
  std::variant<Done, Refusal, TxnAnswer, PutAnswer, DeleteAnswer, LeaseAnswer>
      is;
  // What is too large to copy at once: for each deferred answer in it, in their order, the range
  // that has its keys in the MVCC history.
  std::vector<DeferredRange> deferred = {};

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(revision, is, deferred);
  }
};

// Calls `visit` with each answer in `is` that is deferred, in their order.
template <typename Variant, typename Visit>
void ForEachDeferred(Variant& is, Visit visit) {
  std::visit(
      [&](auto& each) {
        if constexpr (requires { each.responses; }) {
          for (auto& response : each.responses)
            ForEachDeferred(response.is, visit);
        } else if constexpr (requires { each.is_deferred; }) {
          if (each.is_deferred) visit(each);
        }
      },
      is);
}
inline std::vector<KeyValue>& KeysOf(RangeAnswer& range) { return range.kvs; }
inline std::vector<KeyValue>& KeysOf(DeleteAnswer& deletion) {
  return deletion.previous;
}
// Gives a deferred answer its next key.
void AddKey(auto& answer, KeyValue kv) {
  KeysOf(answer).push_back(std::move(kv));
}
inline void AddKey(PutAnswer& put, KeyValue kv) {
  put.previous = std::move(kv);
}

}  // namespace distdb::etcd

#endif  // DISTDB_CORE_ETCD_ANSWER_H_
