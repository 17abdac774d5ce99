#include "sim/checkers/model_linearizability.h"

#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/mix.h"
#include "gtest/gtest.h"

namespace distdb::sim {
namespace {

// A lock: "take ME" is answered "yes" or with its owner, and "free ME" with "yes".
constexpr ClientModel kLock = {
    .draw = [](uint64_t, uint64_t) { return std::string("take a"); },
    .answers =
        [](std::string& owner, absl::string_view request,
           const std::string* answer) {
          const absl::string_view me = request.substr(5);
          const bool takes = absl::StartsWith(request, "take");
          const bool may = takes ? owner.empty() : owner == me;
          const std::string right = may ? "yes" : owner.empty() ? "no" : owner;
          if (may) owner = takes ? std::string(me) : "";
          return answer == nullptr || *answer == right;
        },
};

class ModelLinearizabilityTest : public ::testing::Test {
 protected:
  // Both are of node 0 unless `node` says otherwise.
  void Ask(uint64_t request, std::string words, uint32_t node = 0) {
    checker_.OnStep(Time(1), NodeId(node),
                    Request{ClientId(1), RequestId(request), Call{words}}, {});
  }
  void Hear(uint64_t request, std::string words, uint32_t node = 0) {
    Reply reply{.client = ClientId(1), .request = RequestId(request)};
    reply.words = std::move(words);
    checker_.OnReply(Time(1), NodeId(node), reply);
  }
  void Hear(uint64_t request, absl::Status status) {
    Reply reply{.client = ClientId(1), .request = RequestId(request)};
    reply.status = std::move(status);
    checker_.OnReply(Time(1), NodeId(0), reply);
  }
  // What is wrong; empty: nothing.
  std::string Verdict() {
    checker_.Finish(Time(2));
    const std::optional<Violation>& violation = verdict_.violation();
    return violation.has_value() ? violation->what : "";
  }

  sim::Verdict verdict_;
  // Node 2 is an amnesiac.
  ModelLinearizability checker_{
      {.nodes = 3, .correct = NodeSet::FirstN(2), .honest = NodeSet::FirstN(2)},
      &verdict_,
      &kLock};
};

TEST_F(ModelLinearizabilityTest, OneTakesTheLockAfterTheOther) {
  Ask(1, "take a");
  Ask(2, "take b");
  Hear(2, "yes");
  Hear(1, "b");
  Ask(3, "free b");
  Hear(3, "yes");
  Ask(4, "take a");
  Hear(4, "yes");
  EXPECT_EQ(Verdict(), "");
}

TEST_F(ModelLinearizabilityTest, AVerdictNamesTheTwoOwnersAndNothingElse) {
  uint64_t request = 0;
  for (const auto& [words, answer] : {std::pair{"free c", "no"},
                                      {"free d", "no"},
                                      {"take a", "yes"},
                                      {"take b", "yes"},
                                      {"free b", "yes"}}) {
    Ask(++request, words);
    Hear(request, answer);
  }
  EXPECT_EQ(Verdict(),
            "no order of the operations explains their results\n"
            "  p0 [0.000 ms, 0.000 ms] \"take a\" was answered \"yes\"\n"
            "  p0 [0.000 ms, 0.000 ms] \"take b\" was answered \"yes\"");
}

TEST_F(ModelLinearizabilityTest, WhatWasNeverAnsweredMayHaveHappened) {
  Ask(1, "take a");
  Hear(1, absl::DeadlineExceededError(""));
  Ask(2, "take b", 1);
  checker_.OnCrash(Time(1), NodeId(1), Token(0));
  Ask(3, "take c");
  Hear(3, "a");
  Ask(4, "free a");
  Hear(4, "yes");
  Ask(5, "take c");
  Hear(5, "b");
  EXPECT_EQ(Verdict(), "");
}

TEST_F(ModelLinearizabilityTest, ItMayAsWellNotHaveHappened) {
  Ask(1, "take a");
  Hear(1, absl::DeadlineExceededError(""));
  Ask(2, "take b");
  Hear(2, "yes");
  EXPECT_EQ(Verdict(), "");
}

TEST_F(ModelLinearizabilityTest, WhatWasRefusedDidNotHappen) {
  Ask(1, "take a");
  Hear(1, absl::UnavailableError(""));
  Ask(2, "take b");
  Hear(2, "a");
  EXPECT_NE(Verdict(), "");
}

TEST_F(ModelLinearizabilityTest, WhatAnAmnesiacAnswersIsNotBelieved) {
  Ask(1, "take a");
  Hear(1, "yes");
  Ask(1, "take b", 2);
  Hear(1, "yes", 2);
  EXPECT_EQ(Verdict(), "");
}

// Ten times what a run usually asks takes milliseconds, also where some of it was never
// answered.
TEST_F(ModelLinearizabilityTest, ThousandsOfRequestsAreNoTrouble) {
  constexpr uint64_t kRequests = 5'000;
  constexpr uint64_t kAtOnce = 8;
  std::string owner;
  for (uint64_t first = 1; first < kRequests; first += kAtOnce) {
    std::string answers[kAtOnce];
    for (uint64_t i = 0; i < kAtOnce; ++i) {
      const uint64_t random = Mix64(first + i);
      const std::string me = absl::StrCat(random % 5);
      const bool takes = random / 5 % 2 == 0;
      Ask(first + i, absl::StrCat(takes ? "take " : "free ", me));
      const bool may = takes ? owner.empty() : owner == me;
      answers[i] = may ? "yes" : owner.empty() ? "no" : owner;
      if (may) owner = takes ? me : "";
    }
    for (uint64_t i = kAtOnce; i-- > 0;) {
      if ((first + i) % 500 != 0) Hear(first + i, answers[i]);
    }
  }
  EXPECT_EQ(Verdict(), "");
}

// Keeps the order of all that it was told.
constexpr ClientModel kList = {
    .draw = [](uint64_t, uint64_t) { return std::string("a"); },
    .answers =
        [](std::string& list, absl::string_view request,
           const std::string* answer) {
          absl::StrAppend(&list, request, " ");
          return answer == nullptr || *answer == "ok";
        },
};

TEST_F(ModelLinearizabilityTest, ASearchThatTakesTooLongSaysSo) {
  for (const int requests : {3, 12}) {
    sim::Verdict verdict;
    ModelLinearizability checker({.nodes = 1,
                                  .correct = NodeSet::FirstN(1),
                                  .honest = NodeSet::FirstN(1)},
                                 &verdict, &kList);
    for (int i = 0; i < requests; ++i) {
      checker.OnStep(Time(1), NodeId(0),
                     Request{ClientId(1), RequestId(i), Call{absl::StrCat(i)}},
                     {});
    }
    for (int i = 0; i < requests; ++i) {
      Reply reply{.client = ClientId(1), .request = RequestId(i)};
      reply.words = i + 1 < requests ? "ok" : "wrong";
      checker.OnReply(Time(1), NodeId(0), reply);
    }
    checker.Finish(Time(2));
    EXPECT_EQ(verdict.violation().has_value(), requests == 3);
    EXPECT_EQ(verdict.gave_up(), requests > 3);
  }
}

}  // namespace
}  // namespace distdb::sim
