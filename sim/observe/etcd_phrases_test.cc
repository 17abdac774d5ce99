#include "sim/observe/etcd_phrases.h"

#include "core/etcd/apply.h"
#include "gtest/gtest.h"
#include "sim/observe/request_phrases.h"

namespace distdb::sim {
namespace {

TEST(EtcdPhrasesTest, ShowsTheFieldsOfARequest) {
  const etcd::Txn txn{.compares = {{.keys = {"a"},
                                    .target = etcd::Compare::Target::kMod,
                                    .number = 4}},
                      .success = {{etcd::Put{"a", "1", 123}}},
                      .failure = {{etcd::Range{{"a", "b"}, 2}}}};
  EXPECT_EQ(CommandPhrase(Transaction{{}, {etcd::AsOperation(txn)}}),
            "(etcd Txn(if mod(a) = 4 then Put(a = 1, lease=7b) else Range([a, "
            "b), limit=2)))");
}

TEST(EtcdPhrasesTest, SurvivesWhatAByzantineNodeSends) {
  EXPECT_EQ(EtcdRequestPhrase("xyz"), "malformed etcd request of 3 bytes");
  const etcd::Txn txn{
      .compares = {{.keys = {"\n"}, .result = etcd::Compare::Result{9}}}};
  EXPECT_EQ(EtcdRequestPhrase(etcd::Encode(txn)),
            "etcd Txn(if version(\\n) ?9 0)");
}

TEST(EtcdPhrasesTest, TellsAnAnswerFromAValue) {
  EXPECT_EQ(
      EtcdAnswerPhrase(etcd::Encode(etcd::Answer{5, etcd::DeleteAnswer{2}})),
      "revision 5: deleted=2");
  EXPECT_EQ(EtcdAnswerPhrase(std::string("12345678\0", 9)), std::nullopt);
}

}  // namespace

}  // namespace distdb::sim
