// The actions of a scenario, as text.

#include <cstddef>
#include <optional>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "sim/observe/json_fields.h"
#include "sim/scenario/words.h"
#include "sim/scenario/writer.h"

namespace distdb::sim {
namespace {

constexpr absl::string_view kExpiries[] = {"NONE", "KEEP", "IN", "AT"};

}  // namespace

void AddExpiry(const Expiry& expiry, Fields& text) {
  if (expiry.kind == Expiry::Kind::kNone) return;
  text.Symbol("expiry", kExpiries[static_cast<size_t>(expiry.kind)]);
  text.Symbol("milliseconds", absl::StrCat(expiry.milliseconds));
}

namespace {

// (A file says the puts of a write first, and a seed's are all of one kind.)
void AddMutations(const Write& write, Fields& fields) {
  for (const Mutation& mutation : write.mutations) {
    const bool is_put = mutation.kind == MutationKind::kPut;
    Fields text;
    text.Word("key", mutation.key);
    if (is_put) text.Bytes("value", mutation.value);
    AddExpiry(mutation.expiry, text);
    fields.Message(is_put ? "put" : "delete", text);
  }
}

// As their enumerators are called in the file.
constexpr absl::string_view kOperations[] = {
    "",          "GET",           "LOOK",
    "SET",       "DELETE",        "APPEND",
    "SET_RANGE", "INCREMENT",     "INCREMENT_FLOAT",
    "EXPIRE",    "PERSIST",       "RENAME",
    "FLUSH",     "SKIP_IF_THERE", "ETCD"};
constexpr absl::string_view kConditions[] = {
    "ALWAYS",   "IF_ABSENT",  "IF_PRESENT",
    "IF_LATER", "IF_EARLIER", "IF_PRESENT_AND_EARLIER"};

void AddTransaction(const Transaction& transaction, Fields& fields) {
  for (const Operation& operation : transaction.operations) {
    Fields text;
    text.Symbol("kind", kOperations[static_cast<size_t>(operation.kind)]);
    text.Word("key", operation.key);
    if (!operation.value.empty()) text.Bytes("value", operation.value);
    if (operation.number != 0) {
      text.Symbol("number", absl::StrCat(operation.number));
    }
    if (operation.condition != OperationCondition::kAlways) {
      text.Symbol("condition",
                  kConditions[static_cast<size_t>(operation.condition)]);
    }
    AddExpiry(operation.expiry, text);
    text.Flag("returns_old", operation.returns_old);
    fields.Message("operation", text);
  }
  for (const Guard& guard : transaction.guards) fields.Word("guard", guard.key);
}

struct ActionWriter {
  Writer& writer;
  Fields& action;

  void operator()(const Ask& ask) {
    Fields fields;
    const std::string id = writer.IdOf(ask.request);
    if (!id.empty()) fields.Word("id", id);
    fields.Node("node", ask.node);
    if (const Write* write = std::get_if<Write>(&ask.command)) {
      return AddWrite(*write, fields);
    }
    if (const Call* call = std::get_if<Call>(&ask.command)) {
      fields.Json("words", call->words);
      return action.Message("call", fields);
    }
    const Get* get = std::get_if<Get>(&ask.command);
    if (get != nullptr) fields.Word("key", get->key);
    if (const List* list = std::get_if<List>(&ask.command)) {
      fields.Word("prefix", list->prefix);
      if (!list->start.empty()) fields.Word("start", list->start);
      if (list->limit != kListLimitMax) fields.Number("limit", list->limit);
    }
    const auto* transaction = std::get_if<Transaction>(&ask.command);
    if (transaction != nullptr) {
      writer.CommentOnEtcd(*transaction);
      AddTransaction(*transaction, fields);
    }
    const std::string earlier = writer.IdOf(ask.reads_write_of);
    if (!earlier.empty()) fields.Word("reads_write", earlier);
    action.Message(transaction != nullptr ? "transact"
                   : get != nullptr       ? "get"
                                          : "list",
                   fields);
  }

