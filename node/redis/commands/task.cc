#include "node/redis/commands/task.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/command.h"
#include "core/out_of_memory.h"
#include "core/store/glob.h"
#include "core/store/restore_state.h"
#include "net/resp/reply_writer.h"
#include "node/api/token.h"

namespace distdb {
namespace {

// As many values of the largest size fit on one page of List.
constexpr size_t kValuesOfPage = kListBytesMax / kValueBytesMax + 1;

// The smallest key behind `key`.
std::string KeyAfter(std::string key) {
  key.push_back('\0');
  return key;
}

class FixedReply : public Task {
 public:
  explicit FixedReply(std::string text) : Task(Access::kNone) {
    reply() = std::move(text);
  }
  void Start(std::vector<PartRequest>& /*requests*/) override { Finish(); }
  void HandleReply(uint32_t /*part*/, Reply /*reply*/,
                   std::vector<PartRequest>& /*requests*/) override {}
};

class Lookup : public Task {
 public:
  explicit Lookup(std::function<void(std::string& reply)> compute)
      : Task(Access::kRead), compute_(std::move(compute)) {}
  void Start(std::vector<PartRequest>& /*requests*/) override {
    compute_(reply());
    Finish();
  }
  void HandleReply(uint32_t /*part*/, Reply /*reply*/,
                   std::vector<PartRequest>& /*requests*/) override {}

 private:
  std::function<void(std::string& reply)> compute_;
};

class StoreLookup : public Task, private StoreReader {
 public:
  StoreLookup(ReadNeeds needs, ComputeFromStore compute)
      : Task(Access::kRead),
        needs_(std::move(needs)),
        compute_(std::move(compute)) {}
  void Start(std::vector<PartRequest>& requests) override {
    requests.push_back({.reader = this});
  }
  void HandleReply(uint32_t /*part*/, Reply from,
                   std::vector<PartRequest>& /*requests*/) override {
    reply() = std::move(computed_);
    if (!from.status.ok()) AppendStatus(from.status, reply());
    Finish();
  }

 private:
  ReadNeeds Needs() const override { return needs_; }
  void Read(const StoreView& view) override { compute_(view, computed_); }

  ReadNeeds needs_;
  ComputeFromStore compute_;
  std::string computed_;
};

// One command, one reply.
class Single : public Task {
 public:
  Single(Access access, Command command)
      : Task(access), command_(std::move(command)) {}

  void VisitKeys(
      absl::FunctionRef<void(absl::string_view key)> visit) const override {
    if (const auto* write = std::get_if<Write>(&command_)) {
      for (const Mutation& each : write->mutations) visit(each.key);
    } else if (const auto* get = std::get_if<Get>(&command_)) {
      visit(get->key);
    }
  }
  void Start(std::vector<PartRequest>& requests) override {
    requests.push_back({0, std::move(command_)});
  }
  void HandleReply(uint32_t /*part*/, Reply from,
                   std::vector<PartRequest>& /*requests*/) override {
    if (from.status.ok()) {
      Render(from);
    } else {
      AppendStatus(from.status, reply());
    }
    if (reply().size() > kReplyBytesMax) {
      reply().clear();
      AppendError("ERR the reply is too large: use a smaller limit", reply());
    }
    Finish();
  }

 protected:
  virtual void Render(Reply& from) = 0;
  // Before its start.
  const Command& command() const { return command_; }

 private:
  Command command_;
};

class WriteTask : public Single {
 public:
  WriteTask(Write write, WriteReply form)
      : Single(Access::kWrite, std::move(write)), form_(form) {}

  bool LooksFirst() const override {
    const std::vector<Mutation>& mutations =
        std::get<Write>(command()).mutations;
    return std::any_of(mutations.begin(), mutations.end(),
                       [](const Mutation& each) {
                         return each.expiry.kind == Expiry::Kind::kKeep;
                       });
  }

 private:
  void Render(Reply& from) override {
    switch (form_) {
      case WriteReply::kOk:
        return AppendSimple("OK", reply());
      case WriteReply::kExisted:
        return AppendInteger(from.existed, reply());
      case WriteReply::kToken:
        return AppendBulk(FormatToken(from.token), reply());
      case WriteReply::kTokenAndExisted:
        AppendArrayHeader(2, reply());
        AppendBulk(FormatToken(from.token), reply());
        AppendInteger(from.existed, reply());
    }
  }

  WriteReply form_;
};

class GetTask : public Single {
 public:
  explicit GetTask(Get get) : Single(Access::kRead, std::move(get)) {}

 private:
  void Render(Reply& from) override {
    if (from.entries.empty()) return AppendNil(protocol(), reply());
    AppendBulk(from.entries.front().value, reply());
  }
};

class ListTask : public Single {
 public:
  explicit ListTask(List list) : Single(Access::kReadAlone, std::move(list)) {}

  std::optional<size_t> AskAtOnce() override { return kValuesOfPage; }

