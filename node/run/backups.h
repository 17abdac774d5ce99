// Backups: the backups that clients are reading from this node, page by page.
//
// Without a quorum, a backup also includes the UnconfirmedTail.

#ifndef DISTDB_NODE_RUN_BACKUPS_H_
#define DISTDB_NODE_RUN_BACKUPS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/types.h"
#include "core/effects.h"
#include "core/service/stall.h"
#include "core/store/store.h"
#include "net/event_loop.h"
#include "node/api/backend.h"
#include "node/backup/attestation.h"
#include "node/backup/session.h"
#include "node/config/config.h"
#include "node/logging/narrator.h"
#include "node/run/local_replica.h"
#include "node/run/member_links.h"
#include "node/run/request_gate.h"
#include "node/run/unconfirmed_tail.h"
#include "node/run/user_directory.h"

namespace distdb {

class Backups {
 public:
  // All arguments outlive this object.
  Backups(const NodeConfig& config, const LocalReplica& local,
          const RequestGate& gate, const UnconfirmedTail& tail,
          const MemberLinks& members, const UserDirectory& users,
          const EventLoop& loop, Narrator* narrator)
      : config_(config),
        local_(local),
        gate_(gate),
        tail_(tail),
        members_(members),
        users_(users),
        loop_(loop),
        narrator_(*narrator) {}

  void set_stall_time(Duration time) { stall_time_ = time; }

  // See Backend::Backup.
  absl::StatusOr<BackupPage> NextPage(const Store& store, uint64_t session,
                                      BackupDetail detail,
                                      OnDamage on_damage = OnDamage::kFail);

  std::vector<Value> NextValues(const Store& store, uint64_t session) const;

  std::string SignatureOf(uint64_t session) const {
    return signatures_.contains(session) ? signatures_.at(session) : "";
  }

  void NoteDelivered(const Delivery& delivery);
  void NoteStateTransfer();

 private:
  // Fails unless the client was checked against the users of that copy.
  absl::StatusOr<Store> CopyWithTail(const Store& store) const;
  // For one more backup. If all slots are taken, it ends one whose client has stalled.
  absl::Status MakeRoom();
  // As entries of a page.
  std::string LocalUsers() const;

  struct RunningBackup {
    std::unique_ptr<Store> copy;  // Null if it reads the live store.
    std::unique_ptr<BackupSession> session;
    Time read_at;
    std::optional<PagesDigest> pages;  // Set if it will be signed.
  };

  const NodeConfig& config_;
  const LocalReplica& local_;
  const RequestGate& gate_;
  const UnconfirmedTail& tail_;
  const MemberLinks& members_;
  const UserDirectory& users_;
  const EventLoop& loop_;
  Narrator& narrator_;
  std::map<uint64_t, RunningBackup> backups_;
  std::map<uint64_t, std::string> signatures_;
  Duration stall_time_ = service::kStallTime;
  uint64_t backup_number_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_BACKUPS_H_
