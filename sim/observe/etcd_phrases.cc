#include "sim/observe/etcd_phrases.h"

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <variant>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "core/etcd/apply.h"
#include "sim/observe/request_phrases.h"

namespace distdb::sim {
namespace {

// Plans give revisions relative to this one: see EtcdRequests::kNow.
constexpr int64_t kLatest = int64_t{1} << 40;

// A class, so that the overloads can call each other in any order.
struct EtcdFormat {
  static std::string Join(std::vector<std::string> parts,
                          absl::string_view separator = ", ") {
    std::erase(parts, "");
    return absl::StrJoin(parts, separator);
  }
  static std::string Rpc(absl::string_view name,
                         std::initializer_list<std::string> fields) {
    return absl::StrCat(name, "(", Join(fields), ")");
  }
  static std::string Number(int64_t number) {
    constexpr int64_t kNear = 1000;
    if (number < kLatest - kNear || number > kLatest + kNear) {
      return absl::StrCat(number);
    }
    return absl::StrFormat("latest%+d", number - kLatest);
  }
  static std::string Field(absl::string_view name, auto number) {
    if (number == 0) return "";
    return absl::StrCat(name, "=", Number(static_cast<int64_t>(number)));
  }
  static std::string Flag(const char* name, bool is_set) {
    return is_set ? name : "";
  }
  static std::string LeaseId(int64_t id) {
    return id == 0 ? "" : absl::StrCat("lease=", absl::Hex(id));
  }
  // A Byzantine node can send any number for an enumerator.
  static std::string Name(auto value, const std::vector<const char*>& names) {
    const auto index = static_cast<size_t>(value);
    return index < names.size() ? names[index] : absl::StrCat("?", index);
  }
  static std::string Pair(const auto& kv) {
    return Of(kv.key) + " = " + Of(kv.value);
  }
  static std::string After(const char* label, const auto& value) {
    const std::string text = Of(value);
    return text.empty() ? "" : label + text;
  }

  template <typename... Ts>
  static std::string Of(const std::variant<Ts...>& any) {
    return std::visit([](const auto& is) { return Of(is); }, any);
  }
  template <typename T>
  static std::string Of(const std::optional<T>& is) {
    return is.has_value() ? Of(*is) : "";
  }
  template <typename T>
  static std::string Of(const std::vector<T>& all) {
    constexpr size_t kListed = 4;
    std::vector<std::string> parts;
    for (size_t i = 0; i < all.size() && i < kListed; ++i) {
      parts.push_back(Of(all[i]));
    }
    if (all.size() > kListed) {
      parts.push_back(absl::StrCat(all.size() - kListed, " more"));
    }
    return Join(parts);
  }
  static std::string Of(int64_t lease) { return LeaseId(lease); }
  static std::string Of(const std::string& bytes) {
    constexpr size_t kColumns = 32;  // The key of a lock ends in a lease ID.
    return bytes.empty() ? "\"\"" : Excerpt(bytes, kColumns);
  }
  static std::string Of(const etcd::KeyRange& is) {
    if (is.IsOne()) return Of(is.key);
    return absl::StrCat("[", Of(is.key), ", ", is.IsOpen() ? "end" : Of(is.end),
                        ")");
  }

