// Reports: collects the pages of the members' reports under one SEAL, and finds the cut.
//
// Invariant: a report that counts is complete and valid.

#ifndef DISTDB_CORE_EPOCH_REPORTS_H_
#define DISTDB_CORE_EPOCH_REPORTS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/node_set.h"
#include "core/epoch/messages.h"

namespace distdb::epoch {

class Reports {
 public:
  struct Cut {
    std::vector<Seq> watermarks;
    std::vector<absl::string_view>
        reports;  // Valid until the next Add. The largest is last.
    NodeSet reached_by;
  };

  // A window of each member's shortest mutations, with the headers that they have in a report.
  static constexpr uint64_t kBytesPerMember = uint64_t{96} << 20;

  Reports(size_t value_bytes_max, int members)
      : value_bytes_max_(value_bytes_max),
        bytes_max_(kBytesPerMember * static_cast<uint64_t>(members)) {}

  // Where the node's next page begins.
  uint64_t BytesOf(NodeId node) const;
  void Add(NodeId from, const std::vector<Seq>& watermarks,
           const ReportPage& page);
  // The `count` smallest reports with equal watermarks.
  std::optional<Cut> FindCut(int count) const;

 private:
  struct Report {
    std::vector<Seq> watermarks;
    Digest digest;
    std::string bytes;
    std::optional<bool> is_valid;  // Set once it is complete.
  };

  const size_t value_bytes_max_;
  const uint64_t bytes_max_;
  std::map<NodeId, Report> reports_;
};

}  // namespace distdb::epoch

#endif  // DISTDB_CORE_EPOCH_REPORTS_H_
