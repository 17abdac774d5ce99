// FieldMutator: changes a field of a message at any depth. New values are close to the
// true one, extreme, or those of a field of the same name in an earlier message.

#ifndef DISTDB_SIM_ADVERSARY_FIELD_MUTATOR_H_
#define DISTDB_SIM_ADVERSARY_FIELD_MUTATOR_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/protocol/message.h"
#include "sim/adversary/dice.h"
#include "sim/observe/message_fields.h"

namespace distdb::sim {

class FieldMutator {
 public:
  // A node that the adversary may sign for, and a signature of it.
  struct Key {
    NodeId node;
    std::string signature;
  };

  explicit FieldMutator(int nodes) : nodes_(static_cast<uint64_t>(nodes)) {}

  void Remember(const Message& message);
  // Of any sender, view and process. Null if there was none.
  const Message* Earlier(MessageKind kind, Dice& dice) const;

  // Equal dice make the same kind of change in messages of one shape.
  void Mutate(MessageField& message, const Key& key, Dice& dice) const;
  // Copies the fields that `from` has under the same name, at any depth.
  static void Adopt(const MessageField& from, MessageField& record, Dice& dice);

 private:
  // A record of an earlier message with a field like this one.
  std::optional<MessageField> Donor(const MessageField& field,
                                    Dice& dice) const;
  bool Borrow(MessageField& record, MessageField& field, Dice& dice) const;
  void MutateField(MessageField& record, MessageField& field, const Key& key,
                   Dice& dice) const;
  void MutateList(MessageField& list, const Key& key, Dice& dice) const;
  uint64_t Nearby(const MessageField& number, Dice& dice) const;

  const uint64_t nodes_;
  std::map<MessageKind, std::vector<Message>> history_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_ADVERSARY_FIELD_MUTATOR_H_
