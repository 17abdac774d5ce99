// Scans: the reads that are too large for one iteration of the event loop. Each proceeds in
// slices at a fixed revision, so it holds up no other request and needs no copy of its result.
//
// A range takes two passes. The first adds up the size, which gRPC sends ahead of a message, and
// sorts the keys if the range asks for another order. The second sends RangeParts as the client
// takes them. A transaction measures all of its ranges, and then sends them in turn. If it only
// reads, its compares come first. If it has written, it has left its large ranges to the scan.
//
// A slice whose values are not cached waits until the host has fetched them.
//
// A scan outlives the compaction of its revision as long as its pin holds (KeyHistory::Pin and
// pace.h). It fails with Unavailable after that, or when FLUSHALL or a state transfer takes the
// revision away. A client that has part of one gRPC message by then sees that message cut off.
//
// The response to a transaction or a write survives all these cases, as pace.h describes.

#ifndef DISTDB_CORE_SERVICE_SCANS_H_
#define DISTDB_CORE_SERVICE_SCANS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/etcd/read.h"
#include "core/service/host.h"
#include "core/service/pace.h"
#include "core/service/round_robin.h"
#include "core/service/sorted_keys.h"

namespace distdb::service {

// Of the branch that a read-only transaction takes. Fails unless all their revisions can be read.
absl::StatusOr<std::vector<etcd::Range>> RangesOfBranch(const etcd::Txn& txn,
                                                        bool succeeded,
                                                        Revision compacted,
                                                        Revision now);

class Scans {
 public:
  // While other scans hold more than so many slices for sorting, one that needs more than a slice
  // drops its keys, and queues to begin again. Meanwhile stalled clients lose their sorted keys.
  static constexpr size_t kSortedSlicesMax = 256;

  // The pointers outlive it.
  Scans(Host* host, ReadGate* gate, size_t slice_bytes)
      : host_(*host),
        gate_(*gate),
        slice_bytes_(slice_bytes),
        turns_(host, gate, [this](StreamId stream) { return Waits(stream); }) {}
  Scans(const Scans&) = delete;
  Scans& operator=(const Scans&) = delete;

  size_t slice_bytes() const { return slice_bytes_; }

  // The revisions can be read.
  void StartRange(const StoreView& view, StreamId stream,
                  const etcd::Range& range);
  // It only reads, and is refused if its keys exceed `bytes_max`.
  void StartTxn(const StoreView& view, StreamId stream, const etcd::Txn& txn,
                size_t bytes_max);
  // The answer to a write, with deferred ranges.
  void StartAnswer(const StoreView& view, StreamId stream, etcd::Answer answer);
  void StartHash(const StoreView& view, StreamId stream, int64_t revision);
  void End(StreamId stream);

  void Tick(const StoreView& view);
  Time NextDeadline() const;
  bool empty() const { return scans_.empty(); }
  // Whether a client that has read all it was sent waits for memory.
  bool AwaitsRoom() const;

 private:
  enum class Phase : uint8_t {
    kComparing,
    kMeasuring,
    kSorting,
    kSending,
    kHashing
  };
  struct RangeTotals {
    bool more = false;
    int64_t count = 0;
    size_t bytes = 0;  // Host::WireBytes of its keys.
  };
  struct RangeScan {
    etcd::DeferredRange range;
    etcd::RangeCursor cursor;
    std::optional<SortedKeys> sorted;  // Unless the range is in key order.
    RangeTotals totals;
  };
  struct HeldKey {
    std::string key;
    HeldValue value;
    Lineage lineage;
  };
  struct Scan {
    RangeScan& current() { return ranges[next.range]; }

    StreamId stream;
    Phase phase;
    Pace pace;
    std::vector<RangeScan> ranges;
    // These two are set while it compares.
    std::unique_ptr<const etcd::Txn> txn;
    std::optional<etcd::Comparison> comparison;
    size_t bytes_max = SIZE_MAX;
    Revision oldest = 0;  // That it reads.
    std::shared_ptr<const void> pin;
    // If the pin itself has no limit: beyond so many compacted bytes, the scan hurries.
    size_t pinned_bytes_max = SIZE_MAX;
    // Of the store when it started.
    Revision revision = 0;
    Revision compacted = 0;
    RangePart next;  // Without its keys.
    // The last slice that had to wait for the disk.
    std::vector<HeldKey> held;
    uint32_t hash = 2166136261U;
  };

  Scan& Start(const StoreView& view, StreamId stream, Phase phase,
              Revision revision);
  void AddRange(const StoreView& view, Scan& scan, etcd::DeferredRange range);
  void Pin(const StoreView& view, Scan& scan, Revision oldest);
  // Its revision is about to be discarded. Unless it can keep the remnant, it completes at once.
  void Rescue(StreamId stream, const KeyHistory::Remnant& remnant);
  bool Waits(StreamId stream) const;
  // These take one slice. The last two return whether the scan is complete.
  absl::Status Compare(const StoreView& view, StreamId stream, Scan& scan,
                       size_t& budget);
  absl::Status Measure(const StoreView& view, StreamId stream, Scan& scan,
                       size_t& budget);
  absl::Status Sort(const StoreView& view, StreamId stream, Scan& scan,
                    size_t& budget);
  bool Send(const StoreView& view, StreamId stream, Scan& scan, size_t& budget);
  bool Hash(const StoreView& view, StreamId stream, Scan& scan, size_t& budget);
  // The keys for the scan's phase. Not set: they wait for the disk.
  std::optional<std::vector<etcd::KeyValueView>> NextSlice(
      const StoreView& view, StreamId stream, Scan& scan, size_t& budget);
  absl::Status AddSorted(RangeScan& scan, const etcd::KeyValueView& kv) const;
  void RestartSort(const StoreView& view, Scan& scan) const;
  static void CompleteOutline(Scan& scan);
  static void BeginSending(Scan& scan, size_t range);
  static std::vector<etcd::KeyValueView> NextSorted(RangeScan& scan,
                                                    const Store& store,
                                                    size_t& budget);
  size_t WireBytes(const RangeScan& scan, etcd::KeyValueView kv) const;
  static size_t SortedBytes(const Scan& scan);
  // As far as it has been measured. A small one is a scan only because its values were not cached.
  static bool IsLarge(const Scan& scan);
  size_t AllSortedBytes() const;
  size_t SortedBytesMax() const;
  bool MayGoOnSorting(StreamId stream, const Scan& scan) const;
  void AdmitQueued();
  void FailStalledSorts();
  void FailOvertaken(const StoreView& view);
  // This does not end the scan.
  void Fail(StreamId stream, const absl::Status& why);
  // One slice. Returns whether the scan has ended.
  bool Serve(const StoreView& view, StreamId stream, Scan& scan,
             size_t& budget);

  Host& host_;
  ReadGate& gate_;
  const size_t slice_bytes_;
  std::map<StreamId, Scan> scans_;
  RoundRobin turns_;
  std::set<StreamId>
      queued_;  // For memory to sort in. The oldest stream is next.
  // The last one to leave the queue, until it sends. It does not queue again, so it makes progress.
  StreamId admitted_ = 0;
  bool has_room_ = true;  // As of the last Tick.
  Time check_at_;
};

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_SCANS_H_
