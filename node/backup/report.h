// What a backup or a restore tells the operator while it runs.

#ifndef DISTDB_NODE_BACKUP_REPORT_H_
#define DISTDB_NODE_BACKUP_REPORT_H_

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"

namespace distdb {

using ReportLine = std::function<void(const std::string&)>;

void ReportToStderr(const std::string& line);

// In quotes, escaped, and shortened if it is long.
std::string QuotedName(absl::string_view name);

// In quotes and escaped, but never shortened.
std::string QuotedKey(absl::string_view key);

// "WHAT: a, b, c", or nothing if there are no names. Of very many, it counts the rest.
void ReportNames(const ReportLine& report, absl::string_view what,
                 const std::vector<std::string>& names);

// Reports "WHAT: 30%" for each tenth, unless the work is too small to wait for.
class ProgressLines {
 public:
  static constexpr uint64_t kBytesMin = uint64_t{64} << 20;

  ProgressLines(std::string what, uint64_t bytes, ReportLine report)
      : what_(std::move(what)), bytes_(bytes), report_(std::move(report)) {}

  void Add(uint64_t bytes);

 private:
  const std::string what_;
  const uint64_t bytes_;
  const ReportLine report_;
  uint64_t done_ = 0;
  uint64_t tenths_ = 0;
};

// For work of unknown size: reports "WHAT: 128 MiB" for each ProgressLines::kBytesMin.
class ByteCountLines {
 public:
  ByteCountLines(std::string what, ReportLine report)
      : what_(std::move(what)), report_(std::move(report)) {}

  void Add(uint64_t bytes);

 private:
  const std::string what_;
  const ReportLine report_;
  uint64_t done_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_NODE_BACKUP_REPORT_H_
