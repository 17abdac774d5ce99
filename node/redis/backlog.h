// Backlog: what a client has sent ahead of its turn, in the pieces in which it
// came, so that nothing is moved however much there is.

#ifndef DISTDB_NODE_REDIS_BACKLOG_H_
#define DISTDB_NODE_REDIS_BACKLOG_H_

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/fifo.h"

namespace distdb {

class Backlog {
 public:
  static constexpr size_t kPieceBytes = 64 * 1024;

  // Small pieces are joined, up to kPieceBytes.
  void Append(absl::string_view bytes) {
    if (bytes.empty()) return;
    bytes_ += bytes.size();
    if (!pieces_.empty() && newest().size() + bytes.size() <= kPieceBytes) {
      newest().append(bytes.data(), bytes.size());
    } else {
      pieces_.push_back(std::string(bytes));
    }
  }

  // The oldest piece. Requires !empty().
  std::string Take() {
    std::string piece = pieces_.pop_front();
    bytes_ -= piece.size();
    if (empty()) pieces_ = Fifo<std::string>();
    return piece;
  }

  bool empty() const { return pieces_.empty(); }
  size_t bytes() const { return bytes_; }

 private:
  std::string& newest() { return pieces_[pieces_.size() - 1]; }

  Fifo<std::string> pieces_;
  size_t bytes_ = 0;
};

// Backlogs that nobody needs any more. To free 256 MB takes the system 30 ms. So a
// turn of the loop frees a few pieces, and other clients do not wait.
class DiscardedBacklogs {
 public:
  static constexpr size_t kPiecesPerTurn = 64;

  void Add(Backlog backlog) {
    while (!backlog.empty()) pieces_.push_back(backlog.Take());
  }
  void FreeSome();
  bool empty() const { return pieces_.empty(); }

 private:
  Fifo<std::string> pieces_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_BACKLOG_H_
