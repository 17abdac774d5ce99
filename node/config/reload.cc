#include "node/config/reload.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/util/message_differencer.h>

#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "node/config/client_tls.h"
#include "node/config/issued_certificate.h"

namespace distdb {
namespace {

void ClearReloaded(NodeConfig& config) {
  for (Member& member : *config.mutable_members()) member.clear_public_key();
  config.clear_key_file();
  config.clear_users();
  config.clear_issued_certificate();
  config.clear_issuer_certificate();
  config.clear_client_names();
  config.clear_client_certificate_file();
  config.clear_client_key_file();
  config.clear_client_ca_file();
}

// Keys are read by member number, and open connections would not follow the TLS settings.
const char* BlockingChange(const NodeConfig& running, const NodeConfig& now) {
  if (now.node_id() != running.node_id()) return "node_id";
  if (now.members_size() != running.members_size())
    return "the number of members";
  if (ServesTls(now) != ServesTls(running)) return "client_tls";
  if (now.client_certificate_required() !=
      running.client_certificate_required())
    return "client_certificate_required";
  return nullptr;
}

}  // namespace

absl::StatusOr<std::vector<std::string>> ReviewReload(NodeConfig running,
                                                      NodeConfig now) {
  if (const char* const what = BlockingChange(running, now)) {
    return absl::FailedPreconditionError(
        absl::StrCat(what, " has changed; restart the node to apply it"));
  }
  ClearReloaded(running);
  ClearReloaded(now);
  google::protobuf::util::MessageDifferencer differencer;
  differencer.set_message_field_comparison(
      google::protobuf::util::MessageDifferencer::EQUIVALENT);
  std::vector<std::string> names;
  for (int i = 0; i < NodeConfig::descriptor()->field_count(); ++i) {
    const google::protobuf::FieldDescriptor* const field =
        NodeConfig::descriptor()->field(i);
    if (!differencer.CompareWithFields(running, now, {field}, {field}))
      names.push_back(field->name());
  }
  return names;
}

absl::Status CheckNewNames(const NodeConfig& running, const NodeConfig& now) {
  for (const std::string& host : UncertifiedHosts(now)) {
    if (absl::c_linear_search(now.client_names(), host) &&
        !absl::c_linear_search(running.client_names(), host)) {
      return absl::FailedPreconditionError(absl::StrCat(
          "the certificate does not name ", host,
          "; run `distdb certificate --renew` on this node's file in the "
          "cluster directory, and copy it again"));
    }
  }
  return absl::OkStatus();
}

std::string DescribeUnapplied(const absl::Status& certificates,
                              const std::vector<std::string>& fields) {
  if (certificates.ok() && fields.empty()) return "";
  const std::string restart =
      absl::StrCat("a reload does not apply the change of ",
                   absl::StrJoin(fields, ", "), "; restart the node");
  if (certificates.ok())
    return "keys, users and certificates were reloaded, but " + restart;
  return absl::StrCat(
      "keys and users were reloaded, but not the certificates: ",
      certificates.message(), fields.empty() ? "" : ". Also, " + restart);
}

}  // namespace distdb
