// ScriptRunner: runs the jobs of a node's clients (job.h) over what the node holds.
//
//   Add → read → run → commit → answer
//
// Read: this node has to hear of all that was answered before. One read serves all that
// wait. Run: over the store as it is (space.h). Commit: what they write becomes one
// transaction, which does nothing where something that they have looked at is another by
// then. Then they run again; this node has heard of the change. After a time-out they do
// not: what they wrote may be there.
//
// Jobs that share a key run one after the other, in one space, and are committed together.
// So a hundred clients that count up one key need few rounds. Those of different nodes
// meet in the log, where one wins. A node that has just written a key for which others of
// its clients wait leaves it alone for a moment, so that other nodes get on, too.
//
// Bounds: a job that has lost for kJobPatience is refused, and nothing was done. The
// runner gives a turn of the loop kTurnTimeMax, and one job more.
//
// Not thread-safe.

#ifndef DISTDB_NODE_REDIS_SCRIPT_RUNNER_H_
#define DISTDB_NODE_REDIS_SCRIPT_RUNNER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/read/read_gate.h"
#include "net/event_loop.h"
#include "node/api/backend.h"
#include "node/redis/script/job.h"
#include "node/redis/script/texts.h"

namespace distdb {

inline constexpr Duration kJobPatience = 5 * kSecond;
inline constexpr Duration kTurnTimeMax = 20 * kMillisecond;

class ScriptRunner {
 public:
  // As this client the runner asks the backend.
  static constexpr ClientId kSelf{0};

  // `answer` gets a reply for each job, never from within Add: an error, or one entry
  // with the client's answer as its value. All outlive the runner.
  ScriptRunner(EventLoop* loop, Backend* backend, ReadGate* gate,
               size_t value_bytes_max, std::function<void(Reply)> answer);
  ~ScriptRunner();

  void Add(ClientId client, RequestId request, std::shared_ptr<ScriptJob> job);
  // Drops the jobs of all other clients without an answer, and their writes that are still queued.
  void DropUnless(absl::FunctionRef<bool(ClientId)> stays);
  // The answer to a write of kSelf.
  void OnReply(Reply reply);

  ScriptTexts& texts() { return texts_; }

 private:
  struct Waiting {
    ClientId client;
    RequestId request;
    std::shared_ptr<ScriptJob> job;
    Time deadline;
    // The read after which it may run; 0: it may.
    uint64_t read = 0;
    // With others the transaction was too large.
    bool alone = false;
  };
  using Keys = std::vector<std::string>;
  struct Group {
    std::vector<Waiting> jobs;
    Keys keys;
  };
  // One that is being committed.
  struct Flight {
    Group group;
    Time began;
    bool is_cancelled = false;
  };

  static Keys KeysOf(const Waiting& waiting);
  void GoLater(Time when = Time(0));
  void Go();
  void HandleReply(Reply reply);
  void HandleCommitted(Flight flight, const Reply& reply);
  void Read();
  // Of those that may run now: each with the keys of its jobs.
  std::vector<Group> TakeGroups();
  void Run(const StoreView& view, Group group);
  void Free(const Keys& keys, Time from);
  void RunAgain(Group group);
  void Answer(const Waiting& to, absl::Status status);
  void Answer(const Waiting& to);

  EventLoop* loop_;
  Backend* backend_;
  ReadGate& gate_;
  const size_t value_bytes_max_;
  std::function<void(Reply)> answer_;
  ScriptTexts texts_;

  std::deque<Waiting> waiting_;
  std::deque<Reply> replies_;  // Not looked at yet.
  uint64_t last_request_ = 0;
  uint64_t read_ = 0;  // Under way; 0: none is.
  std::map<uint64_t, Flight> flights_;
  // Of flights, and of those that are left alone for a moment; from when these are free.
  absl::flat_hash_set<std::string> busy_;
  std::multimap<Time, Keys> resting_;
  std::minstd_rand random_;
  TimerId timer_;
  Time timer_at_ = kNever;
};

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_SCRIPT_RUNNER_H_
