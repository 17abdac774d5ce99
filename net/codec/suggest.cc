#include "net/codec/suggest.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"

namespace distdb {
namespace {

// Lists of candidates longer than this help nobody.
constexpr size_t kListedMax = 12;
// Shorter beginnings of words mean too much.
constexpr size_t kAbbreviationMin = 3;

// The number of single-letter changes between two words.
size_t Distance(absl::string_view a, absl::string_view b) {
  std::vector<size_t> row(b.size() + 1);
  for (size_t j = 0; j <= b.size(); ++j) row[j] = j;
  for (size_t i = 1; i <= a.size(); ++i) {
    size_t diagonal = row[0];
    row[0] = i;
    for (size_t j = 1; j <= b.size(); ++j) {
      const bool same =
          absl::ascii_tolower(a[i - 1]) == absl::ascii_tolower(b[j - 1]);
      const size_t changed = diagonal + (same ? 0 : 1);
      diagonal = row[j];
      row[j] = std::min({changed, row[j] + 1, row[j - 1] + 1});
    }
  }
  return row[b.size()];
}

}  // namespace

absl::string_view Nearest(absl::string_view word,
                          const std::vector<absl::string_view>& candidates) {
  absl::string_view nearest;
  size_t least = std::max(word.size() / 2, size_t{1}) + 1;
  for (const absl::string_view candidate : candidates) {
    // An abbreviation is as good as one slip, and so are letters in the wrong order.
    const bool begins = word.size() >= kAbbreviationMin &&
                        absl::StartsWithIgnoreCase(candidate, word);
    const bool is_shuffled =
        word != candidate && std::ranges::is_permutation(word, candidate);
    const size_t distance =
        begins || is_shuffled ? 1 : Distance(word, candidate);
    if (distance < least) {
      least = distance;
      nearest = candidate;
    }
  }
  return nearest;
}

std::string Suggest(absl::string_view word,
                    const std::vector<absl::string_view>& candidates) {
  const absl::string_view nearest = Nearest(word, candidates);
  if (!nearest.empty())
    return absl::StrCat("; did you mean \"", nearest, "\"?");
  if (candidates.empty() || candidates.size() > kListedMax) return "";
  return absl::StrCat("; expected one of ", absl::StrJoin(candidates, ", "));
}

}  // namespace distdb
