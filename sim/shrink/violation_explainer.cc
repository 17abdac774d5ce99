#include "sim/shrink/violation_explainer.h"

#include <set>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/narration/phrases.h"

namespace distdb::sim {

std::string PropertyPhrase(Property property) {
  switch (property) {
    case Property::kAgreement:
      return "no two honest nodes deliver different values in one instance";
    case Property::kValidity:
      return "the proposals of correct nodes, and all writes answered OK, "
             "arrive everywhere";
    case Property::kIntegrity:
      return "an honest node delivers each instance once, in order, and from "
             "an honest origin only its proposals";
    case Property::kTotality:
      return "a write that one honest node delivers is delivered by all "
             "correct ones";
    case Property::kNoFalseConviction:
      return "no honest node is found guilty";
    case Property::kConvergence:
      return "in the end all correct nodes store the same";
    case Property::kReadYourWrites:
      return "a read that asks for a write sees it";
    case Property::kLastWriteWins:
      return "a write wins over all that its writer had delivered";
    case Property::kTrueReplies:
      return "the answers of a node follow from the writes that it has "
             "delivered";
    case Property::kNodeLinearizability:
      return "a read at a node shows the last write that the node has answered "
             "OK, or a later one";
    case Property::kLinearizability:
      return "all clients see one store, in which each request takes effect at "
             "one moment";
    case Property::kElectionSafety:
      return "no two nodes lead in one term";
    case Property::kLogMatching:
      return "an index and a term name one entry";
    case Property::kCommittedIsDurable:
      return "a committed entry is on the disks of a majority";
    case Property::kStateMachineSafety:
      return "no two nodes take different entries for committed";
    case Property::kLeaderCompleteness:
      return "a new leader has all entries that were committed before";
    case Property::kCommitsOwnTermOnly:
      return "a leader counts only entries of its own term";
    case Property::kSnapshotOfOneIndex:
      return "a snapshot has the state after one entry, and nothing later";
    case Property::kLogTime:
      return "in the log, time passes as it does in truth";
    case Property::kEtcdLinearizable:
      return "each answer of the etcd service is that of one revision, within "
             "the time of its request";
    case Property::kEtcdWatches:
      return "watch events are ordered, unique, complete and atomic, across "
             "resumes and progress notifications";
    case Property::kEtcdLeases:
      return "a renewed lease lasts its TTL, in runs without clock faults "
             "(and, in protocol 1, without Byzantine nodes)";
    case Property::kEtcdPermissions:
      return "no user reads or writes a key without permission, and a granted "
             "permission holds at every node";
    case Property::kEtcdProgress:
      return "a node honours deadlines, and ends the watches that require a "
             "leader when it falls behind";
    case Property::kNoEarlyExpiry:
      return "a key lasts its TTL, in runs without clock faults";
    case Property::kFetchBound:
      return "a fetch holds at most one window of unverified bytes";
    case Property::kInitialLogBound:
      return "no initial log of a view halts the cluster by its length";
    case Property::kFreshReads:
      return "a linearizable read waits for every write that any node had "
             "applied as it began";
    case Property::kQuorumEvidence:
      return "a node leads, commits and serves reads only on answers that it "
             "has received";
    case Property::kAuthorized:
      return "a write is applied only if its origin's grant permits it, and "
             "refused only if it does not";
    case Property::kWithinQuota:
      return "no write takes a grant beyond its quota";
    case Property::kNotCensored:
      return "a voter signs a tick only after the writes that it had received "
             "are applied";
    case Property::kAuthenticProofs:
      return "a node endorses and installs a view only on proofs that its "
             "voters can really have made";
    case Property::kTrueHistory:
      return "every node has the revisions, older versions and leases that the "
             "log gives it";
    case Property::kOneLogPerView:
      return "the logs that a node accepts or signs in one view fit each other";
    case Property::kDecidedFits:
      return "no two entries of one index ever get enough votes, and no log is "
             "made of two";
    case Property::kDecidedIsDurable:
      return "a decided entry has enough votes, and these are on disk";
    case Property::kLockStands:
      return "most nodes have accepted what a node locks";
    case Property::kAcceptedIsTold:
      return "a node that leaves a view shows all its votes there";
    case Property::kSafeIsTrue:
      return "a log that is called safe has all that earlier views can decide";
    case Property::kBeginsWithDecided:
      return "a view begins with all that earlier ones can decide";
    case Property::kSameState:
      return "all nodes hold the same after one entry";
    case Property::kOneListPerNumber:
      return "all nodes apply the same lists of members, and only those that "
             "the operator has asked for";
    case Property::kChangesEnd:
      return "each change of the members is done as asked, in the end at all "
             "of them";
    case Property::kConfigurationIsInLog:
      return "a node counts by the last list of members that its log has";
    case Property::kLiveness:
      return "every request is answered, and after the healing every one "
             "succeeds";
    case Property::kCrash:
      return "no check inside a replica fails";
    case Property::kHang:
      return "a run comes to an end";
    case Property::kNondeterminism:
      return "two runs of a seed are the same";
    case Property::kMemoryBound:
      return "no replica holds more in memory than its configuration allows";
    case Property::kWindowRespected:
      return "no honest node sends a message beyond its peer's window";
    case Property::kPayloadsKept:
      return "each node keeps the payloads that others may need of it";
    case Property::kCatchUp:
      return "a node that has synchronized with a peer has all that the peer "
             "had";
    case Property::kRecovery:
      return "a node that lost its disk is whole again in the end";
  }
  return "";
}

ViolationExplainer::ViolationExplainer(const Plan* plan, ValueNames names)
    : plan_(*plan),
      names_(std::move(names)),
      seen_(static_cast<size_t>(plan->nodes())) {}

void ViolationExplainer::OnStep(Time at, NodeId node, const Event& event,
                                const Effects& effects) {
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
    votes.push_back(absl::StrCat(MessageKindName(kind), " ", value, " of ",
                                 NodeNames(who)));
  }
  return absl::StrCat(
      text,
      votes.empty() ? ", and heard nothing of it" : ", and had seen\n    ",
      absl::StrJoin(votes, ", "), ".\n");
}

std::string ViolationExplainer::Explain(const Violation& violation) {
  std::string text;
  const std::string phrase = PropertyPhrase(violation.property);
  if (!phrase.empty()) {
    text = absl::StrCat(PropertyName(violation.property), " says that ", phrase,
                        ".\n");
  }
  if (!violation.where.empty()) absl::StrAppend(&text, violation.where, "\n");
  if (violation.instance.has_value()) {
    const InstanceId& id = *violation.instance;
    absl::StrAppend(&text, "In ", InstanceName(id), ", the instance of ",
                    NodeNames(NodeSet::Of(id.origin)), " with number ",
                    id.seq.value(), ":\n");
    for (const NodeId node : Parties(violation)) {
      absl::StrAppend(&text, TellOf(node, id));
    }
  }
  if (!plan_.liars.empty()) {
    absl::StrAppend(&text, NodeNames(plan_.liars),
                    plan_.liars.size() == 1 ? " lies.\n" : " lie.\n");
  }
  return text;
}

}  // namespace distdb::sim
