#include "core/testing/cluster.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "core/store/batch.h"
#include "core/store/entries_codec.h"
#include "gtest/gtest.h"

namespace distdb::testing {
namespace {

void Mix(uint64_t value, uint64_t& state) {
  state = (state ^ value) * 0x9e3779b97f4a7c15u;
  state ^= state >> 29;
}

}  // namespace

Digest TestDigester::Compute(const InstanceId& id,
                             absl::string_view payload) const {
  // The lanes advance together, so that their multiplications overlap.
  uint64_t lanes[] = {1, 2, 3, 4};
  const auto mix = [&lanes](uint64_t value) {
    Mix(value, lanes[0]);
    Mix(value, lanes[1]);
    Mix(value, lanes[2]);
    Mix(value, lanes[3]);
  };
  mix(id.epoch.value());
  mix(id.origin.value());
  mix(id.seq.value());
  for (const char byte : payload) mix(static_cast<uint8_t>(byte));
  Digest digest;
  for (size_t i = 0; i < digest.bytes.size(); ++i) {
    digest.bytes[i] = static_cast<uint8_t>(lanes[i / 8] >> (8 * (i % 8)));
  }
  return digest;
}

std::string PutPayload(absl::string_view key, absl::string_view value) {
  BatchBuilder builder;
  builder.Add({.kind = MutationKind::kPut,
               .key = std::string(key),
               .value = std::string(value)});
  return builder.Build(Timestamp(7));
}

Message SendOf(const InstanceId& id, absl::string_view payload) {
  return {.kind = MessageKind::kSend,
          .instance = id,
          .payload = Payload(std::string(payload))};
}

Message VoteOf(MessageKind kind, const InstanceId& id, const Digest& digest) {
  return {.kind = kind, .instance = id, .digest = digest};
}

Cluster::Cluster(int nodes, const Tweak& tweak) : nodes_(nodes) {
  for (int node = 0; node < nodes; ++node) {
    Config& config = nodes_[node].config;
    config.self = NodeId(node);
    config.nodes = nodes;
    config.digester = &digester_;
    config.signer = &signers_.emplace_back(&digester_, NodeId(node));
    if (tweak) tweak(config);
  }
  const NodeSet members = MembersOf(nodes_[0].config);
  for (const NodeId node : members) Restart(static_cast<int>(node.value()));
  // New nodes ask each other whether they are.
  for (int round = 0; round < 2; ++round) {
    Settle();
    for (const NodeId node : members) Tick(static_cast<int>(node.value()));
  }
  Settle();
}

InstanceId Cluster::Id(int origin, uint64_t seq) const {
  return {nodes_[0].config.epoch, NodeId(origin), Seq(seq)};
}

Digest Cluster::DigestOf(const InstanceId& id,
                         absl::string_view payload) const {
  return digester_.Compute(id, payload);
}

void Cluster::Step(int node, const Event& event) {
  OwedTick& owed = nodes_[node].owed;
  if (const auto* tick = std::get_if<distdb::Tick>(&event)) {
    owed.Give(tick->now);
  } else if (owed.IsOwedBefore(now_)) {
    Tick(node, /*ends_turn=*/false);
  }
  Effects effects;
  nodes_[node].replica->Step(event, effects);
  CarryOut(node, effects);
}

void Cluster::CarryOut(int node, Effects& effects) {
  Node& state = nodes_[node];
  const bool refused = state.disk_full && !effects.persist.empty();
  const Token first =
      effects.persist.empty() ? Token(0) : effects.persist.front().token;
  for (const Record& record : effects.persist) {
    EXPECT_GT(record.token, state.last_token) << "tokens ascend";
    state.last_token = record.token;
    if (!refused) state.unsynced.push_back(record);
  }
  if (effects.discard_before != Token(0) && state.discards) {
    state.snapshots_before = effects.snapshots_before;
    std::erase_if(state.disk, [&](const Record& record) {
      return record.token < effects.discard_before;
    });
  }
  for (const Envelope& envelope : effects.send) Send(node, envelope);
  state.held.HandOver(effects.persist);
  for (Envelope& envelope : effects.send_after_persist) {
    state.held.Add(std::move(envelope));
  }
  Release(node);
  for (const Reply& reply : effects.replies) state.replies.push_back(reply);
  for (const Delivery& delivery : effects.delivered) {
    state.delivered.push_back(delivery);
  }
  for (const Fault& fault : effects.faults) state.faults.push_back(fault);
  state.differs = state.differs || effects.differs;
  EXPECT_GE(effects.next_deadline, state.owed.told())
      << "a replica waits for nothing that has passed";
  state.owed.Ask(effects.next_deadline);
  for (const Token token : effects.load) {
    state.loads.push_back(token);
    for (const Record& record : state.disk) {
      if (record.token != token) continue;
      EXPECT_TRUE(record.payload.values().empty() ||
                  token >= state.snapshots_before)
          << "the values of this run may be gone";
      Step(node, Loaded{record});
    }
  }
  if (!refused) return;
  state.held.Refuse(first);
  Step(node, PersistFailed{first, "no space left"});
}

void Cluster::Release(int node) {
  while (const std::optional<Envelope> next = nodes_[node].held.Release()) {
    Send(node, *next);
  }
}

void Cluster::Send(int from, const Envelope& envelope) {
  EXPECT_FALSE(envelope.to.empty()) << "an envelope to nobody";
  WatchVote(from, envelope.message);
  for (const NodeId to : envelope.to) {
    ASSERT_NE(static_cast<int>(to.value()), from);
    ASSERT_LT(static_cast<int>(to.value()), nodes());
    InFlight sent{from, static_cast<int>(to.value()), envelope.message};
    if (drop_ && drop_(sent)) continue;
    if (edit_) edit_(sent);
    network_.push_back(std::move(sent));
  }
}

Cluster::Vote* Cluster::VoteOf(int from, const Message& message) {
  MessageKind phase = message.kind;
  if (phase == MessageKind::kDelivered) phase = MessageKind::kReady;
  if (phase != MessageKind::kEcho && phase != MessageKind::kReady) {
    return nullptr;
  }
  return &votes_[{from, phase, message.instance}];
}

void Cluster::WatchVote(int from, const Message& message) {
  Vote* const vote = VoteOf(from, message);
  if (vote == nullptr) return;
  if (!vote->digest.has_value()) vote->digest = message.digest;
  EXPECT_EQ(*vote->digest, message.digest)
      << "node " << from << " contradicts its "
      << MessageKindName(message.kind);
}

void Cluster::LoseDisk(int node) {
  nodes_[node].disk.clear();
  // It can find out what it has said, but not what nobody has heard.
  std::erase_if(votes_, [node](const auto& vote) {
    return std::get<0>(vote.first) == node && !vote.second.is_heard;
  });
}

void Cluster::Inject(int from, int to, const Message& message) {
  network_.push_back({from, to, message});
}

void Cluster::Sync(int node) {
  Node& state = nodes_[node];
  if (state.unsynced.empty()) return;
  const Token token = state.unsynced.back().token;
  state.disk.insert(state.disk.end(), state.unsynced.begin(),
                    state.unsynced.end());
  state.unsynced.clear();
  state.held.Persist(token);
  Release(node);
  Step(node, Persisted{token});
}

void Cluster::TellClock(int from, int to) {
  Step(to,
       PeerClock{NodeId(from), WallTime(now_.value() + nodes_[from].clock),
                 alive(from) ? nodes_[from].replica->Marks()
                             : std::vector<StateMark>(),
                 alive(from) ? nodes_[from].replica->LogClock() : WallTime(0)});
}

bool Cluster::DeliverOne() {
  if (network_.empty()) return false;
  const InFlight sent = std::move(network_.front());
  network_.pop_front();
  if (alive(sent.to)) {
    Vote* const vote = VoteOf(sent.from, sent.message);
    if (vote != nullptr) vote->is_heard = true;
    TellClock(sent.from, sent.to);
    Step(sent.to, Receive{NodeId(sent.from), sent.message});
  }
  return true;
}

void Cluster::Tick(int node, bool ends_turn) {
  Step(node, distdb::Tick{now_, WallTime(now_.value() + nodes_[node].clock),
                          ends_turn});
}

void Cluster::Ping() {
  if (now_ < ping_at_) return;
  ping_at_ = now_ + kSecond;
  for (int to = 0; to < nodes(); ++to) {
    for (int from = 0; from < nodes(); ++from) {
      if (from != to && alive(from) && alive(to) &&
          !(drop_ && drop_({from, to, {.kind = MessageKind::kHello}})))
        TellClock(from, to);
    }
  }
}

void Cluster::Settle() {
  Ping();
  for (int step = 0; step < 1'000'000; ++step) {
    bool progress = DeliverOne();
    for (int node = 0; node < nodes(); ++node) {
      if (!alive(node)) continue;
      if (nodes_[node].owed.IsDue(now_)) {
        Tick(node);
        progress = true;
      }
      if (!nodes_[node].unsynced.empty()) {
        Sync(node);
        progress = true;
      }
    }
    if (!progress) return;
  }
  FAIL() << "the cluster does not come to rest";
}

Time Cluster::NextDeadline() const {
  Time next = kNever;
  for (const Node& node : nodes_) {
    if (node.replica != nullptr) next = std::min(next, node.owed.deadline());
  }
  return next;
}

void Cluster::Run(Duration time) {
  const Time end = now_ + time;
  Settle();
  for (Time next = NextDeadline(); next <= end; next = NextDeadline()) {
    now_ = next;
    Settle();
  }
  now_ = end;
  Ping();
}

void Cluster::Crash(int node, size_t kept) {
  Node& state = nodes_[node];
  kept = std::min(kept, state.unsynced.size());
  state.disk.insert(state.disk.end(), state.unsynced.begin(),
                    state.unsynced.begin() + static_cast<ptrdiff_t>(kept));
  state.unsynced.clear();
  state.held.Clear();
  state.replica.reset();
  state.last_token = Token(0);
  // Its channels are closed, and what was on its way there is lost.
  std::erase_if(network_, [node](const InFlight& sent) {
    return sent.from == node || sent.to == node;
  });
  for (int peer = 0; peer < nodes(); ++peer) {
    if (peer != node && alive(peer)) Step(peer, PeerDown{NodeId(node)});
  }
}

void Cluster::Restart(int node) {
  Node& state = nodes_[node];
  ++state.config.raft.process;
  absl::StatusOr<std::unique_ptr<Replica>> replica =
      Replica::Create(state.config, state.disk);
  ASSERT_TRUE(replica.ok()) << replica.status();
  state.replica = *std::move(replica);
  state.owed = OwedTick();
  state.snapshots_before = Token(0);
  if (!state.disk.empty()) state.last_token = state.disk.back().token;
  Tick(node);
  for (int peer = 0; peer < nodes(); ++peer) {
    if (peer == node || !alive(peer)) continue;
    Step(node, PeerUp{NodeId(peer)});
    Step(peer, PeerUp{NodeId(node)});
  }
}

Reply Cluster::Call(int node, Command command, Duration time) {
  const RequestId id(next_request_++);
  Step(node, Request{ClientId(1), id, std::move(command)});
  Run(time);
  for (const Reply& reply : replies(node)) {
    if (reply.request == id) return reply;
  }
  Reply none;
  none.status = absl::UnknownError("no reply");
  return none;
}

void Cluster::Put(int node, absl::string_view key, absl::string_view value) {
  Write write;
  write.mutations.push_back({.kind = MutationKind::kPut,
                             .key = std::string(key),
                             .value = std::string(value)});
  Step(node,
       Request{ClientId(1), RequestId(next_request_++), std::move(write)});
}

std::string Cluster::Get(int node, absl::string_view key) const {
  const EntryPtr entry = nodes_[node].replica->store().Find(key);
  return std::string(entry == nullptr ? "(nil)" : entry->value);
}

}  // namespace distdb::testing
