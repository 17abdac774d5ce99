#include "core/epoch/messages.h"

#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/fields.h"

namespace distdb::epoch {
namespace {

constexpr absl::string_view kDirectiveDomain = "distdb epoch directive\n";
constexpr absl::string_view kQueryDomain = "distdb epoch query\n";
constexpr absl::string_view kResponseDomain = "distdb epoch response\n";

// The signature is each message's last field.
std::string SignedText(absl::string_view domain, const auto& message) {
  std::string text = absl::StrCat(domain, Encode(message));
  text.resize(text.size() - sizeof(Signature::bytes));
  return text;
}

}  // namespace

template <typename Message>
std::string Encode(const Message& message) {
  std::string bytes;
  FieldWriter writer(&bytes);
  writer(kVersion, message);
  return bytes;
}

template <typename Message>
std::optional<Message> Decode(absl::string_view bytes) {
  Message message;
  if (bytes.empty() || bytes.front() != kVersion ||
      !ReadAll(bytes.substr(1), message))
    return std::nullopt;
  return message;
}

template std::string Encode(const Directive&);
template std::string Encode(const Query&);
template std::string Encode(const Response&);
template std::string Encode(const DurableState&);
template std::optional<Directive> Decode(absl::string_view);
template std::optional<Query> Decode(absl::string_view);
template std::optional<Response> Decode(absl::string_view);
template std::optional<DurableState> Decode(absl::string_view);

void Sign(const Signer& admin, Directive& directive) {
  directive.signature = admin.Sign(SignedText(kDirectiveDomain, directive));
}

void Sign(const Signer& admin, Query& query) {
  query.signature = admin.Sign(SignedText(kQueryDomain, query));
}

void Sign(const Signer& node, Response& response) {
  response.signature = node.Sign(SignedText(kResponseDomain, response));
}

bool IsAuthentic(const Directive& directive, uint64_t cluster_id,
                 const Signer& verifier) {
  return directive.cluster_id == cluster_id &&
         verifier.Verify(kOperator, SignedText(kDirectiveDomain, directive),
                         directive.signature);
}

bool IsAuthentic(const Query& query, uint64_t cluster_id,
                 const Signer& verifier) {
  return query.cluster_id == cluster_id &&
         verifier.Verify(kOperator, SignedText(kQueryDomain, query),
                         query.signature);
}

bool IsAuthentic(const Response& response, const Signer& verifier) {
  return verifier.VerifyBy(response.key, SignedText(kResponseDomain, response),
                           response.signature);
}

}  // namespace distdb::epoch
