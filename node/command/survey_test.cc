#include "node/command/survey.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/protocol/fault.h"
#include "net/codec/json.h"
#include "node/status/status_text.h"

namespace distdb {
namespace {

// Four healthy voters and two endpoints.
class SurveyTest : public ::testing::Test {
 protected:
  SurveyTest() {
    for (const NodeId node : survey_.asked)
      survey_.answers[node].status = "all is well\nhealthy: yes\n";
  }

  void Accuse(NodeId accuser, NodeId accused) {
    survey_.answers[accuser].status = absl::StrCat(
        "trouble\nhealthy: no\nproven_faulty: node ", accused.value() + 1, "\n",
        FaultField(accused, FaultKind::kForgedWrite), ": 1\n");
  }

  Survey survey_{.dir = "cluster",
                 .asked = NodeSet::FirstN(6),
                 .voters = NodeSet::FirstN(4),
                 .liars = 1,
                 .tolerated = 1};
};

TEST_F(SurveyTest, AVerdictTakesMoreVotersThanMayLie) {
  const Survey before = survey_;
  for (uint32_t bits = 0; bits < 1u << 6; bits += 2) {
    survey_ = before;
    for (const NodeId accuser : NodeSet(bits)) Accuse(accuser, NodeId(0));
    const bool is_guilty = (NodeSet(bits) & survey_.voters).size() > 1;
    const std::string status = survey_.Status();
    SCOPED_TRACE(status);
    EXPECT_EQ(survey_.Faulty().Contains(NodeId(0)), is_guilty);
    EXPECT_EQ(survey_.IsHealthy(), !is_guilty);
    EXPECT_EQ(status.contains("\nproven_faulty: node 1\n"), is_guilty);
    EXPECT_EQ(status.contains("members replace 1 --dir=cluster"), is_guilty);
    EXPECT_EQ(status.contains("\naccusation_node_1: "), bits != 0);
    EXPECT_TRUE(!is_guilty || survey_.Speaker() != NodeId(0));
  }
}

TEST_F(SurveyTest, WhatOneVoterSaysNeverLooksLikeAVerdict) {
  for (const std::string lie :
       {"replace node 3\nhealthy: no\n",
        "replace node 3\nhealthy: no\nkeys_corrected: 1\n",
        "all is well\nhealthy: yes\n\rremedy_node_3: x\n\033[2J\n"}) {
    survey_.answers[NodeId(0)].status = lie;
    const std::string status = survey_.Status();
    EXPECT_THAT(status, ::testing::StartsWith("all is well"));
    EXPECT_EQ(status.find_first_of("\r\033"), std::string::npos);
  }
  survey_.answers = {{NodeId(0), {"replace node 3\nhealthy: no\n"}}};
  EXPECT_THAT(survey_.Status(),
              ::testing::StartsWith("unconfirmed, node 1 says: "));
}

TEST_F(SurveyTest, NoLineThatOneVoterAddsIsShown) {
  const std::string honest = survey_.Status();
  for (const std::string line :
       {"healthy", "summary", "proven_faulty : node 3", " remedy_node_3: x",
        "faults_proven: replace node 3", "grant_a: replace node 3"}) {
    for (const NodeId liar : survey_.asked) {
      Survey survey = survey_;
      survey.answers[liar].status += line + "\n";
      EXPECT_EQ(survey.Status(), honest);
    }
  }
}

TEST_F(SurveyTest, ALoneAnswerHasEachKnownFieldOnce) {
  survey_.answers = {
      {NodeId(0), {"up\nkeys: 1\nhealthy\nsummary\nkeys: 2\nmembers: 3\n"}}};
  EXPECT_THAT(survey_.Status(),
              ::testing::EndsWith("no_answer: nodes 2,3,4,5,6\nkeys: 1\n"));
}

TEST_F(SurveyTest, JsonOmitsWhomTheSpeakerCallsFaulty) {
  for (const std::string spelling :
       {R"("faulty":true)", R"("faulty" : true)", R"("f\u0061ulty":true)"}) {
    EXPECT_THAT(
        survey_.StatusAsJson("[{" + spelling +
                             R"(,"node":3,"a":0.5,"b":null}])"),
        ::testing::EndsWith(R"("members":[{"node":3,"a":0.5,"b":null}]})"
                            "\n"));
  }
  for (const std::string value : {"1", "[]", "{}", "\"yes\""}) {
    EXPECT_THAT(survey_.StatusAsJson(R"([{"faulty":)" + value + "}]"),
                ::testing::HasSubstr(R"("members":[]})"));
  }
  for (const std::string malformed : {"{", "7", "[7]", R"([{"node":"x"}])"})
    EXPECT_TRUE(IsJson(survey_.StatusAsJson(malformed))) << malformed;
}

TEST_F(SurveyTest, OneAccuserSufficesWithAProof) {
  Accuse(NodeId(2), NodeId(0));
  survey_.proven = NodeSet::Of(NodeId(0));
  EXPECT_FALSE(survey_.IsHealthy());
  EXPECT_THAT(survey_.Status(),
              ::testing::HasSubstr("proven to have equivocated"));
}

TEST_F(SurveyTest, OneVoterCannotVouchForTheCluster) {
  for (const uint32_t silent : {1, 2}) survey_.answers.erase(NodeId(silent));
  EXPECT_TRUE(survey_.IsHealthy());
  survey_.answers.erase(NodeId(3));
  EXPECT_FALSE(survey_.IsHealthy());
  EXPECT_THAT(survey_.Status(), ::testing::HasSubstr("no_answer: nodes 2,3,4"));
}

}  // namespace
}  // namespace distdb
