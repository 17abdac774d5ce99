#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "core/store/store.h"
#include "gtest/gtest.h"
#include "node/api/user_source.h"
#include "node/redis/server_test_util.h"

namespace distdb {
namespace {

// A node that may have missed changes of the users.
class LaggingSessionTest : public RespServerTest, public UserSource {
 protected:
  void SetUp() override {
    RespServerTest::SetUp();
    RespServerOptions options;
    options.user_source = this;
    StartServer(std::move(options));
    client_ = Connect();
  }

  // Whether the node has tried to catch up before it replied.
  bool CatchesUpFor(const std::vector<std::string>& request) {
    has_waited_ = false;
    reply_ = Call(client_, request);
    return has_waited_;
  }

  bool MayLag() const override { return true; }
  void CatchUp(Duration, std::function<void(absl::Status)> then) override {
    loop_->AddTimer(Time(0), [this, then] {
      has_waited_ = true;
      then(outcome_);
    });
  }
  bool MustConfirm(const User*) const override { return true; }
  absl::Status RefusalOfChange(const absl::Status& wait) const override {
    return wait;
  }
  bool NeedsVerifying(absl::string_view, absl::string_view) const override {
    return false;
  }
  void Verify(std::string, std::string, OnHash) override {}
  void Hash(std::string, OnHash) override {}

  Connection client_;
  absl::Status outcome_;
  bool has_waited_ = false;
  std::string reply_;
};

TEST_F(LaggingSessionTest, EverySpellingThatStartsABackupWaitsForTheUsers) {
  ASSERT_TRUE(CatchesUpFor({"DISTDB.BACKUP", "0"}));
  const std::string first_page = reply_;
  for (const std::string before : {"", "0", "+", "-", " ", "\t+0", "0x"}) {
    for (const char* const rest : {"0", "0 ", "0\n", "0.0", "1"}) {
      const bool has_waited = CatchesUpFor({"distdb.Backup", before + rest});
      EXPECT_EQ(has_waited, reply_ == first_page) << before << rest;
    }
  }
}

TEST_F(LaggingSessionTest, ExecWaitsForTheUsersIfAQueuedCommandWould) {
  for (const std::vector<std::string>& request :
       {std::vector<std::string>{"DISTDB.BACKUP", "0"},
        {"DISTDB.MEMBERS"},
        {"DISTDB.MEMBERS", "LEAD", "2"},
        {"GET", "key"}}) {
    const bool waits_alone = CatchesUpFor(request);
    Call(client_, {"MULTI"});
    Call(client_, request);
    Call(client_, {"PING"});
    EXPECT_EQ(CatchesUpFor({"exec"}), waits_alone) << request[0];
  }
}

TEST_F(LaggingSessionTest, AQueuedReconfigurationIsDiscardedIfTheWaitFails) {
  Call(client_, {"MULTI"});
  Call(client_, {"DISTDB.MEMBERS", "LEAD", "2"});
  Call(client_, {"DISTDB.BACKUP", "0"});
  outcome_ = absl::UnavailableError("it lags");
  EXPECT_EQ(Call(client_, {"EXEC"}), "-UNAVAILABLE it lags");
  EXPECT_TRUE(absl::StrContains(Call(client_, {"EXEC"}), "without MULTI"));
}

using SessionTest = RespServerTest;

TEST_F(SessionTest, PrefetchesTheKeysThatAScriptDeclares) {
  backend_.transacts = true;
  backend_.notes_prefetches = true;
  StartServer();
  Connection client = Connect();
  EXPECT_EQ(Call(client, {"EVAL", "return 1", "2", "a", "b", "c"}), ":1");
  EXPECT_EQ(backend_.prefetched_keys, (std::vector<std::string>{"a", "b"}));
}

}  // namespace
}  // namespace distdb
