#include "node/sim/watch_log.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "node/etcd/rpc.pb.h"

namespace distdb::node_sim {

void WatchLog::Follow(EtcdConnection& etcd, int64_t& next_revision) {
  constexpr Duration kSilenceMax = 4 * kSecond;
  etcdserverpb::WatchRequest request;
  etcdserverpb::WatchCreateRequest& create = *request.mutable_create_request();
  create.set_key("k");
  create.set_range_end("l");
  create.set_start_revision(next_revision);
  create.set_progress_notify(true);
  etcdserverpb::WatchResponse response;
  if (!etcd.Open("watch", request).ok() ||
      !etcd.Next(&response, kSilenceMax).ok() || response.canceled())
    return;
  if (next_revision == 0) next_revision = response.header().revision() + 1;
  Stretch& stretch =
      stretches_.emplace_back(Stretch{next_revision, next_revision - 1});
  while (etcd.Next(&response, kSilenceMax).ok()) {
    if (response.canceled()) {
      next_revision = response.compact_revision();
      return;
    }
    for (const etcdserverpb::Event& event : response.events()) {
      const Change change(event.kv().mod_revision(), event.kv().key());
      story_.Expect(
          Property::kEtcdWatches,
          change.first >= std::max(next_revision, stretch.last) &&
              stretch.events.emplace(change, event.kv().value()).second,
          absl::StrCat("a watch got an event twice or out of order: revision ",
                       change.first));
      stretch.last = change.first;
    }
    if (response.events().empty())
      stretch.last = std::max(stretch.last, response.header().revision());
    next_revision = stretch.last + 1;
  }
}

void WatchLog::Check() const {
  std::map<Change, std::string> known = puts_;
  for (const Stretch& stretch : stretches_)
    known.insert(stretch.events.begin(), stretch.events.end());
  for (const Stretch& stretch : stretches_) {
    for (const auto& [change, value] : known) {
      if (change.first < stretch.first || change.first > stretch.last) continue;
      const auto event = stretch.events.find(change);
      story_.Expect(
          Property::kEtcdWatches,
          event != stretch.events.end() && event->second == value,
          absl::StrCat("a watch missed a change, or got another value: ",
                       change.second, " at revision ", change.first));
    }
  }
}

}  // namespace distdb::node_sim
