#include "node/run/founding_markers.h"

#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "node/config/cluster_files.h"
#include "node/config/key_file.h"
#include "node/log/directory.h"
#include "node/members/members_file.h"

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

}  // namespace

FoundingMarkers::FoundingMarkers(const NodeConfig& config)
    : beside_key_(
          config.has_key_file() ? FoundingMarkerBeside(config.key_file()) : ""),
      in_data_dir_(InDataDir(config, kFoundingMarker)),
      recovering_(InDataDir(config, kRecoveringMarker)) {}

std::vector<std::string> FoundingMarkers::Permissions() const {
  std::vector<std::string> paths = {beside_key_, in_data_dir_};
  std::erase_if(paths, [](const std::string& path) {
    return access(path.c_str(), F_OK) != 0 ||
           access(FolderOfMarker(path).c_str(), W_OK) != 0;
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

bool FoundingMarkers::IsRecovering() const {
  return access(recovering_.c_str(), F_OK) == 0;
}

absl::Status FoundingMarkers::SetRecovering(bool is_recovering) const {
  if (is_recovering == IsRecovering()) return absl::OkStatus();
  // It is empty, and so fits on a disk without a free block.
  return is_recovering ? WriteOpenFile(recovering_, "")
                       : RemoveMarker(recovering_);
}

}  // namespace distdb
