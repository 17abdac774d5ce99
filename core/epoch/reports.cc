#include "core/epoch/reports.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "core/epoch/closing_batch.h"

namespace distdb::epoch {

uint64_t Reports::BytesOf(NodeId node) const {
  return reports_.contains(node) ? reports_.at(node).bytes.size() : 0;
}

void Reports::Add(NodeId from, const std::vector<Seq>& watermarks,
                  const ReportPage& page) {
  Report& report = reports_[from];
  if (report.watermarks != watermarks || report.digest != page.digest)
    report = {watermarks, page.digest};
  if (report.is_valid.has_value() || page.offset != report.bytes.size() ||
      page.bytes.size() > kPageBytes || page.total_bytes > bytes_max_)
    return;
  report.bytes += page.bytes;
  if (report.bytes.size() >= page.total_bytes)
    report.is_valid = IsValidReport(report.bytes, value_bytes_max_);
}

std::optional<Reports::Cut> Reports::FindCut(int count) const {
  for (const auto& [first, candidate] : reports_) {
    Cut cut{.watermarks = candidate.watermarks};
    for (const auto& [node, report] : reports_) {
      if (report.is_valid != true || report.watermarks != cut.watermarks)
        continue;
      cut.reports.emplace_back(report.bytes);
      cut.reached_by.Insert(node);
    }
    if (cut.reached_by.size() < count) continue;
    std::ranges::stable_sort(cut.reports, {}, &absl::string_view::size);
    cut.reports.resize(static_cast<size_t>(count));
    return cut;
  }
  return std::nullopt;
}

}  // namespace distdb::epoch
