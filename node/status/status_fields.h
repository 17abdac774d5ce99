// The fields of `distdb status` and /status: what each means, and whatever else is said of it. To
// add a field is to add a row to the table.

#ifndef DISTDB_NODE_STATUS_STATUS_FIELDS_H_
#define DISTDB_NODE_STATUS_STATUS_FIELDS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace distdb {

struct NodeView;

// What a field says now; unset: the field is left out.
class StatusValue {
 public:
  StatusValue(std::nullopt_t) {}  // NOLINT: functions return these.
  StatusValue(std::optional<std::string> text)  // NOLINT
      : text_(std::move(text)) {}
  StatusValue(absl::string_view text) : text_(text) {}   // NOLINT
  StatusValue(const char* text) : text_(text) {}         // NOLINT
  StatusValue(const std::string& text) : text_(text) {}  // NOLINT
  template <typename Number,
            typename = std::enable_if_t<std::is_integral_v<Number>>>
  StatusValue(Number number) : text_(absl::StrCat(number)) {}  // NOLINT
  template <typename Number,
            typename = std::enable_if_t<std::is_integral_v<Number>>>
  StatusValue(std::optional<Number> number) {  // NOLINT
    if (number.has_value()) text_ = absl::StrCat(*number);
  }

  const std::optional<std::string>& text() const { return text_; }

 private:
  std::optional<std::string> text_;
};

// The section of INFO that shows a field, too.
enum class InfoSection : uint8_t {
  kNone,
  kServer,
  kReplication,
  kLinks,
  kPersistence,
  kClients,
};

// Whether a person at a terminal is shown it without `--all`.
enum class Brief : uint8_t { kOmitted, kUnlessZero, kAlways };

struct StatusField {
  absl::string_view name;
  absl::string_view meaning;  // A sentence.
  // Null: it is no single line of the status.
  StatusValue (*value)(const NodeView& view) = nullptr;
  InfoSection section = InfoSection::kNone;
  Brief brief = Brief::kOmitted;
  // The metric that tells the same, a counter if its name ends in "_total"; empty: none does.
  absl::string_view metric = "";
};

// Of these there is one for each node and each kind of lie.
inline constexpr absl::string_view kFaultsOfNodePrefix = "faults_node_";
inline constexpr absl::string_view kFaultsOfNode = "faults_node_N_KIND";
inline constexpr absl::string_view kAccusationOfNode = "accusation_node_N";
// And of these one for each grant.
inline constexpr absl::string_view kGrantPrefix = "grant_";
inline constexpr absl::string_view kGrantField = "grant_NAME";

absl::Span<const StatusField> StatusFields();

// Empty where there is no such field.
absl::string_view MeaningOf(absl::string_view field);

// For people: a line for each.
std::string ExplainStatus();

}  // namespace distdb

#endif  // DISTDB_NODE_STATUS_STATUS_FIELDS_H_
