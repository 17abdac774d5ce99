// MetricsWriter: builds Prometheus' text format, version 0.0.4. Each family has its help
// and type once, then its samples.

#ifndef DISTDB_NODE_STATUS_METRICS_WRITER_H_
#define DISTDB_NODE_STATUS_METRICS_WRITER_H_

#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/base/types.h"
#include "node/api/histogram.h"

namespace distdb {

inline double SecondsOf(Duration time) {
  return static_cast<double>(time) / static_cast<double>(kSecond);
}

class MetricsWriter {
 public:
  void Family(absl::string_view name, absl::string_view type,
              absl::string_view help);
  // Both add to the last family. `labels` as in `node="2"`.
  void Sample(double value, absl::string_view labels = "");
  template <const auto& kBounds>
  void Times(const BasicHistogram<kBounds>& times,
             absl::string_view labels = "") {
    Buckets(kBounds, times.buckets(), times.sum(), labels);
  }

  // A family with one sample.
  void Gauge(absl::string_view name, absl::string_view help, double value);
  void Counter(absl::string_view name, absl::string_view help, double value);

  std::string Finish() { return std::move(text_); }

 private:
  void Buckets(absl::Span<const Duration> bounds,
               absl::Span<const uint64_t> counts, Duration sum,
               absl::string_view labels);

  std::string name_;
  std::string text_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_STATUS_METRICS_WRITER_H_