 private:
  void Render(Reply& from) override {
    AppendArrayHeader(1 + 2 * from.entries.size(), reply());
    AppendInteger(from.more ? 1 : 0, reply());
    for (const KeyValue& entry : from.entries) {
      AppendBulk(entry.key, reply());
      AppendBulk(entry.value, reply());
    }
  }
};

// A page that is as long as a reply may be, read in slices.
class LongListTask : public Task {
 public:
  explicit LongListTask(List list)
      : Task(Access::kReadAlone), list_(std::move(list)) {
    list_.limit = kSliceKeys;
  }

  ReadSpan Span() const override { return ReadSpan::kSlices; }
  size_t reply_bytes() const override {
    return Task::reply_bytes() + entries_.size();
  }

  void Start(std::vector<PartRequest>& requests) override {
    requests.push_back({0, list_});
  }

  void HandleReply(uint32_t /*part*/, Reply from,
                   std::vector<PartRequest>& requests) override {
    if (!from.status.ok()) {
      AppendStatus(from.status, reply());
      return Finish();
    }
    for (const KeyValue& entry : from.entries) {
      AppendBulk(entry.key, entries_);
      AppendBulk(entry.value, entries_);
    }
    count_ += from.entries.size();
    if (from.more && !from.entries.empty() &&
        entries_.size() < kReplyBytesMax) {
      list_.start = KeyAfter(from.entries.back().key);
      return Start(requests);
    }
    AppendArrayHeader(1 + 2 * count_, reply());
    AppendInteger(from.more ? 1 : 0, reply());
    reply().append(std::exchange(entries_, {}));
    Finish();
  }

 private:
  List list_;
  std::string entries_;
  size_t count_ = 0;
};

// Goes through all keys with the pattern's prefix, page by page.
class KeysTask : public Task {
 public:
  explicit KeysTask(std::string pattern)
      : Task(Access::kReadAlone), pattern_(std::move(pattern)) {}

  ReadSpan Span() const override { return ReadSpan::kSlices; }

  void Start(std::vector<PartRequest>& requests) override {
    RequestPage("", requests);
  }

  void HandleReply(uint32_t /*part*/, Reply from,
                   std::vector<PartRequest>& requests) override {
    if (!from.status.ok()) {
      AppendStatus(from.status, reply());
      return Finish();
    }
    for (const KeyValue& entry : from.entries) {
      if (!MatchesGlob(pattern_, entry.key)) continue;
      AppendBulk(entry.key, keys_);
      ++count_;
    }
    if (keys_.size() > kReplyBytesMax) {
      AppendError("ERR the reply is too large: use SCAN", reply());
      return Finish();
    }
    if (from.more && !from.entries.empty()) {
      return RequestPage(KeyAfter(from.entries.back().key), requests);
    }
    AppendArrayHeader(count_, reply());
    reply().append(keys_);
    Finish();
  }

 private:
  void RequestPage(std::string start, std::vector<PartRequest>& requests) {
    requests.push_back({0, List{.prefix = GlobPrefix(pattern_),
                                .start = std::move(start),
                                .limit = kSliceKeys,
                                .keys_only = true}});
  }

  std::string pattern_;
  std::string keys_;
  size_t count_ = 0;
};

}  // namespace

void AppendStatus(const absl::Status& status, std::string& out) {
  if (IsOutOfMemory(status)) return AppendError(status.message(), out);
  const char* code = "ERR";
  switch (status.code()) {
    case absl::StatusCode::kResourceExhausted:
      code = "TRYAGAIN";
      break;
    case absl::StatusCode::kPermissionDenied:
      code = "NOPERM";
      break;
    case absl::StatusCode::kUnavailable:
      code = IsRestoreInProgress(status) ? "LOADING" : "UNAVAILABLE";
      break;
    case absl::StatusCode::kDeadlineExceeded:
      code = "TIMEOUT";
      break;
    default:
      break;
  }
  AppendError(absl::StrCat(code, " ", status.message()), out);
}

TaskPtr MakeAnswer(std::string reply) {
  return std::make_unique<FixedReply>(std::move(reply));
}

TaskPtr MakeError(absl::string_view text) {
  std::string reply;
  AppendError(text, reply);
  return MakeAnswer(std::move(reply));
}

TaskPtr MakeLookup(std::function<void(std::string& reply)> compute) {
  return std::make_unique<Lookup>(std::move(compute));
}

TaskPtr MakeStoreLookup(ReadNeeds needs, ComputeFromStore compute) {
  return std::make_unique<StoreLookup>(std::move(needs), std::move(compute));
}

TaskPtr MakeWrite(Write write, WriteReply form) {
  return std::make_unique<WriteTask>(std::move(write), form);
}

TaskPtr MakeGet(Get get) { return std::make_unique<GetTask>(std::move(get)); }

TaskPtr MakeKeys(std::string pattern) {
  return std::make_unique<KeysTask>(std::move(pattern));
}

TaskPtr MakeList(List list) {
  if (list.limit == 0) return std::make_unique<LongListTask>(std::move(list));
  return std::make_unique<ListTask>(std::move(list));
}

}  // namespace distdb
