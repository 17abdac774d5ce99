#include "node/etcd/answers.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "net/resp/out_of_memory.h"
#include "node/tell/json.h"

namespace distdb {
namespace {

void AppendBytes(absl::string_view name, absl::string_view bytes,
                 std::string& json) {
  std::string text;
  absl::Base64Escape(bytes, &text);
  absl::StrAppend(&json, "\"", name, "\":\"", text, "\"");
}

int HttpCodeOf(absl::StatusCode code) {
  switch (code) {
    case absl::StatusCode::kInvalidArgument:
    case absl::StatusCode::kFailedPrecondition:
    case absl::StatusCode::kOutOfRange:
      return 400;
    case absl::StatusCode::kPermissionDenied:
      return 403;
    case absl::StatusCode::kNotFound:
      return 404;
    case absl::StatusCode::kUnimplemented:
      return 501;
    // Nothing was done: send it again, perhaps to another node.
    case absl::StatusCode::kResourceExhausted:
    case absl::StatusCode::kUnavailable:
    case absl::StatusCode::kAborted:
      return 503;
    case absl::StatusCode::kDeadlineExceeded:
      return 504;
    default:
      return 500;
  }
}

}  // namespace

std::string HeaderJson(const EtcdView& view, bool with_revision) {
  std::string json = absl::StrCat("\"header\":{\"cluster_id\":\"", view.cluster,
                                  "\",\"member_id\":\"", view.member, "\"");
  if (with_revision && view.has_revisions && view.revision > 0) {
    absl::StrAppend(&json, ",\"revision\":\"", view.revision, "\"");
  }
  return json + "}";
}

uint64_t RevisionOf(const Entry& entry, const EtcdView& view) {
  return view.has_revisions ? entry.version.timestamp.value() : 0;
}

void AppendKeyValue(absl::string_view key, absl::string_view value,
                    uint64_t revision, std::string& json) {
  json += "{";
  AppendBytes("key", key, json);
  if (revision > 0) {
    absl::StrAppend(&json, ",\"mod_revision\":\"", revision, "\"");
  }
  if (!value.empty()) {
    json += ",";
    AppendBytes("value", value, json);
  }
  json += "}";
}

std::string KeyValueJson(absl::string_view key, const Entry& entry,
                         const EtcdView& view) {
  std::string json;
  AppendKeyValue(key, entry.value, RevisionOf(entry, view), json);
  return json;
}

HttpAnswer ErrorAnswer(const absl::Status& status) {
  if (IsOutOfMemory(status)) {
    // As etcd says it, whose clients would ask another node after a 503.
    return ErrorAnswer(429, absl::ResourceExhaustedError(
                                "etcdserver: mvcc: database space exceeded"));
  }
  if (NeedsAuthentication(status)) return ErrorAnswer(401, status);
  return ErrorAnswer(HttpCodeOf(status.code()), status);
}

HttpAnswer ErrorAnswer(int http_code, const absl::Status& status) {
  std::string json = "{\"error\":";
  AppendJsonString(status.message(), json);
  // Those of Abseil are those of gRPC.
  absl::StrAppend(&json, ",\"code\":", static_cast<int>(status.code()),
                  ",\"message\":");
  AppendJsonString(status.message(), json);
  HttpAnswer answer = JsonAnswer(json + "}");
  answer.code = http_code;
  return answer;
}

HttpAnswer JsonAnswer(std::string json) {
  json += "\n";
  return {.type = "application/json", .body = std::move(json)};
}

std::string CancelReason(const absl::Status& status) {
  if (!NeedsAuthentication(status)) return std::string(status.message());
  return absl::StrCat(
      "rpc error: code = ",
      absl::IsUnauthenticated(status) ? "Unauthenticated" : "InvalidArgument",
      " desc = ", status.message());
}

}  // namespace distdb
