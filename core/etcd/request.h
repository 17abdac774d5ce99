// What etcd's v3 API asks of the store, with etcd's names.
//
// A request that may write goes through the log as one operation of a transaction
// (OperationKind::kEtcd), and is carried out by apply.h. What only reads is asked of a
// store at once (read.h).
//
// Whoever makes a request has checked what depends on it alone: keys and their sizes, how
// many operations there are, and that no key is written twice.

#ifndef DISTDB_CORE_ETCD_REQUEST_H_
#define DISTDB_CORE_ETCD_REQUEST_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/fields.h"
#include "core/etcd/answer.h"
#include "core/etcd/range.h"
#include "core/store/auth_table.h"
#include "core/store/lineage.h"

namespace distdb::etcd {

struct Put {
  std::string key;
  std::string value;
  int64_t lease = 0;
  bool prev_kv = false;
  bool ignore_value = false;
  bool ignore_lease = false;
  absl::string_view in_place;  // DecodeInPlace sets this, and not `value`.

  absl::string_view bytes() const {
    return in_place.empty() ? value : in_place;
  }

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(key);
    FieldInPlace(archive, value, in_place);
    archive(lease, prev_kv, ignore_value, ignore_lease);
  }
};

struct DeleteRange {
  KeyRange keys;
  bool prev_kv = false;

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(keys, prev_kv);
  }
};

struct Compare {
  enum class Result : uint8_t { kEqual, kGreater, kLess, kNotEqual };
  enum class Target : uint8_t { kVersion, kCreate, kMod, kValue, kLease };

  KeyRange keys;
  Result result = Result::kEqual;
  Target target = Target::kVersion;
  int64_t number = 0;
  std::string value;

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(keys, result, target, number, value);
  }
};

struct Operation;

struct Txn {
  std::vector<Compare> compares;
  std::vector<Operation> success;
  std::vector<Operation> failure;

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(compares, success, failure);
  }
};

struct Operation {
  std::variant<Range, Put, DeleteRange, Txn> is;

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(is);
  }
};

// All before `revision` is forgotten.
struct Compact {
  int64_t revision = 0;

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(revision);
  }
};

struct LeaseGrant {
  int64_t id = 0;
  int64_t ttl = 0;  // In seconds.

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(id, ttl);
  }
};

struct LeaseRevoke {
  int64_t id = 0;

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(id);
  }
};

struct LeaseKeepAlive {
  int64_t id = 0;

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(id);
  }
};

// Those whose time is over.
struct EndLeases {
  template <typename Archive>
  void Fields(Archive&) {}
};

// There is a new leader: those that are nearly over live on for so long, so that they can be
// kept alive.
struct ExtendLeases {
  int64_t ms = 0;

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(ms);
  }
};

// From now on there is a history.
struct Begin {
  template <typename Archive>
  void Fields(Archive&) {}
};

// Part of a backup. Keys are created again, as often written as they were.
struct Restore {
  struct Key {
    std::string key;
    std::string value;
    int64_t lease = 0;
    Revision create_revision = 0;  // 0: it is created now.
    uint64_t version = 1;
    absl::string_view in_place;  // As in Put.

    absl::string_view bytes() const {
      return in_place.empty() ? value : in_place;
    }

    template <typename Archive>
    void Fields(Archive& archive) {
      archive(key);
      FieldInPlace(archive, value, in_place);
      archive(lease, create_revision, version);
    }
  };
  // The store is at this one or a later one from now on. 0: it stays where it is.
  Revision revision = 0;
  std::vector<LeaseGrant> leases;  // Those that are there stay as they are.
  std::vector<Key> keys;

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(revision, leases, keys);
  }
};

// As Begin. But if the store is empty, the history starts at revision 1.
struct BeginAtOne {
  template <typename Archive>
  void Fields(Archive&) {}
};

// A request of a user who may not write all keys. It is refused unless each key
// that `leases` have when it is applied matches one of `patterns`.
struct Restricted {
  std::vector<int64_t> leases;
  std::vector<std::string> patterns;  // See core/store/glob.h.
  std::variant<Txn, Put, LeaseRevoke> is;

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(leases, patterns, is);
  }
};

// Changes the history's retention (core/store/history_retention.h).
struct Retain {
  std::optional<uint64_t> bytes;  // 0: follow the members' memory again.
  std::optional<uint32_t> seconds;
  // A node proposes it by itself. It does not replace an operator's limit.
  bool is_default = false;

  void Fields(auto& archive) { archive(bytes, seconds, is_default); }
};

// Changes users and roles. Unlike other requests it is not atomic: it stops at the first change
// that is refused. Only a restore sends several.
struct ChangeAuth {
  std::vector<AuthChange> changes;
  bool overwrites = false;  // See AuthTable::Apply.

  void Fields(auto& archive) { archive(changes, overwrites); }
};

// As Restore, but each key also keeps its mod_revision. No read or watch could make sense of
// such a write, so it compacts the history.
struct Import {
  Restore restore;
  std::vector<Revision> mod_revisions;  // One for each key.

  void Fields(auto& archive) { archive(restore, mod_revisions); }
};

// An endpoint frees history that has filled its memory. Unlike Compact it needs no more than a
// grant, and no client can send it. A later revision than the current one skips just one, which
// also frees what the last write has deleted.
struct Trim {
  Revision revision = 0;

  void Fields(auto& archive) { archive(revision); }
};

// A step of a restore into an empty store (core/store/restore_state.h). It counts only as the first
// operation of a transaction, whose other operations are skipped unless it takes effect.
struct RestoreStep {
  enum class Kind : uint8_t {
    // These two remove the leases and users of an unfinished restore, and a kFlush that follows
    // them removes its keys.
    kBegin,
    kAbandon,  // It needs no ID.
    kContinue,
    kFinish,  // Applies `last_changes`, and starts the TTLs of all leases.
  };

  Kind kind = Kind::kContinue;
  uint64_t id = 0;  // Random.
  std::vector<AuthChange> last_changes;
  // For kBegin: it also removes the users and roles, unless authentication is enabled. Anybody may
  // have added them, and they would get access to the restored data.
  bool clears_users = false;

  void Fields(auto& archive) { archive(kind, id, last_changes, clears_users); }
};

using Request = std::variant<Txn, Put, DeleteRange, Compact, LeaseGrant,
                             LeaseRevoke, LeaseKeepAlive, EndLeases, Begin,
                             Restore, ExtendLeases, BeginAtOne, Restricted,
                             Retain, ChangeAuth, Import, Trim, RestoreStep>;

}  // namespace distdb::etcd

#endif  // DISTDB_CORE_ETCD_REQUEST_H_
