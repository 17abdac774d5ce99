#include "node/redis/exec.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/check.h"
#include "core/client/command.h"
#include "core/client/transaction.h"
#include "net/resp/reply_writer.h"
#include "node/redis/commands/as_operations.h"
#include "node/redis/commands/task.h"
#include "node/redis/commands/watched.h"

namespace distdb {
namespace {

// Answers each command with its own reply, in one array.
class Together : public Task {
 protected:
  // What a command has asked for.
  struct Call {
    size_t command = 0;
    uint32_t part = 0;
    Command asks;
    StoreReader* reader = nullptr;
  };

  Together(Access access, std::vector<TaskPtr> commands)
      : Task(access), commands_(std::move(commands)) {}

  std::vector<TaskPtr>& commands() { return commands_; }
  const std::vector<TaskPtr>& commands() const { return commands_; }

  std::vector<Call> StartAll() {
    std::vector<Call> calls;
    std::vector<PartRequest> asked;
    for (size_t i = 0; i < commands_.size(); ++i) {
      asked.clear();
      commands_[i]->Start(asked);
      for (PartRequest& each : asked) {
        calls.push_back({i, each.part, std::move(each.command), each.reader});
      }
    }
    return calls;
  }

  void Answer(const Call& call, Reply from) {
    if (std::holds_alternative<Get>(call.asks) && from.status.ok()) {
      CountRead(!from.entries.empty());
    }
    std::vector<PartRequest> more;
    commands_[call.command]->HandleReply(call.part, std::move(from), more);
    DISTDB_CHECK(more.empty(), "it has asked for everything at once");
  }

  // `too_large`: the error where it is.
  void Render(absl::string_view too_large) {
    size_t bytes = 0;
    for (const TaskPtr& command : commands_) bytes += command->reply().size();
    if (bytes > kReplyBytesMax) {
      AppendError(too_large, reply());
      return Finish();
    }
    AppendArrayHeader(commands_.size(), reply());
    for (const TaskPtr& command : commands_) reply().append(command->reply());
    Finish();
  }

 private:
  std::vector<TaskPtr> commands_;
};

// Asks for everything in one call. The node answers such reads from one state.
class ReadTogether : public Together {
 public:
  explicit ReadTogether(std::vector<TaskPtr> commands)
      : Together(Access::kReadAlone, std::move(commands)) {}

  ReadSpan Span() const override { return ReadSpan::kBarrier; }

  void Start(std::vector<PartRequest>& requests) override {
    calls_ = StartAll();
    for (const TaskPtr& command : commands()) {
      bytes_ += command->reply_bytes();
    }
    for (Call& call : calls_) {
      requests.push_back({.part = static_cast<uint32_t>(missing_++),
                          .command = std::move(call.asks),
                          .reader = call.reader});
    }
    if (missing_ == 0) End();
  }

  void HandleReply(uint32_t part, Reply from,
                   std::vector<PartRequest>& /*requests*/) override {
    --missing_;
    // What is too much already grows no further.
    if (bytes_ <= kReplyBytesMax) {
      const Task& command = *commands()[calls_[part].command];
      bytes_ -= command.reply_bytes();
      Answer(calls_[part], std::move(from));
      bytes_ += command.reply_bytes();
    }
    if (missing_ == 0) End();
  }

 private:
  void End() {
    constexpr absl::string_view kTooLarge =
        "ERR the reply is too large: read less in one transaction";
    if (bytes_ <= kReplyBytesMax) return Render(kTooLarge);
    AppendError(kTooLarge, reply());
    Finish();
  }

  std::vector<Call> calls_;
  size_t missing_ = 0;
  size_t bytes_ = 0;
};

class WriteTogether : public Together {
 public:
  WriteTogether(Access access, std::vector<TaskPtr> commands,
                std::shared_ptr<const Watched> watched)
      : Together(access, std::move(commands)), watched_(std::move(watched)) {}

  void VisitKeys(
      absl::FunctionRef<void(absl::string_view key)> visit) const override {
    for (const TaskPtr& command : commands()) command->VisitKeys(visit);
    if (watched_ != nullptr) watched_->VisitKeys(visit);
  }
  bool LooksFirst() const override {
    return std::any_of(
        commands().begin(), commands().end(),
        [](const TaskPtr& command) { return command->LooksFirst(); });
  }
  bool TellsValues() const override {
    return std::any_of(commands().begin(), commands().end(),
                       [](const TaskPtr& command) {
                         return command->access() == Access::kRead ||
                                command->access() == Access::kReadAlone ||
                                command->TellsValues();
                       });
  }

  bool AsksFirst() const override { return watched_ != nullptr; }

