#include "node/run/founding_markers.h"

#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "node/config/cluster_files.h"
#include "node/config/key_file.h"
#include "node/members/members_file.h"
#include "node/wal/directory.h"

namespace distdb {
namespace {

std::string FolderOfMarker(const std::string& path) {
  return std::filesystem::path(path).replace_filename(".");
}

absl::Status RemoveMarker(const std::string& path) {
  if (unlink(path.c_str()) == 0) return SyncFolder(FolderOfMarker(path));
  return errno == ENOENT ? absl::OkStatus()
                         : absl::ErrnoToStatus(errno, "cannot delete " + path);
}

bool HasMarker(const std::string& path) {
  return access(path.c_str(), F_OK) == 0;
}

absl::Status SetMarker(const std::string& path, bool exists) {
  if (exists == HasMarker(path)) return absl::OkStatus();
  // It is empty, and so fits on a disk without a free block.
  return exists ? WriteOpenFile(path, "") : RemoveMarker(path);
}

}  // namespace

FoundingMarkers::FoundingMarkers(const NodeConfig& config)
    : beside_key_(
          config.has_key_file() ? FoundingMarkerBeside(config.key_file()) : ""),
      in_data_dir_(InDataDir(config, kFoundingMarker)),
      waiting_(InDataDir(config, "waiting")),
      permitted_(InDataDir(config, "permitted")),
      recovering_(InDataDir(config, kRecoveringMarker)) {}

std::vector<std::string> FoundingMarkers::Permissions() const {
  std::vector<std::string> paths = {beside_key_, in_data_dir_};
  std::erase_if(paths, [](const std::string& path) {
    return !HasMarker(path) || access(FolderOfMarker(path).c_str(), W_OK) != 0;
  });
  return paths;
}

absl::Status FoundingMarkers::AddPermission() const {
  return WriteFoundingMarker(in_data_dir_);
}

absl::Status FoundingMarkers::RemovePermission() const {
  absl::Status status;
  for (const std::string& path : Permissions())
    status.Update(RemoveMarker(path));
  return status;
}

bool FoundingMarkers::IsFounding() const { return HasMarker(permitted_); }

bool FoundingMarkers::IsRecovering() const { return HasMarker(recovering_); }

bool FoundingMarkers::MayHaveEmptyLog() const {
  return HasMarker(waiting_) || IsRecovering();
}

absl::Status FoundingMarkers::Record(membership::Founding::State state) const {
  using enum membership::Founding::State;
  // A node that has only waited still accepts its old log, if that is put back.
  if (state == kWaiting) return SetMarker(waiting_, true);
  absl::Status status = SetMarker(recovering_, state == kRecovering);
  if (status.ok()) status = SetMarker(permitted_, state == kFounding);
  return status.ok() ? SetMarker(waiting_, false) : status;
}

}  // namespace distdb
