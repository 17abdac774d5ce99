#include "node/etcd/calls.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <ctime>
#include <functional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/command.h"
#include "core/store/store.h"
#include "core/transaction.h"
#include "node/etcd/guarded_calls.h"
#include "node/etcd/range_answer.h"
#include "node/etcd/requests.h"

namespace distdb {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

// Answers have H for their header, and HR for one with a revision.
class CallsTest : public ::testing::Test {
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
    const Json json = ParseJson(Encode(body)).value();
    auto call = MakeEtcdCall(method, json, has_revisions_, user);
    if (!call.ok()) return std::string(call.status().message());
    Command command = (*call)->Begin();
    while (true) {
      auto next = (*call)->Go(Apply(command), View());
      if (!next.ok()) return std::string(next.status().message());
      if (auto* answer = std::get_if<std::string>(&*next)) {
        // The same where there are no revisions.
        return absl::StrReplaceAll(
            absl::StrReplaceAll(*answer, {{HeaderJson(View(), false), "H"}}),
            {{HeaderJson(View(), true), "HR"}});
      }
      command = Get();  // Which changes nothing.
      if (auto* more = std::get_if<Command>(&*next)) command = *more;
      if (meanwhile_) std::exchange(meanwhile_, nullptr)();
    }
  }

  EtcdView View() const {
    return {.store = &store_,
            .has_revisions = has_revisions_,
            .revision = revision_,
            .cluster = 1,
            .member = 2};
  }

  void Put(const std::string& key, const std::string& value) {
    store_.Put(key, Next(), value);
  }

  Version Next() { return {Timestamp(++revision_), NodeId(0), Seq(0), 0}; }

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

  Store store_;
  uint64_t revision_ = 0;
  bool has_revisions_ = true;
  // What others do between a call's look at the store and its write.
  std::function<void()> meanwhile_;
};

TEST_F(CallsTest, PutsAndReadsKeys) {
  EXPECT_EQ(Call("kv/put", "{\"key\":'a',\"value\":'1'}"), "{H}");
  EXPECT_EQ(Call("kv/range", "{\"key\":'a'}"),
            Encode("{HR,\"kvs\":[{\"key\":'a',\"mod_revision\":\"1\",\"value\":"
                   "'1'}],\"count\":\"1\"}"));
  EXPECT_EQ(Call("kv/range", "{\"key\":'b'}"), "{HR}");
}

TEST_F(CallsTest, ARangeHasALimitAnOrderAndACount) {
  for (const char* key : {"a", "b", "c", "d"}) Put(key, "");
  has_revisions_ = false;
  EXPECT_EQ(
      Call("kv/range", "{\"key\":'b',\"range_end\":'d',\"limit\":\"1\"}"),
      Encode("{H,\"kvs\":[{\"key\":'b'}],\"more\":true,\"count\":\"2\"}"));
  EXPECT_EQ(
      Call("kv/range",
           "{\"key\":'b',\"range_end\":'~',\"sort_order\":\"DESCEND\","
           "\"limit\":1}"),
      Encode("{H,\"kvs\":[{\"key\":'d'}],\"more\":true,\"count\":\"3\"}"));
  EXPECT_EQ(
      Call("kv/range", "{\"key\":'~',\"range_end\":'~',\"count_only\":true}"),
      "{H,\"count\":\"4\"}");
}

TEST_F(CallsTest, DeletesARangeAndCounts) {
  for (const char* key : {"a", "b", "c"}) Put(key, "x");
  EXPECT_EQ(Call("kv/deleterange", "{\"key\":'a',\"range_end\":'c'}"),
            "{H,\"deleted\":\"2\"}");
  EXPECT_EQ(Call("kv/deleterange", "{\"key\":'a',\"range_end\":'c'}"), "{H}");
  EXPECT_EQ(Call("kv/deleterange", "{\"key\":'c',\"prev_kv\":true}"),
            Encode("{H,\"deleted\":\"1\",\"prev_kvs\":[{\"key\":'c',"
                   "\"mod_revision\":\"3\",\"value\":'x'}]}"));
}

