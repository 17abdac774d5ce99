// Heap: how many bytes this process has allocated, of whatever it holds: data,
// what waits for clients and peers, the allocator's rounding up.
//
//   heap.Count();               // now and then: it takes a moment
//   heap.bytes()                // at any time: cheap
//
// Between two counts it follows what the thread that counts allocates and frees,
// which is the one that has the data.
//
// jemalloc knows this (third_party/jemalloc.BUILD). With another allocator, as in
// tests and with sanitizers, it is what the system counted last.

#ifndef DISTDB_NODE_LOGGING_HEAP_H_
#define DISTDB_NODE_LOGGING_HEAP_H_

#include <cstdint>

namespace distdb {

class Heap {
 public:
  Heap();

  void Count();
  uint64_t bytes() const;

 private:
  // What the thread has ever allocated, less what it has freed.
  uint64_t OwnBytes() const;

  const uint64_t* allocated_;  // Null: not known.
  const uint64_t* freed_;
  uint64_t counted_ = 0;
  uint64_t own_when_counted_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_NODE_LOGGING_HEAP_H_