  void AddWrite(const Write& write, Fields& fields) {
    if (write.mutations.size() > 1) {
      AddMutations(write, fields);
      return action.Message("write", fields);
    }
    const Mutation& mutation = write.mutations[0];
    fields.Word("key", mutation.key);
    const bool is_put = mutation.kind == MutationKind::kPut;
    if (is_put) fields.Bytes("value", mutation.value);
    AddExpiry(mutation.expiry, fields);
    action.Message(is_put ? "put" : "delete", fields);
  }

  void operator()(const Crash& crash) {
    Fields fields;
    fields.Node("node", crash.node);
    const bool is_default = writer.scenario().seed.has_value()
                                ? !crash.keeps.has_value()
                                : crash.keeps.value_or(0) == 0;
    if (!is_default) fields.Number("keeps", *crash.keeps);
    fields.Flag("for_good", crash.for_good);
    if (crash.kind == Crash::Kind::kProcess) fields.Symbol("kind", "PROCESS");
    if (crash.kind == Crash::Kind::kFailedFsync) {
      fields.Symbol("kind", "FAILED_FSYNC");
    }
    action.Message("crash", fields);
  }

  void operator()(const LoseDisk& lost) {
    Fields fields;
    fields.Node("node", lost.node);
    if (lost.keeps.value_or(0) > 0) fields.Number("keeps", *lost.keeps);
    static constexpr absl::string_view kDamages[] = {
        "", "FALSE_FSYNC", "BIT_FLIP", "MISDIRECTED_WRITE", ""};
    const absl::string_view damage = kDamages[static_cast<size_t>(lost.how)];
    if (!damage.empty() && !lost.keeps.has_value())
      fields.Symbol("damage", damage);
    fields.Flag("new_machine", lost.how == LoseDisk::How::kNewMachine);
    fields.Flag("old_machine_returns", lost.old_machine_returns);
    if (lost.tamper_seed != 0) fields.Number("tamper_seed", lost.tamper_seed);
    action.Message("lose_disk", fields);
  }

  void operator()(const Change& change) {
    static constexpr absl::string_view kWhats[] = {
        "ADD", "OBSERVE", "REPLACE", "REMOVE", "UPGRADE", "GRANT"};
    Fields fields;
    fields.Symbol("what", kWhats[static_cast<size_t>(change.what)]);
    fields.Node("node", change.node);
    fields.Flag("at_once", change.at_once);
    if (change.how != Change::How::kDirect) {
      fields.Symbol("how", change.how == Change::How::kCommand ? "COMMAND"
                                                               : "INTERRUPTED");
    }
    if (!change.name.empty()) fields.Word("name", change.name);
    if (change.grant.has_value()) {
      for (const NodeId holder : change.grant->nodes)
        fields.Node("holder", holder);
      for (const std::string& prefix : change.grant->prefixes)
        fields.Bytes("prefix", prefix);
      fields.Number("quota", change.grant->quota);
    }
    if (change.lie != Change::Lie::kNone) {
      static constexpr absl::string_view kLies[] = {
          "NO_LIE", "RANDOM", "FALSE_SUCCESS", "FALSE_REFUSAL",
          "RETIRE_OTHER_KEY"};
      fields.Symbol("lie", kLies[static_cast<size_t>(change.lie)]);
    }
    if (change.lie_seed != 0) fields.Number("lie_seed", change.lie_seed);
    action.Message("change", fields);
  }

  // Who calls knows all its receivers.
  void operator()(const Say&) {}

  void operator()(const Partition& partition) {
    Fields fields;
    fields.Nodes("side", partition.side);
    if (!partition.bridges.empty()) fields.Nodes("bridge", partition.bridges);
    fields.Flag("one_way", partition.one_way);
    if (partition.under_way == Partition::UnderWay::kHeld) {
      fields.Symbol("under_way", "HELD");
    } else if (partition.under_way == Partition::UnderWay::kPasses) {
      fields.Symbol("under_way", "PASSES");
    }
    action.Message(partition.begins ? "partition" : "mend", fields);
  }

  void operator()(const ClockJump& jump) {
    Fields fields;
    fields.Node("node", jump.node);
    fields.Time(jump.by < 0 ? "behind" : "ahead",
                jump.by < 0 ? -jump.by : jump.by);
    action.Message("clock_jump", fields);
  }

