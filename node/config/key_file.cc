#include "node/config/key_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <system_error>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "net/tls/keys.h"
#include "net/unique_fd.h"
#include "node/wal/directory.h"

namespace distdb {
namespace {

// Many times a key's text.
constexpr size_t kKeyFileBytesMax = 16 * 1024;
constexpr mode_t kOthers = S_IWGRP | S_IXGRP | S_IRWXO;

absl::Status FileError(const std::string& path, int error,
                       absl::string_view mend) {
  return absl::Status(
      absl::ErrnoToStatusCode(error),
      absl::StrCat(path, ": ", std::strerror(error), "; ", mend));
}

absl::Status CheckMode(const std::string& path, const UniqueFd& file) {
  struct stat about {};
  if (fstat(file.get(), &about) != 0 || !S_ISREG(about.st_mode)) {
    return absl::InvalidArgumentError(absl::StrCat(
        path, " is not a regular file; expected a private key file"));
  }
  if ((about.st_mode & kOthers) == 0) return absl::OkStatus();
  return absl::PermissionDeniedError(absl::StrFormat(
      "%s is accessible to other users (mode %04o): only its owner and group "
      "may read a private key, and only its owner write it; run `chmod 600 "
      "%s`, and generate a new key if others may have read it",
      path, about.st_mode & 07777, path));
}

absl::Status WriteNewFile(const std::string& path, const std::string& text,
                          mode_t mode) {
  const std::string parent = std::filesystem::path(path).parent_path();
  const std::string folder = parent.empty() ? "." : parent;
  if (mkdir(folder.c_str(), S_IRWXU) == 0) {
    // A user may have the right to create a directory, but not to read its parent.
    absl::Status named = SyncFolder(folder + "/..");
    if (!named.ok() && !absl::IsPermissionDenied(named)) return named;
  } else if (errno != EEXIST) {
    return FileError(folder, errno, "cannot create this directory");
  }
  const UniqueFd file(
      open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode));
  if (!file.is_open() && errno == EEXIST) {
    return absl::AlreadyExistsError(absl::StrCat(
        path, " already exists; choose another path, or remove it first"));
  }
  if (!file.is_open()) return FileError(path, errno, "cannot write this file");
  if (!file.WriteWhole(text) || fsync(file.get()) != 0) {
    const int error = errno;
    unlink(path.c_str());  // Half of it would stand in the way of the next try.
    return FileError(path, error, "cannot write this file");
  }
  absl::Status synced = SyncFolder(folder);
  if (!synced.ok()) unlink(path.c_str());
  return synced;
}

}  // namespace

std::string ContentsOf(const std::string& path) {
  std::stringstream bytes;
  bytes << std::ifstream(path, std::ios::binary).rdbuf();
  return bytes.str();
}

absl::StatusOr<std::string> ReadPrivateFile(const std::string& path,
                                            absl::string_view remedy) {
  const UniqueFd file(open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (!file.is_open()) return FileError(path, errno, remedy);
  absl::Status mode = CheckMode(path, file);
  if (!mode.ok()) return mode;
  std::string text(kKeyFileBytesMax, '\0');
  const ssize_t size = read(file.get(), text.data(), text.size());
  if (size < 0) return FileError(path, errno, "check the disk");
  text.resize(static_cast<size_t>(size));
  return text;
}

absl::StatusOr<PrivateKey> ReadKeyFile(const std::string& path) {
  const absl::StatusOr<std::string> text = ReadPrivateFile(
      path,
      "expected the node's private key here; `distdb init` generates one per "
      "node, and `distdb key FILE` a new one, whose public key must be set in "
      "all configuration files");
  if (!text.ok()) return text.status();
  const absl::StatusOr<PrivateKey> key = PrivateKey::FromPem(*text);
  if (key.ok()) return key;
  return absl::InvalidArgumentError(
      absl::StrCat(path, ": ", key.status().message(),
                   "; restore it from a backup of this node's files, or remove "
                   "it and run `distdb key ",
                   path, "` to generate a new one"));
}

absl::Status WriteKeyFile(const std::string& path, const PrivateKey& key) {
  return WriteSecretFile(path, key.ToPem());
}

absl::Status WriteSecretFile(const std::string& path, const std::string& text) {
  return WriteNewFile(path, text, S_IRUSR | S_IWUSR);
}

absl::Status WriteOpenFile(const std::string& path, const std::string& text) {
  return WriteNewFile(
      path, text, S_IRUSR | S_IWUSR | S_IRGRP | S_IWGRP | S_IROTH | S_IWOTH);
}

absl::Status ReplaceFile(const std::string& path, const std::string& text,
                         const Replacement& how) {
  const std::string draft = path + how.draft_suffix;
  unlink(draft.c_str());  // One that a crash has left may have another mode.
  const UniqueFd file(
      open(draft.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, how.mode));
  if (!file.is_open() || !file.WriteWhole(text) ||
      (how.is_durable && fsync(file.get()) != 0) ||
      std::rename(draft.c_str(), path.c_str()) != 0) {
    const int error = errno;
    unlink(draft.c_str());
    return absl::UnavailableError(
        absl::StrCat("cannot write ", path, ": ", std::strerror(error)));
  }
  if (!how.is_durable) return absl::OkStatus();
  const absl::Status synced =
      SyncFolder(std::filesystem::path(path).replace_filename("."));
  return synced.ok() ? synced : absl::UnavailableError(synced.message());
}

absl::Status ReplaceFileKeepingMode(const std::string& path,
                                    const std::string& text) {
  std::error_code error;
  const std::string target = std::filesystem::canonical(path, error);
  struct stat old = {};
  if (!error && stat(target.c_str(), &old) != 0)
    error.assign(errno, std::generic_category());
  if (!error) {
    const std::string draft = target + ".new";
    std::remove(draft.c_str());
    if (absl::Status written = WriteSecretFile(draft, text); !written.ok())
      return written;
    // Only root can give a file away.
    const bool is_owned =
        chown(draft.c_str(), old.st_uid, old.st_gid) == 0 || errno == EPERM;
    if (is_owned && chmod(draft.c_str(), old.st_mode & ALLPERMS) == 0 &&
        std::rename(draft.c_str(), target.c_str()) == 0)
      return SyncFolder(std::filesystem::path(target).parent_path());
    error.assign(errno, std::generic_category());
    std::remove(draft.c_str());
  }
  return absl::UnavailableError(
      absl::StrCat("cannot replace ", path, ": ", error.message()));
}

}  // namespace distdb
