#include "net/codec/suggest.h"

#include <edlib.h>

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
  const std::string from = absl::AsciiStrToLower(a);
  const std::string to = absl::AsciiStrToLower(b);
  const EdlibAlignResult result =
      edlibAlign(from.data(), static_cast<int>(from.size()), to.data(),
                 static_cast<int>(to.size()), edlibDefaultAlignConfig());
  const auto distance = static_cast<size_t>(result.editDistance);
  edlibFreeAlignResult(result);
  return distance;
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
