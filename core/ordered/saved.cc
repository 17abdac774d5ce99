// All that an engine holds, as a recording begins with it (core/fields.h).

#include "core/fields.h"
#include "core/ordered/engine.h"
#include "core/value_fields.h"

namespace distdb {

template <typename Archive>
void FieldsOf(Archive& archive, Signature& signature) {
  for (uint8_t& byte : signature.bytes) archive(byte);
}

namespace ordered {

template <typename Archive>
void FieldsOf(Archive& archive, SignedPlace& at) {
  archive(at.place, at.signature);
}

template <typename Archive>
void FieldsOf(Archive& archive, Beginning& begun) {
  archive(begun.view, begun.place, begun.safes);
}

template <typename Archive>
void FieldsOf(Archive& archive, Witness& witness) {
  archive(witness.node, witness.disk, witness.view, witness.begun, witness.base,
          witness.accepted, witness.ordered, witness.locked);
}

template <typename Archive>
void FieldsOf(Archive& archive, State& state) {
  archive(state.place, state.sum, state.log_bytes, state.sessions,
          state.members, state.listed);
}

template <typename Archive>
void FieldsOf(Archive& archive, Peer& peer) {
  archive(peer.next_members, peer.next_told);
}

template <typename Archive>
void FieldsOf(Archive& archive, Lists& lists) {
  archive(lists.counted, lists.count_at, lists.asked_at, lists.given_up,
          lists.asked_last);
}

template <typename Archive>
void Engine::Fields(Archive& archive) {
  archive(node_, lists_, has_ticked_, InPlace{peers_}, again_at_, again_wait_,
          lacks_, behind_since_, reads_, view_changes_, monitor_, normal_case_,
          readmission_, attestations_, transfer_, fetcher_, checkpoints_,
          view_changer_);
}

void Engine::Save(FieldWriter& writer) const {
  // The list is the reader's, too; a writer changes nothing.
  const_cast<Engine*>(this)->Fields(writer);
}

void Engine::Load(FieldReader& reader) { Fields(reader); }

}  // namespace ordered
}  // namespace distdb
