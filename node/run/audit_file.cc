#include "node/run/audit_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace distdb {
namespace {

absl::Status AuditError(const std::string& path) {
  return absl::UnavailableError(absl::StrCat(path, ": ", std::strerror(errno)));
}

// As far as it goes.
bool BeginsLikeAuditLine(absl::string_view text) {
  return !text.empty() &&
         std::ranges::any_of(
             std::initializer_list<absl::string_view>{R"({"revision":)",
                                                      R"({"operation":)"},
             [text](absl::string_view start) {
               return absl::StartsWith(start, text.substr(0, start.size()));
             });
}

}  // namespace

absl::StatusOr<UniqueFd> AuditFile::Open(uint64_t& size) const {
  UniqueFd file(open(path.c_str(),
                     O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC | O_NONBLOCK,
                     0600));
  struct stat info {};
  if (!file.is_open() || fstat(file.get(), &info) != 0) return AuditError(path);
  if (!S_ISREG(info.st_mode))
    return absl::UnavailableError(path + " is not a regular file");
  if ((info.st_mode & 0777) != 0600 && fchmod(file.get(), 0600) != 0)
    return AuditError(path);
  size = static_cast<uint64_t>(info.st_size);
  return file;
}

AuditFile::End AuditFile::RecoverEnd() const {
  constexpr uint64_t kSearchedBytes = 4 << 20;
  uint64_t size = 0;
  const absl::StatusOr<UniqueFd> file = Open(size);
  if (!file.ok() || size == 0) return {};
  std::string tail(std::min(size, kSearchedBytes), '\0');
  const uint64_t start = size - tail.size();
  if (pread(file->get(), tail.data(), tail.size(), static_cast<off_t>(start)) !=
      std::ssize(tail))
    return {};
  const size_t whole = tail.rfind('\n') + 1;  // 0 if there is no newline.
  End end{.last_line = tail.substr(0, std::max<size_t>(whole, 1) - 1),
          .was_torn = whole < tail.size()};
  end.last_line.erase(0, end.last_line.rfind('\n') + 1);
  if (end.was_torn &&
      (!BeginsLikeAuditLine(whole == 0 ? tail : end.last_line) ||
       ftruncate(file->get(), static_cast<off_t>(start + whole)) != 0))
    Append("\n").IgnoreError();
  return end;
}

absl::Status AuditFile::Append(absl::string_view lines) const {
  uint64_t size = 0;
  absl::StatusOr<UniqueFd> file = Open(size);
  if (file.ok() && size > 0 && size + lines.size() > bytes_max) {
    const auto name = [this](uint32_t age) {
      return age == 0 ? path : absl::StrCat(path, ".", age);
    };
    for (uint32_t age = files - 1; age > 0; --age) {
      if (std::rename(name(age - 1).c_str(), name(age).c_str()) != 0 &&
          errno != ENOENT)
        return AuditError(name(age));
    }
    file = Open(size);
  }
  if (!file.ok()) return file.status();
  while (!lines.empty()) {
    const ssize_t written = write(file->get(), lines.data(), lines.size());
    if (written < 0) {
      const absl::Status why = AuditError(path);
      return ftruncate(file->get(), static_cast<off_t>(size)) == 0
                 ? why
                 : AuditError(path);
    }
    lines.remove_prefix(static_cast<size_t>(written));
  }
  return absl::OkStatus();
}

bool AuditFile::SharesDiskWith(const std::string& folder) const {
  struct stat own {};
  struct stat other {};
  return stat(std::filesystem::absolute(path).parent_path().c_str(), &own) ==
             0 &&
         stat(folder.c_str(), &other) == 0 && own.st_dev == other.st_dev;
}

}  // namespace distdb