  // Requests in the log.
  static std::string Of(const etcd::Range& is) {
    return Rpc(
        "Range",
        {Of(is.keys), Field("limit", is.limit), Field("revision", is.revision),
         Name(is.order, {"", "ascend", "descend"}),
         Name(is.target, {"", "by version", "by create", "by mod", "by value"}),
         Flag("keys_only", is.keys_only), Flag("count_only", is.count_only),
         Field("min_mod_revision", is.min_mod_revision),
         Field("max_mod_revision", is.max_mod_revision),
         Field("min_create_revision", is.min_create_revision),
         Field("max_create_revision", is.max_create_revision)});
  }
  static std::string Of(const etcd::Put& is) {
    return Rpc("Put", {Pair(is), LeaseId(is.lease), Flag("prev_kv", is.prev_kv),
                       Flag("ignore_value", is.ignore_value),
                       Flag("ignore_lease", is.ignore_lease)});
  }
  static std::string Of(const etcd::DeleteRange& is) {
    return Rpc("DeleteRange", {Of(is.keys), Flag("prev_kv", is.prev_kv)});
  }
  static std::string Of(const etcd::Compare& is) {
    using enum etcd::Compare::Target;
    return absl::StrCat(
        Name(is.target, {"version", "create", "mod", "value", "lease"}), "(",
        Of(is.keys), ") ", Name(is.result, {"=", ">", "<", "!="}), " ",
        is.target == kValue   ? Of(is.value)
        : is.target == kLease ? absl::StrCat(absl::Hex(is.number))
                              : Number(is.number));
  }
  static std::string Of(const etcd::Operation& is) { return Of(is.is); }
  static std::string Of(const etcd::Txn& is) {
    return Rpc("Txn",
               {Join({After("if ", is.compares), After("then ", is.success),
                      After("else ", is.failure)},
                     " ")});
  }
  static std::string Of(const etcd::Compact& is) {
    return Rpc("Compact", {Field("revision", is.revision)});
  }
  static std::string Of(const etcd::LeaseGrant& is) {
    return Rpc("LeaseGrant", {LeaseId(is.id), Field("ttl", is.ttl)});
  }
  static std::string Of(const etcd::LeaseRevoke& is) {
    return Rpc("LeaseRevoke", {LeaseId(is.id)});
  }
  static std::string Of(const etcd::LeaseKeepAlive& is) {
    return Rpc("LeaseKeepAlive", {LeaseId(is.id)});
  }
  static std::string Of(const etcd::EndLeases&) { return "EndLeases()"; }
  static std::string Of(const etcd::Begin&) { return "Begin()"; }
  static std::string Of(const etcd::Retain&) { return "Retain()"; }
  static std::string Of(const etcd::RestoreStep& is) {
    return Rpc("RestoreStep", {absl::StrCat(is.id)});
  }
  static std::string Of(const etcd::Trim& is) {
    return Rpc("Trim", {absl::StrCat(is.revision)});
  }
  static std::string Of(const etcd::Import& is) {
    return Rpc("Import", {Of(is.restore)});
  }
  static std::string Of(const AuthChange& is) {
    constexpr const char* kMethods[] = {"AuthEnable",
                                        "AuthDisable",
                                        "UserAdd",
                                        "UserDelete",
                                        "UserChangePassword",
                                        "UserGrantRole",
                                        "UserRevokeRole",
                                        "RoleAdd",
                                        "RoleDelete",
                                        "RoleGrantPermission",
                                        "RoleRevokePermission"};
    const auto kind = static_cast<size_t>(is.kind);
    return Rpc(kind < std::size(kMethods) ? kMethods[kind] : "Auth",
               {absl::CEscape(is.user), absl::CEscape(is.role),
                is.key.empty() ? "" : Of(etcd::KeyRange{is.key, is.end})});
  }
  static std::string Of(const etcd::ChangeAuth& is) { return Of(is.changes); }
  static std::string Of(const etcd::BeginAtOne&) { return "BeginAtOne()"; }
  static std::string Of(const etcd::ExtendLeases& is) {
    return Rpc("ExtendLeases", {Field("ms", is.ms)});
  }
  static std::string Of(const etcd::Restore::Key& is) {
    return Rpc("Key", {Pair(is), LeaseId(is.lease),
                       Field("create_revision", is.create_revision),
                       Field("version", is.version)});
  }
  static std::string Of(const etcd::Restore& is) {
    return Rpc("Restore",
               {Field("revision", is.revision), Of(is.leases), Of(is.keys)});
  }
  static std::string Of(const etcd::Restricted& is) {
    return Rpc("Restricted",
               {Of(is.is), Of(is.leases), After("patterns ", is.patterns)});
  }

  // Requests that do not enter the log in this form.
  static std::string Of(const service::Read& is) {
    return Join({Of(is.range), Flag("serializable", is.serializable)});
  }
  static std::string Of(const service::Transact& is) {
    return Join({Of(is.txn), Flag("serializable", is.serializable)});
  }
  static std::string Of(const service::TimeToLive& is) {
    return Rpc("LeaseTimeToLive", {LeaseId(is.lease), Flag("keys", is.keys)});
  }
  static std::string Of(const service::ListLeases&) { return "LeaseLeases()"; }
  static std::string Of(const service::HashKv& is) {
    return Rpc("HashKV", {Field("revision", is.revision)});
  }
  static std::string Of(const service::CreateWatch& is) {
    return Rpc("Watch",
               {Of(is.keys), Field("start_revision", is.start_revision)});
  }
  static std::string Of(const service::CancelWatch& is) {
    return Rpc("WatchCancel", {Field("id", is.id)});
  }
  static std::string Of(const service::RequestProgress&) {
    return "WatchProgress()";
  }
  static std::string Of(const service::Acquire& is) {
    return Rpc("Lock", {Of(is.name), LeaseId(is.lease)});
  }
  static std::string Of(const service::Proclaim& is) {
    return Rpc("Proclaim", {Of(is.key), Of(is.value)});
  }
  static std::string Of(const service::FindOwner& is) {
    return Rpc("Leader", {Of(is.name), Flag("observes", is.observes)});
  }

