#include "sim/checkers/etcd_guarantees.h"

#include "core/etcd/apply.h"
#include "core/store/batch.h"
#include "gtest/gtest.h"

namespace distdb::sim {
namespace {

// The log holds one put, which p0 has acknowledged.
class EtcdGuaranteesTest : public ::testing::Test {
 protected:
  EtcdGuaranteesTest() {
    Commit(1, etcd::BeginAtOne());
    Commit(2, etcd::Put{"k", "v"});
    Complete(0, etcd::Put{"k", "v"}, {2, etcd::PutAnswer()});
  }
  void Commit(uint64_t position, const etcd::Request& request) {
    BatchBuilder batch;
    batch.Add(Transaction{{}, {etcd::AsOperation(request)}});
    checker_.Deliver(Time(0), {.payload = Payload(batch.Build(Timestamp(1))),
                               .position = position});
  }
  void Complete(uint32_t node, const service::Request& request,
                const service::Response& response) {
    EtcdGuarantees::Call call{.node = NodeId(node),
                              .request = request,
                              .sent_at = Time(2 * kMillisecond * node)};
    checker_.Begin(call);
    checker_.Complete(call.sent_at + kMillisecond, call, response, true);
  }
  std::string Details() const {
    const std::string what = verdict_.violation().value().what;
    return what.substr(what.find(": ") + 2);
  }

  Verdict verdict_;
  EtcdGuarantees checker_{&verdict_, true};
};

TEST_F(EtcdGuaranteesTest, AStaleReadComesWithTheOperationThatSawMore) {
  Complete(1, service::Read{{{"k"}}}, {1, etcd::RangeAnswer()});
  EXPECT_EQ(Details(), R"(key k
  p0 [0.000 ms, 1.000 ms] Put(k = v) -> revision 2: OK
  p1 [2.000 ms, 3.000 ms] Range(k) -> revision 1: count=0)");
}

TEST_F(EtcdGuaranteesTest, AWrongRangeComesWithTheWriteThatItMisses) {
  Complete(1, service::Read{{{"a", "z"}}}, {2, etcd::RangeAnswer()});
  EXPECT_EQ(Details(), R"(key k
  the log, revision 2: Put(k = v)
  p1 [2.000 ms, 3.000 ms] Range([a, z)) -> revision 2: count=0
  the reply (key=value@mod/create/version/lease): count=0
  expected: k=v@2/2/1/0  count=1)");
}

TEST_F(EtcdGuaranteesTest, AWrongValueNamesItsKey) {
  Complete(1, service::Read{{{"a", "z"}}},
           {2, etcd::RangeAnswer{{{"k", "w"}}}});
  EXPECT_TRUE(Details().starts_with("key k\n")) << Details();
}

}  // namespace

}  // namespace distdb::sim
