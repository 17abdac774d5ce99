#include "node/etcd/admin.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/service/messages.h"
#include "core/store/store.h"

namespace distdb {
namespace {

namespace pb = etcdserverpb;

// Whether a URL that a peer has reported can be passed on.
bool IsPlainUrl(absl::string_view url) {
  return !url.empty() && std::all_of(url.begin(), url.end(), [](char letter) {
    return letter > ' ' && letter <= '~' && letter != '"' && letter != '\\';
  });
}

constexpr absl::string_view kNoMember = "etcdserver: member not found";

// Null: it is none.
const EtcdStatus::Member* MemberOf(const EtcdStatus& status, uint64_t id) {
  for (const EtcdStatus::Member& member : status.members) {
    if (member.id == id) return &member;
  }
  return nullptr;
}

template <typename Response>
void AddMembers(const EtcdStatus& status, Response& response) {
  for (const EtcdStatus::Member& member : status.members) {
    pb::Member& one = *response.add_members();
    one.set_id(member.id);
    // Clients know by the empty name that it has not started.
    if (!member.is_expected) one.set_name(absl::StrCat("node ", member.id));
    one.set_islearner(member.is_learner);
    if (IsPlainUrl(member.url)) one.add_clienturls(member.url);
  }
}

}  // namespace

void EtcdAdmin::Handle(const User* user, EtcdMessage& request,
                       EtcdMessage& response, const Done& done) {
  const Done with_members = [this, &response, done](absl::Status status) {
    if (auto* r = MessageAs<pb::MemberListResponse>(response))
      AddMembers(options_.status(), *r);
    if (auto* r = MessageAs<pb::MemberRemoveResponse>(response))
      AddMembers(options_.status(), *r);
    if (auto* r = MessageAs<pb::MemberPromoteResponse>(response))
      AddMembers(options_.status(), *r);
    done(std::move(status));
  };
  if (auto* status = MessageAs<pb::StatusResponse>(response)) {
    Status(*status);
    return done(absl::OkStatus());
  }
  auto* const alarm = MessageAs<pb::AlarmRequest>(request);
  const bool defragments = MessageAs<pb::DefragmentRequest>(request) != nullptr;
  // As in etcd. Every user of a configuration file may make these calls.
  if (user != nullptr && user->ranges.has_value() &&
      (defragments ||
       (alarm != nullptr && alarm->action() != pb::AlarmRequest::GET)))
    return done(service::PermissionDenied());
  if (alarm != nullptr)
    return done(Alarm(*alarm, dynamic_cast<pb::AlarmResponse&>(response)));
  // Snapshots defragment the log all the time.
  if (defragments) return done(absl::OkStatus());
  if (MessageAs<pb::MemberListRequest>(request) != nullptr)
    return with_members(absl::OkStatus());
  if (!HasUnrestricted(user, kAllRights))
    return done(service::PermissionDenied());
  if (!options_.backend->replica().HasLog()) {
    return done(absl::UnimplementedError(
        "this mode has no leader and a fixed membership; in modes raft and "
        "ordered, use `distdb members`"));
  }
  if (auto* remove = MessageAs<pb::MemberRemoveRequest>(request))
    return Remove(remove->id(), with_members);
  if (auto* promote = MessageAs<pb::MemberPromoteRequest>(request))
    return Promote(promote->id(), with_members);
  if (auto* move = MessageAs<pb::MoveLeaderRequest>(request))
    return MoveLeader(move->targetid(), done);
  done(absl::UnimplementedError(
      "a new member needs a key: use `distdb members add`, which generates "
      "one. The node is a learner until it has caught up, or permanently with "
      "--observer"));
}

void EtcdAdmin::Status(pb::StatusResponse& response) const {
  const EtcdStatus status = options_.status();
  response.set_version(std::string(kEtcdVersion));
  response.set_dbsize(static_cast<int64_t>(status.bytes));
  response.set_dbsizeinuse(
      response.dbsize());  // There is nothing to defragment.
  response.set_dbsizequota(static_cast<int64_t>(status.quota));
  response.set_leader(status.leader);
  response.set_raftterm(status.term);
  response.set_raftindex(static_cast<uint64_t>(response.header().revision()));
  response.set_raftappliedindex(response.raftindex());
  const EtcdStatus::Member* const own = MemberOf(status, options_.member);
  response.set_islearner(own != nullptr && own->is_learner);
  if (status.leader == 0 && options_.backend->replica().HasLog())
    response.add_errors("etcdserver: no leader");
  if (status.full_member != 0)
    response.add_errors(
        absl::StrCat("memberID:", status.full_member, " alarm:NOSPACE "));
}

absl::Status EtcdAdmin::Alarm(const pb::AlarmRequest& request,
                              pb::AlarmResponse& response) const {
  if (request.action() == pb::AlarmRequest::ACTIVATE)
    return absl::UnimplementedError(
        "alarms cannot be activated manually; see GET /status");
  const uint64_t member = options_.status().full_member;
  if (member == 0 || request.alarm() == pb::CORRUPT) return absl::OkStatus();
  pb::AlarmMember& alarm = *response.add_alarms();
  alarm.set_memberid(member);
  alarm.set_alarm(pb::NOSPACE);
  if (request.action() == pb::AlarmRequest::DEACTIVATE) options_.disarm();
  return absl::OkStatus();
}

void EtcdAdmin::Change(const std::vector<std::string>& words,
                       const std::function<bool(const EtcdStatus&)>& is_done,
                       const Done& done) {
  if (!words.empty()) {
    const absl::StatusOr<std::string> asked =
        options_.backend->ChangeMembers(words);
    if (!asked.ok()) return done(asked.status());
    if (words[0] == "LEAD" && *asked != "OK") {
      return done(absl::UnimplementedError(
          absl::StrCat("in this mode the operator must send a leadership "
                       "transfer to each node: use `distdb lead ",
                       words[1], "`")));
    }
    if (*asked != "OK") {
      return done(absl::UnimplementedError(
          absl::StrCat("in this mode the operator must sign each membership "
                       "change: use `distdb members ",
                       absl::AsciiStrToLower(words[0]), " ", words[1], "`")));
    }
  }
  options_.await(
      [this, words, is_done, looks = 0]() mutable {
        if (is_done(options_.status())) return true;
        // A leader that is to go hands over first. The next one is asked again.
        constexpr int kLooks = 50;
        if (!words.empty() && ++looks % kLooks == 0) {
          options_.backend->ChangeMembers(words).IgnoreError();
        }
        return false;
      },
      [done](bool is_over) {
        // The change has been proposed, and may still commit.
        done(is_over ? absl::OkStatus()
                     : absl::DeadlineExceededError(
                           "etcdserver: request timed out"));
      });
}

void EtcdAdmin::Remove(uint64_t node, const Done& done) {
  const auto is_gone = [node](const EtcdStatus& status) {
    return MemberOf(status, node) == nullptr;
  };
  // A client that retries knows by this text that the member is gone.
  if (is_gone(options_.status())) return done(absl::NotFoundError(kNoMember));
  Change({"REMOVE", absl::StrCat(node), "YES"}, is_gone, done);
}

void EtcdAdmin::Promote(uint64_t node, const Done& done) {
  const EtcdStatus now = options_.status();
  const EtcdStatus::Member* const asked = MemberOf(now, node);
  if (asked == nullptr) return done(absl::NotFoundError(kNoMember));
  if (asked->observes) {
    return done(absl::FailedPreconditionError(absl::StrCat(
        "node ", node,
        " is an observer, and cannot be promoted: use `distdb members remove ",
        node, "`, and then `distdb members add`")));
  }
  if (asked->is_expected) {
    return done(absl::FailedPreconditionError(
        "etcdserver: can only promote a learner member which "
        "is in sync with leader"));
  }
  // A learner is promoted automatically once it has caught up.
  const auto is_voter = [node](const EtcdStatus& status) {
    const EtcdStatus::Member* const member = MemberOf(status, node);
    return member != nullptr && !member->is_learner;
  };
  Change({}, is_voter, done);
}

void EtcdAdmin::MoveLeader(uint64_t node, const Done& done) {
  if (MemberOf(options_.status(), node) == nullptr)
    return done(
        absl::FailedPreconditionError("etcdserver: bad leader transferee"));
  const auto leads = [node](const EtcdStatus& status) {
    return status.leader == node;
  };
  Change({"LEAD", absl::StrCat(node)}, leads, done);
}

}  // namespace distdb
