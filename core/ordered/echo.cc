#include "core/ordered/echo.h"

#include <cstddef>
#include <optional>

#include "absl/strings/match.h"
#include "core/numbers.h"
#include "core/ordered/messages.h"
#include "core/signer.h"

namespace distdb::ordered {
namespace {

constexpr size_t kSignatureBytes = sizeof(Signature::bytes);
constexpr size_t kEchoedBytesMax = 256;

bool OrdersWrite(const Message& message) {
  return message.kind == MessageKind::kOrder &&
         message.instance.seq != Seq(0) &&
         ReadNumbers<Order>(message.digest).asked == 0;
}

}  // namespace

std::optional<Message> WithoutEcho(const Message& message) {
  const size_t size = message.payload.size();
  if (size <= kEchoedBytesMax || !OrdersWrite(message)) return std::nullopt;
  Message header = message;
  header.payload =
      message.payload.Slice(size - kSignatureBytes, kSignatureBytes);
  return header;
}

bool IsWithoutEcho(const Message& order) {
  return order.payload.size() == kSignatureBytes && OrdersWrite(order);
}

std::optional<Message> WithEcho(const Message& order,
                                const sequence::ProposalQueue& proposals) {
  Message whole = order;
  whole.payload = proposals.Find(order.instance.seq);
  if (!absl::EndsWith(whole.payload.bytes(), order.payload.bytes()))
    return std::nullopt;
  return whole;
}

}  // namespace distdb::ordered
