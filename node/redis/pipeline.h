// Pipeline: the requests of one connection that are not answered yet: when each
// starts, and the order of the answers.
//
//   pipeline.Add(task, bytes);           // as they come
//   pipeline.Start(unsent_bytes, requests);   // appends what to execute
//   pipeline.HandleReply(reply, requests);    // … perhaps more
//   pipeline.TakeAnswers(output);             // those that are due
//
// Answers leave in the order of the requests; the work overlaps. A read waits
// for the earlier writes of its keys to be answered, and a write for the
// earlier reads of its keys, so that a read sees the writes that came before it
// and none that came after. So does a write whose effect depends on what is there
// (SET … KEEPTTL). A read that names no key (SCAN, DBSIZE, INFO) may
// look at all, and does both with every write. Writes start in the order in
// which they came, so that who sees one of them sees those before it. FLUSHALL
// starts once all before it is answered, and no read behind it starts earlier
// than it is. Nor does a write where the one before has to ask first: an EXEC after
// WATCH.
//
// What may be under way, so that one client neither fills the node's budgets
// nor makes answers that cannot leave: kWriteBytesInFlightMax of writes, and
// one more; kReadsInFlightMax reads, or as many as should fill kAnswersBytesMax
// going by the latest answers, so that large values are read a few at a time;
// one MGET, SCAN or the like. A write whose answer has values in it, such as
// GETDEL, counts as a read, too. The oldest request always may go on, unless the
// client leaves kAnswersBytesMax unread.
//
// Refusals. After TRYAGAIN or LOADING, and after UNAVAILABLE for a write, the pipeline is *fenced*:
// no later request may write, until its owner lifts the fence. Libraries repeat a whole pipeline:
// go-redis if its first reply is TRYAGAIN or LOADING, and redis-py if any reply is LOADING. So a
// refusal is held until the writes in flight are answered, and its code becomes UNAVAILABLE unless
// such a repetition is safe.

#ifndef DISTDB_NODE_REDIS_PIPELINE_H_
#define DISTDB_NODE_REDIS_PIPELINE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <queue>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "core/base/fifo.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "net/codec/byte_queue.h"
#include "node/redis/command_stats.h"
#include "node/redis/commands/slow_log.h"
#include "node/redis/commands/task.h"
#include "node/redis/key_order.h"

namespace distdb {

inline constexpr size_t kPipelineMax = 1024;
inline constexpr size_t kPipelineBytesMax = 4 * 1024 * 1024;
inline constexpr size_t kReadsInFlightMax = 64;
inline constexpr size_t kAnswersBytesMax = 1024 * 1024;
inline constexpr size_t kWriteBytesInFlightMax = 4 * 1024 * 1024;

class Pipeline {
 public:
  // Since the start: keys that were read and there, or not there; and errors.
  struct Counts {
    uint64_t hits = 0;
    uint64_t misses = 0;
    uint64_t errors = 0;
  };

  // What is known of the requests that the client sends before it reads a reply.
  enum class Tail : uint8_t {
    kArriving,  // Refusals are held.
    kUnknown,   // More may come, and the connection may end before them.
    kComplete,  // All have been added.
  };

  struct BackendRequest {
    RequestId id;
    Command command;
    // As in PartRequest.
    std::shared_ptr<ScriptJob> job;
    StoreReader* reader = nullptr;
  };

  // `slow_log` is told how long the client's requests take, and `stats` of each; null:
  // nobody is.
  explicit Pipeline(SlowLog* slow_log = nullptr, ClientId client = ClientId(),
                    CommandStats* stats = nullptr)
      : slow_log_(slow_log), client_(client), stats_(stats) {}

  // Whether another one should be added: fewer than kPipelineMax are here, and
  // their requests and answers take less than kPipelineBytesMax.
  bool HasRoom() const {
    return entries_.size() < kPipelineMax && bytes() < kPipelineBytesMax;
  }
  bool empty() const { return entries_.empty(); }
  // Whether all are answered, but for at most one plain write that has started.
  bool AwaitsOnlyOneWrite() const;
  // Of requests that have not started and of answers that are not due.
  size_t bytes() const { return request_bytes_ + answer_bytes_; }

  // `bytes`: what the request takes until it starts.
  void Add(TaskPtr task, size_t bytes);

