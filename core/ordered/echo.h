// The origin of a write keeps its proposal until it is applied. So the leader's ORDER need not echo
// a long payload to it: the signature at its end identifies the proposal. An origin that no longer
// has it treats the message as lost, and fetches the entry.

#ifndef DISTDB_CORE_ORDERED_ECHO_H_
#define DISTDB_CORE_ORDERED_ECHO_H_

#include <optional>

#include "core/message.h"
#include "core/sequence/proposal_queue.h"

namespace distdb::ordered {

// What the origin can get in place of this message, if that is shorter.
std::optional<Message> WithoutEcho(const Message& message);
bool IsWithoutEcho(const Message& order);
// The whole message, if the proposal is still there. Requires IsWithoutEcho(order).
std::optional<Message> WithEcho(const Message& order,
                                const sequence::ProposalQueue& proposals);

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_ECHO_H_
