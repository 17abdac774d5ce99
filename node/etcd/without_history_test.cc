#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <ctime>
#include <functional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/service/plain_reader.h"
#include "core/transaction.h"
#include "node/etcd/test_util.h"

namespace distdb {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

constexpr size_t kRangeKeysMax = service::PlainReader::kKeysMax;
constexpr size_t kRangeBytesMax = service::PlainReader::kBytesMax;

// Answers have H for their header, and HR for one with a revision.
class WithoutHistoryTest : public ::testing::Test, public EtcdTestNode {
 protected:
  // `{key:'a'}` is {"key":"YQ=="}; numbers and words stay.
  static std::string Encode(const std::string& text) {
    std::string json;
    bool is_bytes = false;
    std::string bytes;
    for (const char c : text) {
      if (c == '\'') {
        if (is_bytes)
          absl::StrAppend(&json, "\"", absl::Base64Escape(bytes), "\"");
        bytes.clear();
        is_bytes = !is_bytes;
      } else {
        (is_bytes ? bytes : json).push_back(c == '~' ? '\0' : c);
      }
    }
    return json;
  }

  std::string Call(const std::string& method, const std::string& body,
                   const User* user = nullptr) {
    if (user != nullptr) api_->SetUsers(Users(std::vector<User>{*user}));
    const HttpId id = Post({.path = "/v3/" + method,
                            .body = Encode(body),
                            .client = user == nullptr ? "" : user->name});
    for (; !http_.answers.contains(id); api_->Tick()) {
      const std::vector<Request> asked = std::exchange(asked_, {});
      const bool is_barrier =
          !asked.empty() && (std::holds_alternative<Get>(asked[0].command) ||
                             std::holds_alternative<List>(asked[0].command));
      if (!is_barrier && meanwhile_) std::exchange(meanwhile_, nullptr)();
      for (const Request& request : asked) {
        Reply reply = Apply(request.command);
        reply.request = request.request;
        api_->service().OnReply(std::move(reply));
      }
      if (is_barrier && !http_.answers.contains(id) && meanwhile_)
        std::exchange(meanwhile_, nullptr)();
    }
    const std::string ids = R"("cluster_id":"1","member_id":"2")";
    return absl::StrReplaceAll(
        absl::StrReplaceAll(http_.answers[id].body,
                            {{ids + ",", ""}, {ids, ""}, {"\n", ""}}),
        {{"\"header\":{}", "H"},
         {absl::StrCat(R"("header":{"revision":")", revision_, "\"}"), "HR"}});
  }

  void Put(const std::string& key, const std::string& value) {
    store_.Put(key, Next(), value);
  }

  Version Next() {
    api_->service().OnDelivered({.position = ++revision_}, {});
    return {Timestamp(revision_), NodeId(0), Seq(0), 0};
  }

  Reply Apply(const Command& command) {
    Reply reply;
    if (const auto* write = std::get_if<Write>(&command)) {
      const Version version = Next();
      for (const Mutation& each : write->mutations) {
        const bool existed = each.kind == MutationKind::kPut
                                 ? store_.Put(each.key, version, each.value)
                                 : store_.Remove(each.key, version);
        reply.existed += existed ? 1 : 0;
      }
    } else if (const auto* transaction = std::get_if<Transaction>(&command)) {
      const Version version = Next();
      for (const Guard& guard : transaction->guards) {
        const EntryPtr entry = store_.Find(guard.key);
        const uint64_t is =
            entry == nullptr ? 0 : entry->version.timestamp.value();
        if (is != guard.version) return reply;
      }
      reply.executed = true;
      for (const Operation& each : transaction->operations) {
        Result result{.kind = Result::Kind::kOk, .bytes = ""};
        if (each.kind == OperationKind::kSet) {
          store_.Put(each.key, version, each.value);
        } else {
          result.kind = Result::Kind::kInteger;
          result.integer = store_.Remove(each.key, version) ? 1 : 0;
        }
        reply.results.push_back(result);
      }
    }
    return reply;
  }

  uint64_t revision_ = 0;
  // What others do between a call's look at the store and its write.
  std::function<void()> meanwhile_;
};

TEST_F(WithoutHistoryTest, PutsAndReadsKeys) {
  EXPECT_EQ(Call("kv/put", "{\"key\":'a',\"value\":'1'}"), "{H}");
  EXPECT_EQ(Call("kv/range", "{\"key\":'a'}"),
            Encode("{HR,\"kvs\":[{\"key\":'a',\"mod_revision\":\"1\",\"value\":"
                   "'1'}],\"count\":\"1\"}"));
  EXPECT_EQ(Call("kv/range", "{\"key\":'b'}"), "{HR}");
}

