#include "node/status/metrics_writer.h"

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/base/types.h"

namespace distdb {
namespace {

// With no more digits than it takes to read the same number.
std::string Shortest(double value) {
  char text[32];
  return {text, std::to_chars(text, text + sizeof(text), value).ptr};
}

}  // namespace

void MetricsWriter::Family(absl::string_view name, absl::string_view type,
                           absl::string_view help) {
  name_ = std::string(name);
  absl::StrAppend(&text_, "# HELP ", name, " ", help, "\n# TYPE ", name, " ",
                  type, "\n");
}

void MetricsWriter::Sample(double value, absl::string_view labels) {
  absl::StrAppend(&text_, name_, labels.empty() ? "" : "{", labels,
                  labels.empty() ? "" : "}", " ", Shortest(value), "\n");
}

void MetricsWriter::Gauge(absl::string_view name, absl::string_view help,
                          double value) {
  Family(name, "gauge", help);
  Sample(value);
}

void MetricsWriter::Counter(absl::string_view name, absl::string_view help,
                            double value) {
  Family(name, "counter", help);
  Sample(value);
}

void MetricsWriter::Buckets(absl::Span<const Duration> bounds,
                            absl::Span<const uint64_t> counts, Duration sum,
                            absl::string_view labels) {
  const absl::string_view comma = labels.empty() ? "" : ",";
  uint64_t count = 0;
  for (size_t i = 0; i < counts.size(); ++i) {
    count += counts[i];
    const std::string end =
        i < bounds.size() ? absl::StrCat(SecondsOf(bounds[i])) : "+Inf";
    absl::StrAppend(&text_, name_, "_bucket{", labels, comma, "le=\"", end,
                    "\"} ", count, "\n");
  }
  const std::string of = labels.empty() ? " " : absl::StrCat("{", labels, "} ");
  absl::StrAppend(&text_, name_, "_sum", of, Shortest(SecondsOf(sum)), "\n",
                  name_, "_count", of, count, "\n");
}

}  // namespace distdb
