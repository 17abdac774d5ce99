#include "sim/schedules/bytes_driver.h"

#include "sim/choice/mix.h"

namespace distdb::sim {

uint64_t BytesDriver::Answer(const About& about, uint64_t n) {
  // These runs are too long for a fuzzer, unless its flags ask for them.
  if ((about.decision == Decision::kOverload ||
       about.decision == Decision::kPatient) &&
      about.occurrence == 0)
    return 0;
  const size_t width = n <= 256 ? 1 : 2;
  if (left_.size() < width) return 0;
  // As the highest bits of a number that is spread over 64.
  uint64_t spread = 0;
  for (size_t i = 0; i < width; ++i) {
    spread |= uint64_t{static_cast<uint8_t>(left_[i])} << (56 - 8 * i);
  }
  left_.remove_prefix(width);
  return Below(spread, n);
}

size_t BytesDriver::AnswerNamed(const About& about,
                                absl::Span<const Option> options) {
  return static_cast<size_t>(Answer(about, options.size()));
}

}  // namespace distdb::sim