  void set_one_write_at_a_time(bool is_on) {
    write_bytes_max_ = is_on ? 1 : kWriteBytesInFlightMax;
  }

  // Starts what may start while the client has `unsent` bytes of answers to
  // take.
  void Start(size_t unsent, std::vector<BackendRequest>& requests);
  // Whether Start would start any.
  bool CanStart(size_t unsent) const {
    return WriteMayStart(unsent) || ReadMayStart(unsent);
  }

  // Requires the reply to a request that has not had one.
  void HandleReply(Reply reply, std::vector<BackendRequest>& requests);

  void TakeAnswers(ByteQueue& output, Tail tail = Tail::kComplete);

  // Whether the request would write behind a refusal. Then it must get an error instead.
  bool IsFencedOff(const BackendRequest& request) const;
  bool is_fenced() const { return is_fenced_; }
  // Whether TakeAnswers has yet to return a refusal.
  bool HasRefusal() const { return refusals_ > 0; }
  // For the requests that are added from now on. Requires !HasRefusal().
  void LiftFence();

  const Counts& counts() const { return counts_; }

 private:
  struct Entry {
    TaskPtr task;
    size_t bytes = 0;  // Of the request; from its start, of what it writes.
    bool tells_values = false;
    bool reads_keys = false;  // It asks for one key with each request.
    bool is_fenced_off = false;
    bool is_refusal = false;  // It has caused the fence, or would have.
    bool has_tried_to_write = false;
    bool may_have_written = false;
    std::optional<uint32_t> writing_part;  // While it is in flight.
    // Where it stands in KeyOrder, and in how many of these not at the head.
    absl::InlinedVector<uint64_t, 2> lines;
    size_t waits = 0;
  };

  Entry& At(uint64_t serial) { return entries_[serial - first_serial_]; }
  const Entry& At(uint64_t serial) const {
    return entries_[serial - first_serial_];
  }
  void Join(uint64_t serial, Entry& entry);
  bool WriteMayStart(size_t unsent) const;
  bool ReadMayStart(size_t unsent) const;
  // Whether another answer that may be large fits beside those to come.
  bool AnswerFits(uint64_t serial, size_t unsent) const;
  void StartOne(uint64_t serial, std::vector<BackendRequest>& requests);
  void PassOn(uint64_t serial, std::vector<BackendRequest>& requests);
  // Its answer is there.
  void Finish(uint64_t serial);
  void Count(Task& task);
  void Fence(uint64_t serial);
  // Requires that the first entry is a refusal, and that no write is in flight.
  void ReleaseRefusal(Tail tail);
  // An empty one, the memory that it took when there was much to do.
  void GiveBackMemory();

  SlowLog* slow_log_;
  ClientId client_;
  CommandStats* stats_;

  // In the order in which they came; the first has the serial first_serial_.
  Fifo<Entry> entries_;
  uint64_t first_serial_ = 0;
  KeyOrder order_;
  // Serials of what has not started: all writes, and the reads that need not
  // wait for a write any more, the oldest first.
  Fifo<uint64_t> writes_;
  std::priority_queue<uint64_t, std::vector<uint64_t>, std::greater<>> reads_;
  // Writes of all keys that are not answered, in order.
  Fifo<uint64_t> barriers_;

  bool is_fenced_ = false;
  bool has_released_refusal_ = false;  // Since the fence was raised.
  size_t refusals_ = 0;
  size_t writes_in_flight_ = 0;
  // The latest serial that may have taken effect.
  std::optional<uint64_t> last_written_;

  Counts counts_;
  size_t request_bytes_ = 0;
  size_t answer_bytes_ = 0;
  size_t write_bytes_in_flight_ = 0;
  size_t write_bytes_max_ = kWriteBytesInFlightMax;
  size_t reads_in_flight_ = 0;  // With the writes that tell values.
  size_t reads_alone_in_flight_ = 0;
  // What the next answer to a read may well take.
  size_t read_bytes_ = kAnswersBytesMax / 16;

  bool has_been_large_ = false;     // Since GiveBackMemory.
  std::vector<PartRequest> parts_;  // Scratch.
  std::vector<uint64_t> released_;  // Scratch.
};

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_PIPELINE_H_
