#include "core/testing/chaos.h"

#include <algorithm>
#include <cstdlib>
#include <optional>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/command.h"
#include "core/event.h"
#include "core/mix.h"
#include "core/modes.h"
#include "core/replica.h"
#include "core/state_listener.h"
#include "gtest/gtest.h"

namespace distdb::testing {
namespace {

constexpr ClientId kWriter(1);  // As Cluster::Put has it.
constexpr ClientId kReader(2);
constexpr uint64_t kFirstRead = 1'000'000;

// What a replicator says of itself.
class Lines final : public StateListener {
 public:
  explicit Lines(std::string* text) : text_(text) {}
  void OnVotes(const InstanceId&, absl::string_view, const Digest&, NodeSet,
               int) override {}
  void OnChoice(const InstanceId&, absl::string_view, const Digest&) override {}
  void OnNote(const InstanceId&, absl::string_view, std::string) override {}
  void OnLine(absl::string_view, absl::string_view what,
              std::string text) override {
    absl::StrAppend(text_, "; ", what, " ", text);
  }

 private:
  std::string* text_;
};

uint64_t FromEnvironment(const char* name, uint64_t otherwise) {
  const char* const text = std::getenv(name);
  uint64_t number = 0;
  return text != nullptr && absl::SimpleAtoi(text, &number) ? number
                                                            : otherwise;
}

}  // namespace

Happened RunChaos(Mode mode, uint64_t seeds) {
  const uint64_t first = FromEnvironment("CHAOS_FIRST", 0);
  const uint64_t end = first + FromEnvironment("CHAOS_SEEDS", seeds);
  Happened happened;
  for (uint64_t seed = first; seed < end && !::testing::Test::HasFailure();
       ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    Chaos chaos(mode, seed);
    chaos.Run();
    happened.changes += chaos.changes();
    happened.old_copies += chaos.old_copies();
    happened.reads += chaos.reads();
  }
  return happened;
}

void ExpectSameWhenResumed(Mode mode, uint64_t seeds) {
  for (uint64_t seed = 0; seed < seeds; ++seed) {
    Chaos plain(mode, seed);
    Chaos resumed(mode, seed);
    plain.Run();
    resumed.Run(/*resumes=*/true);
    EXPECT_EQ(plain.hash(), resumed.hash()) << "seed " << seed;
  }
}

Chaos::Chaos(Mode mode, uint64_t seed)
    : mode_(mode),
      state_(seed),
      group_(mode, 1 + static_cast<int>(Draw(5))),
      cluster_(group_.cluster()) {
  cluster_.Run(2 * kSecond);  // Each has noted that it takes part.
  Look();
  lost_messages_ = Draw(3) == 0 ? 0 : Draw(120);
  late_messages_ = Draw(3) == 0 ? 0 : Draw(120);
  fills_disks_ = Draw(3) == 0;
  replaces_ = Draw(2) == 0;
  changes_much_ = Draw(2) == 0;
  copies_ = Draw(2) == 0;
  cluster_.DropWhere([this](const InFlight& sent) { return IsLost(sent); });
}

void Chaos::Run(bool resumes) {
  for (int step = 0; step < 4'000 && !::testing::Test::HasFailure(); ++step) {
    Step();
    Look();
    const int node = step % kNumbers;
    if (resumes && cluster_.alive(node)) cluster_.Resume(node);
  }
  if (::testing::Test::HasFailure()) return;
  Heal();
  const int leader = group_.Leader();
  ASSERT_GE(leader, 0) << "nobody leads\n" << Describe();
  EXPECT_TRUE(group_.ListOf(leader).listeners.empty()) << Describe();
  for (const NodeId member : group_.ListOf(leader).All()) {
    LookAtMember(static_cast<int>(member.value()), leader);
  }
  EXPECT_TRUE(group_.CanWrite(leader)) << Describe();
}

void Chaos::Heal() {
  cut_ = 0;
  is_healed_ = true;
  late_.clear();
  for (int node = 0; node < kNumbers; ++node) cluster_.EmptyDisk(node);
  for (int round = 0; round < 4; ++round) {
    for (int node = 0; node < kNumbers; ++node) {
      // Who waits with files that name none of those that are there gets new ones.
      const bool waits =
          cluster_.alive(node) &&
          group_.ListOf(node).number < applied_.number &&
          (group_.ListOf(node).listeners.Contains(NodeId(node)) ||
           !group_.ReplicatorOf(node).Counts(NodeId(node)));
      if (waits) {
        Crash(node);
        cluster_.LoseDisk(node);
      }
      if (!cluster_.alive(node) && IsMember(node)) group_.Start(node);
    }
    // While nothing is to be done, nobody needs a leader.
    for (int node = 0; node < kNumbers; ++node) {
      if (cluster_.alive(node)) cluster_.Put(node, "awake", "v");
    }
    cluster_.Run(20 * kSecond);
    // Nodes may have become patient with their leaders.
    for (int more = 0; more < 15 && group_.Leader() < 0; ++more) {
      cluster_.Run(20 * kSecond);
    }
    StopThoseThatHaveGone();
    group_.ReplaceAgain();
    Look();
  }
}

// --- What happens ---

uint64_t Chaos::Draw(uint64_t n) {
  state_ = Mix64(state_ + 0x9e3779b97f4a7c15u);
  return state_ % n;
}

bool Chaos::IsMember(int node) {
  // One that has gone is told so when it starts.
  NodeSet members = applied_.All();
  for (int each = 0; each < kNumbers; ++each) {
    if (cluster_.alive(each)) members = members | group_.ListOf(each).All();
  }
  return members.Contains(NodeId(node));
}

bool Chaos::IsLost(const InFlight& sent) {
  hash_ = Mix64(hash_ + static_cast<uint64_t>(cluster_.now().value()));
  for (const uint8_t byte : sent.message.digest.bytes) {
    hash_ = Mix64(hash_ + byte);
  }
  if (((cut_ >> sent.from) & 1) != ((cut_ >> sent.to) & 1) ||
      !group_.AreLinked(sent.from, sent.to)) {
    return true;
  }
  if (is_healed_) return false;
  if (Draw(1000) < late_messages_) late_.push_back(sent);
  return Draw(1000) < lost_messages_;
}

void Chaos::Step() {
  const uint64_t what = Draw(100);
  std::deque<InFlight>& network = cluster_.network();
  if (what < 58) {
    if (network.empty()) return;
    std::swap(network[0], network[Draw(std::min<size_t>(6, network.size()))]);
    cluster_.DeliverOne();
  } else if (what < 61) {
    if (late_.empty()) return;
    const auto late =
        late_.begin() + static_cast<ptrdiff_t>(Draw(late_.size()));
    const InFlight sent = *late;
    late_.erase(late);
    if (!cluster_.alive(sent.from) || !cluster_.alive(sent.to) ||
        !group_.AreLinked(sent.from, sent.to)) {
      return;
    }
    network.push_front(sent);
    cluster_.DeliverOne();
  } else if (what < 80) {
    const int node = AnyNode();
    if (cluster_.alive(node)) cluster_.Sync(node);
  } else if (what < 96) {
    cluster_.Pass(static_cast<Duration>(Draw(30)) * kMillisecond);
    const int node = AnyNode();
    if (cluster_.alive(node)) cluster_.Tick(node);
  } else {
    Act();
    StopThoseThatHaveGone();
  }
}

void Chaos::Act() {
  const int node = AnyNode();
  const int other = AnyNode();
  if (!cluster_.alive(node)) {
    if (Draw(2) == 0 && IsMember(node)) group_.Start(node);
    return;
  }
  switch (Draw(16)) {
    case 0:
    case 1:
      Change(node);
      if (Draw(2) == 0) Change(node);  // Before anybody else has heard of it.
      break;
    case 2:
      if (changes_much_) Change(node);
      break;
    case 3:
      cluster_.Step(node, LetLead{NodeId(other)});
      break;
    case 4:
    case 5:
      Crash(node, Draw(3));
      break;
    case 6:
    case 7:
      cut_ = Draw(2) == 0 ? 0 : Draw(1 << kNumbers);
      break;
    case 8:
    case 9:
      Read(node);
      break;
    case 10:
      if (fills_disks_) cluster_.FillDisk(node);
      cluster_.EmptyDisk(other);
      break;
    case 11:
      if (copies_) StartFromOldCopy(node);
      break;
    default:
      cluster_.Put(node, absl::StrCat("k", keys_++), "v");
  }
}

void Chaos::Change(int node) {
  const int changed = AnyNode();
  const uint64_t what = Draw(4);
  if (what < 2) return group_.Add(node, changed);
  if (what == 2 && Draw(3) == 0) return group_.Observe(node, changed);
  // Where a machine may be lost, none is taken away: too few might be left.
  if (!replaces_) return group_.Remove(node, changed);
  if (!MayBeReplaced(changed) || changed == node) return;
  ForgetLate(changed);
  NoteLost(changed);
  group_.Stop(changed);
  group_.Replace(node, changed);
}

void Chaos::Crash(int node, size_t kept) {
  cluster_.Crash(node, kept);
  ForgetLate(node);
}

// No process gets what was sent to an earlier one, or hears one that is gone.
void Chaos::ForgetLate(int node) {
  std::erase_if(late_, [node](const InFlight& sent) {
    return sent.from == node || sent.to == node;
  });
}

void Chaos::StopThoseThatHaveGone() {
  NodeSet were;
  for (int node = 0; node < kNumbers; ++node) {
    if (cluster_.alive(node)) were.Insert(NodeId(node));
  }
  group_.StopThoseThatHaveGone();
  for (const NodeId node : were) {
    const int number = static_cast<int>(node.value());
    if (!cluster_.alive(number)) ForgetLate(number);
  }
}

uint64_t Chaos::WritesAt(int node) {
  uint64_t writes = 0;
  for (int origin = 0; origin < kNumbers; ++origin) {
    writes += group_.ReplicatorOf(node).Watermark(NodeId(origin)).value();
  }
  return writes;
}

void Chaos::NoteLost(int node) {
  lost_ = node;
  lost_at_ = WritesAt(group_.Leader());
}

// One disk at a time may be lost, where enough have theirs.
bool Chaos::MayBeReplaced(int node) {
  const int leader = group_.Leader();
  if (leader < 0) return false;
  const Members& applied = *group_.ReplicatorOf(leader).AppliedMembers();
  const bool is_back = lost_ < 0 || !applied.All().Contains(NodeId(lost_)) ||
                       (cluster_.alive(lost_) && group_.Knows(leader, lost_) &&
                        WritesAt(lost_) >= lost_at_ &&
                        group_.ReplicatorOf(lost_).Counts(NodeId(lost_)));
  const NodeSet there =
      applied.voters.Without(NodeId(node)).Where([&](NodeId voter) {
        const int other = static_cast<int>(voter.value());
        return cluster_.alive(other) &&
               group_.ListOf(other).number >= applied.number &&
               group_.ReplicatorOf(other).Counts(voter);
      });
  const ModeRow& mode = RowOf(mode_);
  const int voters = applied.voters.size();
  return is_back && applied.voters.Contains(NodeId(node)) &&
         mode.faults_max(voters) > 0 &&
         there.size() >= mode.nodes_needed(voters);
}

// Somebody has to notice. In mode raft that is the leader, if it has led all the time.
void Chaos::StartFromOldCopy(int node) {
  const int leader = group_.Leader();
  if (leader < 0 || leader == node || !MayBeReplaced(node)) return;
  const auto term_of = [this](int each) {
    return group_.ReplicatorOf(each).Leads()->term;
  };
  const uint64_t term = term_of(leader);
  const auto is_calm = [&] {
    if (group_.Leader() != leader) return false;
    for (const NodeId member : group_.ListOf(leader).All()) {
      const int each = static_cast<int>(member.value());
      if (cluster_.alive(each) && term_of(each) != term) return false;
    }
    return true;
  };
  const uint64_t cut = std::exchange(cut_, 0);
  const bool was_healed = std::exchange(is_healed_, true);
  late_.clear();
  for (int each = 0; each < kNumbers; ++each) cluster_.EmptyDisk(each);
  cluster_.Run(kSecond);
  if (is_calm()) {
    const std::vector<Record> copy = cluster_.disk(node);
    for (uint64_t i = Draw(30); i < 30; ++i) {
      cluster_.Put(leader, absl::StrCat("k", keys_++), "v");
      cluster_.Run(10 * kMillisecond);
    }
    cluster_.Run(kSecond);
    if (is_calm() && cluster_.alive(node) && MayBeReplaced(node)) {
      Crash(node);
      cluster_.ReplaceDisk(node, copy);
      NoteLost(node);
      ++old_copies_;
      cluster_.Restart(node);
      cluster_.Run(static_cast<Duration>(60 + Draw(1000)) * kMillisecond);
    }
  }
  cut_ = cut;
  is_healed_ = was_healed;
}

// --- What has to hold ---

void Chaos::Read(int node) {
  const std::vector<std::string> keys = Answered();
  if (keys.empty()) return;
  asked_.push_back(keys[Draw(keys.size())]);
  cluster_.Step(node,
                Request{kReader, RequestId(kFirstRead + asked_.size() - 1),
                        Get{.key = asked_.back()}});
}

// The cluster numbers requests from 1, and so does this test its keys from 0.
std::vector<std::string> Chaos::Answered() {
  std::vector<std::string> keys;
  for (int node = 0; node < kNumbers; ++node) {
    for (const Reply& reply : cluster_.replies(node)) {
      if (reply.client != kWriter || !reply.status.ok() ||
          reply.request.value() > keys_) {
        continue;
      }
      keys.push_back(absl::StrCat("k", reply.request.value() - 1));
    }
  }
  return keys;
}

void Chaos::Look() {
  for (int node = 0; node < kNumbers; ++node) {
    LookAtReplies(node);
    LookAtDelivered(node);
    if (cluster_.alive(node)) LookAtLeader(node);
  }
}

void Chaos::LookAtReplies(int node) {
  const std::vector<Reply>& replies = cluster_.replies(node);
  for (size_t& seen = seen_replies_[node]; seen < replies.size(); ++seen) {
    const Reply& reply = replies[seen];
    if (reply.client != kReader || !reply.status.ok()) continue;
    ASSERT_EQ(reply.entries.size(), 1u)
        << "node " << node << " does not have "
        << asked_[reply.request.value() - kFirstRead] << "\n"
        << Describe();
    ++reads_;
  }
}

void Chaos::LookAtDelivered(int node) {
  const std::vector<Delivery>& delivered = cluster_.delivered(node);
  for (size_t& seen = seen_delivered_[node]; seen < delivered.size(); ++seen) {
    const Delivery& each = delivered[seen];
    std::pair entry(each.instance, std::string(each.payload.bytes()));
    const auto [found, is_first] = order_.emplace(each.position, entry);
    ASSERT_TRUE(found->second == entry)
        << "node " << node << " applies another entry at " << each.position
        << "\n"
        << Describe();
  }
}

void Chaos::LookAtLeader(int node) {
  const Replicator& replicator = group_.ReplicatorOf(node);
  if (replicator.AppliedMembers()->number >= applied_.number) {
    applied_ = *replicator.AppliedMembers();
  }
  const Leadership leads = *replicator.Leads();
  // Who has only come goes by what its files say.
  if (leads.leader != NodeId(node) || !replicator.Counts(NodeId(node))) return;
  const auto [led, is_first] = leaders_.emplace(leads.term, node);
  ASSERT_EQ(led->second, node) << "term " << leads.term << "\n" << Describe();
}

void Chaos::LookAtMember(int node, int leader) {
  ASSERT_TRUE(cluster_.alive(node)) << node << "\n" << Describe();
  for (const std::string& key : Answered()) {
    ASSERT_EQ(cluster_.Get(node, key), "v") << node << " lacks " << key << "\n"
                                            << Describe();
  }
  const Replicator& its = group_.ReplicatorOf(node);
  const Replicator& leaders = group_.ReplicatorOf(leader);
  EXPECT_TRUE(leaders.Counts(NodeId(node))) << node << " does not count\n"
                                            << Describe();
  EXPECT_TRUE(its.Counts(NodeId(node))) << node << " thinks so\n" << Describe();
  EXPECT_TRUE(group_.ListOf(node) == group_.ListOf(leader)) << node;
  for (int origin = 0; origin < kNumbers; ++origin) {
    EXPECT_EQ(its.Watermark(NodeId(origin)), leaders.Watermark(NodeId(origin)))
        << "of " << origin << " at " << node;
  }
}

std::string Chaos::Describe() {
  std::string text;
  Lines lines(&text);
  for (int node = 0; node < kNumbers; ++node) {
    if (!cluster_.alive(node)) continue;
    const Replicator& replicator = group_.ReplicatorOf(node);
    const Leadership leads = *replicator.Leads();
    const Members& list = group_.ListOf(node);
    absl::StrAppend(
        &text, node, " in term ", leads.term, ", led by ",
        leads.leader.has_value() ? absl::StrCat(leads.leader->value()) : "none",
        ", list ", list.number, " and ", replicator.AppliedMembers()->number,
        ", voters ", absl::Hex(list.voters.bits()), ", listeners ",
        absl::Hex(list.listeners.bits()), ", observers ",
        absl::Hex(list.observers.bits()),
        replicator.Counts(NodeId(node)) ? "" : ", does not count");
    replicator.Describe(lines);
    text += "\n";
  }
  return text;
}

}  // namespace distdb::testing
