#include "node/logging/heap.h"

#include <cstddef>
#include <cstdint>

#include "node/logging/process_use.h"

extern "C" {

// Of jemalloc; null where another allocator is linked.
__attribute__((weak)) int mallctl(const char* name, void* old, size_t* old_size,
                                  void* next, size_t next_size) noexcept;

// Which jemalloc reads as the process starts. It gives what is free back to the
// system within seconds, also while nothing else happens.
const char* malloc_conf = "background_thread:true,dirty_decay_ms:2000";

}  // extern "C"

namespace distdb {
namespace {

// What jemalloc has by this name; 0: nothing.
template <typename Value>
Value Read(const char* name) {
  Value value{};
  size_t size = sizeof(value);
  if (mallctl != nullptr) mallctl(name, &value, &size, nullptr, 0);
  return value;
}

}  // namespace

Heap::Heap()
    : allocated_(Read<const uint64_t*>("thread.allocatedp")),
      freed_(Read<const uint64_t*>("thread.deallocatedp")) {
  Count();
}

uint64_t Heap::OwnBytes() const {
  return allocated_ == nullptr ? 0 : *allocated_ - *freed_;
}

void Heap::Count() {
  own_when_counted_ = OwnBytes();
  if (allocated_ == nullptr) {
    counted_ = MeasureProcess().own_bytes;
    return;
  }
  uint64_t epoch = 1;  // Any number: its statistics are as of now.
  mallctl("epoch", nullptr, nullptr, &epoch, sizeof(epoch));
  counted_ = Read<size_t>("stats.allocated");
}

uint64_t Heap::bytes() const {
  return counted_ + (OwnBytes() - own_when_counted_);
}

}  // namespace distdb
