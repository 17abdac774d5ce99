// RequestParser: finds a client's requests in a stream of bytes that arrives in
// any slicing.
//
// A request is an array of bulk strings, as programs send it, or an inline
// command, as a person types it: words on one line, of which one may be quoted
// ("with \"escapes\" and \x41" or 'without').
//
// A request that is too large is read to its end and thrown away as it comes:
// it is answered with an error, and the next one is found behind it.
//
// A client that has not signed in may send small requests only. A larger one is
// malformed.
//
// What is malformed is an error for good: where the next request begins is not
// known any more, and the connection must be closed once the error has been
// sent.

#ifndef DISTDB_NET_RESP_REQUEST_PARSER_H_
#define DISTDB_NET_RESP_REQUEST_PARSER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/client/command.h"
#include "net/codec/byte_queue.h"

namespace distdb {

// What is taken, more than any command accepts; or the largest value and twice
// that, where that is more.
inline constexpr size_t kBulkBytesMax = 8 * 1024 * 1024;
inline constexpr size_t kRequestBytesMax = 16 * 1024 * 1024;
// No client of Redis sends a longer string: what says so is malformed.
inline constexpr size_t kBulkBytesSkippedMax = 512 * 1024 * 1024;
inline constexpr size_t kArgumentsMax = 1024 * 1024;
// An inline command, or the line that announces an array or a string.
inline constexpr size_t kLineBytesMax = 64 * 1024;
// Of somebody who has not signed in.
inline constexpr size_t kStrangerRequestBytesMax = 8 * 1024;
inline constexpr size_t kStrangerArgumentsMax = 64;

class RequestParser {
 public:
  using Arguments = std::vector<std::string>;

  // Whether all arguments of the command with this name go into one write.
  using IsOneWrite = bool(absl::string_view name);

  explicit RequestParser(size_t value_bytes_max = kValueBytesMax,
                         IsOneWrite* is_one_write = nullptr)
      : value_bytes_max_(value_bytes_max), is_one_write_(is_one_write) {}

  // Who sends the next request.
  void set_is_stranger(bool is_stranger) { is_stranger_ = is_stranger; }

  // Takes what was read. Memory stays within the largest request and what is
  // appended between two rounds of Next.
  void Append(absl::string_view bytes) { buffer_.Append(bytes); }

  // The next request, with at least one argument; nothing when more bytes are
  // needed; OutOfRange in the place of one that was too large; InvalidArgument,
  // from then on always, with "Protocol error: …".
  absl::StatusOr<std::optional<Arguments>> Next();

  size_t buffered_bytes() const { return buffer_.size(); }
  // The memory of the request that is being read, beside those.
  size_t argument_bytes() const {
    if (arguments_.empty()) return 0;
    return request_bytes_ - length_.value_or(0) +
           arguments_.capacity() * sizeof(std::string);
  }
  // Throws that request away, if it is an array, as one that is too large.
  void Refuse(absl::string_view why);
  // Whether Next has returned every request of which a byte was appended.
  bool is_between_requests() const { return buffer_.empty() && missing_ == 0; }
  // As of ByteQueue.
  void GiveBack(size_t kept) { buffer_.GiveBack(kept); }

 private:
  // Each does one piece of the work. OK and `progress` false: more bytes are
  // needed.
  absl::Status ParseStart(bool& progress);
  absl::Status ParseArgument(bool& progress);
  absl::Status ParseLength(bool& progress);
  // Notes why the present request is thrown away, if it is too large.
  void CheckSize(size_t length);
  absl::StatusOr<std::optional<std::string>> TakeLine(absl::string_view what);

  size_t value_bytes_max_;
  IsOneWrite* is_one_write_;
  bool is_stranger_ = false;
  ByteQueue buffer_;
  Arguments arguments_;
  // Arguments of the present array that are still to come.
  size_t missing_ = 0;
  // Of the present argument, once its length has been read; what is thrown away
  // no longer counts.
  std::optional<size_t> length_;
  size_t request_bytes_ = 0;
  absl::Status refusal_;  // Of the present request.
  absl::Status error_;
};

}  // namespace distdb

#endif  // DISTDB_NET_RESP_REQUEST_PARSER_H_
