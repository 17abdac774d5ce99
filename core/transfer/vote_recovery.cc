#include "core/transfer/vote_recovery.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "core/base/fields.h"
#include "core/base/largest.h"
#include "core/protocol/hello.h"
#include "core/store/batch.h"
#include "core/transfer/inquiry.h"

namespace distdb::transfer {
namespace {

// Whether the node may have said it. Others would vote for nothing else.
bool IsProposal(const Payload& payload, const Config& config) {
  return payload.size() <= config.payload_bytes_max &&
         IsWellFormedBatch(payload.bytes(), config.value_bytes_max);
}

// As far as the node itself knows that it has voted.
std::vector<Seq> VotesOnDisk(const Streams& streams, NodeId self) {
  std::vector<Seq> votes = streams.KnownOf(self).votes;
  // Where it has voted in its own stream, its disk has what it wrote there.
  votes[self.value()] = streams.NextOwn() - 1;
  return votes;
}

}  // namespace

Recollection VoteRecovery::Remember(NodeId from, Seq first, Timestamp promised,
                                    const Config& config,
                                    const Streams& streams) {
  const Known heard = streams.KnownOf(from);
  Recollection known{.votes = heard.votes,
                     .had_another_process = heard.had_another_life,
                     .promised = promised};
  // What is delivered here comes to it like everything else.
  first = std::max(first, streams.Watermark(from) + 1);
  const Seq last = std::min(known.votes[from.value()], first + config.window);
  for (Seq seq = first; seq <= last; ++seq) {
    known.payload = streams.Kept({config.epoch, from, seq}).payload;
    known.seq = seq;
    if (known.payload.has_value()) break;
  }
  return known;
}

void VoteRecovery::Begin(Time now) {
  if (IsUnderWay()) return;
  // An earlier round has ended, so the disk now has all that the peers knew of.
  had_nothing_ = has_lost_ = false;
  first_ = Seq(0);
  questions_ = 0;
  deadline_ = now;
}

void VoteRecovery::AskFrom(Seq first) {
  holds_ = true;
  first_ = first;
  ++number_;
  ++questions_;
  answers_.clear();
  begun_at_ = deadline_ = again_at_ = now_;
}

void VoteRecovery::Act(WallTime wall_now, Streams& streams, Effects& effects) {
  // Who was cut off has time to answer, too.
  if (!AreEnoughUp(streams)) begun_at_ = now_;
  if (questions_ == 0 && first_ != Seq(0)) {
    ++questions_;
    begun_at_ = now_;
    again_at_ = now_ + config_.resend_interval;
    // The HELLO of such a process asks, as each channel opens.
    if (HasNothing(number_)) told_ = others_;
  }
  if (first_ == Seq(0)) {
    // No answer to an earlier process may pass for one to this process.
    const auto started = static_cast<uint64_t>(wall_now.value() / kMillisecond);
    number_ = std::max(number_, kRecallsBegin + started);
    AskFrom(streams.Watermark(config_.self) + 1);
  } else if (IsAnswered(streams)) {
    Conclude(streams);
    if (!IsUnderWay()) return;
  }
  if (now_ >= again_at_) {
    again_at_ = now_ + config_.resend_interval;
    told_ = NodeSet();
  }
  deadline_ = again_at_;
  const NodeSet asked = others_.Where([&](NodeId peer) {
    return !answers_.contains(peer) && !told_.Contains(peer) &&
           streams.View(peer).up;
  });
  told_ = told_ | asked;
  if (!asked.empty()) {
    effects.send.push_back(
        {asked, MessageWith(first_, MessageKind::kCompare, number_, config_)});
  }
}

bool VoteRecovery::HasAllThatIsTold(const Streams& streams) const {
  const bool is_proven = answers_.size() >= static_cast<size_t>(proof_);
  if (had_nothing_ || has_lost_ || !is_proven) return false;
  const std::vector<Seq> has = VotesOnDisk(streams, config_.self);
  return std::all_of(answers_.begin(), answers_.end(), [&](const auto& answer) {
    const std::vector<Seq>& told = answer.second.votes;
    return std::equal(told.begin(), told.end(), has.begin(),
                      std::less_equal<>());
  });
}

bool VoteRecovery::AreEnoughUp(const Streams& streams) const {
  int up = 0;
  for (const NodeId peer : others_) {
    if (streams.View(peer).up) ++up;
  }
  const int absent_max = HasAllThatIsTold(streams) ? spare_max_ : absent_max_;
  return up + absent_max >= others_.size();
}

int VoteRecovery::NodesNeeded(const Streams& streams) const {
  if (!Holds()) return 0;
  const int nodes = others_.size() + 1;
  if (proof_ == 2 && MayHaveLostProposal(streams)) return nodes;
  const bool lacks_votes =
      had_nothing_ || has_lost_ ||
      (std::ssize(answers_) >= proof_ && !HasAllThatIsTold(streams));
  return lacks_votes ? nodes - absent_max_ : 0;
}

bool VoteRecovery::MayHaveLostProposal(const Streams& streams) const {
  const int missing = others_.size() - static_cast<int>(answers_.size());
  // Some know of more than the disk does. If they lie, no more are silent for good than
  // the rest of those that may fail.
  const auto telling =
      std::count_if(answers_.begin(), answers_.end(), [&](const auto& answer) {
        return answer.second.payload.has_value() &&
               answer.second.seq >= streams.NextOwn();
      });
  return telling > 0 && telling + missing >= proof_;
}

bool VoteRecovery::IsAnswered(const Streams& streams) const {
  const int missing = others_.size() - static_cast<int>(answers_.size());
  if (missing == 0) return true;
  const bool has_lost = MayHaveLostProposal(streams);
  // The lost disk is the one fault that four to six nodes survive: all others answer.
  if (has_lost && proof_ == 2) return false;
  bool will_answer = false;
  for (const NodeId peer : others_)
    will_answer |= !answers_.contains(peer) && streams.View(peer).up;
  const bool is_enough = missing < proof_;
  Duration patience = 4 * config_.resend_interval;
  if (is_enough) patience = config_.resend_interval;
  if (will_answer || is_patient_ || has_lost)
    patience = config_.bracha.recall_time;
  return now_ >= begun_at_ + patience && AreEnoughUp(streams);
}

void VoteRecovery::HandleAnswer(NodeId from, const Message& message,
                                Streams& streams, Effects& effects) {
  if (!IsUnderWay() || message.instance.seq != number_) return;
  Recollection known;
  if (!ReadAll(message.payload.bytes(), known) ||
      known.votes.size() != static_cast<size_t>(config_.nodes) ||
      (known.payload.has_value() && !IsProposal(known.payload, config_))) {
    ReportMalformed(from, message, effects);
    return;
  }
  if (known.promised < kHearsayEnd) {
    promised_ = std::max(promised_, known.promised);
  }
  answers_[from] = std::move(known);
  if (IsAnswered(streams)) Conclude(streams);
}

void VoteRecovery::LearnVotes(Streams& streams) {
  const auto others = std::count_if(
      answers_.begin(), answers_.end(),
      [](const auto& answer) { return answer.second.had_another_process; });
  has_lost_ = had_nothing_ && others >= proof_;
  std::vector<Seq> votes = VotesOnDisk(streams, config_.self);
  for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
    std::vector<Seq> told;
    for (const auto& [peer, known] : answers_) {
      told.push_back(known.votes[origin.value()]);
    }
    const Seq heard = Largest(std::move(told), proof_);
    has_lost_ = has_lost_ || heard > votes[origin.value()];
    votes[origin.value()] = heard;
  }
  if (has_lost_) streams.Abstain(votes);
}