TEST_F(WithoutHistoryTest, ARangeHasALimitAnOrderAndACount) {
  has_log_ = false;
  for (const char* key : {"a", "b", "c", "d"}) Put(key, "");
  const auto range = [this](const std::string& fields) {
    return Call("kv/range", "{\"serializable\":true," + fields + "}");
  };
  EXPECT_EQ(
      range("\"key\":'b',\"range_end\":'d',\"limit\":\"1\""),
      Encode("{H,\"kvs\":[{\"key\":'b'}],\"more\":true,\"count\":\"2\"}"));
  EXPECT_EQ(
      range("\"key\":'b',\"range_end\":'~',\"sort_order\":\"DESCEND\","
            "\"limit\":1"),
      Encode("{H,\"kvs\":[{\"key\":'d'}],\"more\":true,\"count\":\"3\"}"));
  EXPECT_EQ(range("\"key\":'~',\"range_end\":'~',\"count_only\":true"),
            "{H,\"count\":\"4\"}");
}

TEST_F(WithoutHistoryTest, DeletesARangeAndCounts) {
  for (const char* key : {"a", "b", "c"}) Put(key, "x");
  EXPECT_EQ(Call("kv/deleterange", "{\"key\":'a',\"range_end\":'c'}"),
            "{H,\"deleted\":\"2\"}");
  EXPECT_EQ(Call("kv/deleterange", "{\"key\":'a',\"range_end\":'c'}"), "{H}");
  EXPECT_EQ(Call("kv/deleterange", "{\"key\":'c',\"prev_kv\":true}"),
            Encode("{H,\"deleted\":\"1\",\"prev_kvs\":[{\"key\":'c',"
                   "\"mod_revision\":\"3\",\"value\":'x'}]}"));
}

TEST_F(WithoutHistoryTest, DeletesAlsoWhatCameIntoTheRangeMeanwhile) {
  const std::string range = "{\"key\":'a',\"range_end\":'c'";
  Put("a", "x");
  meanwhile_ = [this] { Put("b", "y"); };
  EXPECT_EQ(Call("kv/deleterange", range + "}"), "{H,\"deleted\":\"2\"}");
  EXPECT_EQ(store_.live_keys(), 0u);
  Put("a", "x");
  meanwhile_ = [this] { Put("b", "y"); };
  EXPECT_EQ(Call("kv/deleterange", range + ",\"prev_kv\":true}"),
            Encode("{H,\"deleted\":\"2\",\"prev_kvs\":[{\"key\":'a',"
                   "\"mod_revision\":\"5\",\"value\":'x'},{\"key\":'b',"
                   "\"mod_revision\":\"6\",\"value\":'y'}]}"));
  EXPECT_EQ(store_.live_keys(), 0u);
}

TEST_F(WithoutHistoryTest, TellsWhatWasThereAtTheMomentOfTheWrite) {
  Put("a", "old");
  meanwhile_ = [this] { Put("a", "new"); };
  EXPECT_EQ(Call("kv/put", "{\"key\":'a',\"value\":'1',\"prev_kv\":true}"),
            Encode("{H,\"prev_kv\":{\"key\":'a',\"mod_revision\":\"2\","
                   "\"value\":'new'}}"));
}

constexpr char kCreate[] =
    "{\"compare\":[{\"key\":'a',\"target\":\"CREATE\",\"create_revision\":0}],"
    "\"success\":[{\"request_put\":{\"key\":'a',\"value\":'1'}}],"
    "\"failure\":[{\"request_range\":{\"key\":'a'}}]}";

TEST_F(WithoutHistoryTest, ATransactionCreatesAKeyOnce) {
  EXPECT_EQ(Call("kv/txn", kCreate),
            "{H,\"succeeded\":true,\"responses\":[{\"response_put\":{H}}]}");
  EXPECT_EQ(Call("kv/txn", kCreate),
            Encode("{HR,\"responses\":[{\"response_range\":{HR,\"kvs\":[{"
                   "\"key\":'a',\"mod_revision\":\"1\",\"value\":'1'}],"
                   "\"count\":\"1\"}}]}"));
}

TEST_F(WithoutHistoryTest, ATransactionThatIsOvertakenComparesAgain) {
  meanwhile_ = [this] { Put("a", "theirs"); };
  EXPECT_THAT(Call("kv/txn", kCreate), Not(HasSubstr("succeeded")));
  EXPECT_EQ(store_.Find("a")->value, "theirs");
}

