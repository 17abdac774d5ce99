// Outbox: what a link has yet to write, so that nothing short waits behind
// megabytes.
//
//   votes, heartbeats, pings … ──────────────────► line ──► the stream
//   payloads, where much waits ──► Fill(bytes) ──►
//
// What is in the line leaves as it stands. Payloads wait beside it until the link
// asks for more of them, and keep their order. A large one is cut into parts, and what is
// short leaves between two of these.

#ifndef DISTDB_NET_PEER_OUTBOX_H_
#define DISTDB_NET_PEER_OUTBOX_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>

#include "absl/strings/string_view.h"
#include "core/base/payload.h"
#include "net/codec/byte_queue.h"
#include "net/codec/frame.h"

namespace distdb {

class Outbox {
 public:
  // `head` is what AppendMessageHead writes for a message with that payload.
  void Add(absl::string_view head, const Payload& payload, bool is_bulk);
  // Behind all that is in the line.
  void Add(const Frame& frame);
  // With the payloads, behind all that wait.
  void AddLarge(const Frame& frame);

  // Puts what has been added since the last call into the line, as one frame; and
  // payloads that wait, until the line has `bytes`, or a part more.
  void Fill(size_t bytes);
  absl::string_view line() const { return line_.bytes(); }
  // The first so many bytes of the line are written.
  void Consume(size_t bytes) { line_.Consume(bytes); }

  // Of each kind; a payload may be among the short ones.
  size_t short_bytes() const { return line_.size() + batch_.size(); }
  size_t waiting_bytes() const { return waiting_bytes_; }
  size_t size() const { return short_bytes() + waiting_bytes_; }

  // Bytes since the start: what has left the line, and where in them the last
  // payload ends that was in it.
  uint64_t written() const { return lined_ - line_.size(); }
  uint64_t payload_end() const { return payload_end_; }
  // At most so many bytes of payloads are here or in the network, if `arrived` of written() have.
  size_t BulkBytesAfter(uint64_t arrived) const;

 private:
  // A frame without prefix. A long payload is not copied until its turn comes.
  struct Waiting {
    std::string head;
    Payload payload;

    size_t size() const { return head.size() + payload.size(); }
  };

  void AppendToLine(absl::string_view frame);
  void CloseBatch();
  void MoveOne();

  ByteQueue line_;     // Frames with their prefix.
  std::string batch_;  // The frame that collects this turn's messages.
  bool batch_has_payload_ = false;
  std::deque<Waiting> waiting_;
  size_t waiting_bytes_ = 0;
  bool joinable_ = false;  // Whether the last one is of messages.
  size_t cut_ = 0;         // So much of the first one has gone into the line.
  uint64_t lined_ = 0;
  uint64_t payload_end_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_NET_PEER_OUTBOX_H_
