#include "node/etcd/parts.h"

#include <memory>
#include <random>
#include <string>
#include <utility>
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

// A tree of answers, of which about half are deferred.
etcd::TxnAnswer RandomTxn(std::mt19937& random, int levels) {
  etcd::TxnAnswer txn{.succeeded = random() % 2 == 0};
  for (size_t count = 1 + random() % 4; count > 0; --count) {
    etcd::OperationAnswer& each = txn.responses.emplace_back();
    each.revision = 299 + random() % 2;
    etcd::RangeAnswer range = RandomRange(random);
    range.is_deferred = !range.kvs.empty() && random() % 2 == 0;
    switch (random() % (levels > 0 ? 4 : 3)) {
      case 0:
        each.is =
            etcd::PutAnswer{etcd::KeyValue{.key = "put"}, range.is_deferred};
        break;
      case 1:
        each.is = etcd::DeleteAnswer{range.count, range.kvs, range.is_deferred};
        break;
      case 2:
        each.is = range;
        break;
      default:
        each.is = RandomTxn(random, levels - 1);
    }
  }
  return txn;
}

// One part for each key.
void Split(const etcd::RangeAnswer& range, service::RangePart part,
           std::vector<service::RangePart>& parts) {
  part.answer = {.more = range.more, .count = range.count};
  part.bytes_after = WireBytesOf(range.kvs);
  if (range.kvs.empty()) parts.push_back(part);
  for (const etcd::KeyValue& kv : range.kvs) {
    part.answer.kvs = {kv};
    part.bytes_after -= WireBytesOf({kv});
    parts.push_back(part);
    part.is_first = false;
  }
}

std::vector<etcd::KeyValue> TakeKeysOf(auto& answer) {
  return std::exchange(KeysOf(answer), {});
}
std::vector<etcd::KeyValue> TakeKeysOf(etcd::PutAnswer& put) {
  return {*std::exchange(put.previous, std::nullopt)};
}

std::vector<service::RangePart> SplitDeferred(decltype(etcd::Answer::is) is) {
  const auto outline = std::make_shared<service::Outline>();
  outline->is = std::move(is);
  std::vector<service::RangePart> parts;
  etcd::ForEachDeferred(outline->is, [&](auto& each) {
    const etcd::RangeAnswer keys{.kvs = TakeKeysOf(each)};
    Split(keys, {.outline = outline, .range = outline->bytes.size()}, parts);
    outline->bytes.push_back(WireBytesOf(keys.kvs));
  });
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
  }
  if (parts[0].outline != nullptr) parts[0].outline->encoded.clear();
  for (const service::RangePart& part : parts)
    json += PartToJson(part, expected.header());
  Message parsed;
  ASSERT_TRUE(parsed.ParseFromString(bytes));
  EXPECT_TRUE(parsed.SerializeAsString() == expected.SerializeAsString());
  EXPECT_TRUE(json == ToJson(expected));
}

TEST(PartsTest, ThePartsOfARangeADeleteOrATxnAddUpToTheWholeResponse) {
  for (uint32_t seed = 0; seed < 200; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    const etcd::RangeAnswer range = RandomRange(random);
    std::vector<service::RangePart> parts;
    Split(range, {}, parts);
    ExpectOneMessage<etcdserverpb::RangeResponse>(parts, {.is = range});
    if (range.kvs.empty()) continue;

    const etcd::DeleteAnswer deletion{9, range.kvs, /*is_deferred=*/true};
    ExpectOneMessage<etcdserverpb::DeleteRangeResponse>(SplitDeferred(deletion),
                                                        {.is = deletion});
    etcd::TxnAnswer txn = RandomTxn(random, /*levels=*/2);
    txn.responses.insert(txn.responses.begin() + seed % 2, {300, deletion});
    ExpectOneMessage<etcdserverpb::TxnResponse>(SplitDeferred(txn),
                                                {.is = txn});
  }
}

TEST(PartsTest, ThePartsOfAWatchResponseAddUpToTheWhole) {
  std::mt19937 random;
  service::WatchUpdate update{.id = 3};
  std::vector<size_t> sizes;
  while (sizes.size() < 200) {
    for (const etcd::KeyValue& kv : RandomRange(random).kvs) {
      service::EventView view{random() % 2 == 0,
                              {kv.key, kv.value, kv.lineage}};
      update.events.push_back({view.deletes, kv});
      if (random() % 2 == 0) {
        view.previous = view.kv;
        update.events.back().previous = kv;
      }
      sizes.push_back(BytesInWatch(view));
    }
  }
  etcdserverpb::WatchResponse whole;
  whole.mutable_header()->set_revision(9);
  WatchPart part{whole};
  ToMessage({.is = update}, whole);
  for (const size_t size : sizes) part.bytes_after += size;
  std::string bytes;
  std::string json;
  for (size_t i = 0; i < sizes.size(); ++i) {
    part.message.clear_events();
    ToMessage(
        {.is = service::WatchUpdate{.id = 3, .events = {update.events[i]}}},
        part.message);
    part.is_first = i == 0;
    part.bytes_after -= sizes[i];
    bytes += SerializePart(part);
    json += PartToJson(part);
    EXPECT_EQ(bytes.size() + part.bytes_after, whole.ByteSizeLong());
  }
  EXPECT_TRUE(bytes == whole.SerializeAsString());
  EXPECT_TRUE(json == "{\"result\":" + ToJson(whole) + "}\n");
}

TEST(PartsTest, AResponseThatCannotBeSentDoesNotDenyItsWrite) {
  const absl::Status too_large = absl::InvalidArgumentError("too large");
  const service::RangePart part{.outline =
                                    std::make_shared<service::Outline>()};
  EXPECT_EQ(part.Failure(too_large), too_large);
  part.outline->has_written = true;
  EXPECT_TRUE(absl::IsDeadlineExceeded(part.Failure(too_large)));
}

}  // namespace
}  // namespace distdb
