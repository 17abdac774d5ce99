#include "node/command/status_form.h"

#include <cstddef>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "node/status/status_fields.h"

namespace distdb {
namespace {

Brief BriefOf(absl::string_view name) {
  if (absl::StartsWith(name, kFaultsOfNodePrefix)) name = kFaultsOfNode;
  if (absl::StartsWith(name, kGrantPrefix)) name = kGrantField;
  const absl::string_view stem =
      name.substr(0, name.find_last_not_of("0123456789") + 1);
  for (const StatusField& field : StatusFields()) {
    if (field.name == name || field.name == absl::StrCat(stem, "N"))
      return field.brief;
  }
  return Brief::kOmitted;
}

bool IsShown(absl::string_view line) {
  const size_t colon = line.find(": ");
  if (colon == absl::string_view::npos) return false;
  const Brief brief = BriefOf(line.substr(0, colon));
  return brief == Brief::kAlways ||
         (brief == Brief::kUnlessZero && line.substr(colon + 2) != "0");
}

}  // namespace

std::string BriefStatus(absl::string_view status) {
  std::string brief;
  for (const absl::string_view line : absl::StrSplit(status, '\n')) {
    if (brief.empty() || IsShown(line)) absl::StrAppend(&brief, line, "\n");
  }
  return brief;
}

}  // namespace distdb
