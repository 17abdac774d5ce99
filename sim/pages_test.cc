// The simulator's reference has a table that the code holds: between a line
// `<!-- printed: NAME -->` and `<!-- end -->`. After a change of the code, build
// this and let it write that, in the root of the clone:
//
//   bazel-bin/sim/pages_test --update

#include <cstdio>
#include <fstream>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/modes.h"
#include "gtest/gtest.h"
#include "sim/checkers/claims.h"
#include "sim/observe/verdict.h"
#include "sim/plan/plan.h"
#include "sim/shrink/violation_explainer.h"

namespace distdb::sim {
namespace {

constexpr char kReference[] = "sim/REFERENCE.md";

std::string WhenClaimed(const ModeRow& mode, Property property) {
  for (const PropertyClaim& claim : mode.claims) {
    if (claim.property != PropertyName(property)) continue;
    switch (claim.when) {
      case ClaimedWhile::kNobodyLies:
        return "no liars";
      case ClaimedWhile::kAtMostFFail:
        return "f";
      case ClaimedWhile::kAlways:
        return "always";
    }
  }
  Plan plan;
  plan.config.mode = mode.mode;
  if (Claims(plan, property)) return "always";
  return MayClaim(mode, property) ? "`--changes`" : "–";
}

std::string ClaimsOfModes() {
  std::string table = "| property | says that |";
  std::string line = "|---|---|";
  for (const ModeRow& mode : Modes()) {
    absl::StrAppend(&table, " `", mode.name, "` |");
    line += "---|";
  }
  absl::StrAppend(&table, "\n", line, "\n");
  for (const Property property : kAllProperties) {
    absl::StrAppend(&table, "| ", PropertyName(property), " | ",
                    PropertyPhrase(property), " |");
    for (const ModeRow& mode : Modes()) {
      absl::StrAppend(&table, " ", WhenClaimed(mode, property), " |");
    }
    table += "\n";
  }
  return table;
}

struct Part {
  const char* page;
  absl::string_view name;
  std::string (*print)();
};
constexpr Part kParts[] = {
    {kReference, "claims", &ClaimsOfModes},
};

std::string ReadFile(const std::string& path) {
  std::ifstream file(path);
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

// Where in a page a part begins, and how long it is; npos: it is not there.
std::pair<size_t, size_t> Find(absl::string_view page, absl::string_view name) {
  const std::string line = absl::StrCat("<!-- printed: ", name, " -->\n");
  const size_t found = page.find(line);
  if (found == page.npos) return {page.npos, 0};
  const size_t begin = found + line.size();
  const size_t end = page.find("<!-- end -->\n", begin);
  return end == page.npos ? std::pair(page.npos, size_t{0})
                          : std::pair(begin, end - begin);
}

TEST(PagesTest, HaveWhatTheCodeHolds) {
  for (const Part& part : kParts) {
    const std::string page = ReadFile(part.page);
    const auto [begin, length] = Find(page, part.name);
    ASSERT_NE(begin, page.npos) << part.page << " lacks " << part.name;
    EXPECT_EQ(page.substr(begin, length), part.print())
        << part.page << ": the code has changed. Update the page from the "
        << "root of the repository, with\n"
           "  bazel-bin/sim/pages_test --update";
  }
}

int Update() {
  for (const Part& part : kParts) {
    std::string page = ReadFile(part.page);
    const auto [begin, length] = Find(page, part.name);
    if (begin == page.npos) {
      std::fprintf(stderr,
                   "%s: not found, or it has no `printed: %s` section; run "
                   "this from the root of the repository\n",
                   part.page, std::string(part.name).c_str());
      return 2;
    }
    page.replace(begin, length, part.print());
    std::ofstream file(part.page);
    file << page;
    file.close();
    if (!file) {
      std::fprintf(stderr, "%s cannot be written\n", part.page);
      return 2;
    }
  }
  return 0;
}

}  // namespace
}  // namespace distdb::sim

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  if (argc == 2 && absl::string_view(argv[1]) == "--update") {
    return distdb::sim::Update();
  }
  return RUN_ALL_TESTS();
}
