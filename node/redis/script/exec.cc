#include "node/redis/script/exec.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "core/client/command.h"
#include "core/client/transaction.h"
#include "net/resp/reply_writer.h"
#include "node/redis/commands/task.h"
#include "node/redis/commands/watched.h"
#include "node/redis/script/calls.h"
#include "node/redis/script/job.h"
#include "node/redis/script/space.h"

namespace distdb {
namespace {

using Visit = absl::FunctionRef<void(absl::string_view key)>;

// Has the runner do its job.
class JobTask : public Task {
 public:
  explicit JobTask(std::shared_ptr<ScriptJob> job)
      : Task(Access::kWriteAll), job_(std::move(job)) {}

  bool AsksFirst() const override { return true; }
  bool TellsValues() const override { return true; }
  std::shared_ptr<ScriptJob> Script() const override { return job_; }
  void VisitKeys(Visit visit) const override {
    visit("");  // It may write any.
    job_->VisitKeys(visit);
  }
  void Start(std::vector<PartRequest>& requests) override {
    job_->set_protocol(protocol());
    requests.push_back({.part = 0, .command = {}, .job = std::move(job_)});
  }
  void HandleReply(uint32_t /*part*/, Reply from,
                   std::vector<PartRequest>& /*requests*/) override {
    if (from.status.ok()) {
      reply() = std::move(from.entries.front().value);
    } else {
      AppendStatus(from.status, reply());
    }
    Finish();
  }

 private:
  std::shared_ptr<ScriptJob> job_;
};

// A transaction, one command after the other.
class ExecJob : public ScriptJob {
 public:
  ExecJob(std::vector<TaskPtr> commands, std::shared_ptr<const Watched> watched)
      : watched_(std::move(watched)) {
    for (TaskPtr& command : commands) {
      Step step{.task = std::move(command)};
      step.script = step.task->Script();
      if (step.script != nullptr) {
        step.script->set_protocol(step.task->protocol());
      }
      step.task->VisitKeys(
          [this](absl::string_view key) { keys_.emplace_back(key); });
      if (step.script == nullptr) step.task->Start(step.asks);
      steps_.push_back(std::move(step));
    }
  }

  void VisitKeys(Visit visit) const override {
    for (const std::string& key : keys_) visit(key);
  }

  void Run(ScriptSpace& space) override {
    has_lost_ = HasChanged(space);
    if (has_lost_) return;
    size_t bytes = 0;
    for (Step& step : steps_) {
      if (step.script != nullptr) {
        step.script->Run(space);
        continue;
      }
      step.replies.clear();
      for (const PartRequest& ask : step.asks) {
        Reply& reply = step.replies.emplace_back(DoInSpace(ask.command, space));
        if (reply.entries.empty()) continue;
        // The space does not count the stored values that are only read.
        bytes += reply.entries.front().value.size();
        if (bytes > kSpaceBytesMax)
          reply = {.status = absl::InvalidArgumentError(
                       "the reply is too large: read less in one transaction")};
      }
    }
  }

  std::string Answer() override {
    std::string answer;
    if (has_lost_) {
      AppendNilArray(protocol(), answer);
      return answer;
    }
    AppendArrayHeader(steps_.size(), answer);
    for (Step& step : steps_) {
      answer += step.script != nullptr ? step.script->Answer() : Tell(step);
    }
    if (answer.size() <= kReplyBytesMax) return answer;
    answer.clear();
    AppendError(
        "ERR the transaction was applied, but its reply is too large: read "
        "less in one transaction",
        answer);
    return answer;
  }

 private:
  struct Step {
    TaskPtr task;
    std::shared_ptr<ScriptJob> script;  // Null: it is another command, which
    std::vector<PartRequest> asks;      // asks for this,
    std::vector<Reply> replies = {};    // and was answered so in the last run.
  };

  bool HasChanged(ScriptSpace& space) const {
    if (watched_ == nullptr) return false;
    return !watched_->IsKnown() || watched_->HasSeenArrival() ||
           std::any_of(watched_->guards().begin(), watched_->guards().end(),
                       [&space](const Guard& guard) {
                         return space.HasChanged(guard.key, guard.version);
                       });
  }

  static std::string Tell(Step& step) {
    std::vector<PartRequest> more;
    for (size_t i = 0; i < step.asks.size(); ++i) {
      step.task->HandleReply(step.asks[i].part, std::move(step.replies[i]),
                             more);
    }
    return std::move(step.task->reply());
  }

  std::shared_ptr<const Watched> watched_;
  std::vector<Step> steps_;
  std::vector<std::string> keys_;
  bool has_lost_ = false;
};

}  // namespace

TaskPtr MakeJobTask(std::shared_ptr<ScriptJob> job) {
  return std::make_unique<JobTask>(std::move(job));
}

TaskPtr MakeExecWithScripts(std::vector<TaskPtr> commands,
                            std::shared_ptr<const Watched> watched) {
  return std::make_unique<JobTask>(
      std::make_shared<ExecJob>(std::move(commands), std::move(watched)));
}

}  // namespace distdb
