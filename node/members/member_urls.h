// MemberUrls: where each peer serves etcd's API, remembered across restarts.
//
// `etcdctl endpoint health --cluster` skips a member without a URL, and would call a
// cluster healthy while that member is down.

#ifndef DISTDB_NODE_MEMBERS_MEMBER_URLS_H_
#define DISTDB_NODE_MEMBERS_MEMBER_URLS_H_

#include <string>
#include <vector>

#include "core/types.h"
#include "node/config/config.h"
#include "node/members/members_file.h"

namespace distdb {

class MemberUrls {
 public:
  // `config` outlives it, and names the current members.
  explicit MemberUrls(const NodeConfig* config)
      : config_(*config), known_(ReadMemberUrls(*config)) {}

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

  // Peers report every second, and the file is written at most twice as often.
  void Hear(NodeId peer, const std::string& url, Time now) {
    const Member* const member = FindMemberOrNull(config_, peer.value() + 1);
    if (member != nullptr && url != Of(peer)) {
      std::erase_if(known_, [&](const Member& each) {
        return each.id() == member->id();
      });
      known_.emplace_back(*member).set_client_address(url);
      is_dirty_ = true;
    }
    if (!is_dirty_ || now < write_at_) return;
    write_at_ = now + kSecond / 2;
    is_dirty_ = !WriteMemberUrls(config_, known_).ok();
  }

 private:
  const NodeConfig& config_;
  std::vector<Member> known_;
  bool is_dirty_ = false;
  Time write_at_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_MEMBERS_MEMBER_URLS_H_
