// What the simulator checks and what the specification states carry the same
// names. A name that only one side has stands below with the reason; one that
// stands there without need fails, too.

#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "gtest/gtest.h"
#include "sim/observe/verdict.h"

namespace distdb::sim {
namespace {

using Names = std::set<std::string>;
using Reasons = std::map<std::string, std::string>;

const Reasons kOnlyInTheSpecification = {
    {"TypeOK", "the compiler checks types"},
    {"ReadyConsistent",
     "a lemma about votes, which checkers of deliveries do not see; `sim "
     "explore` holds the production Instance to it"},
    {"DecidedStays", "a part of Integrity, as a property of steps"},
    {"AnswerIsTrue", "here it is TrueReplies"},
    {"Answered", "a part of Liveness"},
    {"Expires", "a part of Liveness"},
    {"KnownIsDecided", "here it is DecidedIsDurable"},
    {"MessagesAreBounded", "a part of InitialLogBound"},
    {"NotAhead", "a lemma behind NoEarlyExpiry"},
    {"NotEarly", "here it is NoEarlyExpiry and EtcdLeases"},
    {"TimedIsValid", "a lemma behind Liveness"},
    {"ViewCanBegin", "a lemma behind Liveness"},
    {"KeepsItsVote", "a part of QuorumEvidence"},
    {"OneDiskPerGeneration", "a lemma behind DecidedIsDurable"},
    {"RefinesBracha", "relates two specifications"},
    {"EarlyValidity", "Validity, where ECHOs alone decide"},
    {"EarlyTotality", "Totality, where ECHOs alone decide"},
    {"HandlersAgree", "relates two specifications"},
    {"LargestWins", "a lemma behind Convergence: store.h, invariant 1"},
    {"TimestampsAscend", "a lemma behind LastWriteWins"},
    {"ClockCoversApplied", "a lemma behind LastWriteWins"},
    {"CommittedOnlyGrows", "a part of StateMachineSafety, as one of steps"},
    {"TermsAscend", "a lemma behind ElectionSafety"},
    {"MatchAscends", "a lemma behind CommittedIsDurable"},
    {"ReadsAreFresh", "the part of Linearizability that is about reads"},
    {"AppliedOnce", "the part of Linearizability that is about writes"},
    {"OneLine", "the part of OneLogPerView that is about leaders"},
    {"FindsSafeLog", "a part of Liveness: a new leader can always begin"},
    {"BestIsAll", "a lemma about the choice of a log: core/ordered/choice.h"},
    {"ListsAreDecided", "a lemma behind DecidedFits where members change"},
    {"FurtherStateIsHarmless", "a lemma about the choice of a log"},
    {"AppliedOnlyGrows", "a part of SameState, as a property of steps"},
    {"CanCatchUp", "a part of Totality: others keep what a node lacks"},
    {"CatchUpByAsking", "the same, where snapshots are of other places"},
    {"NoRollback", "a part of NoLoss, as a property of steps"},
    {"StaysSealed", "a lemma behind NoLoss"},
    {"Recoverable", "a lemma behind ChangesEnd"},
    {"Settles", "a part of ChangesEnd"},
    {"Termination", "a part of ChangesEnd"},
    {"SnapshotsFit", "of a rule for disk space that the code does not follow"},
    {"FloorIsKept", "of the same rule"},
    {"NextFits", "of the same rule"},
    {"SpaceIsFreed", "//node/sim checks it"},
};

const Reasons kOnlyInTheCode = {
    {"NoFalseConviction", "the specification has no evidence"},
    {"LastWriteWins",
     "there it is TimestampsAscend and ClockCoversApplied, as times never end"},
    {"SnapshotOfOneIndex", "the specification has no values"},
    {"LogTime", "the specification has no clocks"},
    {"EtcdLinearizable", "the specification has no clients"},
    {"EtcdWatches", "the specification has no clients"},
    {"EtcdLeases", "the specification has no clients"},
    {"EtcdPermissions", "the specification has no clients"},
    {"EtcdProgress", "the specification has no clients"},
    {"NoEarlyExpiry", "there it is NotEarly"},
    {"FetchBound", "the specification has no fetches"},
    {"InitialLogBound", "the specification has no window"},
    {"FreshReads", "there it is ReadsAreFresh"},
    {"QuorumEvidence", "there it is the guards of the actions"},
    {"PeerBudgets", "the specification has no time and no sizes"},
    {"EpochGuards", "there it is the guards of the actions"},
    {"AuthenticProofs", "there it is Lies and SafeLogs"},
    {"WithinQuota", "the specification has no values"},
    {"TrueHistory", "the specification has no values"},
    {"OneListPerNumber", "there it is ListsAreDecided, and LeaderCompleteness"},
    {"ChangesEnd", "only for epochs: there it is Settles and Termination"},
    {"OneLogPerView", "there it is OneLine, and a guard of Accept"},
    {"DecidedIsDurable", "there a vote is durable as it is cast"},
    {"LockStands", "there it is the guard of an action"},
    {"AcceptedIsTold", "there a node shows its votes by construction"},
    {"SafeIsTrue", "there it is SafeLogs, and BeginsWithDecided holds it"},
    {"TrueReplies", "the specification has no clients"},
    {"NodeLinearizability", "the specification has no clients"},
    {"Linearizability", "the specification has no clients"},
    {"WindowRespected",
     "the specification has one instance; traces are held to it"},
    {"Crash", "only a program crashes"},
    {"Hang", "only a program hangs"},
    {"Nondeterminism", "only a program has a hash to compare"},
    {"Recovery", "no module has both the store and the votes"},
};

// The names after INVARIANTS and PROPERTIES. An invariant `XAtRest` is property
// X, seen in states where nothing correct can move any more.
Names NamesInTheSpecification() {
  Names names;
  for (const auto& entry :
       std::filesystem::recursive_directory_iterator("spec/models")) {
    if (entry.path().extension() != ".cfg") continue;
    std::ifstream file(entry.path());
    for (std::string line; std::getline(file, line);) {
      const std::vector<std::string> words =
          absl::StrSplit(line, ' ', absl::SkipEmpty());
      if (words.empty() ||
          (words[0] != "INVARIANTS" && words[0] != "PROPERTIES")) {
        continue;
      }
      for (size_t i = 1; i < words.size(); ++i) {
        names.insert(std::string(absl::StripSuffix(words[i], "AtRest")));
      }
    }
  }
  return names;
}

Names NamesInTheCode() {
  Names names;
  for (const Property property : kAllProperties) {
    names.insert(std::string(PropertyName(property)));
  }
  return names;
}

Names KeysOf(const Reasons& reasons) {
  Names names;
  for (const auto& [name, reason] : reasons) names.insert(name);
  return names;
}

Names Minus(const Names& names, const Names& others) {
  Names rest;
  for (const std::string& name : names) {
    if (others.count(name) == 0) rest.insert(name);
  }
  return rest;
}

TEST(WordsTest, ConfigurationsStateProperties) {
  EXPECT_GE(NamesInTheSpecification().size(), 5u);
}

TEST(WordsTest, WhatTheSpecificationStatesTheSimulatorChecks) {
  EXPECT_EQ(Minus(NamesInTheSpecification(), NamesInTheCode()),
            KeysOf(kOnlyInTheSpecification));
}

TEST(WordsTest, WhatTheSimulatorChecksTheSpecificationStates) {
  EXPECT_EQ(Minus(NamesInTheCode(), NamesInTheSpecification()),
            KeysOf(kOnlyInTheCode));
}

}  // namespace
}  // namespace distdb::sim
