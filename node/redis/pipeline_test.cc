#include "node/redis/pipeline.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/client/command.h"
#include "gtest/gtest.h"
#include "net/codec/byte_queue.h"
#include "net/codec/random_test_util.h"
#include "node/redis/commands/multi_get.h"
#include "node/redis/commands/task.h"

namespace distdb {
namespace {

TaskPtr Set(std::string key, std::string value) {
  Write write;
  write.mutations.push_back(
      {MutationKind::kPut, std::move(key), std::move(value)});
  return MakeWrite(std::move(write), WriteReply::kOk);
}

TaskPtr Get(std::string key) {
  return MakeGet({.key = std::move(key), .at_least = {}});
}

TaskPtr ListAll() { return MakeList(List{}); }

// A pipeline, and a store that does what it is asked when the test says so.
class PipelineTest : public testing::Test {
 protected:
  void Add(TaskPtr task) { pipeline_.Add(std::move(task), 0); }
  void Start() { pipeline_.Start(0, pending_); }

  void Answer(size_t index) {
    Pipeline::BackendRequest request = std::move(pending_[index]);
    pending_.erase(pending_.begin() + static_cast<ptrdiff_t>(index));
    Reply reply = Apply(request.command);
    reply.request = request.id;
    pipeline_.HandleReply(std::move(reply), pending_);
  }

  // Of those under way, any that a backend might answer next: writes take
  // effect in their order.
  void AnswerAny(TestRandom& random) {
    const size_t index = random.Below(pending_.size());
    const auto is_write = [](const Pipeline::BackendRequest& each) {
      return std::holds_alternative<Write>(each.command);
    };
    if (!is_write(pending_[index])) return Answer(index);
    Answer(static_cast<size_t>(
        std::find_if(pending_.begin(), pending_.end(), is_write) -
        pending_.begin()));
  }

  std::string TakeAnswers() {
    ByteQueue output;
    pipeline_.TakeAnswers(output);
    return std::string(output.bytes());
  }

  // "SET a", "GET a", "LIST", in the order in which they were started.
  std::vector<std::string> Pending() const {
    std::vector<std::string> names;
    for (const auto& [id, command, job, prefetched] : pending_) {
      if (const auto* write = std::get_if<Write>(&command)) {
        names.push_back("SET " + write->mutations.front().key);
      } else if (const auto* get = std::get_if<distdb::Get>(&command)) {
        names.push_back("GET " + get->key);
      } else {
        names.push_back("LIST");
      }
    }
    return names;
  }

  Reply Apply(const Command& command) {
    Reply reply;
    if (const auto* write = std::get_if<Write>(&command)) {
      for (const Mutation& each : write->mutations) {
        map_[each.key] = each.value;
      }
    } else if (const auto* get = std::get_if<distdb::Get>(&command)) {
      get->AnyKey([&](const std::string& key) {
        reply.which_existed.push_back(map_.contains(key));
        if (map_.contains(key)) reply.entries.push_back({key, map_[key]});
        return false;
      });
    } else {
      for (const auto& [key, value] : map_) {
        reply.entries.push_back({key, value});
      }
    }
    return reply;
  }

  using Names = std::vector<std::string>;

