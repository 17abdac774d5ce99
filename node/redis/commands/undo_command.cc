#include "node/redis/commands/undo_command.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/client/command.h"
#include "core/client/transaction.h"
#include "core/etcd/apply.h"
#include "core/etcd/request.h"
#include "core/etcd/undo.h"
#include "core/store/history.h"
#include "core/store/store.h"
#include "core/store/user.h"
#include "net/resp/reply_writer.h"
#include "node/api/backend.h"
#include "node/redis/commands/answers.h"
#include "node/redis/commands/history_commands.h"
#include "node/redis/commands/numbers.h"

namespace distdb {
namespace {

enum class UndoMode : uint8_t { kPlan, kApply, kQuotas, kTime };
constexpr absl::string_view kUndoModeNames[] = {"plan", "apply", "quotas",
                                                "time"};

std::string NoHistoryYet(const ReplicaStatus& replica) {
  return absl::StrCat(
      "there is no MVCC history yet, so nothing can be undone; ",
      HowHistoryBegins(replica));
}

// Empty if the history has both revisions, and now keeps them.
std::string PinUndoRevisions(const etcd::Undo& undo, const Store& store,
                             Backend& backend) {
  const KeyHistory* const history = store.history();
  if (history == nullptr) return NoHistoryYet(backend.replica());
  if (const Revision later = std::max(undo.to, undo.from);
      later > history->now()) {
    return absl::StrCat("revision ", later, " is in the future; use one from ",
                        history->compacted(), " to ", history->now());
  }
  if (!backend.PinHistory(undo.to)) {
    return absl::StrCat(
        "revision ", undo.to, " has been compacted; the oldest revision is ",
        history->compacted(), ", and `distdb retention` sets how much is kept");
  }
  return "";
}

std::string WhyTimeIsAmbiguous(Revision low, Revision high) {
  return absl::StrCat(
      "the times that this node knows cannot tell which revision from ", low,
      " to ", high,
      " was current then; compare the previews of --to_revision=", low,
      " and --to_revision=", high, ", or ask another node with --addr");
}

void AppendRevisionAt(int64_t time, const Store& store,
                      const ReplicaStatus& replica, std::string& reply) {
  const KeyHistory* const history = store.history();
  if (history == nullptr)
    return AppendError(absl::StrCat(kBadRevisionError, NoHistoryYet(replica)),
                       reply);
  const auto [low, high] =
      etcd::RevisionsAt(std::min(time, INT64_MAX / 2) + replica.ExpiriesAhead(),
                        replica.ExpiresByVotes(), store);
  if (low < history->compacted()) {
    return AppendError(
        absl::StrCat(kBadRevisionError,
                     "the history has no revision of that time; pass a later "
                     "one, or a --to_revision from ",
                     history->compacted(), " to ", history->now()),
        reply);
  }
  if (low != high)
    return AppendError(
        absl::StrCat(kBadRevisionError, WhyTimeIsAmbiguous(low, high)), reply);
  AppendArrayHeader(2, reply);
  AppendInteger(static_cast<int64_t>(low), reply);
  AppendInteger(time, reply);
}

// It counts as a read of many keys even where it writes: that keeps it out of MULTI, which
// cannot hold a command of two round trips.
class UndoTask : public Task, private StoreReader {
 public:
  UndoTask(etcd::Undo undo, std::string start, UndoMode mode,
           const CommandContext& context)
      : Task(Access::kReadAlone),
        undo_(std::move(undo)),
        start_(std::move(start)),
        mode_(mode),
        backend_(*context.backend) {
    if (context.user != nullptr) user_ = *context.user;
  }

  void Start(std::vector<PartRequest>& requests) override {
    requests.push_back({.part = kRead, .reader = this});
  }

  void HandleReply(uint32_t part, Reply from,
                   std::vector<PartRequest>& requests) override {
    if (!from.status.ok()) AppendStatus(from.status, reply());
    if (!reply().empty()) return Finish();
    if (part == kRead) return requests.push_back({kWrites, std::move(writes_)});
    results_ = std::move(from.results);
    requests.push_back({.part = kRead, .reader = this});
  }

 private:
  static constexpr uint32_t kRead = 0;
  static constexpr uint32_t kWrites = 1;

  ReadNeeds Needs() const override {
    return results_.has_value() ? ReadNeeds::AfterWrite() : ReadNeeds();
  }

  // It renders the reply, unless it has planned writes.
  void Read(const StoreView& view) override {
    if (results_.has_value()) return Settle(*view);
    if (mode_ != UndoMode::kTime) return Plan(*view);
    AppendRevisionAt(static_cast<int64_t>(undo_.to), *view, backend_.replica(),
                     reply());
  }