TEST_F(WithoutHistoryTest, ComparesValuesAndRevisions) {
  Put("a", "5");
  const auto holds = [this](const std::string& compare) {
    const std::string answer =
        Call("kv/txn", "{\"compare\":[{" + compare + "}]}");
    EXPECT_THAT(answer, HasSubstr("{HR")) << compare;
    return absl::StrContains(answer, "succeeded");
  };
  EXPECT_TRUE(holds("\"key\":'a',\"target\":\"VALUE\",\"value\":'5'"));
  EXPECT_FALSE(
      holds("\"key\":'a',\"target\":3,\"result\":\"LESS\",\"value\":'5'"));
  EXPECT_FALSE(holds("\"key\":'b',\"target\":\"VALUE\",\"value\":''"));
  EXPECT_TRUE(holds("\"key\":'a',\"target\":\"MOD\",\"mod_revision\":\"1\""));
  EXPECT_TRUE(holds("\"key\":'b',\"target\":\"VERSION\",\"version\":0"));
  EXPECT_TRUE(
      holds("\"key\":'a',\"target\":\"VERSION\",\"result\":\"GREATER\""));
}

TEST_F(WithoutHistoryTest, RefusesWithTheReasonWhatCannotBeTrue) {
  EXPECT_THAT(Call("kv/put", "{\"key\":'a',\"lease\":\"7\"}"),
              HasSubstr("`lease`: leases require mode ordered or raft"));
  EXPECT_THAT(Call("kv/range", "{\"key\":'a',\"revision\":3}"),
              HasSubstr("`revision`: earlier revisions and revision metadata"));
  EXPECT_THAT(Call("kv/range", "{\"key\":'a',\"sort_target\":\"CREATE\"}"),
              HasSubstr("`sort_target`"));
  EXPECT_THAT(Call("kv/txn", "{\"compare\":[{\"key\":'a',\"version\":2}]}"),
              HasSubstr("`compare.target`"));
  // Or two clients could take one lock.
  EXPECT_THAT(Call("kv/txn", "{\"compare\":[{\"target\":\"CREATE\"}]}"),
              HasSubstr("key is not provided"));
  EXPECT_THAT(Call("kv/txn",
                   "{\"success\":[{\"request_put\":{\"key\":'a'}},"
                   "{\"request_range\":{\"key\":'a'}}]}"),
              HasSubstr("and then reads"));
  EXPECT_THAT(Call("kv/txn",
                   "{\"success\":[{\"request_delete_range\":{\"key\":'a',"
                   "\"range_end\":'b'}}]}"),
              HasSubstr("range_end"));
  EXPECT_THAT(Call("lease/grant", "{}"),
              HasSubstr("leases require mode ordered or raft"));
  EXPECT_THAT(Call("kv/range", "{}"), HasSubstr("key is not provided"));
  has_log_ = false;
  EXPECT_THAT(Call("kv/txn", "{}"), HasSubstr("--mode=raft"));
  EXPECT_THAT(Call("kv/put", "{\"key\":'a',\"prev_kv\":true}"),
              HasSubstr("--mode=raft"));
  EXPECT_THAT(Call("kv/range", "{\"key\":'a',\"sort_target\":\"MOD\"}"),
              HasSubstr("`sort_target`"));
}

// All other clients wait while a request is looked at.
TEST_F(WithoutHistoryTest,
       ATransactionOfManyDeletesIsReadAboutAsSoonAsOneOfPuts) {
  const auto time_of = [this](const std::string& operation) {
    std::string body = "{\"success\":[";
    for (int i = 0; i < 30'000; ++i) {
      absl::StrAppend(&body, i == 0 ? "{\"" : ",{\"", operation,
                      "\":{\"key\":'", i, "'}}");
    }
    const std::clock_t begin = std::clock();
    EXPECT_THAT(Call("kv/txn", body + "]}"), HasSubstr("succeeded"));
    return std::clock() - begin;
  };
  EXPECT_LT(time_of("request_delete_range"), 10 * time_of("request_put"));
}

