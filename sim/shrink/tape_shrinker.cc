#include "sim/shrink/tape_shrinker.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "core/base/check.h"
#include "sim/observe/verdict.h"

namespace distdb::sim {
namespace {

RunResult RunAndRecord(Driver* driver, const DriverRunner& simulate,
                       Tape& tape) {
  RunResult run = simulate(driver, &tape);
  std::erase_if(tape, [](const auto& each) { return each.second == 0; });
  return run;
}

}  // namespace

ShrunkTape ShrinkTape(Driver* driver, const DriverRunner& simulate,
                      uint64_t events_max,
                      const std::function<bool(const ShrunkTape&)>& may_go_on) {
  ShrunkTape best;
  best.run = RunAndRecord(driver, simulate, best.tape);
  DISTDB_CHECK(best.run.violation.has_value(), "only a failure is shrunk");
  best.decisions_before = best.tape.size();
  const RunResult first = best.run;
  uint64_t events = 0;
  const auto has_budget = [&] {
    return events < events_max && may_go_on(best);
  };
  const auto drop = [&](auto goes) {
    Tape tape = best.tape;
    if (std::erase_if(tape, goes) == 0) return false;
    TapeDriver replay(&tape);
    RunResult run = simulate(&replay, nullptr);
    ++best.runs;
    events += run.events;
    if (ResultWord(run) != ResultWord(first) || run.events > first.events) {
      return false;
    }
    std::erase_if(tape, [&](const auto& each) {
      return !replay.applied().contains(each.first);
    });
    best.tape = std::move(tape);
    best.run = std::move(run);
    return true;
  };

  while (!best.is_minimal) {
    const size_t before = best.tape.size();
    std::set<Decision> kinds;
    for (const auto& [about, answer] : best.tape) kinds.insert(about.decision);
    for (const Decision kind : kinds) {
      if (!has_budget()) return best;
      drop([&](const auto& each) { return each.first.decision == kind; });
    }
    for (size_t length = best.tape.size(); length > 0; length /= 2) {
      for (size_t begin = 0; begin < best.tape.size();) {
        if (!has_budget()) return best;
        const auto is_in_range = [&, next = size_t{0}](const auto&) mutable {
          ++next;
          return next > begin && next <= begin + length;
        };
        if (!drop(is_in_range)) begin += length;
      }
    }
    best.is_minimal = best.tape.size() == before;
  }
  return best;
}

}  // namespace distdb::sim
