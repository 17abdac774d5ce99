// What a node may use: memory, and time.

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "core/base/knob.h"
#include "core/base/mix.h"
#include "core/client/command.h"
#include "core/protocol/memory_use.h"
#include "core/store/batch.h"
#include "sim/plan/draw_faults.h"
#include "sim/plan/latency.h"

namespace distdb::sim {

// Each as configured by default, or as small as a configuration may have it.
void DrawBudgets(Drawer& draw) {
  Config& config = draw.plan.config;
  constexpr int64_t kLeastPayload =
      kBatchHeaderBytes + MutationBytesMax(kValueBytesMax);
  constexpr int64_t kLeastReads = 2 * kKeyBytesMax + 1 + kWaitingReadBytes;
  const auto size = [&](Decision decision, size_t usual, int64_t least) {
    return static_cast<size_t>(
        draw.OneOf(decision, {static_cast<int64_t>(usual), least}));
  };
  config.payload_bytes_max =
      size(Decision::kPayloadBytes, config.payload_bytes_max, kLeastPayload);
  config.waiting_bytes_max =
      size(Decision::kWaitingBytes, config.waiting_bytes_max,
           static_cast<int64_t>(config.payload_bytes_max + kWaitingWriteBytes +
                                kWaitingBatchBytes));
  config.waiting_reads_bytes_max =
      size(Decision::kWaitingReadsBytes, config.waiting_reads_bytes_max,
           kLeastReads);
  // Some entries in each chunk, or a single one.
  constexpr int64_t kUsual = 64 * 1024;
  config.snapshot_chunk_bytes = static_cast<size_t>(
      draw.OneOf(Decision::kSnapshotChunk,
                 {kUsual, kUsual, kUsual, kUsual, kUsual, kUsual, kUsual,
                  kUsual, kUsual, kUsual, kUsual, kUsual, 150, 150, 150, 1}));
}

// Off in half of the seeds. In the others two of three knobs are lowered.
void DrawKnobs(Drawer& draw) {
  static constexpr uint32_t kFactors[] = {0, 0, 1, 1, 2, 5};
  if (draw.Choose(Decision::kHasKnobs, 2) == 0) return;
  for (size_t i = 0; i < std::size(kKnobs); ++i) {
    // By its name, so that a new knob does not shift the others.
    uint64_t name = 0;
    for (const char letter : absl::string_view(kKnobs[i].name))
      name = Mix64(name + static_cast<uint8_t>(letter));
    draw.plan.knobs[i] =
        kKnobs[i].least *
        kFactors[draw.Choose(Decision::kKnob, std::size(kFactors), name >> 32)];
  }
}

// In a quarter of the seeds requests run out of time after a few rounds of
// messages: some do while faults last, and none forever after.
void DrawTimeOut(Drawer& draw) {
  if (draw.Choose(Decision::kTimeOut, 4) < 3) return;
  // Who asks as a leader is elected may wait for longer.
  if (draw.plan.config.mode == Mode::kRaft) return;
  // A client asks again after 100 ms, and must find more time than that.
  draw.plan.config.request_timeout =
      150 * kMillisecond + 2 * WriteLatency(draw.plan);
}

// In one seed of eight nodes are configured anew before they start again: what the
// configuration file of a node may change.
void DrawLaterLimits(Drawer& draw) {
  if (draw.Choose(Decision::kConfigChanges, 8) < 7) return;
  Config later = draw.plan.config;
  static constexpr uint32_t kWindows[] = {1, 2, 4, 8};
  later.window = std::min(later.window,
                          kWindows[draw.Choose(Decision::kLaterConfig, 4, 0)]);
  static constexpr size_t kLogBytes[] = {1'000, 100, 300, 64 * 1024 * 1024};
  later.snapshot_log_bytes =
      kLogBytes[draw.Choose(Decision::kLaterConfig, 4, 1)];
  if (draw.Choose(Decision::kLaterConfig, 2, 2) == 1) {
    later.raft.election_timeout *= 2;
  }
  later.raft.heartbeat_interval = later.raft.election_timeout / 5;
  draw.plan.later = later;
}

}  // namespace distdb::sim
