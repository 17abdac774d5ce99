// Originals: what an observer was told by OnTampered, for when the lie is sent.

#ifndef DISTDB_SIM_OBSERVE_ORIGINALS_H_
#define DISTDB_SIM_OBSERVE_ORIGINALS_H_

#include <map>
#include <string>
#include <tuple>

#include "core/protocol/message.h"

namespace distdb::sim {

class Originals {
 public:
  void Note(const Message& original, const Message& lie) {
    originals_[KeyOf(lie)] = original;
  }

  // Null if the adversary has not made `lie` of another message.
  const Message* Find(const Message& lie) const {
    const auto found = originals_.find(KeyOf(lie));
    return found == originals_.end() ? nullptr : &found->second;
  }

 private:
  using Key = std::tuple<MessageKind, InstanceId, Digest, std::string>;

  static Key KeyOf(const Message& message) {
    return {message.kind, message.instance, message.digest,
            std::string(message.payload.bytes())};
  }

  std::map<Key, Message> originals_;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_OBSERVE_ORIGINALS_H_