TEST_F(CallsTest, DeletesAlsoWhatCameIntoTheRangeMeanwhile) {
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

TEST_F(CallsTest, TellsWhatWasThereAtTheMomentOfTheWrite) {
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

TEST_F(CallsTest, ATransactionCreatesAKeyOnce) {
  EXPECT_EQ(Call("kv/txn", kCreate),
            "{H,\"succeeded\":true,\"responses\":[{\"response_put\":{H}}]}");
  EXPECT_EQ(Call("kv/txn", kCreate),
            Encode("{HR,\"responses\":[{\"response_range\":{HR,\"kvs\":[{"
                   "\"key\":'a',\"mod_revision\":\"1\",\"value\":'1'}],"
                   "\"count\":\"1\"}}]}"));
}

TEST_F(CallsTest, ATransactionThatIsOvertakenComparesAgain) {
  meanwhile_ = [this] { Put("a", "theirs"); };
  EXPECT_THAT(Call("kv/txn", kCreate), Not(HasSubstr("succeeded")));
  EXPECT_EQ(store_.Find("a")->value, "theirs");
}

TEST_F(CallsTest, ComparesValuesAndRevisions) {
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

TEST_F(CallsTest, RefusesWithTheReasonWhatCannotBeTrue) {
  EXPECT_THAT(Call("kv/put", "{\"key\":'a',\"lease\":\"7\"}"),
              HasSubstr("`lease`: leases need mode ordered or raft"));
  EXPECT_THAT(Call("kv/range", "{\"key\":'a',\"revision\":3}"),
              HasSubstr("`revision`: older versions of a key"));
  EXPECT_THAT(Call("kv/range", "{\"key\":'a',\"sort_target\":\"CREATE\"}"),
              HasSubstr("`sort_target`"));
  EXPECT_THAT(Call("kv/txn", "{\"compare\":[{\"key\":'a',\"version\":2}]}"),
              HasSubstr("`compare[0].target`"));
  // Or two clients could take one lock.
  EXPECT_THAT(Call("kv/txn", "{\"compare\":[{\"target\":\"CREATE\"}]}"),
              HasSubstr("`compare[0].key` is missing"));
  EXPECT_THAT(Call("kv/txn",
                   "{\"success\":[{\"request_put\":{\"key\":'a'}},"
                   "{\"request_range\":{\"key\":'a'}}]}"),
              HasSubstr("and then reads"));
  EXPECT_THAT(Call("kv/txn",
                   "{\"success\":[{\"request_delete_range\":{\"key\":'a',"
                   "\"range_end\":'b'}}]}"),
              HasSubstr("range_end"));
  EXPECT_THAT(Call("lease/grant", "{}"),
              HasSubstr("leases need mode ordered or raft"));
  EXPECT_THAT(Call("kv/range", "{}"), HasSubstr("`key` is missing"));
  has_revisions_ = false;
  EXPECT_THAT(Call("kv/txn", "{}"), HasSubstr("--mode=raft"));
  EXPECT_THAT(Call("kv/put", "{\"key\":'a',\"prev_kv\":true}"),
              HasSubstr("--mode=raft"));
  EXPECT_THAT(Call("kv/range", "{\"key\":'a',\"sort_target\":\"MOD\"}"),
              HasSubstr("`sort_target`"));
}

// All other clients wait while a request is looked at.
TEST_F(CallsTest, ATransactionOfManyDeletesIsReadAboutAsSoonAsOneOfPuts) {
  const auto time_of = [](const std::string& operation) {
    std::string body = "{\"success\":[";
    for (int i = 0; i < 30'000; ++i) {
      absl::StrAppend(&body, i == 0 ? "{\"" : ",{\"", operation,
                      "\":{\"key\":'", i, "'}}");
    }
    const Json json = ParseJson(Encode(body + "]}")).value();
    const std::clock_t begin = std::clock();
    EXPECT_TRUE(ReadTxn(json).ok());
    return std::clock() - begin;
  };
  EXPECT_LT(time_of("request_delete_range"), 10 * time_of("request_put"));
}

TEST_F(CallsTest, AUserHasTheRightsAndKeysOfTheClientPort) {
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
              HasSubstr("may not read all keys"));
  EXPECT_THAT(range("{\"key\":'app:',\"range_end\":'~'}"),
              HasSubstr("may not read all keys"));
  EXPECT_THAT(range("{\"key\":'one',\"range_end\":'onf'}"),
              HasSubstr("may not read all keys"));
  EXPECT_THAT(range("{\"key\":'other'}"), HasSubstr("may not read the key"));
  EXPECT_THAT(Call("kv/put", "{\"key\":'app:a'}", &reader),
              HasSubstr("reader may not write"));
  EXPECT_THAT(Call("kv/txn", kCreate, &reader), HasSubstr("may not"));
}

TEST_F(CallsTest, WhoMayOnlyWriteIsToldNoValue) {
  const User writer{
      .name = "w", .password = "", .rights = kRightToWrite, .keys = {}};
  const std::string tells = "{\"key\":'a',\"prev_kv\":true}";
  const std::string more[] = {
      absl::StrCat("{\"success\":[{\"request_put\":", tells, "}]}"),
      absl::StrCat("{\"failure\":[{\"request_delete_range\":", tells, "}]}")};
  EXPECT_THAT(Call("kv/put", tells, &writer), HasSubstr("may not read"));
  EXPECT_THAT(Call("kv/deleterange", tells, &writer),
              HasSubstr("may not read"));
  for (const std::string& txn : more) {
    EXPECT_THAT(Call("kv/txn", txn, &writer), HasSubstr("may not read"));
  }
  EXPECT_EQ(Call("kv/put", "{\"key\":'a'}", &writer), "{H}");
}

TEST_F(CallsTest, ALargeRangeIsReadInPages) {
  const std::string value(kRangeBytesMax / 2, 'x');
  for (const char* key : {"a", "b", "c"}) Put(key, value);
  const std::string all = "{\"key\":'a',\"range_end\":'~'";
  EXPECT_THAT(Call("kv/range", all + "}"), HasSubstr("give a `limit`"));
  EXPECT_THAT(Call("kv/range", all + ",\"limit\":1}"), HasSubstr("\"more\""));
  EXPECT_THAT(Call("kv/range", all + ",\"keys_only\":true}"),
              HasSubstr("\"count\":\"3\""));
}

TEST_F(CallsTest, TheLargestPageSaysThatMoreKeysFollow) {
  for (size_t i = 0; i <= kRangeKeysMax; ++i) {
    Put(absl::StrCat("k", 1'000'000 + i), "");
  }
  const std::string page = "{\"key\":'k',\"range_end\":'l',\"limit\":";
  EXPECT_THAT(Call("kv/range", absl::StrCat(page, kRangeKeysMax, "}")),
              HasSubstr("\"more\":true"));
  EXPECT_THAT(Call("kv/range", absl::StrCat(page, kRangeKeysMax + 1, "}")),
              HasSubstr("give a `limit`"));
}

TEST_F(CallsTest, ALargerRangeIsCountedAndReadFromItsEnd) {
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
              HasSubstr("count them with a request of its own"));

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

TEST_F(CallsTest, TheRangesOfATransactionHaveTheBoundsOfOne) {
  for (size_t i = 0; i < kRangeKeysMax; ++i) {
    Put(absl::StrCat("k", 1'000'000 + i), "");
  }
  const auto twice = [this](const std::string& how) {
    const std::string range =
        "{\"request_range\":{\"key\":'k',\"range_end\":'l'," + how + "}}";
    return Call("kv/txn", "{\"success\":[" + range + "," + range + "]}");
  };
  EXPECT_THAT(twice("\"keys_only\":true"), HasSubstr("give a `limit`"));
  EXPECT_THAT(twice("\"count_only\":true"), HasSubstr("request of its own"));
  // Pages have their keys, and the first one the number of all as well.
  const std::string page =
      "{\"response_range\":{HR,\"kvs\":[{\"key\":'k1000000',"
      "\"mod_revision\":\"1\"}],\"more\":true";
  EXPECT_EQ(twice("\"limit\":1"),
            Encode("{HR,\"succeeded\":true,\"responses\":[" + page +
                   ",\"count\":\"100000\"}}," + page + "}}]}"));
}

TEST_F(CallsTest, AnAnswerHasItsBoundWhateverItTells) {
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
  const std::string most = "the most for one answer";
  const std::string tells = ",\"prev_kv\":true";
  EXPECT_THAT(each("request_range", "abc", ""), HasSubstr("succeeded"));
  EXPECT_THAT(each("request_range", "abcd", ""),
              HasSubstr(most + ": name fewer keys"));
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

TEST_F(CallsTest, ARangeThatEndsBeforeItBeginsIsEmpty) {
  for (const char* key : {"a", "b", "c"}) Put(key, "");
  const std::string range = "{\"key\":'c',\"range_end\":'a'";
  for (const char* rest :
       {"}", ",\"sort_order\":\"DESCEND\"}", ",\"count_only\":true}"}) {
    EXPECT_EQ(Call("kv/range", range + rest), "{HR}");
  }
}

TEST_F(CallsTest, ARangeMayHaveAnyNumberOfDeletedKeys) {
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

TEST_F(CallsTest, AnAnswerThatIsWrittenInPiecesIsWhole) {
  const std::string value(RangeAnswer::kPieceBytes / 3, 'x');
  std::string wanted = "{HR";
  for (const char* key : {"a", "b", "c", "d", "e", "f", "g"}) {
    Put(key, value);
    absl::StrAppend(&wanted, wanted == "{HR" ? ",\"kvs\":[" : ",",
                    KeyValueJson(key, *store_.Find(key), View()));
  }
  EXPECT_EQ(Call("kv/range", "{\"key\":'a',\"range_end\":'~'}"),
            wanted + "],\"count\":\"7\"}");
}

}  // namespace
}  // namespace distdb
