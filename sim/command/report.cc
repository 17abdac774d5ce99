#include "sim/command/report.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "sim/campaign/tier.h"
#include "sim/command/program.h"
#include "sim/viewer/escape.h"
#include "sim/viewer/frame.h"

namespace distdb::sim {
namespace {

double Percent(uint64_t part, uint64_t whole) {
  return whole == 0
             ? 0
             : 100.0 * static_cast<double>(part) / static_cast<double>(whole);
}

// "1 234 567".
std::string Grouped(uint64_t number) {
  std::string digits = absl::StrCat(number);
  for (size_t at = digits.size(); at > 3;) {
    at -= 3;
    digits.insert(at, "\u202f");
  }
  return digits;
}

class Page {
 public:
  Page(const Results& report, absl::string_view missing)
      : report_(report), missing_(missing) {}

  std::string Html() {
    Raw("<div class=\"report\">\n");
    Head();
    Causes();
    Failures();
    Properties();
    Groups();
    Faults();
    Raw("</div>\n");
    return html_;
  }

 private:
  void Raw(absl::string_view html) { absl::StrAppend(&html_, html); }
  void Text(absl::string_view text) { AppendHtmlText(text, html_); }
  void Element(absl::string_view tag, absl::string_view text) {
    absl::StrAppend(&html_, "<", tag, ">");
    Text(text);
    absl::StrAppend(&html_, "</", tag.substr(0, tag.find(' ')), ">");
  }
  void Number(absl::string_view text) { Element("td class=\"number\"", text); }
  void Command(absl::string_view command) {
    Raw("<br>");
    Element("code", command);
  }

  void Figure(absl::string_view name, absl::string_view value) {
    Raw("<li>");
    Element("b", value);
    Text(name);
    Raw("</li>\n");
  }

  void Head() {
    Raw("<h1>fuzz</h1>\n");
    const bool held = report_.total.failed == 0 && missing_.empty();
    Raw(held ? "<p id=\"verdict\" class=\"held\">✓ "
             : "<p id=\"verdict\" class=\"violated\">✗ ");
    Text(held ? "all seeds passed"
         : report_.total.failed == 0
             ? "incomplete"
             : absl::StrCat(Grouped(report_.total.failed), " of ",
                            Grouped(report_.total.seeds), " seeds failed"));
    Raw("</p>\n<p><code>");
    Campaign campaign = report_.campaign;
    if (campaign.seeds == 0) campaign.seeds = report_.total.seeds;
    Text(CommandLine(campaign.Arguments()));
    if (campaign.shards > 1 && report_.shards.size() == 1) {
      Text(absl::StrCat(" --shard=", report_.shards.begin()->first, "/",
                        campaign.shards));
    }
    Raw("</code>");
    if (!missing_.empty()) Text(absl::StrCat(" Incomplete: ", missing_, "."));
    if (missing_.empty() && report_.shards.size() == campaign.shards &&
        report_.total.seeds < campaign.seeds) {
      Text(" The time limit was reached before all seeds had run.");
    }
    Raw("</p>\n<ul class=\"figures\" id=\"figures\">\n");
    Figure("seeds", Grouped(report_.total.seeds));
    Figure("failed", Grouped(report_.total.failed));
    Figure("with Liveness waived for a write", Grouped(report_.excused));
    Figure("events", Grouped(report_.total.events));
    Figure("seeds per second", Grouped(report_.PerSecond(report_.total.seeds)));
    Figure("events per second",
           Grouped(report_.PerSecond(report_.total.events)));
    uint64_t jobs = 0;
    for (const auto& [index, shard] : report_.shards) jobs += shard.jobs;
    Figure(absl::StrCat("seconds, in ", jobs, jobs == 1 ? " job" : " jobs"),
           absl::StrFormat("%.1f", report_.Seconds()));
    Raw("</ul>\n");
  }

  void Causes() {
    const auto causes = report_.CausesByFrequency();
    if (causes.empty()) return;
    Raw("<h2>Causes</h2>\n"
        "<div class=\"scroll\"><table class=\"sheet\" id=\"causes\">\n"
        "<tr><th class=\"number\">seeds</th><th>cause, and its "
        "shortest run</th></tr>\n");
    for (const auto& [name, cause] : causes) {
      Raw("<tr>");
      Number(Grouped(cause.seeds));
      Raw("<td>");
      Text(name);
      Command(CommandLine("shrink " + cause.shortest.Flags()));
      Raw("</td></tr>\n");
    }
    Raw("</table></div>\n");
  }

