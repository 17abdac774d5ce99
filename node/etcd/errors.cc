#include "node/etcd/errors.h"

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/client/out_of_memory.h"
#include "core/service/messages.h"
#include "node/etcd/authenticator.h"

namespace distdb {
namespace {

constexpr char kTimedOut[] = "etcdserver: request timed out";

EtcdError InBothTransports(const absl::Status& error, int http_status) {
  return {.grpc = error, .json = error, .http_status = http_status};
}

}  // namespace

EtcdError ToEtcdError(const absl::Status& error) {
  if (error.ok()) return InBothTransports(error, 200);
  // Another member would refuse it too.
  if (IsOutOfMemory(error)) return InBothTransports(service::NoSpace(), 429);
  if (NeedsAuthentication(error)) return InBothTransports(error, 401);
  switch (error.code()) {
    case absl::StatusCode::kInvalidArgument:
    case absl::StatusCode::kFailedPrecondition:
    case absl::StatusCode::kOutOfRange:
      return InBothTransports(error, 400);
    case absl::StatusCode::kPermissionDenied:
      return InBothTransports(error, 403);
    case absl::StatusCode::kNotFound:
      return InBothTransports(error, 404);
    case absl::StatusCode::kUnimplemented:
      return InBothTransports(error, 501);
    case absl::StatusCode::kAborted:
      return InBothTransports(error, 503);
    case absl::StatusCode::kResourceExhausted:
    case absl::StatusCode::kUnavailable:
      return InBothTransports(absl::UnavailableError(error.message()), 503);
    case absl::StatusCode::kDeadlineExceeded:
      return {.grpc = absl::UnavailableError(kTimedOut),
              .json = absl::UnavailableError(
                  error.message() == kTimedOut
                      ? kTimedOut
                      : absl::StrCat(kTimedOut, ": ", error.message())),
              .http_status = 504};
    default:
      return InBothTransports(error, 500);
  }
}

EtcdError ToEtcdError(int http_status, absl::string_view why) {
  switch (http_status) {
    case 400:
      return InBothTransports(absl::InvalidArgumentError(why), http_status);
    case 413:  // gRPC's own code for a message that is too large.
      return InBothTransports(absl::ResourceExhaustedError(why), http_status);
    default:
      return InBothTransports(absl::UnavailableError(why), http_status);
  }
}

}  // namespace distdb