TEST_F(WithoutHistoryTest, AUserHasTheRightsAndKeysOfTheClientPort) {
  const User reader{.name = "reader",
                    .password = "",
                    .rights = kRightToRead,
                    .keys = {"app:*", "one"}};
  const auto range = [&](const std::string& body) {
    return Call("kv/range", body, &reader);
  };
  EXPECT_EQ(range("{\"key\":'app:a'}"), "{H}");
  EXPECT_EQ(range("{\"key\":'one'}"), "{H}");
  EXPECT_EQ(range("{\"key\":'app:',\"range_end\":'app;'}"), "{H}");
  EXPECT_THAT(range("{\"key\":'app:',\"range_end\":'app<'}"),
              HasSubstr("permission denied"));
  EXPECT_THAT(range("{\"key\":'app:',\"range_end\":'~'}"),
              HasSubstr("permission denied"));
  EXPECT_THAT(range("{\"key\":'one',\"range_end\":'onf'}"),
              HasSubstr("permission denied"));
  EXPECT_THAT(range("{\"key\":'other'}"), HasSubstr("permission denied"));
  EXPECT_THAT(Call("kv/put", "{\"key\":'app:a'}", &reader),
              HasSubstr("permission denied"));
  EXPECT_THAT(Call("kv/txn", kCreate, &reader), HasSubstr("permission denied"));
}

TEST_F(WithoutHistoryTest, WhoMayOnlyWriteIsToldNoValue) {
  const User writer{
      .name = "w", .password = "", .rights = kRightToWrite, .keys = {}};
  const std::string tells = "{\"key\":'a',\"prev_kv\":true}";
  const std::string more[] = {
      absl::StrCat("{\"success\":[{\"request_put\":", tells, "}]}"),
      absl::StrCat("{\"failure\":[{\"request_delete_range\":", tells, "}]}")};
  EXPECT_THAT(Call("kv/put", tells, &writer), HasSubstr("permission denied"));
  EXPECT_THAT(Call("kv/deleterange", tells, &writer),
              HasSubstr("permission denied"));
  for (const std::string& txn : more) {
    EXPECT_THAT(Call("kv/txn", txn, &writer), HasSubstr("permission denied"));
  }
  EXPECT_EQ(Call("kv/put", "{\"key\":'a'}", &writer), "{H}");
}

TEST_F(WithoutHistoryTest, ALargeRangeIsReadInPages) {
  const std::string value(kRangeBytesMax / 2, 'x');
  for (const char* key : {"a", "b", "c"}) Put(key, value);
  const std::string all = "{\"key\":'a',\"range_end\":'~'";
  EXPECT_THAT(Call("kv/range", all + "}"), HasSubstr("set `limit`"));
  EXPECT_THAT(Call("kv/range", all + ",\"limit\":1}"), HasSubstr("\"more\""));
  EXPECT_THAT(Call("kv/range", all + ",\"keys_only\":true}"),
              HasSubstr("\"count\":\"3\""));
}

TEST_F(WithoutHistoryTest, TheLargestPageSaysThatMoreKeysFollow) {
  for (size_t i = 0; i <= kRangeKeysMax; ++i) {
    Put(absl::StrCat("k", 1'000'000 + i), "");
  }
  const std::string page = "{\"key\":'k',\"range_end\":'l',\"limit\":";
  EXPECT_THAT(Call("kv/range", absl::StrCat(page, kRangeKeysMax, "}")),
              HasSubstr("\"more\":true"));
  EXPECT_THAT(Call("kv/range", absl::StrCat(page, kRangeKeysMax + 1, "}")),
              HasSubstr("set `limit`"));
}

TEST_F(WithoutHistoryTest, ALargerRangeIsCountedAndReadFromItsEnd) {
  for (size_t i = 0; i <= kRangeKeysMax; ++i) {
    Put(absl::StrCat("k", 1'000'000 + i), "");
  }
  Put("l", "");
  const std::string range = "\"key\":'k',\"range_end\":'l'";
  bool has_paused = false;
  meanwhile_ = [&] { has_paused = true; };
  EXPECT_EQ(Call("kv/range", "{" + range + ",\"count_only\":true}"),
            "{HR,\"count\":\"100001\"}");
  EXPECT_TRUE(has_paused) << "others have their turn";
  EXPECT_THAT(Call("kv/txn", "{\"success\":[{\"request_range\":{" + range +
                                 ",\"count_only\":true}}]}"),
              HasSubstr("count them in a separate request"));

  const std::string from_end = "{" + range + ",\"sort_order\":\"DESCEND\"";
  EXPECT_EQ(Call("kv/range", from_end + ",\"limit\":1}"),
            Encode("{HR,\"kvs\":[{\"key\":'k1100000',"
                   "\"mod_revision\":\"100001\"}],\"more\":true}"));
  EXPECT_THAT(Call("kv/range", from_end + "}"),
              HasSubstr("with the last key as `range_end`"));
  EXPECT_THAT(Call("kv/range", from_end + ",\"sort_target\":\"MOD\","
                                          "\"limit\":1}"),
              HasSubstr("sort by key"));
}

