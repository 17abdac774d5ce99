#include "core/ordered/proofs.h"

#include <string>
#include <utility>

#include "core/protocol/digest_signer.h"
#include "core/testing/cluster.h"
#include "gtest/gtest.h"

namespace distdb::ordered {
namespace {

constexpr Epoch kEpoch(1);

class ProofsTest : public ::testing::Test {
 protected:
  Notary NotaryOf(int node) {
    return {signers_[node], digester_, kEpoch, Quorums(4)};
  }
  Digest Named(const std::string& name) const {
    return digester_.Compute({}, name);
  }

  // Of a node that has accepted two entries in view 1, which node 1 leads.
  Statement TwoEntries() {
    Statement statement;
    Digest last;
    for (const std::string name : {"first", "second"}) {
      statement.contents.push_back(Named(name));
      last = Extend(digester_, last, Named(name));
    }
    statement.order.place = {2, last};
    statement.order.signature =
        NotaryOf(1).Sign(Purpose::kOrder, 1, statement.order.place);
    return statement;
  }

  const distdb::testing::TestDigester digester_{};
  const DigestSigner signers_[4] = {{&digester_, NodeId(0)},
                                    {&digester_, NodeId(1)},
                                    {&digester_, NodeId(2)},
                                    {&digester_, NodeId(3)}};
};

TEST_F(ProofsTest, AStatementShowsWhatItsNodeHasAccepted) {
  const std::string bytes = WriteStatement(NotaryOf(0), 2, TwoEntries());
  const std::optional<Witness> witness =
      ReadStatement(NotaryOf(3), NodeId(0), 2, bytes);
  ASSERT_TRUE(witness.has_value());
  EXPECT_EQ(witness->view, 1u);
  EXPECT_EQ(witness->last(), 2u);
  EXPECT_EQ(witness->LastPlace(), witness->ordered);
}

// A liar that has led can sign any log for itself.
TEST_F(ProofsTest, TheLongestStatementsOfAllNodesFitIntoOneFrame) {
  for (const int nodes : {4, 10, 13, kNodesMax}) {
    Notary notary = NotaryOf(1);
    notary.quorums = Quorums(nodes);
    const auto write = [&](size_t entries) {
      Statement statement;
      statement.contents.assign(entries, Named("entry"));
      Place& last = statement.order.place;
      for (const Digest& content : statement.contents) {
        last = {last.index + 1, Extend(digester_, last.digest, content)};
      }
      statement.order.signature = notary.Sign(Purpose::kOrder, 1, last);
      statement.begun.safes.resize(static_cast<size_t>(nodes));
      return WriteStatement(notary, 2, statement);
    };
    const size_t most = ContentsMax(notary.quorums);
    EXPECT_TRUE(ReadStatement(notary, NodeId(1), 2, write(most)).has_value());
    EXPECT_FALSE(
        ReadStatement(notary, NodeId(1), 2, write(most + 1)).has_value());
    EXPECT_LT(write(most).size() * static_cast<size_t>(nodes), 8'000'000u);
  }
}

TEST_F(ProofsTest, ItIsWorthNothingElsewhere) {
  const std::string bytes = WriteStatement(NotaryOf(0), 2, TwoEntries());
  EXPECT_FALSE(ReadStatement(NotaryOf(3), NodeId(2), 2, bytes).has_value());
  EXPECT_FALSE(ReadStatement(NotaryOf(3), NodeId(0), 3, bytes).has_value());
}

TEST_F(ProofsTest, NobodyChangesAByteOfIt) {
  const std::string bytes = WriteStatement(NotaryOf(0), 2, TwoEntries());
  for (size_t i = 0; i < bytes.size(); ++i) {
    std::string changed = bytes;
    changed[i] ^= 1;
    EXPECT_FALSE(ReadStatement(NotaryOf(3), NodeId(0), 2, changed).has_value())
        << i;
    EXPECT_FALSE(ReadStatement(NotaryOf(3), NodeId(0), 2, bytes.substr(0, i))
                     .has_value())
        << i;
  }
}

TEST_F(ProofsTest, ALiarCannotShowWhatTheLeaderHasNotSigned) {
  Statement statement = TwoEntries();
  statement.contents[0] = Named("another");
  const std::string bytes = WriteStatement(NotaryOf(0), 2, statement);
  EXPECT_FALSE(ReadStatement(NotaryOf(3), NodeId(0), 2, bytes).has_value());
}

// A liar signs what it likes, and as the leader of view 1 also its log.
TEST_F(ProofsTest, NoPlaceThatALiarNamesLeadsOutOfItsStatement) {
  for (const Index base :
       {~Index{0}, ~Index{0} - 1, ~Index{0} - 2, Index{1} << 63}) {
    Statement statement = TwoEntries();
    statement.base.index = base;
    statement.order.place.index = base + 2;
    statement.order.signature =
        NotaryOf(1).Sign(Purpose::kOrder, 1, statement.order.place);
    const std::string bytes = WriteStatement(NotaryOf(1), 2, statement);
    EXPECT_FALSE(ReadStatement(NotaryOf(3), NodeId(1), 2, bytes).has_value())
        << base;
  }
}

TEST_F(ProofsTest, AViewBeginsOnceTwoOfFourVouchForItsLog) {
  Beginning begun{.view = 2, .place = {1, Named("log")}, .safes = {}};
  const auto vouch = [&](int node) {
    begun.safes.emplace_back(
        NodeId(node), NotaryOf(node).Sign(Purpose::kSafe, 2, begun.place));
  };
  vouch(0);
  EXPECT_FALSE(begun.IsProven(NotaryOf(3)));
  vouch(0);  // Again.
  EXPECT_FALSE(begun.IsProven(NotaryOf(3)));
  begun.safes.pop_back();
  vouch(2);
  EXPECT_TRUE(begun.IsProven(NotaryOf(3)));
  begun.view = 3;
  EXPECT_FALSE(begun.IsProven(NotaryOf(3)));
}

TEST_F(ProofsTest, AStatementExtendsTheInitialLogOfAnEarlierView) {
  const auto is_valid = [&](View begun, const Place& initial) {
    Statement statement = TwoEntries();
    statement.begun = {.view = begun, .place = initial};
    for (const int node : {0, 2}) {
      statement.begun.safes.emplace_back(
          NodeId(node), NotaryOf(node).Sign(Purpose::kSafe, begun, initial));
    }
    statement.order.signature =
        NotaryOf(static_cast<int>(begun % 4))
            .Sign(Purpose::kOrder, begun, statement.order.place);
    const std::string bytes = WriteStatement(NotaryOf(0), 3, statement);
    return std::pair(
        statement.begun.IsProven(NotaryOf(3)),
        ReadStatement(NotaryOf(3), NodeId(0), 3, bytes).has_value());
  };
  EXPECT_EQ(is_valid(2, {}), std::pair(true, true));
  EXPECT_EQ(is_valid(2, {1, Named("another")}), std::pair(true, false));
  EXPECT_EQ(is_valid(3, {}), std::pair(true, false));
  EXPECT_EQ(is_valid(0, {}), std::pair(false, false));
  EXPECT_EQ(is_valid(FirstViewOf(1), {}), std::pair(false, false));
}

TEST_F(ProofsTest, AnOpeningHasAnExactSize) {
  const std::string body = WriteOpening(1, 7, /*has_new_disk=*/true) + "x";
  for (size_t size = 0; size <= body.size(); ++size)
    EXPECT_EQ(IsOpeningOf(7, 0, body.substr(0, size)), size == 8 || size == 9);
}

}  // namespace
}  // namespace distdb::ordered
