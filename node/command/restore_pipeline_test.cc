#include "node/command/restore_pipeline.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "net/resp/reply_parser.h"
#include "net/socket.h"
#include "node/command/database_client.h"
#include "node/command/fake_node_test_util.h"

namespace distdb {
namespace {

// A write is named by its key, which is one letter, and perhaps a digit.
class RestorePipelineTest : public testing::Test {
 protected:
  using Faults = std::map<std::string, std::vector<std::string>>;

  // Gives a write its `faults` as replies, one for each attempt, and then applies it. An empty
  // reply closes the connection.
  static FakeNode::Answer Faulty(Faults faults, std::string* log) {
    return [faults = std::move(faults), log](absl::string_view bytes) mutable {
      std::string replies;
      while (const std::optional<RespValue> request = *TakeReply(bytes)) {
        const std::string& name = request->elements[1].text;
        std::vector<std::string>& left = faults[name];
        if (left.empty()) {
          absl::StrAppend(log, name, " ");
          replies += "+OK\r\n";
          continue;
        }
        if (left.front().empty()) return std::string();
        replies += left.front();
        left.erase(left.begin());
      }
      return replies;
    };
  }

  static absl::Status Restore(std::vector<Endpoint> nodes,
                              absl::string_view writes,
                              Duration slow_reply = 3600 * kSecond) {
    DatabaseClient client =
        *DatabaseClient::Connect({.nodes = std::move(nodes)});
    RestorePipeline pipeline(
        &client, [](const std::string&) {}, slow_reply);
    for (const absl::string_view name : absl::StrSplit(writes, ' ')) {
      absl::Status status =
          pipeline.Add({.requests = {{"DEL", std::string(name)}},
                        .keys = {static_cast<size_t>(name[0])}});
      if (!status.ok()) return status;
    }
    return pipeline.Flush();
  }

  // The writes that one node has applied, in order, and then the error.
  static std::string Applied(absl::string_view writes, Faults faults,
                             Duration slow_reply = 3600 * kSecond) {
    std::string log;
    absl::Status status;
    {
      const FakeNode node(Faulty(std::move(faults), &log));
      status = Restore({node.endpoint()}, writes, slow_reply);
    }
    return absl::StrCat(log, status.message());
  }

  static constexpr char kBusy[] = "-TRYAGAIN busy\r\n";
  static constexpr char kLate[] = "-TIMEOUT late\r\n";
};

TEST_F(RestorePipelineTest, OnlyTheFailedBatchesOfAWindowAreRetried) {
  EXPECT_EQ(Applied("a b c d e f g h i", {{"e", {kBusy}}, {"g", {kLate}}}),
            "a b c d f h e g i ");
}

TEST_F(RestorePipelineTest, NoWriteOvertakesAFailedOneOfItsKey) {
  for (const char* const fault : {kBusy, kLate, "-OOM full\r\n"}) {
    EXPECT_EQ(Applied("a b c d e1 f e2", {{"e1", {fault, fault}}}),
              "a b c d f e1 e2 ");
  }
}

TEST_F(RestorePipelineTest, AFailureLeavesOneBatchInFlight) {
  EXPECT_EQ(Applied("a b c d e f g h i j", {{"e", {kBusy}}, {"i", {kBusy}}}),
            "a b c d f g h e i j ");
}

TEST_F(RestorePipelineTest, ASlowNodeGetsOneBatchAtATime) {
  EXPECT_EQ(Applied("a b c d e f", {{"e", {kBusy}}}, /*slow_reply=*/-1),
            "a b c d e f ");
}

TEST_F(RestorePipelineTest, TheWindowIsBounded) {
  const char kWrites[] =
      "A B C D E F G H I J K L M N O P Q R S T a b c d e f g h i j k l m n o p "
      "q r";
  EXPECT_TRUE(Applied(kWrites, {{"a", {kBusy}}}).ends_with("o p a q r "));
}

TEST_F(RestorePipelineTest, ALastingErrorInTheMiddleFailsTheRestore) {
  EXPECT_EQ(
      Applied("a b c d e1 f e2", {{"e1", {"-ERR no\r\n", "-ERR no\r\n"}}}),
      "a b c d f ERR no");
}

TEST_F(RestorePipelineTest, TheNextNodeGetsWhatABrokenConnectionHasLeftOpen) {
  for (const Faults& faults :
       {Faults{{"e1", {""}}}, Faults{{"e1", {kBusy}}, {"f", {""}}}}) {
    std::string first_log, second_log;
    {
      const FakeNode first(Faulty(faults, &first_log));
      const FakeNode second(Faulty({}, &second_log));
      EXPECT_TRUE(
          Restore({first.endpoint(), second.endpoint()}, "a b c d e1 f e2")
              .ok());
    }
    EXPECT_TRUE(second_log.ends_with("e1 f e2 ")) << second_log;
  }
}

TEST_F(RestorePipelineTest, ABrokenConnectionToTheOnlyNodeFailsTheRestore) {
  std::string log;
  const FakeNode node(Faulty({{"e", {""}}}, &log));
  EXPECT_TRUE(absl::IsUnavailable(Restore({node.endpoint()}, "a b c d e f")));
}

}  // namespace
}  // namespace distdb
