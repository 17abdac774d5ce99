// Task: one command of a client, from its start to its reply.
//
// It is made from the arguments (ParseCommand, commands.h), started when its
// turn has come, asks for any number of replica commands, is told each of their
// replies, and is then done. It knows nothing of connections and of order:
//
//   task->Start(requests);            // appends what to execute
//   task->HandleReply(part, reply, requests);   // … perhaps more
//   if (task->done()) send(task->reply());

#ifndef DISTDB_NODE_REDIS_COMMANDS_TASK_H_
#define DISTDB_NODE_REDIS_COMMANDS_TASK_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "core/client/command.h"
#include "core/read/read_gate.h"
#include "net/resp/reply_writer.h"
#include "node/redis/commands/request_note.h"

namespace distdb {

class PauseTicket;
class ScriptJob;

// The part of a task that reads the store itself, through the ReadGate.
class StoreReader {
 public:
  virtual ~StoreReader() = default;
  virtual ReadNeeds Needs() const { return {}; }
  virtual void Read(const StoreView& view) = 0;
  // With one, it reads nothing, and is answered once applying has paused (apply_pauser.h).
  virtual PauseTicket* Ticket() { return nullptr; }

  // Its command passes one barrier for all parts. Returns whether this part needs that.
  bool SkipBarrier() {
    skips_barrier_ = Needs().freshness == ReadNeeds::Freshness::kLinearizable;
    return skips_barrier_;
  }
  ReadNeeds RemainingNeeds() const {
    ReadNeeds needs = Needs();
    if (skips_barrier_) needs.freshness = ReadNeeds::Freshness::kLocal;
    return needs;
  }

 private:
  bool skips_barrier_ = false;
};

// The part of a request that only waits, and whose reply says nothing of a key.
inline constexpr uint32_t kBarrierPart = (1U << 21) - 1;

// The keys that a long read takes in one event-loop iteration.
inline constexpr uint32_t kSliceKeys = 1024;

// What a read takes to be atomic in a mode with a log (atomic_read.h).
enum class ReadSpan : uint8_t {
  kNone,     // Nothing: it has one request, or promises no atomicity.
  kBarrier,  // Its requests share one barrier.
  kSlices,   // Also, the store must not change between its slices.
};

// A command for the replica. `part` comes back with its reply.
struct PartRequest {
  uint32_t part = 0;
  Command command;
  // Where there is one, it is done in place of a command (node/redis/script/runner.h).
  std::shared_ptr<ScriptJob> job = nullptr;
  // Likewise. The task owns it, and the reply only says whether it has read.
  StoreReader* reader = nullptr;
};

// What a task touches, which decides what it may overlap with.
enum class Access : uint8_t {
  kNone,       // Nothing: it may start at once.
  kWrite,      // Overlaps with writes.
  kWriteAll,   // Of any key: starts when all before it is answered.
  kRead,       // Overlaps with reads. It asks at its start only.
  kReadAlone,  // A read of many keys: starts when nothing else is in flight.
};

// Replies are refused beyond this, in favour of SCAN or smaller requests.
inline constexpr size_t kReplyBytesMax = 32 * 1024 * 1024;

class Task {
 public:
  explicit Task(Access access) : access_(access) {}
  virtual ~Task() = default;

  // Called once.
  virtual void Start(std::vector<PartRequest>& requests) = 0;
  // Called once per request, while !done() or after.
  virtual void HandleReply(uint32_t part, Reply reply,
                           std::vector<PartRequest>& requests) = 0;

