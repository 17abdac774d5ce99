#include "node/run/file_recorder.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/log/log_recovery.h"
#include "core/recording/recording_format.h"
#include "net/event_loop.h"
#include "node/wal/leftover.h"

namespace distdb {
namespace {

// What has led to nothing yet waits no longer, and is no more.
constexpr Duration kWaitMax = 100 * kMillisecond;
constexpr uint64_t kWaitingBytesMax = 64 * 1024;

absl::Status SystemError(absl::string_view what, const std::string& path) {
  return absl::ErrnoToStatus(errno, absl::StrCat(what, " ", path));
}

// A limit on files is a full disk.
bool IsOfFullDisk(const absl::Status& status) {
  return absl::IsResourceExhausted(status) || absl::IsOutOfRange(status);
}

absl::Status Rename(const std::string& from, const std::string& to) {
  if (rename(from.c_str(), to.c_str()) == 0) return absl::OkStatus();
  return SystemError(absl::StrCat("cannot rename ", from, " to"), to);
}

// Whether another recording may take its place. Nothing of one has been synced.
bool MayBeRecording(const UniqueFd& file) {
  struct stat about {};
  if (fstat(file.get(), &about) != 0 || !S_ISREG(about.st_mode)) return false;
  return MayBeLeftOver(file, kRecordingMagic);
}

// Whether a node's log is in the same folder, and has files that are called so, or so
// with ".new" behind it.
bool IsNameOfLog(const std::string& path) {
  constexpr absl::string_view kNames[] = {
      "log",         "log.lock",    kSegmentDraftName,
      "log.reserve", kSyncMarkName, "log.synced.new"};
  const std::filesystem::path file(path);
  const std::string name = file.filename();
  uint64_t segment = 0;
  const bool is_segment =
      absl::SimpleAtoi(name.substr(name.find_last_not_of("0123456789") + 1),
                       &segment) &&
      name == SegmentName(segment);
  const bool is_known =
      std::find(std::begin(kNames), std::end(kNames), name) != std::end(kNames);
  std::error_code error;
  return (is_segment || is_known) &&
         std::filesystem::exists(file.parent_path() / kSyncMarkName, error);
}

// A recording has the bytes of stored values. One step reads those of an event, of the history or
// of a state transfer into memory. Null: a file can begin with this state.
const char* WhyTooLarge(const Replica& replica, uint64_t stored_bytes_max) {
  const Store& store = replica.store();
  if (store.bytes() - std::min(store.bytes(), store.snapshot_bytes()) >
      stored_bytes_max)
    return "the data is larger than memory_max, and each file would copy it";
  if (replica.TransferBytes() > ValueReader::kBytesMax / 2)
    return "a state transfer is too large to record; restart the node after it";
  const KeyHistory* const history = store.history();
  if (history != nullptr &&
      history->bytes() - history->MemoryBytes() > 2 * ValueReader::kBytesMax)
    return "the MVCC history is too large to record; compact it, and restart "
           "the node";
  return nullptr;
}

bool NamesTooManyValues(const Event& event) {
  const Loaded* const loaded = std::get_if<Loaded>(&event);
  if (loaded == nullptr) return false;
  size_t bytes = 0;
  for (const Value& value : loaded->record.payload.values())
    bytes += value.size();
  return bytes > ValueReader::kBytesMax / 4;
}

}  // namespace

absl::StatusOr<std::unique_ptr<FileRecorder>> FileRecorder::Create(
    FileRecorderOptions options, const Replica& replica, Narrator* narrator) {
  std::unique_ptr<FileRecorder> recorder(
      new FileRecorder(std::move(options), replica, narrator));
  const char* const obstacle =
      replica.IsApplying()
          ? "the log's replay waits for a damaged value; restart the node once "
            "that is repaired"
          : WhyTooLarge(replica, recorder->options_.stored_bytes_max);
  if (obstacle != nullptr) {
    recorder->End(obstacle);
    return recorder;
  }
  absl::Status status = recorder->CheckFree();
  if (status.ok()) status = recorder->OpenNext();
  while (status.ok() && recorder->recorder_->current() == nullptr) {
    status = recorder->Advance(replica);
  }
  if (status.ok()) return recorder;
  if (IsOfFullDisk(status)) {
    recorder->End(status.message());
    return recorder;
  }
  return absl::Status(
      status.code(),
      absl::StrCat("--record: ", status.message(),
                   "; pass the name of a new file in a writable directory"));
}

FileRecorder::FileRecorder(FileRecorderOptions options, const Replica& replica,
                           Narrator* narrator)
    : options_(std::move(options)),
      narrator_(narrator),
      recorder_(std::make_unique<Recorder>(
          RecorderOptions{.cluster = options_.cluster,
                          .bytes = options_.bytes,
                          .signer = options_.signer},
          replica)) {}

FileRecorder::~FileRecorder() {
  if (recorder_ != nullptr && file_.is_open()) {
    Append(file_, *recorder_->current()).IgnoreError();  // It ends anyway.
  }
  if (next_file_.is_open()) unlink(NextPath().c_str());
}

std::string FileRecorder::PathOf(uint32_t number) const {
  return number == 0 ? options_.path : absl::StrCat(options_.path, ".", number);
}

std::string FileRecorder::NextPath() const {
  return absl::StrCat(options_.path, ".new");
}

absl::Status FileRecorder::CheckFree() const {
  if (IsNameOfLog(options_.path)) {
    return absl::FailedPreconditionError(absl::StrCat(
        options_.path,
        " is a name reserved for the write-ahead log in this directory"));
  }
  std::vector<std::string> paths = {NextPath()};
  for (uint32_t number = 0; number < options_.files; ++number) {
    paths.push_back(PathOf(number));
  }
  for (const std::string& path : paths) {
    const UniqueFd file(
        open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY));
    if (!file.is_open() && errno == ENOENT) continue;
    if (!file.is_open()) return SystemError("cannot open", path);
    if (!MayBeRecording(file)) {
      return absl::FailedPreconditionError(absl::StrCat(
          path, " exists and is not a recording; refusing to overwrite it"));
    }
    // Its recorder lets nobody share it. NFS gives a reader no other lock.
    if (path == options_.path && flock(file.get(), LOCK_SH | LOCK_NB) != 0) {
      return absl::FailedPreconditionError(
          absl::StrCat("another process is recording to ", path));
    }
  }
  return absl::OkStatus();
}