  Pipeline pipeline_;
  std::vector<Pipeline::BackendRequest> pending_;
  std::map<std::string, std::string> map_;
};

TEST_F(PipelineTest, ReadsAndWritesOfDifferentKeysAreUnderWayTogether) {
  for (const char* key : {"a", "b", "c"}) {
    Add(Set(key, "1"));
    Add(Get(key));
    Add(Get("x"));
  }
  Start();
  EXPECT_EQ(Pending(),
            (Names{"SET a", "GET x", "SET b", "GET x", "SET c", "GET x"}));
  while (!pending_.empty()) Answer(0);
  Start();
  EXPECT_EQ(Pending(), (Names{"GET a", "GET b", "GET c"}));
}

TEST_F(PipelineTest, AWriteWaitsForTheReadsOfItsKeysAndLaterWritesForIt) {
  Add(Get("a"));
  Add(Set("a", "1"));
  Add(Set("b", "1"));
  Start();
  EXPECT_EQ(Pending(), Names{"GET a"})
      << "who sees b must be able to see a, as it was written before";
  Answer(0);
  Start();
  EXPECT_EQ(Pending(), (Names{"SET a", "SET b"}));
}

// It sees what is there only once they are answered. One task may name its key twice.
TEST_F(PipelineTest, AWriteThatLooksFirstWaitsForTheWritesOfItsKeys) {
  const auto keep = [] {
    const Mutation each{MutationKind::kPut, "a", "v", {Expiry::Kind::kKeep}};
    return MakeWrite({{each, each}}, WriteReply::kOk);
  };
  Add(Set("a", "1"));
  Add(keep());
  Add(Set("a", "2"));
  Add(keep());
  Add(Set("b", "3"));
  Start();
  EXPECT_EQ(Pending(), (Names{"SET a"}));
  Answer(0);
  Start();
  EXPECT_EQ(Pending(), (Names{"SET a", "SET a"}));
  Answer(0);
  Answer(0);
  Start();
  EXPECT_EQ(Pending(), (Names{"SET a", "SET b"}));
}

TEST_F(PipelineTest, AReadOfAllKeysWaitsForAllWritesAndTheyForIt) {
  Add(Set("a", "1"));
  Add(Set("b", "1"));
  Add(ListAll());
  Add(Get("c"));
  Add(Set("d", "1"));
  Start();
  EXPECT_EQ(Pending(), (Names{"SET a", "SET b", "GET c"}));
  Answer(0);
  Start();
  EXPECT_EQ(Pending(), (Names{"SET b", "GET c"}));
  Answer(0);
  Answer(0);
  Start();
  EXPECT_EQ(Pending(), (Names{"LIST"}));
  Answer(0);
  Start();
  EXPECT_EQ(Pending(), (Names{"SET d"}));
}

TEST_F(PipelineTest, AnswersAreThoseOfOneRequestAfterTheOther) {
  size_t under_way = 0;
  for (uint64_t seed = 0; seed < 300; ++seed) {
    TestRandom random(seed);
    map_.clear();
    std::map<std::string, std::string> expected_map;
    std::string expected;
    std::string answers;
    for (int i = 0; i < 40; ++i) {
      const auto make = [&, key = absl::StrCat(random.Below(4)),
                         kind = random.Below(10)]() -> TaskPtr {
        if (kind < 4) return Set(key, absl::StrCat(i));
        if (kind < 8) return Get(key);
        if (kind < 9) return MakeMultiGet({key, "0", "1"});
        return ListAll();
      };
      // Alone, on a store of its own.
      Pipeline alone;
      std::vector<Pipeline::BackendRequest> requests;
      alone.Add(make(), 0);
      alone.Start(0, requests);
      std::swap(map_, expected_map);
      for (auto& [id, command, job, prefetched] : requests) {
        Reply reply = Apply(command);
        reply.request = id;
        std::vector<Pipeline::BackendRequest> none;
        alone.HandleReply(std::move(reply), none);
      }
      std::swap(map_, expected_map);
      ByteQueue output;
      alone.TakeAnswers(output);
      absl::StrAppend(&expected, output.bytes());

      Add(make());
      if (random.Below(2) == 0) Start();
      under_way = std::max(under_way, pending_.size());
      if (!pending_.empty() && random.Below(4) == 0) AnswerAny(random);
      answers += TakeAnswers();
    }
    while (!pipeline_.empty()) {
      Start();
      ASSERT_FALSE(pending_.empty()) << "seed " << seed << ": nobody goes on";
      AnswerAny(random);
      answers += TakeAnswers();
    }
    ASSERT_EQ(answers, expected) << "seed " << seed;
    EXPECT_EQ(pipeline_.bytes(), 0u);
  }
  EXPECT_GT(under_way, 8u);
}

TEST_F(PipelineTest, LargeWritesAreUnderWayAFewAtATime) {
  for (int i = 0; i < 20; ++i) {
    Add(Set(absl::StrCat(i), std::string(1'000'000, 'v')));
  }
  Start();
  EXPECT_EQ(pending_.size(), 5u);
  Answer(0);
  Start();
  EXPECT_EQ(pending_.size(), 5u);
}

TEST_F(PipelineTest, ReadsThatCannotBeAnsweredYetAreBounded) {
  map_["k"] = std::string(100'000, 'v');
  Add(Set("a", "1"));
  Add(Get("a"));
  for (int i = 0; i < 100; ++i) Add(Get("k"));
  for (int round = 0; round < 10; ++round) {
    Start();
    while (pending_.size() > 1) Answer(1);
  }
  EXPECT_EQ(Pending(), Names{"SET a"});
  EXPECT_LT(pipeline_.bytes(), 3'000'000u);
  // The oldest goes on whatever the others have taken.
  Answer(0);
  EXPECT_TRUE(absl::StartsWith(TakeAnswers(), "+OK\r\n"));
  Start();
  ASSERT_FALSE(pending_.empty());
  EXPECT_EQ(Pending().front(), "GET a");
}

}  // namespace
}  // namespace distdb