  void operator()(const Equivocate& equivocate) {
    Fields fields;
    fields.Node("by", equivocate.liar);
    action.Message("equivocate", fields);
  }

  void operator()(const Restart& restart) { OfNode("restart", restart.node); }
  void operator()(const HandOver& heir) {
    Fields fields;
    fields.Node("node", heir.node);
    if (heir.asked != heir.node) fields.Node("asked", heir.asked);
    action.Message("lead", fields);
  }
  void operator()(const Join& join) { OfNode("join", join.node); }
  void operator()(const FullDisk& full) {
    OfNode(full.begins ? "fill_disk" : "make_room", full.node);
  }
  void operator()(const FreeSpace& request) {
    Fields fields;
    fields.Node("node", request.node);
    fields.Flag("sheds", request.sheds);
    action.Message("free_space", fields);
  }
  void operator()(const Pause& pause) {
    OfNode(pause.suspends ? "suspend"
           : pause.begins ? "pause"
                          : "go_on",
           pause.node);
  }

  void OfNode(absl::string_view body, NodeId node) {
    Fields fields;
    fields.Node("node", node);
    action.Message(body, fields);
  }
};

bool IsEqual(const When& a, const When& b) {
  return WriteWhen(a) == WriteWhen(b);
}

// Whether `b` says to a further node what `a` has said.
bool Continues(const Action& a, const Action& b) {
  const Say& first = std::get<Say>(a.body);
  const Say* next = std::get_if<Say>(&b.body);
  return next != nullptr && IsEqual(a.when, b.when) &&
         next->liar == first.liar && first.to < next->to &&
         next->message == first.message && next->proposed == first.proposed;
}

// Whether a file has to say that it means this instance.
bool IsOdd(const Plan& plan, const Message& message) {
  const uint64_t least = Has(message.kind, message_traits::kMayBeZero) ? 0 : 1;
  const InstanceId& id = message.instance;
  return id.origin.value() >= static_cast<uint32_t>(plan.nodes()) ||
         id.seq.value() < least || id.seq.value() > kSeqMax;
}

Fields SayOf(const Writer& writer, const Say& say, NodeSet to) {
  Fields fields;
  const Message& message = say.message;
  fields.Node("by", say.liar);
  fields.Nodes("to", to);
  if (CarriesJson(message.kind)) {
    fields.Json("body", message.payload.bytes());
    return fields;
  }
  if (IsOfAnotherProgram(message.kind)) {
    fields.Word("own_kind", MessageKindName(message.kind));
  } else {
    fields.Symbol("kind", MessageKindName(message.kind));
  }
  const std::string numbers = WriteNumbersOf(message);
  if (!numbers.empty()) fields.Word("numbers", numbers);
  const bool names_instance = NamesInstance(message.kind);
  if (names_instance || message.instance != InstanceId()) {
    fields.Instance(message.instance);
  }
  if (!names_instance) return fields;
  if (message.instance.epoch != Epoch(1)) {
    fields.Number("epoch", message.instance.epoch.value());
  }
  fields.Flag("odd_instance", IsOdd(writer.plan(), message));
  if (say.proposed) {
    fields.Word("value", "proposed");
  } else if (CarriesPayload(message.kind)) {
    fields.Word("value", writer.NameOf(message.payload));
  } else if (CarriesDigest(message.kind)) {
    fields.Word("value", writer.NameOf(message.instance, message.digest));
  }
  return fields;
}

}  // namespace

void WriteActions(Writer& writer) {
  const std::vector<Action>& actions = writer.plan().actions;
  if (!actions.empty()) writer.Blank();
  for (size_t i = 0; i < actions.size(); ++i) {
    Fields action;
    action.Word("when", WriteWhen(actions[i].when));
    if (const Say* say = std::get_if<Say>(&actions[i].body)) {
      NodeSet to = NodeSet::Of(say->to);
      while (i + 1 < actions.size() && Continues(actions[i], actions[i + 1])) {
        to.Insert(std::get<Say>(actions[++i].body).to);
      }
      action.Message("say", SayOf(writer, *say, to));
    } else {
      std::visit(ActionWriter{writer, action}, actions[i].body);
    }
    writer.Line("action", action);
  }
}

}  // namespace distdb::sim
