// Knobs: sizes that are constants in a node, and that the simulator lowers, so that its short runs
// fill a slice, a page or a batch.
//
//   if (page.size() == Lowered(Knob::kPageKeys, kPageKeysMax)) break;
//
// In the node's build `Lowered` is its second argument. All replicas of a simulated run have the
// same values, and every property must hold with any value from a knob's least one up.

#ifndef DISTDB_CORE_BASE_KNOB_H_
#define DISTDB_CORE_BASE_KNOB_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <iterator>

namespace distdb {

// X(enumerator, name, least value)
// small_write_bytes and submitted_bytes have no effect. Released scenarios may name them.
// clang-format off
#define DISTDB_KNOB_LIST(X)                                \
  X(kBroadcastChunkPayloads, "broadcast_chunk_payloads", 1) \
  X(kBroadcastChunkBytes, "broadcast_chunk_bytes", 32)     \
  X(kRenewalRecords, "renewal_records", 1)                 \
  X(kRenewalBytes, "renewal_bytes", 32)                    \
  X(kTransferSkippedKeys, "transfer_skipped_keys", 1)      \
  X(kDroppedTombstones, "dropped_tombstones", 1)           \
  X(kRaftSnapshotParts, "raft_snapshot_parts", 1)          \
  X(kRaftReadGrants, "raft_read_grants", 2)                \
  X(kRaftInFlight, "raft_in_flight", 2)                    \
  X(kRaftInFlightAfterGap, "raft_in_flight_after_gap", 1)  \
  X(kRaftSoleLogBytes, "raft_sole_log_bytes", 200)         \
  X(kCheckpointPieces, "checkpoint_pieces", 1)             \
  X(kCheckpointReadErrors, "checkpoint_read_errors", 2)    \
  X(kKeptCertificates, "kept_certificates", 1)             \
  X(kFetchedDigests, "fetched_digests", 2)                 \
  X(kFetchShortAnswers, "fetch_short_answers", 1)          \
  X(kFetchGuessedEntries, "fetch_guessed_entries", 1)      \
  X(kReorderedEntries, "reordered_entries", 1)             \
  X(kReadRounds, "read_rounds", 2)                         \
  X(kFoldedDigests, "folded_digests", 2)                   \
  X(kTickLeases, "tick_leases", 1)                         \
  X(kBatchRangeCompares, "batch_range_compares", 1)        \
  X(kListBytes, "list_bytes", 8)                           \
  X(kExpiredKeys, "expired_keys", 1)                       \
  X(kExpiredLeases, "expired_leases", 1)                   \
  X(kSnapshotSkippedKeys, "snapshot_skipped_keys", 1)      \
  X(kFreedKeys, "freed_keys", 1)                           \
  X(kFreedChanges, "freed_changes", 1)                     \
  X(kLongValueBytes, "long_value_bytes", 1)                \
  X(kRankBucketKeys, "rank_bucket_keys", 1)                \
  X(kRankChildren, "rank_children", 4)                     \
  X(kUnsplitIndexKeys, "unsplit_index_keys", 8)            \
  X(kRemovedSegments, "removed_segments", 1)               \
  X(kLoadedPayloadBytes, "loaded_payload_bytes", 1)        \
  X(kSmallWriteBytes, "small_write_bytes", 1)              \
  X(kSubmittedBytes, "submitted_bytes", 16)                \
  X(kSortedSlices, "sorted_slices", 1)                     \
  X(kScanPinNanoseconds, "scan_pin_nanoseconds", 100'000'000) \
  X(kWatchLookupSteps, "watch_lookup_steps", 1)            \
  X(kWatchRevisions, "watch_revisions", 1)                 \
  X(kWatchSliceBytes, "watch_slice_bytes", 32)             \
  X(kWatchFragmentBytes, "watch_fragment_bytes", 32)       \
  X(kPolledStreams, "polled_streams", 1)                   \
  X(kFetchReceivedEntries, "fetch_received_entries", 64)   \
  X(kBroadcastSeqsAhead, "broadcast_seqs_ahead", 2)        \
  X(kStoredValueBytes, "stored_value_bytes", 1)            \
  X(kWalkedValues, "walked_values", 1)                     \
  X(kWantedValues, "wanted_values", 1)                     \
  X(kSentValues, "sent_values", 1)                         \
  X(kCleanedValues, "cleaned_values", 1)                   \
  X(kApplyBytes, "apply_bytes", 32)                        \
  X(kVerifiedItems, "verified_items", 1)                   \
  X(kSliceBytes, "slice_bytes", 40)
// clang-format on

enum class Knob : uint8_t {
#define DISTDB_KNOB_ENUMERATOR(enumerator, name, least) enumerator,
  DISTDB_KNOB_LIST(DISTDB_KNOB_ENUMERATOR)
#undef DISTDB_KNOB_ENUMERATOR
};

struct KnobRow {
  const char* name;
  uint32_t least;
};
inline constexpr KnobRow kKnobs[] = {
#define DISTDB_KNOB_ROW(enumerator, name, least) {name, least},
    DISTDB_KNOB_LIST(DISTDB_KNOB_ROW)
#undef DISTDB_KNOB_ROW
};

// By knob. 0: it is not lowered.
using KnobValues = std::array<uint32_t, std::size(kKnobs)>;

#ifdef DISTDB_MUTANTS

// Of the current run. The simulator defines it (sim/mutants/knobs.h).
uint32_t ValueOfKnob(Knob knob);

template <typename T>
T Lowered(Knob knob, T usual) {
  const auto value = static_cast<T>(ValueOfKnob(knob));
  return value != 0 && value < usual ? value : usual;
}

#else

template <typename T>
constexpr T Lowered(Knob /*knob*/, T usual) {
  return usual;
}

#endif  // DISTDB_MUTANTS

}  // namespace distdb

#endif  // DISTDB_CORE_BASE_KNOB_H_
