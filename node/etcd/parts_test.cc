#include "node/etcd/parts.h"

#include <memory>
#include <random>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "node/etcd/json.h"

namespace distdb {
namespace {

size_t WireBytesOf(const std::vector<etcd::KeyValue>& kvs) {
  size_t bytes = 0;
  for (const etcd::KeyValue& kv : kvs)
    bytes += BytesInRange({kv.key, kv.value, kv.lineage});
  return bytes;
}

etcd::RangeAnswer RandomRange(std::mt19937& random) {
  etcd::RangeAnswer range{.more = random() % 2 == 0,
                          .count = static_cast<int64_t>(random() % 3 * 200)};
  // Their sizes lie on both sides of those at which a length takes another byte.
  for (size_t keys = random() % 4; keys > 0; --keys) {
    range.kvs.push_back(
        {.key = "[key]",
         .value = std::string(random() % 20'000 >> random() % 12, ']'),
         .lineage = {.mod_revision = random()}});
  }
  return range;
}

// One part for each key.
std::vector<service::RangePart> Split(
    const std::vector<etcd::RangeAnswer>& ranges,
    const std::shared_ptr<const service::TxnOutline>& txn) {
  std::vector<service::RangePart> parts;
  for (size_t i = 0; i < ranges.size(); ++i) {
    const auto& [kvs, more, count] = ranges[i];
    service::RangePart part{.answer = {.more = more, .count = count},
                            .bytes_after = WireBytesOf(kvs),
                            .txn = txn,
                            .range = i};
    if (kvs.empty()) parts.push_back(part);
    for (const etcd::KeyValue& kv : kvs) {
      part.answer.kvs = {kv};
      part.bytes_after -= WireBytesOf({kv});
      parts.push_back(part);
      part.is_first = false;
    }
  }
  return parts;
}

template <typename Message>
void ExpectOneMessage(const std::vector<service::RangePart>& parts,
                      service::Response whole) {
  Message expected;
  expected.mutable_header()->set_cluster_id(7);
  expected.mutable_header()->set_revision(300);
  ToMessage(std::move(whole), expected);
  std::string bytes;
  std::string json;
  for (const service::RangePart& part : parts) {
    const SerializedPart serialized = SerializePart(part, expected.header());
    bytes += serialized.bytes;
    EXPECT_EQ(bytes.size() + serialized.bytes_after, expected.ByteSizeLong());
    json += PartToJson(part, expected.header());
  }
  Message parsed;
  ASSERT_TRUE(parsed.ParseFromString(bytes));
  EXPECT_TRUE(parsed.SerializeAsString() == expected.SerializeAsString());
  EXPECT_TRUE(json == ToJson(expected));
}

TEST(PartsTest, ThePartsOfARangeOrATxnAddUpToTheWholeResponse) {
  for (uint32_t seed = 0; seed < 200; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    std::vector<etcd::RangeAnswer> ranges(1 + random() % 4);
    etcd::TxnAnswer answer{.succeeded = random() % 2 == 0};
    service::TxnOutline outline{.succeeded = answer.succeeded};
    for (etcd::RangeAnswer& range : ranges) {
      range = RandomRange(random);
      answer.responses.push_back({300, range});
      outline.ranges.push_back(
          {range.more, range.count, WireBytesOf(range.kvs)});
    }
    ExpectOneMessage<etcdserverpb::RangeResponse>(Split({ranges[0]}, nullptr),
                                                  {.is = ranges[0]});
    ExpectOneMessage<etcdserverpb::TxnResponse>(
        Split(ranges, std::make_shared<service::TxnOutline>(outline)),
        {.is = answer});
  }
}

}  // namespace
}  // namespace distdb
