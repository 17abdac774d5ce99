#include "node/redis/script/commands.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/client/command.h"
#include "net/resp/reply_writer.h"
#include "node/api/users.h"
#include "node/redis/commands/answers.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/numbers.h"
#include "node/redis/commands/task.h"
#include "node/redis/script/calls.h"
#include "node/redis/script/exec.h"
#include "node/redis/script/job.h"
#include "node/redis/script/lua.h"
#include "node/redis/script/runner.h"
#include "node/redis/script/shebang.h"
#include "node/redis/script/space.h"
#include "node/redis/script/texts.h"

namespace distdb {
namespace {

constexpr absl::string_view kNoScript =
    "NOSCRIPT No matching script. Please use EVAL.";

class EvalJob : public ScriptJob {
 public:
  // Its client may be gone before it ends.
  EvalJob(const CommandContext& context, const User* user, bool only_reads)
      : context_(context), only_reads_(only_reads) {
    if (user != nullptr) user_ = *user;
  }

  // Where there is only its name, it is looked for when it runs.
  std::shared_ptr<const Script> script;
  std::string sha;
  std::vector<std::string> keys;
  std::vector<std::string> arguments;

  void VisitKeys(
      absl::FunctionRef<void(absl::string_view key)> visit) const override {
    for (const std::string& key : keys) visit(key);
  }
  void Run(ScriptSpace& space) override {
    answer_.clear();
    if (script == nullptr) script = context_.scripts->texts().Find(sha);
    if (script == nullptr) return AppendError(kNoScript, answer_);
    const bool no_writes = ReadShebang(script->text).no_writes;
    if (only_reads_ && !no_writes && script->text.starts_with("#!"))
      return AppendError(
          "ERR Can not execute a script with write flag using *_ro command.",
          answer_);
    CallsInSpace calls(context_, user_.has_value() ? &*user_ : nullptr,
                       only_reads_ || no_writes, &space);
    answer_ = RunScript(*script, keys, arguments, &calls, protocol());
  }
  std::string Answer() override { return std::move(answer_); }

 private:
  const CommandContext context_;
  std::optional<User> user_;
  const bool only_reads_;
  std::string answer_;
};

// Answers at once, in its turn among others of its kind.
class AtOnce : public Task {
 public:
  explicit AtOnce(std::function<void(std::string& reply)> tell)
      : Task(Access::kNone), tell_(std::move(tell)) {}
  void Start(std::vector<PartRequest>& /*requests*/) override {
    tell_(reply());
    Finish();
  }
  void HandleReply(uint32_t /*part*/, Reply /*reply*/,
                   std::vector<PartRequest>& /*requests*/) override {}

 private:
  std::function<void(std::string& reply)> tell_;
};

}  // namespace

TaskPtr ParseEval(CommandArguments& arguments, const CommandContext& context,
                  const User* user) {
  constexpr size_t kFirstKey = 3;
  const std::optional<int64_t> count = ReadInteger(arguments[2]);
  if (!count.has_value()) return MakeError(kNoInteger);
  if (*count > static_cast<int64_t>(arguments.size() - kFirstKey)) {
    return MakeError("ERR Number of keys can't be greater than number of args");
  }
  if (*count < 0) return MakeError("ERR Number of keys can't be negative");
  const std::string name = absl::AsciiStrToLower(arguments[0]);
  auto job =
      std::make_shared<EvalJob>(context, user,
                                /*only_reads=*/absl::EndsWith(name, "_ro"));
  if (absl::StartsWith(name, "evalsha")) {
    job->sha = std::move(arguments[1]);
  } else {
    ScriptTexts& texts = context.scripts->texts();
    job->script = texts.Find(ShaOf(arguments[1]));
    if (job->script == nullptr) {
      const std::string error = CompileError(arguments[1]);
      if (!error.empty()) return MakeError(error);
      job->script = texts.Add(std::move(arguments[1]));
    }
  }
  const auto first = arguments.begin() + kFirstKey;
  job->keys.assign(std::make_move_iterator(first),
                   std::make_move_iterator(first + *count));
  job->arguments.assign(std::make_move_iterator(first + *count),
                        std::make_move_iterator(arguments.end()));
  return MakeJobTask(std::move(job));
}

TaskPtr ParseScript(CommandArguments& arguments,
                    const CommandContext& context) {
  const std::string what = absl::AsciiStrToLower(arguments[1]);
  ScriptTexts* const texts = &context.scripts->texts();
  if (what == "load" && arguments.size() == 3) {
    const std::string error = CompileError(arguments[2]);
    if (!error.empty()) return MakeError(error);
    return std::make_unique<AtOnce>(
        [texts, text = std::move(arguments[2])](std::string& reply) {
          AppendBulk(texts->Add(text)->sha, reply);
        });
  }
  if (what == "exists" && arguments.size() > 2) {
    return std::make_unique<AtOnce>(
        [texts, names = std::move(arguments)](std::string& reply) {
          AppendArrayHeader(names.size() - 2, reply);
          for (size_t i = 2; i < names.size(); ++i) {
            AppendInteger(texts->Find(names[i]) == nullptr ? 0 : 1, reply);
          }
        });
  }
  if (what == "flush" && arguments.size() <= 3) {
    if (arguments.size() == 3 &&
        !absl::EqualsIgnoreCase(arguments[2], "async") &&
        !absl::EqualsIgnoreCase(arguments[2], "sync")) {
      return MakeError("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
    }
    return std::make_unique<AtOnce>([texts](std::string& reply) {
      texts->Clear();
      AppendSimple("OK", reply);
    });
  }
  if (what == "kill" && arguments.size() == 2) {
    return MakeError("NOTBUSY No scripts in execution right now.");
  }
  if (what == "load" || what == "exists" || what == "flush" || what == "kill") {
    return MakeWrongNumber(absl::StrCat("script|", what));
  }
  return MakeUnknownSubcommand("SCRIPT", arguments[1],
                               "LOAD, EXISTS, FLUSH and KILL");
}

}  // namespace distdb
