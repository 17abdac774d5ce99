// The answers to the requests of etcd's API (request.h).

#ifndef DISTDB_CORE_ETCD_ANSWER_H_
#define DISTDB_CORE_ETCD_ANSWER_H_

#include <cstdint>
#include <optional>
#include <string>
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

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(previous);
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
  std::vector<Range> deferred = {};

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(revision, is, deferred);
  }
};

// Calls `visit` with each RangeAnswer and DeleteAnswer in `is` that is deferred, in their order.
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

}  // namespace distdb::etcd

#endif  // DISTDB_CORE_ETCD_ANSWER_H_
