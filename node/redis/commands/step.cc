#include "node/redis/commands/step.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/client/command.h"
#include "core/client/transaction.h"
#include "net/resp/reply_writer.h"
#include "node/api/token.h"
#include "node/redis/commands/task.h"

namespace distdb {
namespace {

bool WritesAllKeys(const std::vector<Operation>& operations) {
  return std::any_of(
      operations.begin(), operations.end(),
      [](const Operation& each) { return each.kind == OperationKind::kFlush; });
}

class Step : public Task {
 public:
  Step(std::vector<Operation> operations, TellResults tell)
      : Task(WritesAllKeys(operations) ? Access::kWriteAll : Access::kWrite),
        tell_(tell) {
    transaction_.operations = std::move(operations);
  }

  void VisitKeys(
      absl::FunctionRef<void(absl::string_view key)> visit) const override {
    for (const Operation& each : transaction_.operations) {
      visit(each.key);
      if (each.kind == OperationKind::kRename) visit(each.value);
    }
  }
  bool TellsValues() const override {
    return std::any_of(
        transaction_.operations.begin(), transaction_.operations.end(),
        [](const Operation& each) {
          return each.returns_old || each.kind == OperationKind::kGet;
        });
  }

  void Start(std::vector<PartRequest>& requests) override {
    requests.push_back({0, std::move(transaction_)});
  }
  void HandleReply(uint32_t /*part*/, Reply from,
                   std::vector<PartRequest>& /*requests*/) override {
    if (!from.status.ok()) {
      AppendStatus(from.status, reply());
    } else if (tell_ != nullptr) {
      tell_(from.results, protocol(), reply());
    } else {
      AppendBulk(FormatToken(from.token), reply());
    }
    Finish();
  }

 private:
  Transaction transaction_;
  TellResults tell_;  // Null: the token is the answer.
};

}  // namespace

void TellFirst(absl::Span<const Result> results, Protocol protocol,
               std::string& reply) {
  const Result& first = results.front();
  switch (first.kind) {
    case Result::Kind::kNothing:
      return AppendNil(protocol, reply);
    case Result::Kind::kOk:
      return AppendSimple("OK", reply);
    case Result::Kind::kInteger:
      return AppendInteger(first.integer, reply);
    case Result::Kind::kBytes:
      return AppendBulk(first.bytes, reply);
    case Result::Kind::kError:
      return AppendError(first.bytes, reply);
  }
}

void TellWhetherDone(absl::Span<const Result> results, Protocol /*protocol*/,
                     std::string& reply) {
  AppendInteger(results.back().kind == Result::Kind::kOk ? 1 : 0, reply);
}

TaskPtr MakeStep(std::vector<Operation> operations, TellResults tell) {
  return std::make_unique<Step>(std::move(operations), tell);
}

TaskPtr MakeStep(Operation operation, TellResults tell) {
  std::vector<Operation> operations;
  operations.push_back(std::move(operation));
  return MakeStep(std::move(operations), tell);
}

TaskPtr MakeStepForToken(Operation operation) {
  return MakeStep(std::move(operation), nullptr);
}

}  // namespace distdb