  void Plan(const Store& store) {
    const std::string wrong = PinUndoRevisions(undo_, store, backend_);
    if (!wrong.empty()) return Refuse(absl::StrCat(kBadRevisionError, wrong));
    planned_at_ = store.history()->now();
    if (undo_.from == 0) undo_.from = planned_at_;
    page_ = etcd::PlanUndo(undo_, start_, user_.has_value() ? &*user_ : nullptr,
                           store);
    if (!page_.status.ok())
      return Refuse(absl::StrCat("ERR ", page_.status.message()));
    if (mode_ == UndoMode::kPlan) return Render();
    const etcd::UndoBytes room =
        backend_.RoomForUndo(undo_, page_.added.history_in_memory);
    if (mode_ != UndoMode::kApply) return RenderSize(store, room);
    // The log checks the quotas.
    if (const std::string why = WhyNoRoom(page_.added, room); !why.empty())
      return Refuse(absl::StrCat("OOM ", why));

    std::optional<etcd::Account> account;
    if (user_.has_value() && user_->is_replicated)
      account = etcd::Account{user_->name};
    // One request for each key, so that a lease that ends meanwhile refuses no other key.
    for (etcd::UndoStep& step : page_.steps) {
      if (step.state != etcd::UndoStep::State::kPending) continue;
      writes_.operations.push_back(
          etcd::AsOperation(std::move(step.txn), account));
    }
    if (writes_.operations.empty()) Render();
  }

  void Settle(const Store& store) {
    if (store.history() == nullptr)
      return Refuse(
          "TIMEOUT this node has discarded its corrupted state; repeat the "
          "undo at another node");
    auto result = results_->begin();
    for (etcd::UndoStep& step : page_.steps) {
      if (step.state != etcd::UndoStep::State::kPending) continue;
      etcd::Answer answer;
      if (result == results_->end() || !etcd::Decode((result++)->bytes, answer))
        return Refuse("ERR the replica's result cannot be decoded");
      step.state = etcd::StateAfter(answer, step.key, undo_, store);
    }
    Render();
  }

  void RenderHead(size_t more) {
    AppendArrayHeader(2 + more, reply());
    AppendInteger(static_cast<int64_t>(planned_at_), reply());
    if (page_.next.has_value()) {
      AppendBulk(*page_.next, reply());
    } else {
      AppendNil(protocol(), reply());
    }
  }

  void RenderSize(const Store& store, const etcd::UndoBytes& room) {
    int64_t net = 0;
    int64_t left = INT64_MAX;
    if (const auto* payer = store.usage().PayerOf(undo_.prefix)) {
      if (page_.charges.contains(*payer)) net = page_.charges.at(*payer).net;
      left = std::max<int64_t>(backend_.QuotaLeft(*payer), 0);
    }
    RenderHead(6 + 4 * page_.charges.size());
    for (const int64_t each : {page_.added.memory, page_.added.history, net,
                               room.memory, room.history, left})
      AppendInteger(each, reply());
    for (const auto& [grant, charge] : page_.charges) {
      AppendBulk(grant, reply());
      for (const int64_t each :
           {charge.growth, charge.net, backend_.QuotaLeft(grant)})
        AppendInteger(each, reply());
    }
  }

  void Render() {
    RenderHead(3 * page_.steps.size());
    for (const etcd::UndoStep& step : page_.steps) {
      AppendBulk(step.key, reply());
      AppendSimple(kUndoActionNames[static_cast<size_t>(step.action)], reply());
      AppendSimple(kUndoStateNames[static_cast<size_t>(step.state)], reply());
    }
  }

  void Refuse(const std::string& error) { AppendError(error, reply()); }

  etcd::Undo undo_;
  const std::string start_;
  const UndoMode mode_;
  Backend& backend_;
  std::optional<User> user_;
  Revision planned_at_ = 0;
  etcd::UndoPage page_;
  Transaction writes_;
  std::optional<std::vector<Result>> results_;  // Of those.
};

}  // namespace

std::string WhyNoRoom(const etcd::UndoBytes& added,
                      const etcd::UndoBytes& room) {
  const auto why = [](absl::string_view what, int64_t needed, int64_t left,
                      absl::string_view remedy) {
    return absl::StrCat("the undo needs ", (needed + 1023) / 1024, " KiB of ",
                        what, ", but only ", left / 1024, " KiB are left",
                        remedy);
  };
  if (added.memory > room.memory) {
    return why("memory", added.memory, room.memory,
               " before nodes compact the revision that it reads; raise "
               "memory_max at all nodes, or undo a longer prefix");
  }
  if (added.history > room.history) {
    return why("MVCC history", added.history, room.history,
               "; raise `distdb retention --max_size`");
  }
  return "";
}

TaskPtr ParseUndo(CommandArguments& arguments, const CommandContext& context) {
  const auto* const name =
      std::find(std::begin(kUndoModeNames), std::end(kUndoModeNames),
                absl::AsciiStrToLower(arguments[5]));
  if (name == std::end(kUndoModeNames)) return MakeSyntaxError();
  const bool skips_unknown = arguments.size() == 7;
  if (skips_unknown && !absl::EqualsIgnoreCase(arguments[6], "skipunknown"))
    return MakeSyntaxError();
  const auto mode = static_cast<UndoMode>(name - std::begin(kUndoModeNames));
  const int64_t to = ReadInteger(arguments[2]).value_or(-1);
  const int64_t from = ReadInteger(arguments[3]).value_or(-1);
  if (to < 1 || from < 0) return MakeError(kNoInteger);
  // A repeated APPLY must not take the writes of others for part of the undo.
  if (from < to && (from != 0 || mode == UndoMode::kApply))
    return MakeError("ERR from_revision must be at least to_revision");
  return std::make_unique<UndoTask>(
      etcd::Undo{.prefix = std::move(arguments[1]),
                 .to = static_cast<Revision>(to),
                 .from = static_cast<Revision>(from),
                 .assumes_no_expiry = !skips_unknown},
      std::move(arguments[4]), mode, context);
}

}  // namespace distdb
