#include "node/redis/commands/lookups.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "core/client/command.h"
#include "net/resp/reply_writer.h"
#include "node/redis/commands/task.h"

namespace distdb {
namespace {

class LookupOfKey : public Task {
 public:
  LookupOfKey(Get get, TellOfKey tell)
      : Task(Access::kRead), get_(std::move(get)), tell_(std::move(tell)) {}

  void VisitKeys(
      absl::FunctionRef<void(absl::string_view key)> visit) const override {
    visit(get_.key);
  }
  void Start(std::vector<PartRequest>& requests) override {
    requests.push_back({0, std::move(get_)});
  }
  void HandleReply(uint32_t /*part*/, Reply from,
                   std::vector<PartRequest>& /*requests*/) override {
    if (from.status.ok()) {
      tell_(from, protocol(), reply());
    } else {
      AppendStatus(from.status, reply());
    }
    Finish();
  }

 private:
  Get get_;
  TellOfKey tell_;
};

// Draws a key byte by byte: of the bytes with which the keys go on that begin
// as those drawn before, each is as likely as any other.
class RandomKey : public Task {
 public:
  RandomKey() : Task(Access::kReadAlone) {}

  // Its answer is a key that one of its requests has found, so writes need not wait.
  ReadSpan Span() const override { return ReadSpan::kBarrier; }

  void Start(std::vector<PartRequest>& requests) override {
    requests.push_back(
        {0, List{.prefix = "", .start = "", .limit = 1, .keys_only = true}});
  }

  void HandleReply(uint32_t /*part*/, Reply from,
                   std::vector<PartRequest>& requests) override {
    if (!from.status.ok()) {
      AppendStatus(from.status, reply());
      return Finish();
    }
    if (from.entries.empty()) {
      if (asked_ == kEnd) {  // The first question: there is no key.
        AppendNil(protocol(), reply());
        return Finish();
      }
      high_ = asked_ - 1;
      return Draw(requests);
    }
    std::string& found = from.entries.front().key;
    if (asked_ == kEnd) return Enter(std::move(found), requests);
    if (!by_lot_ || NextByte(found) != asked_) return Draw(requests);
    drawn_.push_back(static_cast<char>(asked_));
    Enter(std::move(found), requests);
  }

 private:
  static constexpr size_t kDrawnMax = 256;
  static constexpr int kEnd = -1;
  static constexpr int kLargest = 255;

  // With what a key goes on that begins with `drawn_`.
  int NextByte(const std::string& key) const {
    return key.size() == drawn_.size()
               ? kEnd
               : static_cast<unsigned char>(key[drawn_.size()]);
  }

  // `first` is the first key that begins with `drawn_`.
  void Enter(std::string first, std::vector<PartRequest>& requests) {
    first_ = std::move(first);
    if (drawn_.size() == kDrawnMax) return Answer();
    low_ = NextByte(first_);
    high_ = kLargest;
    if (low_ == kLargest) return Draw(requests);
    // Most often there is one way to go on: one question shows it.
    by_lot_ = false;
    Ask(low_ + 1, requests);
  }

  void Draw(std::vector<PartRequest>& requests) {
    std::random_device source;
    const int byte = std::uniform_int_distribution<int>(low_, high_)(source);
    by_lot_ = true;
    if (byte != low_) return Ask(byte, requests);
    if (low_ == kEnd) return Answer();
    drawn_.push_back(static_cast<char>(low_));
    Enter(std::move(first_), requests);
  }

  // For the first key that goes on with `byte` or a larger one.
  void Ask(int byte, std::vector<PartRequest>& requests) {
    asked_ = byte;
    requests.push_back({0, List{.prefix = drawn_,
                                .start = drawn_ + static_cast<char>(byte),
                                .limit = 1,
                                .keys_only = true}});
  }

  void Answer() {
    AppendBulk(first_, reply());
    Finish();
  }

  std::string drawn_;
  std::string first_;
  // What may come next: `low_` does.
  int low_ = kEnd;
  int high_ = kLargest;
  int asked_ = kEnd;
  bool by_lot_ = false;
};

}  // namespace

TaskPtr MakeLookupOfPart(std::string key, ByteRange part, TellOfKey tell) {
  return std::make_unique<LookupOfKey>(Get{.key = std::move(key), .part = part},
                                       std::move(tell));
}

TaskPtr MakeLookAtKey(std::string key, TellOfKey tell) {
  return std::make_unique<LookupOfKey>(
      Get{.key = std::move(key), .keys_only = true}, std::move(tell));
}

TaskPtr MakeLookupOfSize(std::string key, TellOfKey tell) {
  return std::make_unique<LookupOfKey>(
      Get{.key = std::move(key), .size_only = true}, std::move(tell));
}

TaskPtr MakeRandomKey() { return std::make_unique<RandomKey>(); }

}  // namespace distdb