  void Start(std::vector<PartRequest>& requests) override {
    if (watched_ == nullptr) return Commit(requests);
    if (!watched_->IsKnown()) return AnswerNothing();
    if (!watched_->HasAbsent()) return Commit(requests);
    // The answer comes when this node has heard of all that was answered before.
    requests.push_back({kHearsOfAll, Get{.key = watched_->guards().front().key,
                                         .keys_only = true}});
  }

  void HandleReply(uint32_t part, Reply from,
                   std::vector<PartRequest>& requests) override {
    if (part == kWrites) return HandleWritten(std::move(from));
    if (!from.status.ok()) {
      AppendStatus(absl::UnavailableError(absl::StrCat(
                       "the request was not applied: ", from.status.message())),
                   reply());
      return Finish();
    }
    watched_->HasSeenArrival() ? AnswerNothing() : Commit(requests);
  }

 private:
  static constexpr uint32_t kWrites = 0;
  static constexpr uint32_t kHearsOfAll = 1;

  void Commit(std::vector<PartRequest>& requests) {
    calls_ = StartAll();
    const bool only_writes =
        watched_ == nullptr &&
        std::all_of(calls_.begin(), calls_.end(), [](const Call& call) {
          return std::holds_alternative<Write>(call.asks);
        });
    if (only_writes) {
      requests.push_back({kWrites, JoinWrites()});
    } else {
      requests.push_back({kWrites, JoinOperations()});
    }
  }

  void HandleWritten(Reply from) {
    if (absl::IsInvalidArgument(from.status)) {
      AppendError(absl::StrCat("EXECABORT Transaction discarded: ",
                               from.status.message()),
                  reply());
      return Finish();
    }
    if (!from.status.ok()) {
      AppendStatus(from.status, reply());
      return Finish();
    }
    if (is_transaction_ && !from.executed) return AnswerNothing();
    size_t at = 0;
    for (const Call& call : calls_) {
      const size_t end = at + CountOperations(call.asks);
      Reply own = is_transaction_ ? ReplyFrom(call.asks, Take(from, at, end))
                                  : CountExisted(from, at, end);
      own.token = from.token;
      Answer(call, std::move(own));
      at = end;
    }
    Render(
        "ERR the transaction was applied, but its reply is too large: read "
        "less in one transaction");
  }

  Write JoinWrites() {
    Write joined;
    for (Call& call : calls_) {
      std::vector<Mutation>& own = std::get<Write>(call.asks).mutations;
      std::move(own.begin(), own.end(), std::back_inserter(joined.mutations));
    }
    return joined;
  }

  Transaction JoinOperations() {
    is_transaction_ = true;
    Transaction joined;
    for (Call& call : calls_) {
      MoveOperations(call.asks, joined.operations);
    }
    if (watched_ == nullptr) return joined;
    joined.guards = watched_->guards();
    // An empty EXEC also checks the guards. This no-op needs no permission.
    if (joined.operations.empty()) {
      joined.operations.push_back({.kind = OperationKind::kSkipIfThere,
                                   .key = joined.guards.front().key});
    }
    return joined;
  }

  static std::vector<Result> Take(Reply& from, size_t begin, size_t end) {
    const auto first = std::make_move_iterator(from.results.begin());
    return {first + static_cast<ptrdiff_t>(begin),
            first + static_cast<ptrdiff_t>(end)};
  }

  static Reply CountExisted(const Reply& from, size_t begin, size_t end) {
    Reply own;
    if (from.which_existed.empty()) {
      own.existed = from.existed;
      return own;
    }
    const auto first = from.which_existed.begin();
    own.existed = static_cast<uint32_t>(
        std::count(first + static_cast<ptrdiff_t>(begin),
                   first + static_cast<ptrdiff_t>(end), true));
    return own;
  }

  // A watched key has changed, or may have: nothing was done.
  void AnswerNothing() {
    AppendNilArray(protocol(), reply());
    Finish();
  }

  std::shared_ptr<const Watched> watched_;
  std::vector<Call> calls_;
  bool is_transaction_ = false;
};

}  // namespace

TaskPtr MakeReadTogether(std::vector<TaskPtr> commands) {
  return std::make_unique<ReadTogether>(std::move(commands));
}

TaskPtr MakeWriteTogether(std::vector<TaskPtr> commands,
                          std::shared_ptr<const Watched> watched) {
  const bool all_keys =
      watched != nullptr ||
      std::any_of(commands.begin(), commands.end(), [](const TaskPtr& command) {
        return command->access() == Access::kWriteAll;
      });
  return std::make_unique<WriteTogether>(
      all_keys ? Access::kWriteAll : Access::kWrite, std::move(commands),
      std::move(watched));
}

}  // namespace distdb
