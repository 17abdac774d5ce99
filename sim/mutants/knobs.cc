#include "sim/mutants/knobs.h"

#include <cstddef>
#include <cstdint>
#include <utility>

#include "core/base/knob.h"

namespace distdb {
namespace {

thread_local KnobValues current_knobs = {};

}  // namespace

#ifdef DISTDB_MUTANTS
uint32_t ValueOfKnob(Knob knob) {
  return current_knobs[static_cast<size_t>(knob)];
}
#endif

namespace sim {

ScopedKnobs::ScopedKnobs(const KnobValues& values)
    : before_(std::exchange(current_knobs, values)) {}

ScopedKnobs::~ScopedKnobs() { current_knobs = before_; }

}  // namespace sim
}  // namespace distdb
