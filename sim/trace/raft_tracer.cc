#include "sim/trace/raft_tracer.h"

#include <limits>
#include <optional>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "core/base/little_endian.h"
#include "core/raft/messages.h"
#include "core/snapshot/snapshot.h"
#include "sim/observe/describe.h"
#include "sim/trace/trace_lines.h"

namespace distdb::sim {
namespace {

// What a start finds, as the records say it one after the other.
struct Found {
  uint32_t term = 0;
  uint32_t vote = 0;
  uint64_t snapshot = 0;  // The index that the last one is of.
};

Found Read(absl::Span<const Record> records) {
  Found found;
  const std::optional<SnapshotPlace> place = FindSnapshot(records);
  for (size_t i = 0; i < records.size(); ++i) {
    const Record& record = records[i];
    if (record.kind == RecordKind::kBallot) {
      const auto ballot = ReadNumbers<raft::BallotRecord>(record.digest);
      found.term = ballot.term;
      found.vote = ballot.vote;
    } else if (record.kind == RecordKind::kSnapshotBegin) {
      ByteReader reader(record.payload.bytes());
      const uint64_t index = reader.ReadU64();
      reader.ReadU32();
      found.term = reader.ReadU32();
      found.vote = reader.ReadU32();
      if (place.has_value() && place->begin == i) found.snapshot = index;
    }
  }
  return found;
}

}  // namespace

bool RaftTracer::CanTrace(const Plan& plan) {
  return plan.amnesiacs.empty() && plan.config.raft.has_its_disk;
}

RaftTracer::RaftTracer(int nodes, std::string run)
    : nodes_(static_cast<size_t>(nodes)),
      lines_(JsonObject("event", "reset", "run", run, "mode", "raft", "nodes",
                        nodes)
                 .Finish() +
             "\n") {}

void RaftTracer::OnStep(Time, NodeId node, const Event& event,
                        const Effects& effects) {
  if (const auto* persisted = std::get_if<Persisted>(&event)) {
    WriteDurable("durable", node, Token(persisted->token.value() + 1));
  }
  if (effects.installed.has_value()) {
    lines_ += EventLine("install", node, "index", *effects.installed);
  }
  for (const Record& record : effects.persist) WriteRecord(node, record);
  if (!effects.delivered.empty()) {
    lines_ +=
        EventLine("deliver", node, "index", effects.delivered.back().position);
  }
  WriteSaid(node, effects.send, /*at_once=*/true);
  WriteSaid(node, effects.send_after_persist, /*at_once=*/false);
}

void RaftTracer::WriteDurable(absl::string_view event, NodeId node, Token end) {
  std::deque<Token>& pending = Of(node).pending;
  size_t count = 0;
  while (!pending.empty() && pending.front() < end) {
    pending.pop_front();
    ++count;
  }
  if (count == 0 && event == "durable") return;
  lines_ += EventLine(event, node, "records", count);
}

void RaftTracer::WriteRecord(NodeId node, const Record& record) {
  if (record.kind == RecordKind::kBallot) {
    const auto ballot = ReadNumbers<raft::BallotRecord>(record.digest);
    lines_ +=
        EventLine("ballot", node, "term", ballot.term, "vote", ballot.vote);
  } else if (record.kind == RecordKind::kEntry) {
    const auto entry = ReadNumbers<raft::EntryRecord>(record.digest);
    lines_ += EventLine(
        "entry", node, "index", entry.index, "term", entry.entry_term, "what",
        absl::StrCat(Describe(record.instance), " ", entry.life));
  } else {
    return;
  }
  Of(node).pending.push_back(record.token);
}

template <typename T>
void RaftTracer::WriteLeads(NodeId node, const T& said) {
  std::string line =
      EventLine("lead", node, "term", said.term, "commit", said.commit);
  if (line == Of(node).led) return;
  lines_ += line;
  Of(node).led = std::move(line);
}

void RaftTracer::WriteSaid(NodeId node, const std::vector<Envelope>& envelopes,
                           bool at_once) {
  for (const auto& [to, message] : envelopes) {
    switch (message.kind) {
      case MessageKind::kVote: {
        const auto vote = ReadNumbers<raft::Vote>(message.digest);
        lines_ += EventLine("vote", node, "term", vote.term, "index", vote.last,
                            "last", vote.last_term, "at_once", at_once);
        break;
      }
      case MessageKind::kVoted:
        lines_ += EventLine("voted", node, "term",
                            ReadNumbers<raft::Voted>(message.digest).term, "to",
                            (*to.begin()).value(), "at_once", at_once);
        break;
      case MessageKind::kAppended: {
        const auto appended = ReadNumbers<raft::Appended>(message.digest);
        std::string line =
            EventLine("appended", node, "term", appended.term, "index",
                      appended.index, "at_once", at_once);
        if (line == Of(node).appended) break;
        lines_ += line;
        Of(node).appended = std::move(line);
        break;
      }
      case MessageKind::kAppend:
        WriteLeads(node, ReadNumbers<raft::Append>(message.digest));
        break;
      case MessageKind::kHeartbeat:
        WriteLeads(node, ReadNumbers<raft::Heartbeat>(message.digest));
        break;
      default:
        break;
    }
  }
}

void RaftTracer::OnCrash(Time, NodeId node, Token lost_from) {
  const Token all(std::numeric_limits<uint64_t>::max());
  WriteDurable("crash", node, lost_from == Token(0) ? all : lost_from);
  Of(node) = {.has_started = true};
}

void RaftTracer::OnStart(Time, NodeId node, absl::Span<const Record> records) {
  if (!std::exchange(Of(node).has_started, true)) return;
  const Found found = Read(records);
  lines_ += EventLine("restart", node, "term", found.term, "vote", found.vote,
                      "index", found.snapshot);
}

}  // namespace distdb::sim
