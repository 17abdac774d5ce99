// Reads that see every write that was answered before them, without an entry in
// the log.
//
// The leader notes what is committed, and asks all whether it still leads. With
// the answers of a majority, which are for this round or a later one, nobody
// else had led when it noted that. So a read may be served where that much is
// applied. A leader knows what is committed once an entry of its own term is.
//
// One round is under way at a time, and serves all reads that had come before it.
// Heartbeats are such rounds.
//
// The reads of a node ask the leader once per turn, under a number that ascends.
// With the number of the process's session no later process takes the answer for
// its own.

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "core/raft/engine.h"

namespace distdb::raft {
namespace {

// Answers that wait until what they name is applied.
constexpr size_t kAnswersMax = 1024;

}  // namespace

uint64_t Engine::BeginRead() {
  reads_.is_wanted = true;
  return reads_.ticket + 1;
}

void Engine::AskToRead(Effects& effects) {
  if (reads_.is_wanted) ++reads_.ticket;
  reads_.is_wanted = false;
  reads_.sent_at = node_.now;
  if (!node_.proposals.is_open() || !node_.soft.leader.has_value()) return;
  if (node_.IsLeader())
    return NoteReader(node_.self(), node_.proposals.session(), reads_.ticket,
                      effects);
  node_.Send(NodeSet::Of(*node_.soft.leader),
             Read{.life = node_.proposals.session(), .ticket = reads_.ticket},
             effects);
}

void Engine::NoteReader(NodeId node, uint32_t life, uint64_t ticket,
                        Effects& effects) {
  if (!node_.IsLeader()) return;
  // Whoever asks for a later one is answered for all.
  const auto found = std::find_if(
      readers_.begin(), readers_.end(),
      [&](const Reader& r) { return r.node == node && r.round == 0; });
  if (found != readers_.end()) {
    found->life = life;
    found->ticket = ticket;
  } else {
    readers_.push_back({.node = node, .life = life, .ticket = ticket});
  }
  MaybeSpeak(effects);
}

void Engine::MaybeSpeak(Effects& effects) {
  const bool has_news =
      node_.HasCommittedInTerm() &&
      std::any_of(readers_.begin(), readers_.end(),
                  [](const Reader& reader) { return reader.round == 0; });
  if (node_.IsLeader() && has_news && confirmed_ == replication_.round())
    Speak(effects);
}

void Engine::Speak(Effects& effects) {
  replication_.SendHeartbeat(effects);
  if (node_.HasCommittedInTerm()) {
    for (Reader& reader : readers_) {
      if (reader.round != 0) continue;
      reader.round = replication_.round();
      reader.index = node_.log.commit_index();
    }
  }

  ConfirmRounds(effects);
}

void Engine::ConfirmRounds(Effects& effects) {
  if (replication_.round() <= confirmed_) return;  // No other node is further.
  const uint64_t confirmed = replication_.ConfirmedRound();
  if (confirmed <= confirmed_) return;
  confirmed_ = confirmed;
  const auto is_confirmed = [&](const Reader& reader) {
    return reader.round != 0 && reader.round <= confirmed_;
  };
  for (const Reader& reader : readers_) {
    if (!is_confirmed(reader)) continue;
    if (reader.node == node_.self()) {
      NoteAnswer(reader.ticket, reader.index);
      continue;
    }
    node_.Send(NodeSet::Of(reader.node),
               ReadAt{.life = reader.life,
                      .ticket = reader.ticket,
                      .commit = reader.index},
               effects);
  }
  std::erase_if(readers_, is_confirmed);
  MaybeSpeak(effects);
}

void Engine::HandleRead(NodeId from, const Read& read, Effects& effects) {
  NoteReader(from, read.life, read.ticket, effects);
}

void Engine::HandleReadAt(NodeId from, const ReadAt& read, Effects& effects) {
  if (!HearLeader(from, read.term, effects) ||
      read.life != node_.proposals.session())
    return;
  LearnCommit(read.commit, effects);
  NoteAnswer(read.ticket, read.commit);
}

void Engine::NoteAnswer(uint64_t ticket, Index index) {
  if (ticket <= reads_.readable || ticket > reads_.ticket) return;
  // Where the disk is full, nothing is applied for long. Then the last one gives way to a
  // later one, which is enough for its reads, too.
  if (reads_.answers.size() == kAnswersMax) reads_.answers.pop_back();
  reads_.answers.push_back({ticket, index});
  FindReadable();
}

void Engine::FindReadable() {
  for (const ReadPermit& answer : reads_.answers) {
    if (answer.index > node_.log.applied_index()) continue;
    reads_.readable = std::max(reads_.readable, answer.ticket);
  }
  std::erase_if(reads_.answers, [&](const ReadPermit& answer) {
    return answer.ticket <= reads_.readable;
  });
}

}  // namespace distdb::raft
