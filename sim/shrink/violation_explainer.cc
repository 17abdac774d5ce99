#include "sim/shrink/violation_explainer.h"

#include <iterator>
#include <set>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/checkers/claims.h"
#include "sim/external/external_mode.h"
#include "sim/narration/phrases.h"

namespace distdb::sim {

namespace {

struct PropertyStatement {
  Property property;
  const char* text;
};

constexpr PropertyStatement kPropertyStatements[] = {
    {Property::kAgreement,
     "no two honest nodes deliver different values in one instance"},
    {Property::kValidity,
     "all correct nodes eventually deliver every proposal of a correct "
     "node, and every acknowledged write"},
    {Property::kIntegrity,
     "an honest node delivers each instance at most once, in its "
     "origin's order, and from an honest origin only what that origin "
     "proposed"},
    {Property::kTotality,
     "if one honest node delivers a write, all correct nodes "
     "eventually deliver it"},
    {Property::kNoFalseConviction,
     "no honest node is convicted of misbehaviour"},
    {Property::kConvergence,
     "all correct nodes eventually have identical stores"},
    {Property::kReadYourWrites,
     "a read that carries a write's token succeeds only after the node "
     "has delivered that write"},
    {Property::kLastWriteWins,
     "a write has a higher version than every write that its origin "
     "had delivered"},
    {Property::kTrueReplies,
     "a node's responses match a reference store that applies the "
     "writes that the node has delivered"},
    {Property::kNodeLinearizability,
     "the operations on each key at each single node are linearizable, "
     "also across restarts"},
    {Property::kLinearizability,
     "each operation takes effect atomically at one instant between "
     "its request and its response"},
    {Property::kElectionSafety, "at most one leader is elected in a term"},
    {Property::kLogMatching,
     "two logs that have an entry with the same index and term are "
     "identical up to that entry"},
    {Property::kCommittedIsDurable,
     "a committed entry is on the disks of a majority"},
    {Property::kStateMachineSafety,
     "no two nodes commit different entries at the same index"},
    {Property::kLeaderCompleteness,
     "a leader's log contains every entry that was committed in an "
     "earlier term"},
    {Property::kCommitsOwnTermOnly,
     "a leader advances its commit index only to an entry of its own "
     "term"},
    {Property::kSnapshotOfOneIndex,
     "a snapshot contains exactly the state at one log index"},
    {Property::kLogTime,
     "the log clock advances with real time, within the skew and drift "
     "of correct clocks"},
    {Property::kEtcdLinearizable,
     "each etcd response matches the log at its revision, and a "
     "linearizable one is no older than any revision seen before its "
     "request"},
    {Property::kEtcdWatches,
     "watch events are ordered, unique, complete and atomic, across "
     "resumes and progress notifications"},
    {Property::kEtcdLeases,
     "a renewed lease lasts its TTL, in runs in which all but f clocks are "
     "true"},
    {Property::kEtcdPermissions,
     "no user reads or writes a key without permission, and a granted "
     "permission holds at every node"},
    {Property::kEtcdProgress,
     "etcd requests succeed in the liveness phase and never time out "
     "early, and a lagging node cancels the watches that require a "
     "leader"},
    {Property::kNoEarlyExpiry,
     "no key expires before its TTL has passed by true time, in runs in which "
     "all but f clocks are true"},
    {Property::kFetchBound,
     "a log fetch buffers at most the size of the requested log plus "
     "one window (two windows for a log that only one "
     "node reports)"},
    {Property::kInitialLogBound,
     "no view's initial log is too long for a quorum to accept, which "
     "would halt the cluster"},
    {Property::kFreshReads,
     "a linearizable read reflects every write that any node had "
     "applied when the read began"},
    {Property::kQuorumEvidence,
     "a node becomes leader, commits and serves reads only on the "
     "basis of quorum responses that it has received"},
    {Property::kAuthorized,
     "a write is applied only if its origin's grant permits it, and "
     "refused only if it does not"},
    {Property::kWithinQuota,
     "nodes account each grant's usage correctly, and no write "
     "increases it beyond the quota"},
    {Property::kNotCensored,
     "a voter signs a tick only after applying the writes that it had "
     "received earlier from correct origins"},
    {Property::kAuthenticProofs,
     "a node endorses and installs a view only on view-change messages "
     "and endorsements that honest voters really sent or Byzantine "
     "voters could have sent"},
    {Property::kTrueHistory,
     "every node's revisions, MVCC history and leases match a "
     "reference model of the log, and leases expire on time"},
    {Property::kOneLogPerView,
     "of any two logs that an honest node accepts in one view, or "
     "signs as its leader, one is a prefix of the other"},
    {Property::kDecidedFits,
     "no two different entries at one index ever get a commit quorum, "
     "and every log is one unbroken hash chain"},
    {Property::kDecidedIsDurable,
     "a node votes only for entries that are on its disk, and commits "
     "only entries that have a commit quorum"},
    {Property::kLockStands,
     "a node locks an entry only if a quorum has accepted it in that "
     "view"},
    {Property::kAcceptedIsTold,
     "a node's view-change message reports all its votes in the old "
     "view, and the node casts no more votes there"},
    {Property::kSafeIsTrue,
     "an endorsed initial log contains every entry that an earlier "
     "view can commit"},
    {Property::kBeginsWithDecided,
     "the initial log of an installed view contains every entry that "
     "an earlier view can commit"},
    {Property::kSameState,
     "all honest nodes have the same state, and attest the same state "
     "digest, at the same log index"},
    {Property::kOneListPerNumber,
     "all nodes apply the same sequence of membership configurations, "
     "with only the changes that the operator requested"},
    {Property::kChangesEnd,
     "each reconfiguration is carried out as requested, and eventually "
     "applied by every running member"},
    {Property::kNoLoss,
     "across epochs, no delivered write is lost and no deleted key returns, "
     "except by a Byzantine member's writes"},
    {Property::kPeerBudgets,
     "no peer makes a node spend more time or disk than its budgets allow"},
    {Property::kEpochGuards,
     "nodes and commands take a step of an epoch change only when its "
     "specification allows it"},
    {Property::kConfigurationIsInLog,
     "a node counts quorums by the latest membership configuration in "
     "its log"},
    {Property::kLiveness,
     "every request gets a response, and in the liveness phase every "
     "valid request to a correct node succeeds"},
    {Property::kCrash,
     "no assertion fails in a replica, and every replica can restart "
     "from its disk"},
    {Property::kHang, "a run terminates within its event limit"},
    {Property::kNondeterminism, "two runs of the same seed are identical"},
    {Property::kMemoryBound,
     "no replica uses more memory than its configuration allows"},
    {Property::kWindowRespected,
     "no honest node sends a message beyond its peer's window"},
    {Property::kPayloadsKept,
     "each honest node retains every payload that a peer may still "
     "need from it"},
    {Property::kCatchUp,
     "a node that synchronizes with a peer in the liveness phase "
     "eventually delivers each stream as far as the peer had"},
    {Property::kRecovery,
     "a node whose disk was lost or whose memory was corrupted "
     "eventually recovers the full state and its vote"},
};
static_assert(std::size(kPropertyStatements) == std::size(kAllProperties));

}  // namespace

std::string PropertyPhrase(Property property) {
  for (const PropertyStatement& statement : kPropertyStatements) {
    if (statement.property == property) return statement.text;
  }
  return "";
}

ViolationExplainer::ViolationExplainer(const Plan* plan, ValueNames names)
    : plan_(*plan),
      names_(std::move(names)),
      waits_(plan),
      seen_(static_cast<size_t>(plan->nodes())) {}

void ViolationExplainer::OnStep(Time at, NodeId node, const Event& event,
                                const Effects& effects) {
  waits_.OnStep(at, node, event, effects);
  if (const Receive* receive = std::get_if<Receive>(&event)) {
    const Message& message = receive->message;
    if (CarriesDigest(message.kind) || CarriesPayload(message.kind)) {
      SeenBy(node, message.instance)
          .votes[{message.kind, names_.Name(message)}]
          .Insert(receive->from);
    }
  }
  for (const Record& record : effects.persist) NoteRecord(node, record);
  for (const Delivery& delivery : effects.delivered) {
    SeenBy(node, delivery.instance).delivered = {
        names_.Name(delivery.instance, delivery.payload), at};
  }
}

void ViolationExplainer::NoteRecord(NodeId node, const Record& record) {
  const auto note = [&](MessageKind kind) {
    SeenBy(node, record.instance)
        .votes[{kind, names_.Name(record.instance, record.digest)}]
        .Insert(node);
  };
  if (record.kind == RecordKind::kEcho) note(MessageKind::kEcho);
  if (record.kind == RecordKind::kReady) note(MessageKind::kReady);
}

void ViolationExplainer::OnStart(Time at, NodeId node,
                                 absl::Span<const Record> records) {
  // What it had heard is gone; what it had voted is on its disk. What it had
  // delivered stays so, and is told as it came to be.
  std::erase_if(seen_[node.value()], [](const auto& each) {
    return !each.second.delivered.has_value();
  });
  for (const Record& record : records) {
    NoteRecord(node, record);
    if (record.kind != RecordKind::kDelivered) continue;
    // A crash may have come before the step that would have told of it.
    std::optional<Delivered>& delivered =
        SeenBy(node, record.instance).delivered;
    if (delivered.has_value()) continue;
    delivered = {names_.Name(record.instance, record.digest), at};
  }
}

std::vector<NodeId> ViolationExplainer::Parties(const Violation& violation) {
  const NodeSet all = NodeSet::FirstN(plan_.nodes());
  std::set<std::string> told;
  std::vector<NodeId> parties;
  for (const NodeSet nodes :
       {violation.nodes & plan_.Honest(), plan_.Honest() & all}) {
    for (const NodeId node : nodes) {
      const Seen& seen = SeenBy(node, *violation.instance);
      // Two who delivered are what it takes.
      const bool is_aside = violation.property == Property::kAgreement &&
                            !seen.delivered.has_value();
      if (is_aside) continue;
      const std::string value =
          seen.delivered.has_value() ? seen.delivered->value : "";
      if (told.insert(value).second) parties.push_back(node);
    }
  }
  return parties;
}

std::string ViolationExplainer::TellOf(NodeId node, const InstanceId& id) {
  const Seen& seen = SeenBy(node, id);
  std::string text = absl::StrCat("  ", NodeNames(NodeSet::Of(node)));
  if (seen.delivered.has_value()) {
    absl::StrAppend(&text, " delivered ", seen.delivered->value, " at ",
                    Milliseconds(seen.delivered->at), " ms");
  } else {
    text += " never delivered it";
  }
  std::vector<std::string> votes;
  for (const auto& [what, who] : seen.votes) {
    const auto& [kind, value] = what;
    votes.push_back(absl::StrCat(MessageKindName(kind), " ", value, " from ",
                                 NodeNames(who)));
  }
  return absl::StrCat(text,
                      votes.empty() ? ", and received no message for it"
                                    : ", and had seen\n    ",
                      absl::StrJoin(votes, ", "), ".\n");
}

std::string ViolationExplainer::Explain(const Violation& violation) {
  std::string text;
  const std::string phrase = PropertyPhrase(violation.property);
  // These speak of deliveries, and a declared mode has decisions.
  if (!phrase.empty() && DeclarationOf(plan_.config.mode) == nullptr) {
    text = absl::StrCat(PropertyName(violation.property), " says that ", phrase,
                        ".\n");
  }
  const Mode mode = plan_.config.mode;
  // Of an external node it is the cause again, without its numbers.
  if (!violation.where.empty() && mode != kExternalMode)
    absl::StrAppend(&text, violation.where, "\n");
  const bool has_log = mode == Mode::kRaft || mode == Mode::kOrdered;
  const bool has_instance = violation.instance.has_value() && !has_log;
  if (has_instance) {
    const InstanceId& id = *violation.instance;
    absl::StrAppend(&text, "In ", InstanceName(id), ", instance ",
                    id.seq.value(), " of origin ",
                    NodeNames(NodeSet::Of(id.origin)), ":\n");
    for (const NodeId node : Parties(violation)) {
      absl::StrAppend(&text, TellOf(node, id));
    }
  }
  if (IsLiveness(plan_, violation.property)) text += waits_.Text();
  if (!plan_.liars.empty()) {
    absl::StrAppend(
        &text, NodeNames(plan_.liars),
        plan_.liars.size() == 1 ? " is Byzantine.\n" : " are Byzantine.\n");
  }
  return text;
}

}  // namespace distdb::sim
