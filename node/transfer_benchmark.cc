// Measures the cost of comparing key ranges by digest, and of a state transfer
// to an empty node. Values have 100 bytes.
//
//   ./bazelw run //node:transfer_benchmark

#include <cstddef>
#include <cstdint>
#include <string>

#include "benchmark/benchmark.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/store/batch.h"
#include "core/store/store.h"
#include "core/testing/cluster.h"
#include "core/transfer/range.h"
#include "net/codec/sha256.h"

namespace distdb {
namespace {

constexpr int kKeys = 100'000;

std::string Key(int number) {
  return "key:" + std::to_string(1'000'000 + number);
}

Store Filled() {
  Store store;
  BatchBuilder builder;
  uint64_t seq = 0;
  for (int i = 0; i < kKeys; ++i) {
    builder.Add({MutationKind::kPut, Key(i), std::string(100, 'v')});
    if (builder.count() < 100) continue;
    ++seq;
    const std::string payload = builder.Build(Timestamp(seq));
    store.Apply({Epoch(1), NodeId(0), Seq(seq)}, *DecodeBatch(payload));
  }
  return store;
}

// As a node does that looks for what it holds wrongly, and each that it asks.
void BM_DigestsOfRanges(benchmark::State& state) {
  const Store store = Filled();
  const Config config;
  const transfer::Floor floor(4, Seq(kKeys));
  const Sha256Digester digester;
  int64_t bytes = 0;
  for ([[maybe_unused]] auto _ : state) {
    transfer::Range range;
    while (true) {
      transfer::Run run = transfer::ReadRun(
          store, floor, range, config.snapshot_chunk_bytes, Timestamp());
      benchmark::DoNotOptimize(digester.Compute({}, run.within));
      bytes += static_cast<int64_t>(run.within.size());
      if (!run.last.has_value()) break;
      range.first = transfer::Next(*std::move(run.last));
    }
  }
  state.SetBytesProcessed(bytes);
}
BENCHMARK(BM_DigestsOfRanges)->Unit(benchmark::kMillisecond);

// All that four nodes do for it, on one core and without disks and links.
void BM_FillsANode(benchmark::State& state) {
  for ([[maybe_unused]] auto _ : state) {
    state.PauseTiming();
    // Others keep nothing for it.
    testing::Cluster cluster(4, [](Config& config) {
      config.retained_bytes_max = size_t{4} * config.payload_bytes_max;
    });
    for (int i = 0; i < kKeys; ++i) {
      cluster.Put(0, Key(i), std::string(100, 'v'));
      if (i % 10'000 == 9'999) cluster.Run(kSecond);
    }
    cluster.Crash(3);
    cluster.ReplaceDisk(3, {});
    cluster.Restart(3);
    state.ResumeTiming();
    while (cluster.replica(3).store().live_keys() < kKeys) {
      cluster.Run(kSecond);
    }
  }
  state.SetBytesProcessed(state.iterations() * kKeys * 111);
}
BENCHMARK(BM_FillsANode)->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace distdb
