// Recorder: records a replica for years, in one recording after the other, of
// which each begins with a starting state of its own and can be replayed alone.
//
//   Recorder recorder(options, replica);
//   …
//   recorder.BeforeStep();
//   replica.Step(event, effects);
//   recorder.OnStep(event, effects);
//   …                                     // and once a turn:
//   append(recorder.current()->Bytes());  // to the file of this recording
//   switch (recorder.Advance(replica)) …  // a piece of the next one
//
// A recording takes events once its starting state is complete: from then on it
// is the current one. Before the first recording is, events are lost; so call
// Advance until it says kTurned, and take the first step after that. Later none
// is lost: the current recording takes them until the next one is complete.
//
// The next one begins when the events of the current one take `bytes`, or as
// much as its starting state took, if that is more. So starting states at most
// double what is written. Each Advance writes a run of the store's entries, so
// that no turn waits for all of them, and again those that have changed since the
// last one. The last Advance writes the rest of the state in one go: what is in
// flight, and what is kept for peers that lack it.
//
// No step tells when the store forgets a deleted key. So until the next recording is
// complete, the recorder holds the deleted keys that are in it, and then looks which of
// them are gone.
//
// A value of the driver's; does no I/O. Not thread-safe.

#ifndef DISTDB_CORE_RECORDING_RECORDER_H_
#define DISTDB_CORE_RECORDING_RECORDER_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "core/effects.h"
#include "core/event.h"
#include "core/recording/recording_writer.h"
#include "core/recording/signer_answers.h"
#include "core/replica.h"
#include "core/store/change_cursor.h"
#include "core/store/entries_codec.h"
#include "core/store/store.h"

namespace distdb {

struct RecorderOptions {
  uint64_t cluster = 0;
  // Of events in one recording, about.
  uint64_t bytes = 64 * 1024 * 1024;
  // Of a run of the store's entries.
  size_t run_bytes = kEntriesBytes;
  // The replica's, in a mode whose nodes sign. It outlives the recorder.
  NotingSigner* signer = nullptr;
};

class Recorder {
 public:
  Recorder(const RecorderOptions& options, const Replica& replica);
  ~Recorder();
  Recorder(const Recorder&) = delete;
  Recorder& operator=(const Recorder&) = delete;

  // A replay does not repeat what the signer was asked between steps (replica/log_tail.h).
  void BeforeStep() { answers_.clear(); }
  // After each step. False: an event that does not fit; recording must end.
  [[nodiscard]] bool OnStep(const Event& event, const Effects& effects);

  enum class Progress {
    kNone,
    kBegun,  // There is a next recording, which takes bytes from now on.
    kTurned  // It has become the current one, which is complete.
  };
  // Between two steps.
  Progress Advance(const Replica& replica);

  // Null until the first one has turned.
  RecordingWriter* current() { return current_.get(); }
  // Null while there is none.
  RecordingWriter* next() { return next_.get(); }

 private:
  bool IsFull() const;
  void NoteChanges(const Delivery& delivery);
  // The next recording begins its copy of the store again.
  void DiscardEntries();
  // Adds the next run. Whether it is the last one.
  bool AddRun(const Store& store);
  void AddChanged(const Store& store);
  // What was forgotten since it was added.
  void AddForgotten(const Store& store);
  RecordingInfo Info(const Replica& replica) const;

  const RecorderOptions options_;
  uint64_t events_ = 0;
  std::string answers_;  // Of the signer, in the step under way.
  std::unique_ptr<RecordingWriter> current_;
  uint64_t start_bytes_ = 0;  // Of its starting state.
  std::unique_ptr<RecordingWriter> next_;
  std::optional<std::string> entries_after_;
  std::set<std::string> changed_;  // Perhaps, since the last run.
  uint64_t changed_from_ = 0;      // The first log position since then, or 0.
  ChangeCursor changes_;
  std::set<std::string> deleted_;  // As the next recording has them.
};

}  // namespace distdb

#endif  // DISTDB_CORE_RECORDING_RECORDER_H_
