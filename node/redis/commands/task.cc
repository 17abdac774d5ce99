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
#include "core/client/command.h"
#include "core/client/out_of_memory.h"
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

// Reads a range of keys in slices, until it ends or the reply is full.
class SlicedTask : public Task {
 public:
  explicit SlicedTask(List list)
      : Task(Access::kReadAlone), list_(std::move(list)) {
    list_.limit = kSliceKeys;
  }

  ReadSpan Span() const override { return ReadSpan::kSlices; }
  size_t reply_bytes() const override {
    return Task::reply_bytes() + elements_.size();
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
    for (const KeyValue& entry : from.entries) Take(entry);
    if (from.more && !from.entries.empty() && !IsFull()) {
      list_.start = KeyAfter(from.entries.back().key);
      return Start(requests);
    }
    if (BeginReply(count_, from.more)) reply().append(elements_);
    std::string().swap(elements_);
    Finish();
  }

 protected:
  bool IsFull() const { return elements_.size() > kReplyBytesMax; }
  void AddElement(absl::string_view text) {
    AppendBulk(text, elements_);
    ++count_;
  }

 private:
  virtual void Take(const KeyValue& entry) = 0;
  // Returns whether the elements follow.
  virtual bool BeginReply(size_t elements, bool has_more) = 0;

  List list_;
  std::string elements_;
  size_t count_ = 0;
};

// A page that is as long as a reply may be.
class LongListTask : public SlicedTask {
 public:
  using SlicedTask::SlicedTask;

 private:
  void Take(const KeyValue& entry) override {
    AddElement(entry.key);
    AddElement(entry.value);
  }
  bool BeginReply(size_t elements, bool has_more) override {
    AppendArrayHeader(1 + elements, reply());
    AppendInteger(has_more ? 1 : 0, reply());
    return true;
  }
};

// Goes through all keys with the pattern's prefix.
class KeysTask : public SlicedTask {
 public:
  explicit KeysTask(std::string pattern)
      : SlicedTask({.prefix = GlobPrefix(pattern), .keys_only = true}),
        pattern_(std::move(pattern)) {}

 private:
  void Take(const KeyValue& entry) override {
    if (MatchesGlob(pattern_, entry.key)) AddElement(entry.key);
  }
  bool BeginReply(size_t elements, bool /*has_more*/) override {
    if (IsFull()) {
      AppendError("ERR the reply is too large: use SCAN", reply());
      return false;
    }
    AppendArrayHeader(elements, reply());
    return true;
  }

  std::string pattern_;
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
  return std::make_unique<ListTask>(std::move(list));
}

TaskPtr MakeLongList(List list) {
  return std::make_unique<LongListTask>(std::move(list));
}

}  // namespace distdb