  // Names the keys that the task touches, before its start: all that it
  // writes, at least one, or all that it reads. A read that names none may look
  // at any. For kWriteAll it does not matter.
  virtual void VisitKeys(
      absl::FunctionRef<void(absl::string_view key)> /*visit*/) const {}
  // Whether what a write does depends on what the node holds as it starts.
  virtual bool LooksFirst() const { return false; }
  // Whether a write of any key asks before it writes. Then nothing behind it starts
  // before it is answered.
  virtual bool AsksFirst() const { return false; }
  // What a script does; null: it is none. Before its start.
  virtual std::shared_ptr<ScriptJob> Script() const { return nullptr; }
  // Whether the answer to a write may hold values, and so be large.
  virtual bool TellsValues() const { return false; }
  virtual ReadSpan Span() const { return ReadSpan::kNone; }
  // For a transaction, all of whose reads look at one moment: from now on Start
  // asks for everything at once. How much that may be, in values of the largest
  // size; nothing for what cannot, as it goes on from page to page. Called
  // before Start.
  virtual std::optional<size_t> AskAtOnce() {
    if (access_ == Access::kReadAlone) return std::nullopt;
    return 1;
  }

  Access access() const { return access_; }
  // In which the reply is written; set before the start.
  Protocol protocol() const { return protocol_; }
  void set_protocol(Protocol protocol) { protocol_ = protocol; }
  // The client has asked to be hung up on.
  bool closes() const { return closes_; }
  void set_closes() { closes_ = true; }
  // Known to be refused before it starts.
  bool is_error() const {
    return access_ == Access::kNone && absl::StartsWith(reply_, "-");
  }
  // Where it is an error, it is this command's alone, and spoils no transaction
  // of a mode that has them: Redis looks at most arguments when it comes to EXEC.
  bool fails_alone() const { return fails_alone_; }
  void set_fails_alone() { fails_alone_ = true; }
  // For SLOWLOG; of a command that is part of a transaction it is empty.
  RequestNote& note() { return note_; }
  // Keys that a transaction has read, and that were there, or not.
  uint32_t hits() const { return hits_; }
  uint32_t misses() const { return misses_; }
  // The reply is there, and all requests have been answered.
  bool done() const { return done_; }
  // RESP bytes; may be taken out.
  std::string& reply() { return reply_; }
  // What it holds for the reply, also before that is there.
  virtual size_t reply_bytes() const { return reply_.size(); }

 protected:
  void Finish() { done_ = true; }
  // Finishes with the reply and the counts of a task that is done.
  void TakeResultOf(Task& other) {
    reply_ = std::move(other.reply_);
    hits_ = other.hits_;
    misses_ = other.misses_;
    Finish();
  }
  void CountRead(bool was_there) { ++(was_there ? hits_ : misses_); }

 private:
  Access access_;
  Protocol protocol_ = Protocol::kResp2;
  bool closes_ = false;
  bool fails_alone_ = false;
  bool done_ = false;
  uint32_t hits_ = 0;
  uint32_t misses_ = 0;
  RequestNote note_;
  std::string reply_;
};

// How the reply to a write looks.
enum class WriteReply : uint8_t {
  kOk,               // +OK
  kExisted,          // :how many keys existed
  kToken,            // "ORIGIN:SEQ"
  kTokenAndExisted,  // [token, how many]
};

using TaskPtr = std::unique_ptr<Task>;

// The error that a client reads where the replica has answered `status`.
void AppendStatus(const absl::Status& status, std::string& out);

// The reply is known already.
TaskPtr MakeAnswer(std::string reply);
TaskPtr MakeError(absl::string_view text);
// The reply is computed when the task starts.
TaskPtr MakeLookup(std::function<void(std::string& reply)> compute);
// The same for one that reads the store itself.
using ComputeFromStore =
    std::function<void(const StoreView& view, std::string& reply)>;
TaskPtr MakeStoreLookup(ReadNeeds needs, ComputeFromStore compute);
TaskPtr MakeWrite(Write write, WriteReply form);
TaskPtr MakeGet(Get get);
// KEYS.
TaskPtr MakeKeys(std::string pattern);
// DISTDB.LIST.
TaskPtr MakeList(List list);
// The same with the limit ALL, in place of `list.limit`.
TaskPtr MakeLongList(List list);

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_COMMANDS_TASK_H_
