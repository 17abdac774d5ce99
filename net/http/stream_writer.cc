#include "net/http/stream_writer.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "net/socket.h"

namespace distdb {

StreamWriter::StreamWriter(EventLoop* loop, bool in_chunks, OnEnd on_end)
    : loop_(*loop), in_chunks_(in_chunks), on_end_(std::move(on_end)) {}

StreamWriter::~StreamWriter() { Detach(); }

void StreamWriter::Detach() {
  if (socket_.is_open()) loop_.Remove(socket_.Release());
}

void StreamWriter::Open(int socket) {
  // A line must not wait until the one before it is acknowledged. This fails where the
  // client has gone, and where the socket is no TCP (door.h).
  const int on = 1;
  setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  interest_ = {.read = true};
  if (!loop_.Add(socket, interest_, this).ok()) return Finish(false);
  socket_ = UniqueFd(socket);
  Write();
}

void StreamWriter::Say(std::string line) {
  if (is_over_ || ends_) return;
  if (output_.empty()) progress_at_ = loop_.now();
  if (in_chunks_) output_.Append(absl::StrCat(absl::Hex(line.size()), "\r\n"));
  output_.Append(std::move(line));
  if (in_chunks_) output_.Append("\r\n");
  Write();
}

void StreamWriter::End() {
  ends_ = true;
  Write();
}

void StreamWriter::OnReady(Interest ready) {
  if (is_over_) return;
  // Reading is not asked for then, so this is a hang-up, which is told again and again.
  if (ready.read && is_deaf_) return Finish(false);
  if (ready.read) {
    const PendingInput input = PeekInput(socket_.get());
    if (input == PendingInput::kEnd) return Finish(false);
    is_deaf_ = input == PendingInput::kBytes;
  }
  Write();
}

void StreamWriter::Write() {
  if (is_over_ || !socket_.is_open()) return;
  while (!output_.empty()) {
    const absl::StatusOr<Transfer> wrote = WriteSome(socket_, output_.front());
    if (!wrote.ok()) return Finish(false);
    if (wrote->bytes == 0) break;
    output_.Consume(wrote->bytes);
    progress_at_ = loop_.now();
  }
  if (ends_ && output_.empty()) return Finish(true);
  Update();
}

void StreamWriter::Finish(bool complete) {
  if (std::exchange(is_over_, true)) return;
  Detach();
  on_end_(complete);
}

void StreamWriter::Update() {
  const Interest wanted{.read = !is_deaf_, .write = !output_.empty()};
  if (wanted == interest_) return;
  interest_ = wanted;
  loop_.Modify(socket_.get(), wanted);
}

}  // namespace distdb
