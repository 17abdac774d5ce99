// Measures write latency at a node while a Byzantine member requests a payload
// of 1 MB from it 10,000 times a second.
//
//   ./bazelw run //node:greedy_peer_benchmark

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "benchmark/benchmark.h"
#include "core/base/check.h"
#include "core/base/types.h"
#include "net/event_loop.h"
#include "node/command/database_client.h"
#include "node/config/cluster_files.h"
#include "node/testing/greedy_peer.h"
#include "node/testing/test_cluster.h"

namespace distdb {
namespace {

constexpr size_t kValueBytes = 1'000'000;

void Write(benchmark::State& state) {
  const auto per_second = static_cast<int>(state.range(0));
  TestCluster cluster;
  cluster.Kill(4);
  GreedyPeer greedy(ConfigPath(cluster->dir(), 4), /*peers=*/3);
  absl::StatusOr<DatabaseClient> client = cluster->Connect(1);
  DISTDB_CHECK(client.ok(), "the node serves");
  const auto put = [&](const std::string& value) {
    DISTDB_CHECK(client->Put("key", value).ok(), "the node takes writes");
  };
  put(std::string(kValueBytes, 'v'));
  if (per_second > 0) greedy.Ask(/*node=*/1, kValueBytes, per_second);
  std::vector<double> millis;
  const Time begin = EventLoop::ReadClock();
  while (state.KeepRunning()) {
    const Time asked = EventLoop::ReadClock();
    put("small");
    millis.push_back(static_cast<double>(EventLoop::ReadClock() - asked) /
                     kMillisecond);
  }
  const double seconds =
      static_cast<double>(EventLoop::ReadClock() - begin) / kSecond;
  std::sort(millis.begin(), millis.end());
  state.counters["p50_ms"] = millis[millis.size() / 2];
  state.counters["p99_ms"] = millis[millis.size() * 99 / 100];
  state.counters["asked_per_s"] = static_cast<double>(greedy.asked()) / seconds;
  state.counters["got_MB_per_s"] =
      static_cast<double>(greedy.bytes_got()) / 1e6 / seconds;
}
BENCHMARK(Write)
    ->ArgName("asks_per_s")
    ->Arg(0)
    ->Arg(10'000)
    ->UseRealTime()
    ->Iterations(500)
    ->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace distdb
