// ValueFetcher: finds the stored values that the runs of a downloaded snapshot name.
//
//   match the local store ─► WANT what is missing ─► VALUES ─► a VALUES record is durable ─► …
//
// So a state transfer costs the runs and what has changed, and holds only one request's values in
// memory. What it has fetched outlives a failed attempt, or a restart: the next snapshot names most
// of it again, and the rest is dropped then.
//
// The engine starts it, and polls its outcome. ValueExchange passes on the events.
//
// Invariant: a finished run has only values that are durable here, and have their digests.

#ifndef DISTDB_CORE_SNAPSHOT_VALUE_FETCHER_H_
#define DISTDB_CORE_SNAPSHOT_VALUE_FETCHER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <set>
#include <type_traits>
#include <vector>

#include "absl/container/btree_map.h"
#include "core/base/fields.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/base/value.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/journal.h"
#include "core/protocol/message.h"
#include "core/protocol/record.h"
#include "core/snapshot/snapshot_writer.h"
#include "core/store/store.h"
#include "core/store/value_walk.h"

namespace distdb {

// Requires a well-formed run.
bool NamesValues(const Payload& run);

class ValueFetcher {
 public:
  // All arguments outlive it.
  ValueFetcher(const Config& config, const SnapshotWriter& writer,
               Journal* journal)
      : config_(config), writer_(writer), journal_(*journal) {}

  // --- For the engine ---

  // `runs` are well formed. `retry` is how long an answer of `source` may take.
  void Start(NodeId source, uint64_t index, std::vector<Payload> runs,
             Duration retry);
  void Cancel();
  bool IsActive() const { return phase_ != Phase::kIdle; }
  bool IsDone() const { return phase_ == Phase::kDone; }
  bool HasFailed() const { return phase_ == Phase::kFailed; }
  bool HasOutcome() const { return IsDone() || HasFailed(); }
  // The runs, with their values. Requires IsDone().
  std::vector<Payload> Finish();
  void NoteDurable(const Record& record);

  // --- For ValueExchange ---

  // A VALUES record of a transfer that a restart has interrupted.
  void Recover(const Record& record);
  // The store has the values of the last Finish. Until then its snapshot may be abandoned.
  void NoteInstalled() {
    if (!IsActive()) Forget();
  }
  // Of the values that it keeps for a transfer, local ones included.
  uint64_t held_bytes() const { return held_bytes_; }
  void NoteTime(Time now);
  void Tick(const Store& store, Effects& effects);
  void HandleValues(NodeId from, const Message& message, Effects& effects);
  void NoteTransit(const Transit& transit);
  Time NextDeadline() const;

  template <typename Archive>
  void Fields(Archive& archive) {
    std::vector<Value> known;
    for (const auto& [digest, value] : known_) known.push_back(value);
    std::vector<Value> named;
    for (const auto& [digest, value] : named_) named.push_back(value);
    archive(now_, phase_, source_, index_, runs_, run_, walk_, known, named,
            wanted_, unsynced_, forget_at_, retry_, requested_at_, resend_at_,
            resends_, patience_, failures_, in_transit_);
    if constexpr (std::is_same_v<Archive, FieldReader>) {
      for (const Value& value : named) {
        if (value.has_value()) Hold(value);
      }
      named_.swap(known_);
      for (const Value& value : known) {
        if (value.has_value()) Hold(value);
      }
    }
  }

 private:
  enum class Phase : uint8_t {
    kIdle,
    kSifting,
    kMatching,
    kFetching,
    kDone,
    kFailed
  };

  // Passes the next run. After the last, it drops what no run has named.
  void Sift();
  // Completes the next run, or requests what it lacks.
  void Advance(Effects& effects);
  void Request(Effects& effects);
  Duration TimeFor(size_t bytes) const;
  // When it gives up the source, unless the requested values have arrived.
  Time FailsAt() const;
  void Fail();
  void Hold(const Value& value);
  void Forget();

  const Config& config_;
  const SnapshotWriter& writer_;
  Journal& journal_;

  Time now_;
  Phase phase_ = Phase::kIdle;
  NodeId source_;
  uint64_t index_ = 0;
  std::vector<Payload> runs_;
  size_t run_ = 0;  // Those before it have their values.
  ValueWalk walk_;
  absl::btree_map<Digest, Value> known_;
  // While it sifts: those that have left `known_`.
  absl::btree_map<Digest, Value> named_;
  uint64_t held_bytes_ = 0;  // Of both.
  std::set<Digest> wanted_;
  // Of the values in each record that is on its way to the disk.
  std::deque<std::vector<Digest>> unsynced_;
  Time forget_at_ = kNever;

  Duration retry_ = 0;
  Time requested_at_;
  Time resend_at_;
  int resends_ = 0;        // Since a value has last come.
  Duration patience_ = 0;  // How much longer it waits for this source, in all.
  int failures_ = 0;
  NodeSet in_transit_;
};

}  // namespace distdb

#endif  // DISTDB_CORE_SNAPSHOT_VALUE_FETCHER_H_
