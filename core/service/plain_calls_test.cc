#include "core/service/plain_calls.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "core/service/plain_reader.h"
#include "core/service/test_util.h"

namespace distdb::service {
namespace {

class PlainCallsTest : public ::testing::Test, public TestNode {
 protected:
  PlainCallsTest() { has_log_ = false; }

  // The replica answers each command with `status`.
  absl::Status ErrorOf(Request request, const absl::Status& status = {}) {
    service_.Handle(++last_stream_, {}, std::move(request));
    for (int i = 0; i < 2; ++i) {
      for (const auto& command : service_.TakeCommands())
        service_.OnReply({.request = command.request, .status = status});
    }
    return errors_[last_stream_];
  }
  void Fill(size_t keys) {
    for (size_t i = 0; i < keys; ++i)
      store_.Put(std::to_string(1'000'000 + i), NextVersion(), "");
  }

  const etcd::KeyRange all_{"0", "z"};
  PlainReader reader_{&store_, /*has_log=*/true};
};

TEST_F(PlainCallsTest, AWriteFailsWithTheReplica) {
  EXPECT_EQ(ErrorOf(etcd::Put{"a"}, NoSpace()), NoSpace());
}

TEST_F(PlainCallsTest, RefusesAResponseThatIsTooLarge) {
  for (const char* key : {"a", "b"})
    store_.Put(key, NextVersion(),
               std::string(PlainReader::kBytesMax / 2, 'x'));
  EXPECT_TRUE(
      absl::IsInvalidArgument(ErrorOf(Read{{all_}, /*serializable=*/true})));
}

TEST_F(PlainCallsTest, NamesTheFirstFieldThatItDoesNotSupport) {
  const Read read{{.keys = all_, .revision = 1, .min_mod_revision = 1}};
  EXPECT_EQ(ErrorOf(read).message().find("`revision`"), 0u);
}

TEST_F(PlainCallsTest, ALogWithoutALeaderReportsIndexesUntilTheHistoryBegins) {
  has_log_ = true;
  has_leader_ = false;
  Fill(1);
  service_.OnDelivered({.position = position_});
  const Read read{{all_}, /*serializable=*/true};
  ASSERT_EQ(ErrorOf(read), absl::OkStatus());
  EXPECT_EQ(responses_[last_stream_].at(0).revision, position_);
  EXPECT_EQ(store_.history(), nullptr);
  service_.Handle(++last_stream_, {}, read);
  store_.BeginHistory(1);
  Pass();
  EXPECT_TRUE(absl::IsUnavailable(errors_[last_stream_]));
}

TEST_F(PlainCallsTest, AModeWithoutALogServesOnlySerializableReads) {
  const etcd::Range range{all_};
  for (const Request& read :
       {Request(Read{range}), Request(Read{{.keys = {"health", "z"}}}),
        Request(Transact{{.success = {{range}}}})}) {
    const absl::Status error = ErrorOf(read);
    EXPECT_TRUE(absl::IsUnimplemented(error)) << error;
    for (const char* remedy : {"serializable Range", "--mode=ordered"})
      EXPECT_NE(error.message().find(remedy), std::string::npos) << error;
  }
  EXPECT_TRUE(ErrorOf(Read{range, /*serializable=*/true}).ok());
}

TEST_F(PlainCallsTest, AModeWithoutALogPassesTheHealthCheckOfEtcdctl) {
  const Read check{{.keys = {"health"}}};
  EXPECT_EQ(ErrorOf(check), PermissionDenied());
  const absl::Status draining = absl::UnavailableError("shutting down");
  EXPECT_EQ(ErrorOf(check, draining), draining);
  has_leader_ = false;
  EXPECT_EQ(ErrorOf(check), NoLeader());
}

TEST_F(PlainCallsTest, AModeWithoutALogHasNoRevision) {
  service_.OnDelivered({.position = 5});
  EXPECT_EQ(service_.revision(), 0u);
}

TEST_F(PlainCallsTest, SkipsExpiredKeysAndSortsBeforeItLimits) {
  store_.Put("a", NextVersion(), "0", /*expires_at=*/1);
  store_.Put("b", NextVersion(), "2");
  store_.Put("c", NextVersion(), "1");
  store_.TellTime(2);
  const etcd::Range least{
      .keys = all_, .limit = 1, .target = etcd::SortTarget::kValue};
  EXPECT_EQ(reader_.Range(least)->kvs.at(0).key, "c");
  EXPECT_EQ(*reader_.Keys(all_), (std::vector<std::string>{"b", "c"}));
}

TEST_F(PlainCallsTest, AHugeRangeIsCountedInSlicesAndNotDeleted) {
  Fill(PlainReader::kKeysMax + 1);
  etcd::KeyRange rest = all_;
  int64_t count = 0;
  EXPECT_FALSE(reader_.Count(rest, count));
  EXPECT_TRUE(reader_.Count(rest, count));
  EXPECT_EQ(static_cast<size_t>(count), store_.live_keys());
  EXPECT_TRUE(absl::IsInvalidArgument(ErrorOf(etcd::DeleteRange{all_})));
}

TEST_F(PlainCallsTest, ADeleteWaitsForAHalfAppliedWrite) {
  store_.set_mid_write(true);
  service_.Handle(1, {}, etcd::DeleteRange{.keys = {"a"}});
  EXPECT_TRUE(service_.TakeCommands().empty());
  store_.set_mid_write(false);
  service_.gate().Poll();
  EXPECT_EQ(service_.TakeCommands().size(), 1u);
}

}  // namespace
}  // namespace distdb::service
