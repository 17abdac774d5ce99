#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/service/plain_reader.h"
#include "node/etcd/test_util.h"

namespace distdb {
namespace {

using ::testing::HasSubstr;

constexpr size_t kRangeKeysMax = service::PlainReader::kKeysMax;
constexpr size_t kRangeBytesMax = service::PlainReader::kBytesMax;

// A mode without a log. Answers have H for their header.
class WithoutHistoryTest : public ::testing::Test, public EtcdTestNode {
 protected:
  WithoutHistoryTest() { has_log_ = false; }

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
        {{"\"header\":{}", "H"}});
  }

  std::string Range(const std::string& body, const User* user = nullptr) {
    return Call("kv/range", "{\"serializable\":true," + body.substr(1), user);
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
    }
    return reply;
  }

  uint64_t revision_ = 0;
  // What others do between a call's look at the store and its write.
  std::function<void()> meanwhile_;
};

TEST_F(WithoutHistoryTest, PutsAndReadsKeys) {
  EXPECT_EQ(Call("kv/put", "{\"key\":'a',\"value\":'1'}"), "{H}");
  EXPECT_EQ(Range("{\"key\":'a'}"), Encode("{H,\"kvs\":[{\"key\":'a',\"value\":"
                                           "'1'}],\"count\":\"1\"}"));
  EXPECT_EQ(Range("{\"key\":'b'}"), "{H}");
}

TEST_F(WithoutHistoryTest, ARangeHasALimitAnOrderAndACount) {
  for (const char* key : {"a", "b", "c", "d"}) Put(key, "");
  const auto range = [this](const std::string& fields) {
    return Range("{" + fields + "}");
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
  EXPECT_EQ(Call("kv/deleterange", "{\"key\":'c'}"), "{H,\"deleted\":\"1\"}");
}

TEST_F(WithoutHistoryTest, DeletesAlsoWhatCameIntoTheRangeMeanwhile) {
  const std::string range = "{\"key\":'a',\"range_end\":'c'";
  Put("a", "x");
  meanwhile_ = [this] { Put("b", "y"); };
  EXPECT_EQ(Call("kv/deleterange", range + "}"), "{H,\"deleted\":\"2\"}");
  EXPECT_EQ(store_.live_keys(), 0u);
}

TEST_F(WithoutHistoryTest, RefusesWithTheReasonWhatCannotBeTrue) {
  EXPECT_THAT(Call("kv/put", "{\"key\":'a',\"lease\":\"7\"}"),
              HasSubstr("`lease`: leases require mode ordered or raft"));
  EXPECT_THAT(Range("{\"key\":'a',\"revision\":3}"),
              HasSubstr("`revision`: earlier revisions and revision metadata"));
  EXPECT_THAT(Range("{\"key\":'a',\"sort_target\":\"CREATE\"}"),
              HasSubstr("`sort_target`"));
  EXPECT_THAT(Call("kv/deleterange", "{\"key\":'a',\"prev_kv\":true}"),
              HasSubstr("--mode=raft"));
  EXPECT_THAT(Call("lease/grant", "{}"),
              HasSubstr("leases require mode ordered or raft"));
  EXPECT_THAT(Call("kv/range", "{}"), HasSubstr("key is not provided"));
  EXPECT_THAT(Call("kv/txn", "{}"), HasSubstr("--mode=raft"));
  EXPECT_THAT(Call("kv/put", "{\"key\":'a',\"prev_kv\":true}"),
              HasSubstr("--mode=raft"));
  EXPECT_THAT(Range("{\"key\":'a',\"sort_target\":\"MOD\"}"),
              HasSubstr("`sort_target`"));
}

TEST_F(WithoutHistoryTest, AUserHasTheRightsAndKeysOfTheClientPort) {
  const User reader{.name = "reader",
                    .password = "",
                    .rights = kRightToRead,
                    .keys = {"app:*", "one"}};
  const auto range = [&](const std::string& body) {
    return Range(body, &reader);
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
  EXPECT_THAT(
      Call("kv/txn", "{\"success\":[{\"request_put\":{\"key\":'app:a'}}]}",
           &reader),
      HasSubstr("permission denied"));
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
  EXPECT_THAT(Range(all + "}"), HasSubstr("set `limit`"));
  EXPECT_THAT(Range(all + ",\"limit\":1}"), HasSubstr("\"more\""));
  EXPECT_THAT(Range(all + ",\"keys_only\":true}"),
              HasSubstr("\"count\":\"3\""));
}

TEST_F(WithoutHistoryTest, TheLargestPageSaysThatMoreKeysFollow) {
  for (size_t i = 0; i <= kRangeKeysMax; ++i) {
    Put(absl::StrCat("k", 1'000'000 + i), "");
  }
  const std::string page = "{\"key\":'k',\"range_end\":'l',\"limit\":";
  EXPECT_THAT(Range(absl::StrCat(page, kRangeKeysMax, "}")),
              HasSubstr("\"more\":true"));
  EXPECT_THAT(Range(absl::StrCat(page, kRangeKeysMax + 1, "}")),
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
  EXPECT_EQ(Range("{" + range + ",\"count_only\":true}"),
            "{H,\"count\":\"100001\"}");
  EXPECT_TRUE(has_paused) << "others have their turn";

  const std::string from_end = "{" + range + ",\"sort_order\":\"DESCEND\"";
  EXPECT_EQ(Range(from_end + ",\"limit\":1}"),
            Encode("{H,\"kvs\":[{\"key\":'k1100000'}],\"more\":true}"));
  EXPECT_THAT(Range(from_end + "}"),
              HasSubstr("with the last key as `range_end`"));
  EXPECT_THAT(Range(from_end + ",\"sort_target\":\"VALUE\","
                               "\"limit\":1}"),
              HasSubstr("sort by key"));
}

TEST_F(WithoutHistoryTest, ASingleValueMayExceedTheBoundOfAResponse) {
  Put("large", std::string(kRangeBytesMax + 1, 'x'));
  EXPECT_THAT(Range("{\"key\":'large'}"), HasSubstr("\"count\":\"1\""));
}

TEST_F(WithoutHistoryTest, ARangeThatEndsBeforeItBeginsIsEmpty) {
  for (const char* key : {"a", "b", "c"}) Put(key, "");
  const std::string range = "{\"key\":'c',\"range_end\":'a'";
  for (const char* rest :
       {"}", ",\"sort_order\":\"DESCEND\"}", ",\"count_only\":true}"}) {
    EXPECT_EQ(Range(range + rest), "{H}");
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
  EXPECT_EQ(Range(all + ",\"limit\":1}"),
            Encode("{H,\"kvs\":[{\"key\":'a'}],"
                   "\"more\":true,\"count\":\"2\"}"));
  const std::string count = all + ",\"count_only\":true}";
  bool has_paused = false;
  meanwhile_ = [&] { has_paused = true; };
  EXPECT_EQ(Range(count), "{H,\"count\":\"2\"}");
  EXPECT_TRUE(has_paused) << "others have their turn";
  EXPECT_EQ(Call("kv/deleterange", all + "}"), "{H,\"deleted\":\"2\"}");
}

}  // namespace
}  // namespace distdb
