// FileRecorder: records the replica of a node into a row of files, each of
// which can be replayed alone (`sim replay --recording=FILE`).
//
//   FILE          what is being recorded
//   FILE.1 …      what was recorded before, newest first
//   FILE.new      the next one, while its starting state is written
//
// A loop turn that adds to the node's log ends with a write here, so that
// whatever the node has promised, the events that led to it are recorded. Those
// that have led to nothing (the last votes of an instance, a tick) wait for
// that or a tenth of a second: a write for each would cost more than all the
// rest. There is no sync: what the system has taken survives the end of the
// process, not a power cut. A write waits for the disk only where the system
// has no more memory for what it has not yet written.
//
// A recording must never harm its node: when a file can no longer be written,
// recording ends with a notice, and the node goes on.
//
// Bounded: at most `files` files, each of a starting state and of events that
// take `bytes`, or as much as that starting state, if that is more. In memory,
// what one turn adds; where a file begins, once the replica's state without its
// store.
//
// Not thread-safe.

#ifndef DISTDB_NODE_RUN_FILE_RECORDER_H_
#define DISTDB_NODE_RUN_FILE_RECORDER_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/recording/recorder.h"
#include "core/replica.h"
#include "net/unique_fd.h"
#include "node/logging/narrator.h"
#include "node/run/driver.h"

namespace distdb {

struct FileRecorderOptions {
  std::string path;
  // A file begins with all of the state: the smaller files are, the more that
  // costs.
  uint64_t bytes = 256 * 1024 * 1024;
  uint32_t files = 4;  // At least 1.
  uint64_t cluster = 0;
  NotingSigner* signer = nullptr;  // As in RecorderOptions.
  // Recording ends when the keys have more in stored values, which each file would copy.
  uint64_t stored_bytes_max = UINT64_MAX;
};

class FileRecorder : public StepObserver {
 public:
  // Writes the starting state of `replica`, whose next step is the first event
  // recorded. An error names the file and the mend; a full disk is none, but
  // ends the recording. `narrator` outlives the recorder.
  static absl::StatusOr<std::unique_ptr<FileRecorder>> Create(
      FileRecorderOptions options, const Replica& replica, Narrator* narrator);
  ~FileRecorder() override;

  bool has_ended() const { return recorder_ == nullptr; }

  void BeforeStep() override {
    if (recorder_ != nullptr) recorder_->BeforeStep();
  }
  void OnStep(const Event& event, const Effects& effects) override;
  void OnTurnEnd(const Replica& replica) override;

 private:
  FileRecorder(FileRecorderOptions options, const Replica& replica,
               Narrator* narrator);

  // No other process records here, and nothing but recordings would be moved
  // or replaced.
  absl::Status CheckFree() const;
  absl::Status OpenNext();
  // Goes on by a piece of the next starting state.
  absl::Status Advance(const Replica& replica);
  // Makes FILE.new FILE, and what had that name FILE.1 and so on.
  absl::Status Shift();
  static absl::Status Append(const UniqueFd& file, RecordingWriter& writer);
  // Nothing that is recorded and not yet written has to be now.
  bool MayWait(Time now) const;
  void End(absl::string_view why);
  std::string PathOf(uint32_t number) const;
  std::string NextPath() const;

  const FileRecorderOptions options_;
  Narrator* narrator_;
  std::unique_ptr<Recorder> recorder_;  // Null when recording has ended.
  UniqueFd file_;
  UniqueFd next_file_;
  uint64_t written_ = 0;  // Of recorder_->current(), up to here.
  bool is_due_ = false;
  Time due_at_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_FILE_RECORDER_H_
