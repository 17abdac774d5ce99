#include "node/command/survey.h"

#include <rapidjson/reader.h>
#include <rapidjson/stringbuffer.h>
#include <rapidjson/writer.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <ranges>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/flags/declare.h"
#include "absl/flags/flag.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "core/base/fields.h"
#include "core/modes.h"
#include "core/protocol/fault.h"
#include "net/socket.h"
#include "node/command/look.h"
#include "node/command/sign_in.h"
#include "node/config/config.h"
#include "node/logging/format.h"
#include "node/members/added_node.h"
#include "node/members/cluster_directory.h"
#include "node/members/encoding.h"
#include "node/run/proof_file.h"
#include "node/status/http_answers.h"
#include "node/status/status_fields.h"
#include "node/status/status_text.h"

ABSL_DECLARE_FLAG(std::vector<std::string>, addr);

namespace distdb {
namespace {

using KeysOfMembers = std::map<NodeId, std::string>;

// The numbers in a field such as "nodes 1,4".
NodeSet NodesInStatus(absl::string_view status, absl::string_view field) {
  NodeSet nodes;
  for (const absl::string_view word :
       absl::StrSplit(ValueInStatus(status, field), absl::ByAnyChar(" ,"))) {
    if (uint32_t id = 0; absl::SimpleAtoi(word, &id) && id - 1 < kNodesMax)
      nodes.Insert(NodeId(id - 1));
  }
  return nodes;
}

absl::string_view HeadlineOf(absl::string_view status) {
  return status.substr(0, status.find('\n'));
}

bool SaysHealthy(absl::string_view status) {
  return ValueInStatus(status, "healthy") == "yes";
}

bool AdmitsDamage(absl::string_view status) {
  return std::ranges::any_of(
      std::initializer_list<absl::string_view>{"log_damaged", "keys_corrected",
                                               "holds_last_copy"},
      [status](absl::string_view field) {
        const absl::string_view value = ValueInStatus(status, field);
        return !value.empty() && value != "0";
      });
}

// Those that say they have caught it themselves.
std::map<NodeId, FaultKind> AccusersOf(const Survey& survey, NodeId accused) {
  std::map<NodeId, FaultKind> accusers;
  for (const auto& [node, answer] : survey.answers) {
    for (const FaultKind kind : kAllFaultKinds) {
      if (!ValueInStatus(answer.status, FaultField(accused, kind)).empty())
        accusers[node] = kind;
    }
  }
  return accusers;
}

struct MemberReply {
  Survey::Answer answer;
  NodeSet proven;
};

absl::StatusOr<MemberReply> AskMember(const DatabaseClient::Access& access,
                                      const KeysOfMembers& keys, Epoch epoch) {
  absl::StatusOr<DatabaseClient> client = DatabaseClient::Connect(access);
  if (!client.ok()) return client.status();
  absl::StatusOr<std::string> status = client->Status();
  if (!status.ok()) return status.status();
  MemberReply reply{{*std::move(status), access}};
  for (const NodeId accused : NodesInStatus(reply.answer.status, "proofs")) {
    const absl::StatusOr<std::string> bytes = client->Proof(accused);
    ordered::Equivocation proof;
    // A liar gets no more time than for one.
    if (!bytes.ok() || !keys.contains(accused) || !ReadAll(*bytes, proof) ||
        !IsProofAgainst(proof, keys.at(accused), epoch))
      break;
    reply.proven.Insert(accused);
  }
  return reply;
}

struct Target {
  NodeSet may_be;  // A node at a forwarded port may claim any number.
  DatabaseClient::Access access;
};

// Returns the last error.
absl::Status AskAll(const std::vector<Target>& targets,
                    const KeysOfMembers& keys, Epoch epoch, Survey& survey) {
  auto replies = InParallel(targets, [&](const Target& target) {
    return AskMember(target.access, keys, epoch);
  });
  absl::Status why = absl::UnavailableError(
      "no node has answered as a member of the cluster in --dir");
  for (size_t i = 0; i < targets.size(); ++i) {
    if (!replies[i].ok()) {
      // A refusal explains more than an unreachable node.
      if (absl::IsUnavailable(why)) why = replies[i].status();
      continue;
    }
    const NodeSet claimed =
        NodesInStatus(replies[i]->answer.status, "node") & targets[i].may_be;
    if (claimed.size() != 1) continue;
    survey.answers.emplace(*claimed.begin(), std::move(replies[i]->answer));
    survey.proven = survey.proven | replies[i]->proven;
  }
  return why;
}

int VotersThatAnswer(const Survey& survey) {
  return survey.voters
      .Where([&](NodeId voter) { return survey.answers.contains(voter); })
      .size();
}

// Correct nodes differ mostly in their numbers.
std::string WordingOf(absl::string_view status) {
  std::string words(status);
  std::erase_if(words, absl::ascii_isdigit);
  return words;
}

// In that part of the status.
int VotersThatAgree(const Survey& survey, absl::string_view status,
                    auto part_of) {
  const auto part = part_of(status);
  return survey.voters
      .Where([&](NodeId voter) {
        return survey.answers.contains(voter) &&
               part_of(survey.answers.at(voter).status) == part;
      })
      .size();
}

// Whether the survey repeats that field of one node, and does not work it out itself.
bool IsRepeated(absl::string_view name) {
  return absl::StartsWith(name, kGrantPrefix) ||
         (name != "healthy" && name != "proven_faulty" && name != "proofs" &&
          std::ranges::any_of(StatusFields(), [name](const StatusField& field) {
            return field.name == name && field.value != nullptr;
          }));
}

// Copies JSON without the fields `faulty`, and fails at one that is no boolean.
class VerdictFilter
    : public rapidjson::BaseReaderHandler<rapidjson::UTF8<>, VerdictFilter> {
 public:
  explicit VerdictFilter(rapidjson::StringBuffer& json) : writer_(json) {}

  bool Key(const char* name, rapidjson::SizeType size, bool /*copy*/) {
    skips_ = absl::string_view(name, size) == "faulty";
    return skips_ || writer_.Key(name, size);
  }
  bool Bool(bool value) {
    return std::exchange(skips_, false) || writer_.Bool(value);
  }
  bool Null() { return !skips_ && writer_.Null(); }
  bool RawNumber(const char* text, rapidjson::SizeType size, bool /*copy*/) {
    return !skips_ && writer_.RawValue(text, size, rapidjson::kNumberType);
  }
  bool String(const char* text, rapidjson::SizeType size, bool /*copy*/) {
    return !skips_ && writer_.String(text, size);
  }
  bool StartObject() { return !skips_ && writer_.StartObject(); }
  bool EndObject(rapidjson::SizeType /*count*/) { return writer_.EndObject(); }
  bool StartArray() { return !skips_ && writer_.StartArray(); }
  bool EndArray(rapidjson::SizeType /*count*/) { return writer_.EndArray(); }

 private:
  rapidjson::Writer<rapidjson::StringBuffer> writer_;
  bool skips_ = false;
};

// Its headline, if a correct voter shares that. Else it is marked as a claim.
std::string Headline(const Survey& survey, NodeId speaker) {
  const std::string& status = survey.answers.at(speaker).status;
  const bool is_confirmed =
      survey.liars == 0 ||
      VotersThatAgree(survey, status, HeadlineOf) > survey.liars;
  return absl::StrCat(
      is_confirmed
          ? ""
          : absl::StrCat(kUnconfirmed, "node ", speaker.value() + 1, " says: "),
      Printable(HeadlineOf(status)));
}

}  // namespace

NodeSet FaultyInStatus(absl::string_view status) {
  return NodesInStatus(status, "proven_faulty");
}

absl::StatusOr<Survey> Survey::Take(const std::string& dir) {
  const absl::StatusOr<NodeConfig> any = AnyConfigIn(dir);
  if (!any.ok()) return any.status();
  const absl::StatusOr<DirectoryNodes> files = NodesIn(dir);
  if (!files.ok()) return files.status();
  const auto known = KnownMembersIn(dir, any->cluster_id());
  if (!known.ok()) return known.status();
  const ModeRow& mode = RowOf(static_cast<Mode>(any->mode()));
  const int voters = known->Witnesses().size() + known->unproven_voters;
  Survey survey{.dir = dir,
                .voters = known->Witnesses(),
                .liars = mode.Liars(voters),
                .tolerated = mode.faults_max(voters)};

  KeysOfMembers keys;
  std::vector<Target> listed;
  const auto add = [](std::vector<Target>& targets, NodeSet may_be,
                      const std::string& address,
                      absl::StatusOr<DatabaseClient::Access> access) {
    const absl::StatusOr<Endpoint> at = ParseEndpoint(address);
    if (at.ok() && access.ok())
      targets.push_back({may_be, access->ToOne(*at, kOtherNodeWait)});
  };
  for (const NodeId node : NodeSet::FirstN(kNodesMax)) {
    const uint32_t id = node.value() + 1;
    std::string address;
    std::string application;
    if (files->current.contains(id)) {
      const Member& own = FindMember(files->current.at(id), id);
      keys[node] = own.public_key();
      address = own.client_address();
      application = files->current.at(id).application();
    } else if (survey.voters.Contains(node) && !files->removed.contains(id)) {
      const Machine& machine = known->roster.at(node).machine;
      keys[node] = machine.key;
      address = membership::LocationOf(machine).client_address;
    } else {
      continue;
    }
    survey.asked.Insert(node);
    survey.is_local &=
        IsLoopback(ParseEndpoint(address).value_or(Endpoint()).host);
    add(listed, NodeSet::Of(node), address, AccessToMembers(dir, application));
  }

  // The two sets are not mixed, or a node that is in both could count twice.
  std::vector<Target> given;
  for (const std::string& address : absl::GetFlag(FLAGS_addr))
    add(given, survey.asked, address, AccessAsAsked(dir));
  const Epoch epoch(any->epoch());
  AskAll(given, keys, epoch, survey).IgnoreError();
  if (VotersThatAnswer(survey) >= survey.voters.size() - survey.liars &&
      !survey.answers.empty())
    return survey;
  Survey by_files = survey;
  by_files.answers.clear();
  const absl::Status why = AskAll(listed, keys, epoch, by_files);
  if (VotersThatAnswer(by_files) >= VotersThatAnswer(survey) &&
      !by_files.answers.empty())
    return by_files;
  if (!survey.answers.empty()) return survey;
  if (listed.size() < 2) return why;
  return absl::Status(
      why.code(),
      absl::StrCat("none of ", listed.size(),
                   " nodes is available; last error: ", why.message()));
}

NodeSet Survey::Faulty() const {
  // A correct voter names a member that it has caught, or that f + 1 voters have.
  return proven | asked.Where([this](NodeId member) {
    const auto names_it = [&](NodeId voter) {
      return answers.contains(voter) &&
             FaultyInStatus(answers.at(voter).status).Contains(member);
    };
    return voters.Where(names_it).size() > liars;
  });
}

bool Survey::IsHealthy() const {
  int yes = 0;
  int no = 0;
  for (const auto& [node, answer] : answers) {
    if (AdmitsDamage(answer.status)) return false;
    if (voters.Contains(node)) ++(SaysHealthy(answer.status) ? yes : no);
  }
  return Faulty().empty() && yes > liars && no <= tolerated;
}

NodeId Survey::Speaker() const {
  const NodeSet faulty = Faulty();
  const bool is_healthy = IsHealthy();
  const auto rank = [&](const auto& each) {
    const auto& [node, answer] = each;
    const int agree = VotersThatAgree(*this, answer.status, HeadlineOf);
    return std::tuple(!faulty.Contains(node), agree > liars,
                      VotersThatAgree(*this, answer.status, WordingOf) > liars,
                      FaultyInStatus(answer.status) == faulty,
                      voters.Contains(node),
                      SaysHealthy(answer.status) == is_healthy, agree);
  };
  return std::ranges::max_element(answers, {}, rank)->first;
}

std::string Survey::Remedy(NodeId faulty) const {
  // A member that is up is replaced only with --yes.
  return absl::StrCat("distdb members replace ", faulty.value() + 1,
                      " --dir=", ShellWord(dir),
                      is_local ? "" : " --host=NEW_MACHINE", " --yes");
}

std::string Survey::StatusAsJson(const std::string& members) const {
  rapidjson::StringBuffer json;
  VerdictFilter filter(json);
  rapidjson::StringStream input(members.c_str());
  const bool is_valid =
      !rapidjson::Reader()
           .Parse<rapidjson::kParseIterativeFlag |
                  rapidjson::kParseNumbersAsStringsFlag>(input, filter)
           .IsError();
  return StatusJson(Status(), is_valid ? json.GetString() : "[]");
}

std::string Survey::Status() const {
  const NodeSet faulty = Faulty();
  const NodeId speaker = Speaker();
  const std::string& base = answers.at(speaker).status;
  std::string text = Headline(*this, speaker);
  for (const auto& [node, answer] : answers) {
    if (answers.size() > 1 && AdmitsDamage(answer.status))
      absl::StrAppend(&text, "; node ", node.value() + 1,
                      " reports damage to its data");
  }
  absl::StrAppend(&text, "\nhealthy: ", IsHealthy() ? "yes" : "no", "\n");
  const auto add = [&text](absl::string_view name, NodeId node,
                           absl::string_view value) {
    absl::StrAppend(&text, name, "_node_", node.value() + 1, ": ", value, "\n");
  };
  if (!faulty.empty())
    absl::StrAppend(&text, "proven_faulty: ", NamedNumbers(faulty), "\n");
  for (const NodeId member : asked) {
    const std::map<NodeId, FaultKind> accusers = AccusersOf(*this, member);
    if (!accusers.empty() || faulty.Contains(member)) {
      add("accusation", member,
          absl::StrCat(proven.Contains(member) ? "proven to have equivocated; "
                       : faulty.Contains(member) ? ""
                                                 : kUnconfirmed,
                       DescribeAccusers(accusers)));
    }
    if (faulty.Contains(member)) add("remedy", member, Remedy(member));
  }
  for (const auto& [node, answer] : answers) {
    // The accusations are shown above.
    const bool differs = !SaysHealthy(answer.status) &&
                         HeadlineOf(answer.status) != HeadlineOf(base) &&
                         FaultyInStatus(answer.status) == faulty;
    constexpr size_t kShownBytes = 500;
    if (differs || (AdmitsDamage(answer.status) && node != speaker))
      add("claim_of", node,
          Printable(HeadlineOf(answer.status).substr(0, kShownBytes)));
  }
  const NodeSet silent =
      asked.Where([this](NodeId node) { return !answers.contains(node); });
  if (!silent.empty())
    absl::StrAppend(&text, "no_answer: ", NamedNumbers(silent), "\n");
  std::set<absl::string_view> repeated;
  for (const absl::string_view line :
       absl::StrSplit(absl::string_view(base).substr(HeadlineOf(base).size()),
                      '\n', absl::SkipEmpty())) {
    const std::pair<absl::string_view, absl::string_view> field =
        absl::StrSplit(line, absl::MaxSplits(": ", 1));
    if (IsRepeated(field.first) && repeated.insert(field.first).second)
      absl::StrAppend(&text, Printable(line), "\n");
  }
  return text;
}

}  // namespace distdb