void VoteRecovery::Conclude(Streams& streams) {
  if (!has_lost_) LearnVotes(streams);
  // Liars may say that a new node had begun something. One that has lost its disk
  // is among those that fail, so one less lies. And where two others have voted for
  // a payload, there may be no quorum for another one.
  const int liars = has_lost_ ? std::min(proof_ - 2, 1) : proof_ - 1;
  const size_t most = static_cast<size_t>(std::max(liars, 0));
  std::vector<Seq> told;
  for (const auto& [peer, known] : answers_) {
    if (known.payload.has_value() && known.seq >= first_) {
      told.push_back(known.seq);
    }
  }
  std::sort(told.begin(), told.end());
  // Others may lag by a window, and each holds one. Liars could go on for ever.
  const bool is_full =
      said_.size() > 2 && said_bytes_ > config_.window_bytes_max;
  if (told.size() <= most || is_full || questions_ > 4 * config_.window + 1) {
    deadline_ = kNever;
    answers_.clear();
    return;
  }
  // Too few have something earlier.
  const Seq next = told[most];
  // A peer that lags may hold any number of the proposals that this node still has.
  if (next > told.front() || next < streams.NextOwn())
    return AskFrom(std::max(next, streams.NextOwn()));
  for (const auto& [peer, known] : answers_) {
    if (known.seq != next || !known.payload.has_value()) continue;
    const auto votes = std::count_if(
        answers_.begin(), answers_.end(), [&known = known](const auto& other) {
          return other.second.seq == known.seq &&
                 other.second.payload == known.payload;
        });
    if (static_cast<size_t>(votes) > most) said_[next] = known.payload;
  }
  if (said_.contains(next)) said_bytes_ += said_[next].size();
  AskFrom(next + 1);
}

Payload VoteRecovery::NextSaid(const Streams& streams) {
  said_.erase(said_.begin(), said_.lower_bound(streams.NextOwn()));
  if (said_.empty()) return Payload();
  return said_.begin()->second;
}

}  // namespace distdb::transfer
