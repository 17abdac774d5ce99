#include "node/status/etcd_metrics.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "core/base/node_set.h"
#include "core/base/types.h"
#include "core/modes.h"
#include "core/protocol/grants.h"
#include "core/service/memory_gate.h"
#include "node/status/metrics_writer.h"
#include "node/status/status_text.h"

namespace distdb {
namespace {

using ::testing::FieldsAre;
using ::testing::HasSubstr;
using ::testing::Not;

class EtcdMetricsTest : public ::testing::Test {
 protected:
  EtcdMetricsTest() {
    view_.mode = Mode::kOrdered;
    view_.members = {{.id = NodeId(0), .self = true}, {.id = NodeId(10)}};
    view_.memory_tightest = MemoryOf{NodeId(10), 100, 1000};
    view_.log_bytes = 500;
    view_.disk_free_bytes = 500;
  }

  void AddGrant(const std::string& name, NodeId node, uint64_t used) {
    if (!view_.grants.has_value()) view_.grants.emplace();
    (*view_.grants)[name] = {.nodes = NodeSet::Of(node), .quota = 200};
    view_.grants_used[name] = used;
  }

  std::string Text() const {
    MetricsWriter metrics;
    AddEtcdMetrics(view_, metrics);
    return metrics.Finish();
  }

  NodeView view_;
};

TEST_F(EtcdMetricsTest, TheDiskIsTheQuotaOnlyOnceItIsNearlyFull) {
  EXPECT_THAT(ReportedSpaceLimit(view_), FieldsAre(100, 1000));
  view_.disk_free_bytes = 50;
  EXPECT_THAT(ReportedSpaceLimit(view_), FieldsAre(500, 550));
  view_.memory_tightest->used = 990;
  EXPECT_THAT(ReportedSpaceLimit(view_), FieldsAre(990, 1000));
  view_.members[0].disk_is_full = true;
  EXPECT_THAT(ReportedSpaceLimit(view_), FieldsAre(500, 500));
}

TEST_F(EtcdMetricsTest, AnEndpointReportsItsOwnGrantUnlessMemoryRunsOut) {
  AddGrant("own", NodeId(0), 2);
  AddGrant("other", NodeId(10), 200);
  EXPECT_THAT(ReportedSpaceLimit(view_), FieldsAre(2, 200));
  view_.memory_tightest->used = 900;
  EXPECT_THAT(ReportedSpaceLimit(view_), FieldsAre(900, 1000));
}

TEST_F(EtcdMetricsTest, AVoterReportsAnyGrantThatIsNearlyUsedUp) {
  AddGrant("app", NodeId(10), 100);
  EXPECT_THAT(ReportedSpaceLimit(view_), FieldsAre(100, 1000));
  AddGrant("app", NodeId(10), 195);
  EXPECT_THAT(ReportedSpaceLimit(view_), FieldsAre(195, 200));
}

TEST_F(EtcdMetricsTest, AHangingFsyncCountsEveryTenSecondsAndNotAgainAtItsEnd) {
  const std::string name = "\netcd_disk_wal_fsync_duration_seconds";
  const auto over_all_bounds = [&](const char* count, const char* sum) {
    return HasSubstr(name + "_bucket{le=\"8.192\"} 0" + name +
                     "_bucket{le=\"+Inf\"} " + count + name + "_sum " + sum +
                     "\n");
  };
  view_.driver.fsync_latency.Begin(Time(kSecond));
  view_.now = Time(10 * kSecond);
  EXPECT_THAT(Text(), over_all_bounds("0", "0"));
  view_.now = Time(26 * kSecond);
  EXPECT_THAT(Text(), over_all_bounds("2", "20"));
  view_.driver.fsync_latency.End(view_.now);
  view_.now = Time(100 * kSecond);
  EXPECT_THAT(Text(), over_all_bounds("2", "25"));
}

TEST_F(EtcdMetricsTest, PeersAreLabelledWithTheirMemberIdInHex) {
  view_.members[1].send_failures = 3;
  view_.cluster.round_trips[NodeId(10)].Add(3 * kSecond);
  view_.cluster.round_trips[NodeId(5)].Add(kSecond);
  EXPECT_THAT(Text(), HasSubstr("_sent_failures_total{To=\"b\"} 3\n"));
  EXPECT_THAT(Text(), HasSubstr("_bucket{To=\"b\",le=\"3.2768\"} 1\n"));
  EXPECT_THAT(Text(), Not(HasSubstr("To=\"6\""))) << "it has been removed";
}

TEST_F(EtcdMetricsTest, OnlyModesWithALeaderReportOne) {
  view_.loading = 50;
  EXPECT_THAT(Text(), HasSubstr("\netcd_server_has_leader 0\n"));
  EXPECT_THAT(Text(), Not(HasSubstr("quota"))) << "it is not known yet";
  view_.loading.reset();
  view_.mode = Mode::kBracha;
  EXPECT_THAT(Text(), Not(HasSubstr("leader")));
  EXPECT_THAT(Text(), HasSubstr("\netcd_server_quota_backend_bytes 1000\n"));
}

}  // namespace
}  // namespace distdb
