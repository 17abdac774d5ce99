// Calls: who waits for an answer in words of the mode's own (client_model.h).
//
// A client is answered once: by the replicator, or when its time has run out. What the
// replicator answers after that reaches nobody. More than kCallsMax wait nowhere: the
// next one is refused.

#ifndef DISTDB_CORE_REPLICA_CALLS_H_
#define DISTDB_CORE_REPLICA_CALLS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/base/types.h"
#include "core/client/answer.h"
#include "core/client/command.h"

namespace distdb {

class Calls {
 public:
  static constexpr size_t kCallsMax = 100'000;

  // `process`: another one each time that the node starts.
  explicit Calls(uint64_t process) : last_(process << 32) {}

  bool IsFull() const { return waiting_.size() >= kCallsMax; }
  // Calls come in the order of their deadlines.
  CallId Add(ClientId client, RequestId request, Time deadline) {
    waiting_.emplace(++last_, Waiting{client, request, deadline});
    return last_;
  }

  // Names the clients in what the replicator has answered (AnswerTo).
  void Address(std::vector<Reply>& replies) {
    std::erase_if(replies, [this](Reply& reply) {
      if (reply.client != kCaller) return false;
      const auto found = waiting_.find(CallId(reply.request.value()));
      if (found == waiting_.end()) return true;
      reply.client = found->second.client;
      reply.request = found->second.request;
      waiting_.erase(found);
      return false;
    });
  }

  // To be asked after Address.
  void Expire(Time now, std::vector<Reply>& replies) {
    while (NextDeadline() <= now) {
      const Waiting& first = waiting_.begin()->second;
      replies.push_back(Answer(
          first.client, first.request,
          absl::DeadlineExceededError("the request was not answered in time; "
                                      "it may still take effect")));
      waiting_.erase(waiting_.begin());
    }
  }
  Time NextDeadline() const {
    return waiting_.empty() ? kNever : waiting_.begin()->second.deadline;
  }

  template <typename Archive>
  void Fields(Archive& archive) {
    archive(waiting_, last_);
  }

 private:
  struct Waiting {
    ClientId client;
    RequestId request;
    Time deadline;

    template <typename Archive>
    void Fields(Archive& archive) {
      archive(client, request, deadline);
    }
  };

  std::map<CallId, Waiting> waiting_;
  CallId last_;
};

}  // namespace distdb

#endif  // DISTDB_CORE_REPLICA_CALLS_H_
