// Every kind of message, record and fault has a name of its own: people read
// them in logs and diagrams.

#include <cstddef>
#include <iterator>
#include <set>
#include <string>

#include "absl/strings/string_view.h"
#include "core/protocol/fault.h"
#include "core/protocol/message.h"
#include "core/protocol/record.h"
#include "gtest/gtest.h"

namespace distdb {
namespace {

// Asks for the name of every number, and returns how many are kinds.
template <typename Kind>
size_t DistinctNames(absl::string_view (*name)(Kind)) {
  std::set<std::string> names;
  size_t kinds = 0;
  for (int number = 0; number < 256; ++number) {
    const std::string known(name(static_cast<Kind>(number)));
    EXPECT_NE(known, "");
    if (known == "?") continue;
    ++kinds;
    EXPECT_TRUE(names.insert(known).second) << known << " is used twice";
  }
  return kinds;
}

TEST(NamesTest, EveryKindHasAnotherName) {
  EXPECT_EQ(DistinctNames(MessageKindName), std::size(kAllMessageKinds));
  EXPECT_EQ(DistinctNames(RecordKindName), std::size(kAllRecordKinds));
  EXPECT_EQ(DistinctNames(FaultKindName), std::size(kAllFaultKinds));
}

TEST(NamesTest, EveryKindOfMessageHasAnotherLetter) {
  std::set<char> letters;
  for (const MessageKind kind : kAllMessageKinds) {
    EXPECT_TRUE(letters.insert(MessageKindLetter(kind)).second)
        << MessageKindName(kind);
  }
  EXPECT_EQ(letters.count('?'), 0u);
}

TEST(NamesTest, OnlyACompareCarriesADigestAndAPayload) {
  for (const MessageKind kind : kAllMessageKinds) {
    EXPECT_EQ(CarriesDigest(kind) && CarriesPayload(kind),
              kind == MessageKind::kCompare)
        << MessageKindName(kind);
  }
  EXPECT_TRUE(CarriesDigest(MessageKind::kEcho));
  EXPECT_TRUE(CarriesPayload(MessageKind::kSend));
}

}  // namespace
}  // namespace distdb
