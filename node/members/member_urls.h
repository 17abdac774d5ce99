// MemberUrls: where each peer serves etcd's API, remembered across restarts.
//
// `etcdctl endpoint health --cluster` skips a member without a URL, and would call a
// cluster healthy while that member is down.

#ifndef DISTDB_NODE_MEMBERS_MEMBER_URLS_H_
#define DISTDB_NODE_MEMBERS_MEMBER_URLS_H_

#include <string>
#include <vector>

#include "core/base/types.h"
#include "node/config/config.h"
#include "node/members/background_saver.h"
#include "node/members/members_file.h"

namespace distdb {

class MemberUrls {
 public:
  // Both outlive it. `config` names the current members.
  MemberUrls(const NodeConfig* config, EventLoop* loop)
      : config_(*config),
        known_(ReadMemberUrls(*config)),
        saver_(loop, kSecond / 2, [this] {
          return [copy = config_, known = known_] {
            return WriteMemberUrls(copy, known);
          };
        }) {}

  // Empty if it is unknown, or another machine has taken the member's place.
  std::string Of(NodeId peer) const {
    const Member* const member = FindMemberOrNull(config_, peer.value() + 1);
    for (const Member& each : known_) {
      if (member != nullptr && each.id() == member->id() &&
          each.public_key() == member->public_key())
        return each.client_address();
    }
    return "";
  }

  void Hear(NodeId peer, const std::string& url) {
    const Member* const member = FindMemberOrNull(config_, peer.value() + 1);
    if (member == nullptr || url == Of(peer)) return;
    std::erase_if(
        known_, [&](const Member& each) { return each.id() == member->id(); });
    known_.emplace_back(*member).set_client_address(url);
    saver_.NoteChange();
  }

 private:
  const NodeConfig& config_;
  std::vector<Member> known_;
  BackgroundSaver saver_;  // After what it saves.
};

}  // namespace distdb

#endif  // DISTDB_NODE_MEMBERS_MEMBER_URLS_H_
