// EtcdGuarantees: holds what clients of the etcd service see to etcd's guarantees.
//
// The reference is the plain model (plain_revisions.h) over the committed log. Each
// response names its revision, so linearizability needs no search and skips no key.
// The response must be that of its revision, and that revision no older than any
// that a client had seen before the request. A write's must be newer.
//
// Of a node without an MVCC history, it checks only that none answers a linearizable
// request once clients have seen the history.

#ifndef DISTDB_SIM_CHECKERS_ETCD_GUARANTEES_H_
#define DISTDB_SIM_CHECKERS_ETCD_GUARANTEES_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/base/types.h"
#include "core/effects.h"
#include "core/etcd/account.h"
#include "core/service/messages.h"
#include "sim/checkers/reference_store.h"
#include "sim/observe/verdict.h"

namespace distdb::sim {

class EtcdGuarantees {
 public:
  // A probe may take 7 s, twice in a row, and the service then waits 3 s more.
  static constexpr Duration kStallMax = 21 * kSecond;

  // A request in progress. Each value is put by one request only.
  struct Call {
    NodeId node;
    service::Request request;
    bool is_intruder = false;  // Its user lacks a right that it needs.
    bool is_local = false;     // Serializable, at a node that has a history.
    bool is_permitted =
        false;  // Its user has just the rights that it needs, or more.
    // Of a replicated user whose permission has been acknowledged. An intruder has then lost the
    // permission, or if it has a token, the password.
    etcd::Account account;
    Time sent_at;
    Duration timeout = 0;
    Revision floor = 0;  // The latest that any client had seen by then.
    Revision compacted =
        0;  // The latest compaction that was acknowledged by then.
    std::string witness;  // The operation that saw it, as a line of a verdict.
  };
  static bool IsSerializable(const service::Request& request);
  // A watch, across its connections.
  struct Watch {
    NodeId node;
    service::CreateWatch request;
    Revision next = 0;  // Where it would resume. 0: it is not created yet.
    std::vector<service::WatchEvent>
        fragments;  // Of the connection's next response.
  };

  // `trusts_time`: whether EtcdLeases is checked. Today a Byzantine leader, or a
  // clock that steps, can shorten a lease.
  EtcdGuarantees(Verdict* verdict, bool trusts_time)
      : verdict_(*verdict), trusts_time_(trusts_time) {}

  // Of any replica, before its service hears of it.
  void Deliver(Time at, const Delivery& delivery);
  // The same for an entry that the caller has decoded. It must be a new one.
  void Deliver(Time at, uint64_t position, const PlainBatch& batch);
  const ReferenceStore& log() const { return log_; }

  void Begin(Call& call);
  // `has_history`: whether the node had an MVCC history as it answered.
  void Complete(Time at, const Call& call, const service::Response& response,
                bool has_history);
  void Fail(Time at, const Call& call, const absl::Status& status);
  // The node has run for all of the call's timeout, and has not answered.
  void Abandon(Time at, const Call& call);
  // Also advances the watch.
  void Receive(Time at, Watch& watch, const service::Response& response);
  // The node has kept a watch that requires a leader since `since`, and is at `revision`.
  void CheckStall(Time at, NodeId node, Time since, Revision revision);

  void NoteGrants() { has_grants_ = true; }

  Revision floor() const { return floor_; }
  void Report(Property property, Time at, NodeId node, const std::string& what);

 private:
  struct Lease {
    NodeId node;  // That has renewed it last.
    Time promised_until;
    Time ended_at = kNever;
    Revision ended_after = 0;
    bool may_be_revoked = false;
  };

  struct Mismatch {
    std::string what;  // Empty: the response is right.
    std::string key;
    Revision revision = 0;      // At which the log contradicts the response.
    std::string expected = {};  // Further lines of the verdict.
  };

  // The last write of `key` up to `revision`, as a line of a verdict.
  std::string LastWrite(const std::string& key, Revision revision);
  Mismatch Compare(const Call& call, const service::Response& response);
  Mismatch CompareKv(const etcd::Request& request,
                     const service::Response& response, Revision floor);
  Mismatch CompareHash(const service::KvHash& hash);
  void CheckRefusedRead(Time at, const Call& call, const absl::Status& status);
  // What the watch should get up to `last`, and what it has got, as texts.
  std::string Expected(const Watch& watch, Revision last);
  std::string Got(const Watch& watch);
  void CheckIntruder(Time at, const Call& call, Revision revision);
  void CheckLease(Time at, int64_t id);
  const std::vector<PlainRevisions::Event>& EventsAt(Revision revision);

  Verdict& verdict_;
  const bool trusts_time_;
  bool has_grants_ = false;  // At some node.
  ReferenceStore log_;
  Revision floor_ = 0;
  Revision compacted_ = 0;
  std::string witness_;
  std::map<std::pair<Revision, Revision>, uint32_t>
      hashes_;  // By compaction and revision.
  std::map<Revision, Time> committed_at_;
  std::map<int64_t, Lease> leases_;
  // With the node that was asked, since a Byzantine one may copy a put and propose it as its own.
  using OwnValue = std::pair<NodeId, std::string>;
  std::map<OwnValue, std::string> refused_values_;  // With their lines.
  std::map<OwnValue, Revision> written_values_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_ETCD_GUARANTEES_H_
