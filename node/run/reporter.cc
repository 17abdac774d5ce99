#include "node/run/reporter.h"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/version.h"
#include "core/config.h"
#include "core/flow/quorum_gate.h"
#include "core/modes.h"
#include "core/protocol/fault.h"
#include "core/protocol/members.h"
#include "core/protocol/streams.h"
#include "core/replica.h"
#include "core/replica/health.h"
#include "core/service/health.h"
#include "core/store/store.h"
#include "net/event_loop.h"
#include "net/peer/peer_stats.h"
#include "net/tls/keys.h"
#include "node/config/config.h"
#include "node/redis/commands/history_commands.h"

namespace distdb {
namespace {

std::string ClientAddressOf(const NodeConfig& config, NodeId node) {
  const Member* const member = FindMemberOrNull(config, node.value() + 1);
  return member == nullptr ? "" : member->client_address();
}

}  // namespace

void Reporter::NoteIteration(const EventLoop& loop) {
  const Time now = EventLoop::ReadClock();
  iterations_.Add(loop.now(), now);
  bottleneck_.NoteIteration(
      {.began = loop.now(),
       .ended = now,
       .syncing_since = local_.driver().syncing_since(),
       .has_deferred_clients = loop.has_deferred_clients(),
       .has_backlog = admission_->IsOverloaded(now),
       .has_queued_writes = admission_->queued_writes() > 0});
}

NodeView Reporter::ViewWhileLoading() const {
  NodeView view;
  view.loading = local_.progress().Percent();
  view.self = NodeId(config_.node_id() - 1);
  view.mode = static_cast<Mode>(config_.mode());
  view.value_bytes_max = config_.value_bytes_max();
  view.uptime = EventLoop::ReadClock() - first_start_;
  view.clients = clients_->Stats();
  view.nodes_needed = RowOf(view.mode).nodes_needed(config_.members_size());
  view.secured = members_.keys() != nullptr;
  for (const NodeId node : MembersOf(config_)) {
    MemberView member;
    member.id = node;
    member.self = member.id == view.self;
    member.heard_of = false;
    if (member.self) member.release = Release();
    member.since = view.uptime;
    member.client_address =
        member.self ? ToString(own_.client)
                    : FindMember(config_, node.value() + 1).client_address();
    view.members.push_back(std::move(member));
  }
  return view;
}

NodeView Reporter::View() const {
  if (local_.is_starting()) return ViewWhileLoading();
  const Replica& replica = local_.replica();
  const Time now = EventLoop::ReadClock();
  NodeView view;
  view.self = replica.config().self;
  view.mode = replica.config().mode;
  view.unconfirmed_entries = tail_.CountEntries();
  view.is_half_restored =
      IsHalfRestored(replica.store(), FirstEntryFormat(replica.config()));
  view.entry_format = replica.EntryFormat();
  view.value_bytes_max = replica.config().value_bytes_max;
  view.now = now;
  view.uptime = now - first_start_;
  view.is_draining = request_gate_.drains_since().has_value();
  const Store::KeyCounts keys = replica.store().CountKeys();
  view.keys = keys.all;
  view.keys_expiring = keys.expiring;
  view.keys_expired = local_.driver().stats().expired;
  view.keys_deleted =
      replica.store().unsettled_entries().size() - replica.store().live_keys();
  if (view.keys_deleted > 1) {  // One always stays.
    view.deleted_held_by = replica.horizon().HeldUpBy(replica.replicator());
  }
  view.keys_corrected = replica.scrub().corrected();
  view.knows_time = replica.CheckKnowsTime().ok();
  view.expiries_ahead = replica.ExpiriesAhead();
  view.filling = replica.transfer().progress();
  view.log_bytes = local_.driver().log().bytes();
  view.log_segments = local_.driver().log().segments();
  view.log_reserve_bytes = local_.driver().log().reserve_bytes();
  view.log_damaged = std::max<size_t>(local_.log_care().damaged(),
                                      local_.driver().log().HasDamaged());
  view.values_damaged = local_.driver().log().values().damaged();
  view.fails_many_reads = local_.damaged_keys().DoManyReadsFail();
  view.log_read_time = local_.progress().reads.time;
  view.disk_free_bytes = local_.driver().log().free_bytes();
  view.driver = local_.driver().stats();
  view.cluster = stats_;
  view.writes_pending = local_.driver().writes_pending();
  view.bottleneck = bottleneck_.resource();
  view.writes_queued = admission_->queued_writes();
  view.writes_shed = admission_->refusals();
  view.write_window_bytes = admission_->window_bytes();
  view.iterations = iterations_;
  view.clients = clients_->Stats();
  view.commands_per_second = command_rate_.Look(now, view.clients.commands);
  view.bytes_in_per_second = input_rate_.Look(now, view.clients.bytes_in);
  view.bytes_out_per_second = output_rate_.Look(now, view.clients.bytes_out);
  if (etcd_ != nullptr) {
    view.etcd_requests = etcd_->Requests();
    view.clients.failed_sign_ins += etcd_->failed_sign_ins();
  }
  view.memory_used = local_.memory().used();
  view.memory_max = local_.memory().max();
  view.memory_tightest = local_.memory().Tightest();
  view.hazards = local_.FindHazards();
  view.timestamps_ahead = TimestampsAhead(replica);
  view.memory_bytes = replica.Memory().Total();
  if (const auto memory_bound = RowOf(view.mode).memory_bound) {
    view.memory_bytes_max = memory_bound(replica.config()).Total();
  }
  AddFaults(view);
  view.fails_reads = probe_ != nullptr && !probe_->serves();
  view.lacks_views = replica.replicator().LacksViews();
  if (replica.grants() != nullptr) {
    view.grants = *replica.grants();
    view.awaits_grant =
        !replica.Voters().Contains(view.self) && !replica.ServesData();
    for (const auto& [name, grant] : *view.grants)
      view.grants_used[name] = replica.store().BytesUsedBy(name);
  }
  if ((RowOf(view.mode).commands & kMayTransact) != 0) {
    const AuthTable& auth = replica.store().auth();
    view.replicated_users = view.grants.has_value() ? 0 : auth.users().size();
    view.auth_enabled = auth.is_enabled();
  }
  view.leadership = LeadershipOf(replica);
  const Health health =
      HealthOf(replica, peers_.Running().With(view.self), now);
  // Those that wait are up, but run only beside f + 1 voters that have the data.
  view.nodes_needed =
      std::max(health.needed, (peers_.waiting() & health.members).size() +
                                  local_.voters().liars + 1);
  view.awaited = AwaitedForVoteRecovery(replica, health.up);
  view.secured = members_.keys() != nullptr;
  view.certificate_ends = certificate_ends_;
  view.links = peers_.links().Totals();
  if (peers_.finder() != nullptr) {
    view.records = peers_.finder()->book().All().size();
    view.records_judged = peers_.finder()->book().counts();
  }
  if (MayMembersChange(config_)) {
    view.members_list = replica.replicator().AppliedMembers()->number;
    view.members_change = ChangeUnderWay(members_.View());
    view.is_leaving = members_.tracker().is_leaving();
    view.is_joining =
        !members_.tracker().is_leaving() && members_.tracker().IsJoining();
  }
  if (const Epochs* const epochs = members_.epochs()) {
    view.members_list = epochs->participant().configuration();
    view.members_change = epochs->DescribeChange();
    view.is_leaving = epochs->participant().IsRemoved();
    view.is_joining = epochs->participant().IsJoining();
    view.is_paused = epochs->participant().IsPaused() && !view.is_joining;
  }
  if ((health.members & health.lacking).Contains(view.self))
    view.refusal = std::string(replica.replicator().Admission().message());
  const membership::Founding& founding = local_.founding();
  view.founding = founding.state();
  if (founding.is_waiting()) view.refusal = kAwaitsFounding;
  if (local_.LacksFounders()) view.refusal = kAwaitsFounders;
  const NodeSet lacking = health.lacking | peers_.waiting();
  AddMembers(founding.may_have_lost_data() || local_.LacksFounders()
                 ? lacking.With(view.self)
                 : lacking,
             now, view);
  return view;
}

void Reporter::AddFaults(NodeView& view) const {
  const Replica& replica = local_.replica();
  view.charges = faults_.Charges();
  for (const NodeId node : NodeSet::FirstN(replica.config().nodes)) {
    const auto charge = view.charges.find(node);
    std::optional<FaultKind> recorded;
    if (charge != view.charges.end() &&
        charge->second.accusers.contains(view.self))
      recorded = charge->second.accusers.at(view.self);
    if (recorded.has_value() && !faults_.ProofAgainst(node).empty())
      view.proofs.Insert(node);
    for (const FaultKind kind : kAllFaultKinds) {
      // The replica's counts begin anew with each start.
      const uint64_t count = std::max<uint64_t>(
          replica.evidence().Count(node, kind), kind == recorded ? 1 : 0);
      if (count > 0) view.faults.push_back({node, kind, count});
    }
  }
}

void Reporter::AddMembers(NodeSet lacking, Time now, NodeView& view) const {
  const Replica& replica = local_.replica();
  const Members* const listed = replica.replicator().AppliedMembers();
  const NodeSet members = replica.Members();
  // Numbers behind the last one say nothing.
  const auto numbers = static_cast<size_t>(std::bit_width(members.bits()));
  for (const NodeId node : members) {
    MemberView member;
    member.id = node;
    member.listens = !replica.Voters().Contains(node);
    member.observes = listed != nullptr && listed->observers.Contains(node);
    const AddressRecord* record = peers_.finder() == nullptr
                                      ? nullptr
                                      : peers_.finder()->book().Find(member.id);
    member.client_address = record != nullptr ? ToString(record->client_address)
                                              : ClientAddressOf(config_, node);
    member.self = member.id == view.self;
    member.is_filling = lacking.Contains(member.id);
    if (member.self) {
      member.disk_is_full = local_.driver().disk_is_full();
      member.disk_hangs = local_.disk().hangs();
      member.disk_is_nearly_full = local_.disk().is_nearly_full();
      member.clock_offset = replica.clocks().OwnOffset();
      member.up = true;
      member.since = view.uptime;
      member.client_address = ToString(own_.client);
      member.peer_address = ToString(own_.peer.front());
      member.release = Release();
      for (size_t origin = 0; origin < numbers; ++origin) {
        member.watermarks.push_back(
            replica.Watermark(NodeId(static_cast<uint32_t>(origin))));
      }
    } else {
      const PeerStats stats = peers_.links().Stats(member.id);
      member.up = stats.up;
      member.heard_of = stats.connects > 0;
      member.since = now - stats.since;
      member.round_trip = stats.round_trip;
      member.bytes_sent = stats.bytes_out;
      member.bytes_received = stats.bytes_in;
      member.send_failures = stats.dropped_down + stats.dropped_full;
      member.peer_address =
          peers_.finder() == nullptr
              ? stats.address
              : peers_.finder()->PeerAddress(member.id, stats.address);
      member.release = stats.vitals.release;
      member.disk_is_full = stats.vitals.disk_is_full;
      member.disk_hangs = stats.vitals.disk_hangs;
      member.disk_is_nearly_full = stats.vitals.disk_is_nearly_full;
      member.silent_for = now - std::max(stats.last_heard, started_);
      member.suspected =
          member.silent_for > config_.idle_timeout_ms() * kMillisecond / 2;
      if (stats.up) member.clock_offset = replica.clocks().OffsetOf(member.id);
      const PeerView peer = replica.View(member.id);
      member.watermarks = peer.latest.empty() ? peer.watermarks : peer.latest;
      member.watermarks.resize(std::min(member.watermarks.size(), numbers));
    }
    view.members.push_back(std::move(member));
  }
}

}  // namespace distdb
