#include "sim/checkers/raft/raft_invariants.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <variant>

#include "absl/strings/str_cat.h"
#include "core/protocol/members.h"
#include "core/replica.h"
#include "sim/observe/describe.h"

namespace distdb::sim {

void RaftInvariants::OnState(Time at, NodeId node, const Event& event,
                             const Effects& effects, const Replica& replica) {
  Disk& disk = disks_[node.value()];
  if (const Persisted* persisted = std::get_if<Persisted>(&event)) {
    NoteDurable(disk, persisted->token);
  } else if (const auto* failed = std::get_if<PersistFailed>(&event)) {
    // They come again, with other tokens.
    std::erase_if(disk.pending, [&](const Written& written) {
      return written.token >= failed->token;
    });
  }
  // Only this mode claims these properties.
  const auto& engine = static_cast<const raft::Engine&>(replica.replicator());
  const bool has_other_log = effects.installed.has_value() || disk.has_started;
  if (has_other_log) NoteSnapshot(disk, engine);
  // Two leaders of a term also make different entries of it.
  CheckLeader(at, engine, node);
  for (const Record& record : effects.persist) NoteRecord(at, node, record);
  CheckCommitted(at, engine, node);
  if (population().first.empty()) return;
  voters_[node.value()] = VotersOf(engine);
  if (has_other_log || !effects.persist.empty()) CheckMembers(at, engine, node);
}

void RaftInvariants::OnStart(Time, NodeId node, absl::Span<const Record>) {
  looked_at_[node.value()] = 0;
  disks_[node.value()].has_started = true;
}

void RaftInvariants::OnCrash(Time, NodeId node, Token lost_from) {
  Disk& disk = disks_[node.value()];
  const Token all(std::numeric_limits<uint64_t>::max());
  NoteDurable(disk, lost_from == Token(0) ? all : Token(lost_from.value() - 1));
  disk.pending.clear();
}

void RaftInvariants::NoteSnapshot(Disk& disk,
                                  const raft::Engine& engine) const {
  disk.has_started = false;
  const raft::Log& log = engine.log();
  const Index base = log.base();
  if (base == 0 ||
      (disk.terms.size() >= base && disk.terms[base - 1] == log.TermAt(base))) {
    return;
  }
  disk.terms.assign(base, kUnseen);
  disk.terms.back() = log.TermAt(base);
  for (Index index = 1; index < std::min(base, committed_.size() + 1);
       ++index) {
    const Term term = committed_[index - 1].term;
    if (term != 0) disk.terms[index - 1] = term;
  }
}

void RaftInvariants::NoteRecord(Time at, NodeId node, const Record& record) {
  if (record.kind != RecordKind::kEntry) return;
  const auto entry = ReadNumbers<raft::EntryRecord>(record.digest);
  disks_[node.value()].pending.push_back(
      {record.token, entry.index, entry.entry_term});
  const Content content{record.instance, entry.life, entry.previous_term,
                        record.payload};
  const auto [found, is_new] =
      contents_.emplace(std::pair(entry.index, entry.entry_term), content);
  if (is_new || found->second == content) return;
  Say(Property::kLogMatching, at, NodeSet::Of(node),
      absl::StrCat(
          Describe(node), " has an entry ", entry.index, " of term ",
          entry.entry_term,
          " that differs from an earlier entry with that index and term"));
}

void RaftInvariants::NoteDurable(Disk& disk, Token token) {
  while (!disk.pending.empty() && disk.pending.front().token <= token) {
    const Written& written = disk.pending.front();
    // What stood from there on is void.
    disk.terms.resize(written.index);
    disk.terms.back() = written.term;
    disk.pending.pop_front();
  }
}

void RaftInvariants::CheckLeader(Time at, const raft::Engine& engine,
                                 NodeId node) {
  if (engine.role() != raft::Role::kLeader) return;
  const auto [found, is_new] = leaders_.emplace(engine.term(), node);
  if (found->second != node) {
    return Say(Property::kElectionSafety, at,
               NodeSet::Of(node).With(found->second),
               absl::StrCat(Describe(found->second), " and ", Describe(node),
                            " both lead in term ", engine.term()));
  }
  if (!is_new) return;
  const raft::Log& log = engine.log();
  for (Index index = log.base() + 1; index <= committed_.size(); ++index) {
    const Committed& committed = committed_[index - 1];
    if (committed.term == 0 || committed.in >= engine.term() ||
        (log.Holds(index) && log.TermAt(index) == committed.term)) {
      continue;
    }
    return Say(Property::kLeaderCompleteness, at, NodeSet::Of(node),
               absl::StrCat(Describe(node), " leads in term ", engine.term(),
                            " but lacks entry ", index,
                            ", which was committed in an earlier term"));
  }
}

void RaftInvariants::CheckCommitted(Time at, const raft::Engine& engine,
                                    NodeId node) {
  const raft::Log& log = engine.log();
  Index& looked_at = looked_at_[node.value()];
  const Index commit = engine.commit();
  if (commit <= looked_at) return;
  const bool leads = engine.role() == raft::Role::kLeader;
  if (leads && log.base() > looked_at && VotersOf(engine) == NodeSet::Of(node))
    unseen_ = std::max(unseen_, log.base());
  if (leads && commit > log.base() && commit > committed_.size() &&
      log.TermAt(commit) != engine.term()) {
    Say(Property::kCommitsOwnTermOnly, at, NodeSet::Of(node),
        absl::StrCat(Describe(node), " leads in term ", engine.term(),
                     " and commits entry ", commit, " of term ",
                     log.TermAt(commit)));
  }
  for (Index index = std::max(looked_at, log.base()) + 1; index <= commit;
       ++index) {
    const Term term = log.TermAt(index);
    if (index <= committed_.size() && committed_[index - 1].term != 0) {
      if (committed_[index - 1].term == term) continue;
      return Say(
          Property::kStateMachineSafety, at, NodeSet::Of(node),
          absl::StrCat(
              Describe(node), " commits entry ", index, " of term ", term,
              ", but the entry committed earlier at that index is of term ",
              committed_[index - 1].term));
    }
    const NodeSet disks = OnDisks(index, term);
    const auto is_most_of = [disks](NodeSet voters) {
      return (disks & voters).size() > voters.size() / 2;
    };
    // The step may have added a list, before it has committed or after.
    const NodeSet voters = VotersOf(engine);
    // A leader may count by a configuration that this node lacks, with one voter less. That was
    // checked at the leader, unless it is an old machine or has compacted the entry at once.
    const bool is_unchecked =
        index <= unseen_ ||
        population().with_old_machine.Contains(engine.leader().value_or(node));
    const bool may_be_fewer = !leads && is_unchecked &&
                              (disks & voters).size() > (voters.size() - 1) / 2;
    if (!may_be_fewer && !is_most_of(voters) &&
        !is_most_of(voters_[node.value()])) {
      return Say(Property::kCommittedIsDurable, at, NodeSet::Of(node),
                 absl::StrCat(Describe(node), " commits entry ", index,
                              ", which is on ", (disks & voters).size(), " of ",
                              voters.size(), " disks"));
    }
    if (committed_.size() < index) committed_.resize(index);
    committed_[index - 1] = {term, engine.term()};
  }
  looked_at = commit;
}

void RaftInvariants::CheckMembers(Time at, const raft::Engine& engine,
                                  NodeId node) {
  const raft::Log& log = engine.log();
  Index index = log.last();
  const Index applied = std::max(engine.applied(), log.base());
  while (index > applied && !log.At(index).ListsMembers()) --index;
  std::optional<Members> listed =
      index > applied ? ReadMembers(log.At(index).payload.bytes())
                      : *engine.AppliedMembers();
  if (listed.has_value()) listed->PlaceAt(index);
  if (listed == *engine.LastMembers()) return;
  Say(Property::kConfigurationIsInLog, at, NodeSet::Of(node),
      absl::StrCat(Describe(node), " uses a configuration ",
                   engine.LastMembers()->number,
                   " that is not the latest in its log"));
}

NodeSet RaftInvariants::VotersOf(const raft::Engine& engine) const {
  // The files of a new machine are no list.
  const Members& last = *engine.LastMembers();
  return last.number == 0 ? population().FirstVoters() : last.voters;
}

NodeSet RaftInvariants::OnDisks(Index index, Term term) const {
  return NodeSet::FirstN(population().nodes).Where([&](NodeId node) {
    const std::vector<Term>& terms = disks_[node.value()].terms;
    // Who is to lose its disk may have had it there, and said so.
    const bool may_have_had = !population().honest.Contains(node);
    const Term held = index <= terms.size() ? terms[index - 1] : 0;
    return may_have_had || held == term || held == kUnseen;
  });
}

void RaftInvariants::Say(Property property, Time at, NodeSet nodes,
                         std::string what) {
  Report({.property = property,
          .at = at,
          .nodes = nodes,
          .instance = std::nullopt,
          .what = std::move(what)});
}

}  // namespace distdb::sim