  void Failures() {
    if (report_.failures.empty()) return;
    Raw("<h2>Failures</h2>\n"
        "<div class=\"scroll\"><table class=\"sheet\" id=\"failures\">\n"
        "<tr><th>seed</th><th>property</th><th>commands to replay, view and "
        "shrink it</th></tr>\n");
    for (const auto& [seed, failure] : report_.failures) {
      const std::string flags = failure.Flags();
      Raw("<tr>");
      Number(absl::StrCat(seed));
      Element("td", failure.property);
      Raw("<td>");
      Element("code", CommandLine(absl::StrCat("replay ", flags)));
      Command(CommandLine(
          absl::StrCat("replay ", flags, " --html=seed-", seed, ".html")));
      Command(CommandLine(absl::StrCat("shrink ", flags)));
      Raw("</td></tr>\n");
    }
    Raw("</table></div>\n");
    if (report_.total.failed > report_.failures.size()) {
      Element("p", absl::StrCat(
                       "… and ",
                       Grouped(report_.total.failed - report_.failures.size()),
                       " more, with higher seeds."));
    }
  }

  void Properties() {
    Raw("<h2>Properties</h2>\n"
        "<table class=\"sheet\" id=\"properties\">\n"
        "<tr><th>property</th><th class=\"number\">seeds that violated it "
        "first</th><th class=\"number\">seeds that checked "
        "it</th><th></th></tr>\n");
    for (const auto& [property, runs] : report_.properties) {
      Raw("<tr>");
      Element("td", property);
      Number(Grouped(runs.failed));
      Number(Grouped(runs.seeds));
      Raw(runs.failed == 0 ? "<td class=\"faint\">no violation</td></tr>\n"
                           : "<td class=\"violated\">✗ violated</td></tr>\n");
    }
    Raw("</table>\n");
    Element("p", absl::StrCat(
                     "Not checked: ",
                     absl::StrJoin(report_.UncheckedProperties(), ", "), "."));
  }

  void GroupRow(absl::string_view name, const Results::Runs& group) {
    Raw("<tr>");
    Element("td", name);
    Number(Grouped(group.seeds));
    Number(Grouped(group.failed));
    Number(absl::StrFormat("%.2f%%", Percent(group.failed, group.seeds)));
    Number(Grouped(group.events));
    Number(Grouped(group.events / std::max<uint64_t>(group.seeds, 1)));
    Raw("</tr>\n");
  }

  void Groups() {
    static constexpr absl::string_view kHead =
        "<th class=\"number\">seeds</th><th class=\"number\">failed</th>"
        "<th class=\"number\">failure rate</th><th class=\"number\">events</th>"
        "<th class=\"number\">events per seed</th></tr>\n";
    Raw("<h2>Modes</h2>\n<table class=\"sheet\" id=\"modes\">\n"
        "<tr><th>mode</th>");
    Raw(kHead);
    for (const auto& [mode, group] : report_.modes) {
      GroupRow(mode, group);
    }
    Raw("</table>\n<h2>Clusters</h2>\n<table class=\"sheet\" id=\"sizes\">\n"
        "<tr><th>nodes</th>");
    Raw(kHead);
    for (const auto& [nodes, group] : report_.sizes) {
      GroupRow(absl::StrCat(nodes), group);
    }
    Raw("</table>\n");
  }

  void Faults() {
    Raw("<h2>Faults</h2>\n"
        "<p class=\"faint\">A bar is the share of the seeds in which the fault "
        "was injected.</p>\n"
        "<table class=\"sheet\" id=\"faults\">\n"
        "<tr><th>fault</th><th class=\"number\">injected</th>"
        "<th class=\"number\">in % of seeds</th><th></th></tr>\n");
    for (const absl::string_view name : report_.RelevantFaults()) {
      const Results::Strikes strikes = report_.StrikesOf(name);
      const double share = report_.PercentOfSeeds(strikes.seeds);
      Raw("<tr>");
      Element("td", name);
      Number(Grouped(strikes.count));
      Number(absl::StrFormat("%.1f", share));
      absl::StrAppendFormat(
          &html_,
          "<td class=\"bars\"><span class=\"bar%s\" style=\"width:%.1f%%\">"
          "</span></td></tr>\n",
          share == 0 ? " none" : "", share);
    }
    Raw("</table>\n");
  }

  const Results& report_;
  const absl::string_view missing_;
  std::string html_;
};

}  // namespace

std::string ReportPage(const Results& report, absl::string_view missing) {
  return Frame({.title = "fuzz", .body = Page(report, missing).Html()});
}

}  // namespace distdb::sim