  static std::string Of(const service::ReadAuth& is) {
    return Rpc("AuthGet", {Of(is.name)});
  }

  // Responses.
  static std::string Of(const service::AuthInfo& is) {
    return Join({Flag("enabled", is.is_enabled), Of(is.names)});
  }
  static std::string Of(const etcd::KeyValue& is) {
    return Rpc(Pair(is) + " ", {Field("mod", is.lineage.mod_revision),
                                Field("create", is.lineage.create_revision),
                                Field("version", is.lineage.version),
                                LeaseId(is.lineage.lease)});
  }
  static std::string Of(const etcd::Answer::Done&) { return "OK"; }
  static std::string Of(const etcd::Refusal& is) {
    return "refused, " + absl::CEscape(is.why);
  }
  static std::string Of(const etcd::RangeAnswer& is) {
    return Join(
        {absl::StrCat("count=", is.count), Of(is.kvs), Flag("more", is.more)});
  }
  static std::string Of(const etcd::PutAnswer& is) {
    return Join({"OK", After("previous ", is.previous)});
  }
  static std::string Of(const etcd::DeleteAnswer& is) {
    return Join({absl::StrCat("deleted=", is.deleted),
                 After("previous ", is.previous)});
  }
  static std::string Of(const etcd::OperationAnswer& is) {
    return "(" + Of(is.is) + ")";
  }
  static std::string Of(const etcd::TxnAnswer& is) {
    return Join({is.succeeded ? "succeeded" : "failed", Of(is.responses)});
  }
  static std::string Of(const etcd::LeaseAnswer& is) {
    return Join({LeaseId(is.id), absl::StrCat("ttl=", is.ttl)});
  }
  static std::string Of(const service::LeaseStatus& is) {
    return Join({LeaseId(is.id), Field("ttl", is.ttl), Of(is.keys)});
  }
  static std::string Of(const service::LeaseList& is) { return Of(is.ids); }
  static std::string Of(const service::RangePart& is) { return Of(is.answer); }
  static std::string Of(const service::KvHash& is) {
    return Field("hash", is.hash);
  }
  static std::string Of(const service::Owner& is) {
    return "owner " + Of(is.kv);
  }
  static std::string Of(const service::WatchEvent& is) {
    return is.deletes ? "delete " + Of(is.kv.key) : Of(is.kv);
  }
  static std::string Of(const service::WatchUpdate& is) {
    return Join({Flag("created", is.created), Flag("canceled", is.canceled),
                 is.events.empty() ? "no events" : Of(is.events)});
  }
};

std::string WithRevision(const auto& response) {
  return absl::StrCat("revision ", response.revision, ": ",
                      EtcdFormat::Of(response.is));
}

}  // namespace

std::string EtcdRequestPhrase(absl::string_view encoded) {
  etcd::Request request;
  if (etcd::Decode(encoded, request)) return "etcd " + EtcdFormat::Of(request);
  return absl::StrCat("malformed etcd request of ", encoded.size(), " bytes");
}

std::optional<std::string> EtcdAnswerPhrase(absl::string_view encoded) {
  etcd::Answer answer;
  // Text that happens to decode has an impossibly high revision.
  if (!etcd::Decode(encoded, answer) ||
      answer.revision > Revision{2 * kLatest}) {
    return std::nullopt;
  }
  return WithRevision(answer);
}

std::string EtcdPhrase(const service::Request& request) {
  return EtcdFormat::Of(request);
}

std::string EtcdPhrase(const service::Response& response) {
  return WithRevision(response);
}

std::string EtcdPhrase(const etcd::KeyRange& keys) {
  return EtcdFormat::Of(keys);
}

}  // namespace distdb::sim