absl::Status FileRecorder::OpenNext() {
  // It holds what the database holds: for its owner alone.
  next_file_ = UniqueFd(
      open(NextPath().c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!next_file_.is_open()) return SystemError("cannot create", NextPath());
  if (flock(next_file_.get(), LOCK_EX | LOCK_NB) == 0) return absl::OkStatus();
  return SystemError("cannot lock", NextPath());
}

absl::Status FileRecorder::Append(const UniqueFd& file,
                                  RecordingWriter& writer) {
  if (!file.WriteWhole(writer.Bytes()))
    return absl::ErrnoToStatus(errno, "cannot write");
  writer.Clear();
  return absl::OkStatus();
}

absl::Status FileRecorder::Advance(const Replica& replica) {
  const Recorder::Progress progress = recorder_->Advance(replica);
  absl::Status status;
  if (progress == Recorder::Progress::kBegun) status = OpenNext();
  if (status.ok() && recorder_->next() != nullptr) {
    status = Append(next_file_, *recorder_->next());
  }
  if (!status.ok() || progress != Recorder::Progress::kTurned) return status;
  status = Append(next_file_, *recorder_->current());
  if (status.ok()) status = Shift();
  if (!status.ok()) return status;
  file_ = std::exchange(next_file_, UniqueFd());
  return absl::OkStatus();
}

absl::Status FileRecorder::Shift() {
  for (uint32_t number = options_.files - 1; number > 0; --number) {
    const absl::Status status = Rename(PathOf(number - 1), PathOf(number));
    // There may be fewer, or none yet.
    if (!status.ok() && !absl::IsNotFound(status)) return status;
  }
  return Rename(NextPath(), options_.path);
}

void FileRecorder::OnStep(const Event& event, const Effects& effects) {
  if (recorder_ == nullptr) return;
  is_due_ = is_due_ || !effects.persist.empty();
  if (NamesTooManyValues(event) || !recorder_->OnStep(event, effects))
    End("an event is too large to record");
}

bool FileRecorder::MayWait(Time now) const {
  return !is_due_ && now < due_at_ && recorder_->next() == nullptr &&
         recorder_->current()->position() - written_ < kWaitingBytesMax;
}

void FileRecorder::OnTurnEnd(const Replica& replica) {
  if (recorder_ == nullptr) return;
  const Time now = EventLoop::ReadClock();
  if (MayWait(now)) return;
  if (recorder_->next() != nullptr) {
    if (const char* const why = WhyTooLarge(replica, options_.stored_bytes_max))
      return End(why);
  }
  is_due_ = false;
  due_at_ = now + kWaitMax;
  absl::Status status = Append(file_, *recorder_->current());
  if (status.ok()) status = Advance(replica);
  if (!status.ok()) return End(status.message());
  written_ = recorder_->current()->position();
}

void FileRecorder::End(absl::string_view why) {
  narrator_->Error("recording_ended",
                   absl::StrCat(options_.path, ": recording has stopped: ", why,
                                "; the node keeps running"));
  recorder_.reset();
  file_.Close();
  if (next_file_.is_open()) unlink(NextPath().c_str());
  next_file_.Close();
}

}  // namespace distdb
