#include "core/transfer/server.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/fields.h"
#include "core/transfer/inquiry.h"
#include "core/transfer/range.h"
#include "core/transfer/topic.h"
#include "core/transfer/vote_recovery.h"

namespace distdb::transfer {
namespace {

// What it takes to look at an entry that is left out counts like reading so much.
constexpr size_t kLeftOutBytes = 64;

}  // namespace

void Server::AnswerVoteRecovery(NodeId from, Seq number, Seq first, Time now,
                                const TombstoneHorizon& horizon,
                                const Streams& streams, Effects& effects) {
  if (!shares_[from.value()].Take(0, now)) return;
  const Recollection known = VoteRecovery::Remember(
      from, first, horizon.HeldTo(from), config_, streams);
  shares_[from.value()].Take(known.payload.size(), now);
  effects.send.push_back(
      {NodeSet::Of(from),
       MessageWith(known, MessageKind::kCompared, number, config_)});
}

void Server::Answer(NodeId from, const Message& message, Time now,
                    const Store& store, const Doubts& doubts,
                    const TombstoneHorizon& horizon, const Streams& streams,
                    Effects& effects) {
  const Topic topic = TopicOf(message.instance.seq);
  if (topic == Topic::kRecall) {
    Seq first;
    if (!ReadAll(message.payload.bytes(), first)) {
      return ReportMalformed(from, message, effects);
    }
    return AnswerVoteRecovery(from, message.instance.seq, first, now, horizon,
                              streams, effects);
  }
  Question question;
  if (!ReadAll(message.payload.bytes(), question) ||
      question.floor.size() != static_cast<size_t>(config_.nodes) ||
      (!question.has.empty() && question.has.size() != question.floor.size())) {
    ReportMalformed(from, message, effects);
    return;
  }
  if (topic != Topic::kScrub) asked_at_[from.value()] = now;
  const Collected& collected = horizon.collected();
  for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
    // It will be asked again, if others do not get there first.
    const Seq floor = question.floor[origin.value()];
    if (streams.Watermark(origin) < floor) return;
    const Seq has = question.has.empty() ? floor : question.has[origin.value()];
    if (std::max(floor, has) < collected.floor[origin.value()]) return;
  }
  if (doubts.is_full() && doubts.IsAbout(question.range)) return;
  bracha::PayloadShare& share = shares_[from.value()];
  if (!share.Take(0, now)) return;
  const size_t bytes = config_.snapshot_chunk_bytes;
  Run run = ReadRun(store, question.floor, question.range, bytes,
                    question.forgotten, doubts.Latest(question.range, bytes));
  share.Take(run.within.size() + run.newer.size() + run.doubtful.size() +
                 run.left_out * kLeftOutBytes,
             now);
  transfer::RangeReply answer;
  answer.is_same = !run.last.has_value() &&
                   config_.digester->Compute({config_.epoch, NodeId(0), Seq(0)},
                                             run.within) == message.digest;
  answer.last = std::move(run.last);
  if (!answer.is_same) answer.entries = std::move(run.within);
  answer.entries += run.newer;
  answer.doubtful = std::move(run.doubtful);
  answer.keys = store.entries().size();
  if (question.wants_positions) {
    for (const NodeId origin : NodeSet::FirstN(config_.nodes)) {
      answer.positions.push_back(
          streams.PositionAt(origin, question.floor[origin.value()])
              .value_or(kNoPosition));
    }
  }
  const auto send = [&](const auto& content) {
    effects.send.push_back(
        {NodeSet::Of(from), MessageWith(content, MessageKind::kCompared,
                                        message.instance.seq, config_)});
  };
  if (topic == Topic::kEntries)
    return send(std::pair(std::move(answer), collected));
  send(answer);
}

}  // namespace distdb::transfer
