#include "node/command/member_list.h"

#include <cstdint>
#include <cstdio>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/flags/declare.h"
#include "absl/flags/flag.h"
#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/modes.h"
#include "net/codec/json.h"
#include "node/command/survey.h"
#include "node/members/added_node.h"

ABSL_DECLARE_FLAG(bool, json);

namespace distdb {
namespace {

// Null if every member may write.
std::string GrantsAsJson(const std::optional<Grants>& grants) {
  if (!grants.has_value()) return "null";
  JsonArray all;
  for (const auto& [name, grant] : *grants) {
    JsonArray nodes;
    for (const NodeId node : grant.nodes) nodes.Add(node.value() + 1);
    JsonArray prefixes;
    for (const std::string& each : grant.prefixes)
      prefixes.Add(JsonBytes{each});
    all.Add(JsonObject("name", name, "nodes", std::move(nodes), "prefixes",
                       std::move(prefixes), "quota_bytes", grant.quota));
  }
  return all.Finish();
}

std::string ListingAsJson(const ClusterListing& listing, NodeSet faulty) {
  JsonArray members;
  for (const auto& [id, member] : listing.members) {
    const bool has_grant = listing.grants.has_value() &&
                           GrantOf(*listing.grants, NodeId(id - 1)) != nullptr;
    members.Add(
        JsonObject("node", id, "role",
                   member.is_observer  ? (has_grant ? "endpoint" : "observer")
                   : member.is_learner ? "learner"
                                       : "voter",
                   "state", NameOf(member.state), "leads", member.leads,
                   "faulty", faulty.Contains(NodeId(id - 1)), "client_address",
                   member.location.client_address, "peer_address",
                   member.location.peer_address, "key", member.key));
  }
  return JsonObject(
             "cluster",
             absl::StrCat(absl::Hex(listing.cluster_id, absl::kZeroPad16)),
             "configuration", listing.number, "change", listing.change,
             "members", std::move(members), "grants",
             RawJson{GrantsAsJson(listing.grants)})
      .Finish();
}

}  // namespace

NodeSet FindFaulty(DatabaseClient& client, const std::string& dir) {
  const absl::StatusOr<NodeConfig> config = AnyConfigIn(dir);
  if (dir.empty() || !config.ok())
    return FaultyInStatus(client.Status().value_or(""));
  if (!RowOf(static_cast<Mode>(config->mode())).survives_liars) return {};
  const absl::StatusOr<Survey> survey = Survey::Take(dir);
  if (!survey.ok()) return {};
  for (const NodeId node : survey->Faulty()) {
    std::fprintf(stderr, "Warning: node %u is Byzantine. Replace it: %s\n",
                 node.value() + 1, survey->Remedy(node).c_str());
  }
  return survey->Faulty();
}

void PrintMembers(const std::string& text, NodeSet faulty) {
  if (absl::GetFlag(FLAGS_json)) {
    std::puts(ListingAsJson(ReadListing(text), faulty).c_str());
  } else {
    std::vector<std::string> lines = absl::StrSplit(text, '\n');
    for (std::string& line : lines) {
      uint32_t id = 0;
      if (absl::SimpleAtoi(line.substr(0, line.find(' ')), &id) &&
          id - 1 < kNodesMax && faulty.Contains(NodeId(id - 1)))
        line += " faulty";
    }
    std::fputs(absl::StrJoin(lines, "\n").c_str(), stdout);
  }
  std::fflush(stdout);
}

void PrintGrants(const std::optional<Grants>& grants) {
  if (absl::GetFlag(FLAGS_json)) {
    std::puts(GrantsAsJson(grants).c_str());
    return;
  }
  if (!grants.has_value()) {
    std::fputs("There are no grants: every member may write all keys.\n",
               stderr);
    return;
  }
  if (grants->empty())
    std::fputs(
        "Writes require a grant, and there is none: no member may write.\n",
        stderr);
  for (const auto& [name, grant] : *grants)
    std::printf("%s %s\n", name.c_str(), GrantText(grant).c_str());
}

}  // namespace distdb
