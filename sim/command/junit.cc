#include "sim/command/junit.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "sim/command/program.h"
#include "sim/viewer/escape.h"

namespace distdb::sim {
namespace {

std::string XmlText(absl::string_view text) {
  std::string escaped;
  AppendHtmlText(text, escaped);
  return escaped;
}

std::string FailureElement(const Results& results,
                           const std::string& property) {
  std::string text;
  for (const auto& [name, cause] : results.CausesByFrequency()) {
    if (cause.shortest.property != property) continue;
    absl::StrAppend(&text, name, " (seeds: ", cause.seeds, ")\n  ",
                    CommandLine("replay " + cause.shortest.Flags()), "\n");
  }
  const Results::Runs& runs = results.properties.at(property);
  return absl::StrFormat(
      R"(<failure message="violated in %d of %d seeds">%s</failure>)",
      runs.failed, runs.seeds, XmlText(text));
}

}  // namespace

std::string JunitXml(const Results& results, absl::string_view missing) {
  std::string cases;
  int tests = 0;
  const auto add = [&](absl::string_view name, absl::string_view outcome) {
    ++tests;
    absl::StrAppend(&cases, R"(<testcase classname="fuzz" name=")",
                    XmlText(name), "\">", outcome, "</testcase>\n");
  };
  add("CampaignIsComplete",
      missing.empty()
          ? ""
          : absl::StrFormat(R"(<error message="%s"/>)", XmlText(missing)));
  int failures = 0;
  for (const auto& [property, runs] : results.properties) {
    if (runs.failed > 0) ++failures;
    add(property, runs.failed > 0 ? FailureElement(results, property) : "");
  }
  const std::vector<std::string> unchecked = results.UncheckedProperties();
  for (const std::string& property : unchecked) {
    add(property, R"(<skipped message="no run checked it"/>)");
  }
  return absl::StrFormat(R"(<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
<testsuite name="%s" tests="%d" failures="%d" errors="%d" skipped="%d" time="%.3f">
%s</testsuite>
</testsuites>
)",
                         XmlText(results.campaign.Arguments()), tests, failures,
                         missing.empty() ? 0 : 1, unchecked.size(),
                         results.Seconds(), cases);
}

}  // namespace distdb::sim
