// ChunkQueue: the bytes of a response that wait to be sent. Unlike a ByteQueue, it takes over large
// strings without copying them, so adding 100 MB does not hold up the event loop.

#ifndef DISTDB_NET_HTTP_CHUNK_QUEUE_H_
#define DISTDB_NET_HTTP_CHUNK_QUEUE_H_

#include <cstddef>
#include <list>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "core/base/check.h"

namespace distdb {

class ChunkQueue {
 public:
  // Shorter strings are joined.
  static constexpr size_t kChunkBytes = 64 * 1024;

  void Append(std::string bytes) {
    if (bytes.empty()) return;
    size_ += bytes.size();
    if (!chunks_.empty() &&
        chunks_.back().size() + bytes.size() <= kChunkBytes) {
      chunks_.back() += bytes;
    } else {
      chunks_.push_back(std::move(bytes));
    }
  }

  size_t size() const { return size_; }
  // With the consumed part of the first chunk, which is not freed yet.
  size_t held_bytes() const { return size_ + consumed_; }
  bool empty() const { return size_ == 0; }
  // Some of the oldest bytes. Requires !empty(), and is valid until the next non-const call.
  absl::string_view front() const {
    return absl::string_view(chunks_.front()).substr(consumed_);
  }

  void Consume(size_t count) {
    DISTDB_CHECK(count <= front().size(), "only the first chunk is consumed");
    size_ -= count;
    consumed_ += count;
    if (consumed_ < chunks_.front().size()) return;
    chunks_.pop_front();
    consumed_ = 0;
  }
  // Consumes up to `count` bytes, copies them, and returns how many.
  size_t Take(void* to, size_t count) {
    size_t taken = 0;
    while (taken < count && !empty()) {
      const size_t copied =
          front().copy(static_cast<char*>(to) + taken, count - taken);
      Consume(copied);
      taken += copied;
    }
    return taken;
  }

 private:
  std::list<std::string> chunks_;  // None is empty.
  size_t consumed_ = 0;            // Of the first.
  size_t size_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_NET_HTTP_CHUNK_QUEUE_H_