TEST_F(WithoutHistoryTest, TheRangesOfATransactionHaveTheBoundsOfOne) {
  for (size_t i = 0; i < kRangeKeysMax; ++i) {
    Put(absl::StrCat("k", 1'000'000 + i), "");
  }
  const auto twice = [this](const std::string& how) {
    const std::string range =
        "{\"request_range\":{\"key\":'k',\"range_end\":'l'," + how + "}}";
    return Call("kv/txn", "{\"success\":[" + range + "," + range + "]}");
  };
  EXPECT_THAT(twice("\"keys_only\":true"), HasSubstr("set `limit`"));
  EXPECT_THAT(twice("\"count_only\":true"), HasSubstr("in a separate request"));
  // Pages have their keys, and the first one the number of all as well.
  const std::string page =
      "{\"response_range\":{HR,\"kvs\":[{\"key\":'k1000000',"
      "\"mod_revision\":\"1\"}],\"more\":true";
  EXPECT_EQ(twice("\"limit\":1"),
            Encode("{HR,\"succeeded\":true,\"responses\":[" + page +
                   ",\"count\":\"100000\"}}," + page + "}}]}"));
}

TEST_F(WithoutHistoryTest, AnAnswerHasItsBoundWhateverItTells) {
  const std::string value(kRangeBytesMax / 4, 'x');
  for (const char* key : {"a", "b", "c", "d"}) Put(key, value);
  const auto each = [this](const std::string& operation,
                           const std::string& keys, const std::string& rest) {
    std::string body;
    for (const char key : keys) {
      absl::StrAppend(&body, body.empty() ? "{\"" : ",{\"", operation,
                      "\":{\"key\":'", std::string(1, key), "'", rest, "}}");
    }
    return Call("kv/txn", "{\"success\":[" + body + "]}");
  };
  const std::string most = " bytes per response";
  const std::string tells = ",\"prev_kv\":true";
  EXPECT_THAT(each("request_range", "abc", ""), HasSubstr("succeeded"));
  EXPECT_THAT(each("request_range", "abcd", ""),
              HasSubstr(most + ": request fewer keys"));
  EXPECT_THAT(each("request_put", "abcd", tells), HasSubstr(most));
  EXPECT_THAT(each("request_delete_range", "abcd", tells), HasSubstr(most));
  const std::string all = "{\"key\":'a',\"range_end\":'~'";
  EXPECT_THAT(Call("kv/deleterange", all + tells + "}"), HasSubstr(most));
  EXPECT_EQ(store_.live_keys(), 4) << "nothing was done";
  EXPECT_EQ(Call("kv/deleterange", all + "}"), "{H,\"deleted\":\"4\"}");
  Put("large", std::string(kRangeBytesMax + 1, 'x'));
  EXPECT_THAT(Call("kv/deleterange", all + tells + "}"),
              HasSubstr("\"deleted\":\"1\""));
}

TEST_F(WithoutHistoryTest, ARangeThatEndsBeforeItBeginsIsEmpty) {
  for (const char* key : {"a", "b", "c"}) Put(key, "");
  const std::string range = "{\"key\":'c',\"range_end\":'a'";
  for (const char* rest :
       {"}", ",\"sort_order\":\"DESCEND\"}", ",\"count_only\":true}"}) {
    EXPECT_EQ(Call("kv/range", range + rest), "{HR}");
  }
}

TEST_F(WithoutHistoryTest, ARangeMayHaveAnyNumberOfDeletedKeys) {
  Put("a", "");
  for (size_t i = 0; i <= kRangeKeysMax; ++i) {
    store_.Restore(absl::StrCat("k", 1'000'000 + i),
                   {.version = Next(), .deleted = true, .value = ""});
  }
  Put("z", "");
  const std::string all = "{\"key\":'a',\"range_end\":'~'";
  EXPECT_EQ(Call("kv/range", all + ",\"limit\":1}"),
            Encode("{HR,\"kvs\":[{\"key\":'a',\"mod_revision\":\"1\"}],"
                   "\"more\":true,\"count\":\"2\"}"));
  const std::string count = all + ",\"count_only\":true}";
  bool has_paused = false;
  meanwhile_ = [&] { has_paused = true; };
  EXPECT_EQ(Call("kv/range", count), "{HR,\"count\":\"2\"}");
  EXPECT_TRUE(has_paused) << "others have their turn";
  EXPECT_THAT(
      Call("kv/txn", "{\"success\":[{\"request_range\":" + count + "}]}"),
      HasSubstr("\"count\":\"2\""));
  EXPECT_EQ(Call("kv/deleterange", all + "}"), "{H,\"deleted\":\"2\"}");
}

}  // namespace
}  // namespace distdb
