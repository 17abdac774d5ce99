#include "net/http/http2_headers.h"

#include <microhttpd.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"

namespace distdb {
namespace {

std::string PercentDecoded(absl::string_view encoded) {
  std::string text(encoded);
  text.resize(MHD_http_unescape(text.data()));
  return text;
}

// What lies before and after the first `separator`.
std::pair<absl::string_view, absl::string_view> SplitOnce(
    absl::string_view text, char separator) {
  return absl::StrSplit(text, absl::MaxSplits(separator, 1));
}

}  // namespace

Duration ParseGrpcTimeout(absl::string_view text) {
  constexpr Duration kHour = 3600 * kSecond;
  constexpr Duration kUnits[] = {1,       kMicrosecond, kMillisecond,
                                 kSecond, 60 * kSecond, kHour};
  if (text.empty()) return 0;
  const size_t unit = absl::string_view("numSMH").find(text.back());
  text.remove_suffix(1);
  uint32_t count = 0;
  if (unit == absl::string_view::npos || !absl::SimpleAtoi(text, &count))
    return 0;
  return std::min<Duration>(count, 24 * kHour / kUnits[unit]) * kUnits[unit];
}

void Http2Headers::Add(absl::string_view name, absl::string_view value) {
  static constexpr std::pair<absl::string_view, std::string Http2Headers::*>
      kFields[] = {
          {":method", &Http2Headers::method_},
          {":path", &Http2Headers::target_},
          {":authority", &Http2Headers::authority_},
          {"host", &Http2Headers::host_},
          {"origin", &Http2Headers::origin_},
          {"content-type", &Http2Headers::content_type_},
          {"content-length", &Http2Headers::content_length_},
          {"expect", &Http2Headers::expect_},
          {"authorization", &Http2Headers::authorization_},
          {"token", &Http2Headers::token_},
          {"grpc-timeout", &Http2Headers::grpc_timeout_},
          {"grpc-encoding", &Http2Headers::grpc_encoding_},
          {"hasleader", &Http2Headers::grpc_has_leader_},
          {"grpc-metadata-hasleader", &Http2Headers::json_has_leader_}};
  // The names then are constants, so most comparisons take one instruction.
#pragma GCC unroll 16
  for (const auto& [known, field] : kFields) {
    if (name != known) continue;
    // Only gRPC reads `token`, and takes the last one.
    if ((this->*field).empty() || name == "token")
      (this->*field).assign(value.data(), value.size());
    return;
  }
}

bool Http2Headers::IsGrpc() const {
  constexpr absl::string_view kGrpc = "application/grpc";
  if (method_ != "POST") return false;
  return content_type_ == kGrpc ||
         absl::EqualsIgnoreCase(
             content_type_.substr(0, content_type_.find_first_of("+;")), kGrpc);
}

bool Http2Headers::ExpectsContinue() const {
  return absl::EqualsIgnoreCase(expect_, "100-continue");
}

std::string Http2Headers::Path() const {
  return PercentDecoded(SplitOnce(target_, '?').first);
}

std::optional<size_t> Http2Headers::ContentLength() const {
  size_t bytes = 0;
  if (!absl::SimpleAtoi(content_length_, &bytes)) return std::nullopt;
  return bytes;
}

GrpcCall Http2Headers::ToGrpcCall() const {
  return {.path = target_,
          .token = token_.empty() ? authorization_ : token_,
          .needs_leader = grpc_has_leader_ == "true",
          .timeout = ParseGrpcTimeout(grpc_timeout_)};
}

HttpRequest Http2Headers::ToPageRequest() const {
  HttpRequest request{.path = Path()};
  for (const absl::string_view argument :
       absl::StrSplit(SplitOnce(target_, '?').second, '&')) {
    const auto [name, value] = SplitOnce(argument, '=');
    request.verbose |= name == "verbose";
    request.serializable |= name == "serializable" && value == "true";
  }
  return request;
}

HttpPost Http2Headers::ToPost() const {
  return {.path = Path(),
          .host = authority_.empty() ? host_ : authority_,
          .origin = origin_,
          .content_type = content_type_,
          .authorization = authorization_,
          .has_leader = json_has_leader_,
          .timeout = grpc_timeout_};
}

}  // namespace distdb
