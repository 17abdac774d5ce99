#include "node/sim/data_set.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "node/etcd/rpc.pb.h"
#include "node/sim/operator.h"

namespace distdb::node_sim {
namespace {

constexpr char kSpareKey[] = "spare";
constexpr size_t kGrowthBytes = 30'000;
// About what the shortest key and value take in a snapshot.
constexpr size_t kKeyBytesMin = 100;
// The slowest link carries so much within a client's timeout.
constexpr size_t kReadBatchBytes = 500'000;

}  // namespace

DataSet::DataSet(const Plan& plan, const Node& server, size_t value_bytes,
                 Property property, Story* story)
    : plan_(plan),
      value_bytes_(value_bytes),
      property_(property),
      story_(*story),
      redis_(server.access),
      etcd_(server.access) {
  Call({"SET", kSpareKey, "1"});
  Revision();  // The first etcd request starts the history.
}

void DataSet::Await(absl::string_view failure,
                    absl::FunctionRef<absl::Status()> attempt) {
  absl::Status status;
  Persist(plan_, [&] { return (status = attempt()).ok(); });
  story_.Expect(property_, status.ok(),
                absl::StrCat(failure, ": ", status.message()));
  host::Host::Current()->Sleep(kMicrosecond);  // A violation ends the run here.
}

size_t DataSet::BytesPerKey() const {
  return std::max(value_bytes_, kKeyBytesMin);
}

std::string DataSet::ValueOf(absl::string_view name) const {
  std::string value = absl::StrCat("<", name, ">");
  const bool is_long = is_mixed_ && absl::EndsWith(name, "00");
  value.resize(is_long ? 500 : value_bytes_, '.');
  return value;
}

void DataSet::Call(const RedisConnection::Words& words) {
  Await(words[0] + " keeps failing",
        [&] { return StatusOf(redis_.Call(words)); });
}

absl::Status DataSet::TryToGrow() {
  std::map<std::string, std::string> added;
  RedisConnection::Words words{"MSET"};
  while (added.size() < std::max<size_t>(kGrowthBytes / BytesPerKey(), 1)) {
    const std::string key =
        absl::StrFormat("data/%05d", next_key_ + added.size());
    added[key] = ValueOf(key);
    words.insert(words.end(), {key, added[key]});
  }
  absl::Status status = StatusOf(redis_.Call(std::move(words)));
  if (!status.ok()) return status;
  next_key_ += added.size();
  values_.merge(added);
  return status;
}

void DataSet::Grow(size_t bytes) {
  for (const size_t first = next_key_;
       (next_key_ - first) * BytesPerKey() < bytes;)
    Await("writes keep failing", [this] { return TryToGrow(); });
}

std::string DataSet::SwapOldest() {
  auto& [key, value] = *values_.begin();
  std::string old = std::exchange(value, ValueOf("swapped"));
  etcdserverpb::TxnRequest request;
  etcdserverpb::Compare& compare = *request.add_compare();
  compare.set_key(key);
  compare.set_target(etcdserverpb::Compare::VALUE);
  compare.set_value(old);
  etcdserverpb::PutRequest& put = *request.add_success()->mutable_request_put();
  put.set_key(key);
  put.set_value(value);
  Await("a transaction keeps failing",
        [&] { return etcd_.Call("kv/txn", request); });
  return old;
}

std::vector<RedisConnection::Words> DataSet::Batches(
    const std::string& command, size_t batch_keys,
    absl::FunctionRef<bool(const std::string&)> is_wanted) const {
  std::vector<RedisConnection::Words> batches;
  for (const auto& [key, value] : values_) {
    if (!is_wanted(key)) continue;
    if (batches.empty() || batches.back().size() > batch_keys)
      batches.push_back({command});
    batches.back().push_back(key);
  }
  return batches;
}

void DataSet::DeleteAllButEvery(size_t step, size_t batch_keys) {
  const size_t keys = values_.size();
  story_.Tell(
      "operator",
      absl::StrCat("deletes ", keys - (step == 0 ? 0 : keys / step), " of ",
                   keys, " keys, up to ", batch_keys, " at once"));
  size_t count = 0;
  for (const RedisConnection::Words& words :
       Batches("DEL", batch_keys, [&](const std::string& /*key*/) {
         return step == 0 || ++count % step != 0;
       })) {
    Call(words);
    for (const std::string& key : words) values_.erase(key);
  }
}

void DataSet::Compact() {
  // A compaction keeps the values that its own revision has deleted.
  Call({"DEL", kSpareKey});
  etcdserverpb::CompactionRequest request;
  request.set_revision(Revision());
  story_.Tell("operator",
              absl::StrCat("compacts to revision ", request.revision()));
  Await("a compaction keeps failing", [&] {
    const absl::Status status = etcd_.Call("kv/compaction", request);
    return absl::StrContains(status.message(), "has been compacted")
               ? absl::OkStatus()
               : status;
  });
}

int64_t DataSet::Revision() {
  etcdserverpb::RangeRequest request;
  request.set_key(kSpareKey);
  etcdserverpb::RangeResponse response;
  Await("reads keep failing",
        [&] { return etcd_.Call("kv/range", request, &response); });
  return response.header().revision();
}

absl::Status DataSet::TryToReadAt(int64_t revision) {
  etcdserverpb::RangeRequest request;
  request.set_key(kSpareKey);
  request.set_revision(revision);
  return etcd_.Call("kv/range", request);
}

void DataSet::Verify(const Node& node, absl::string_view damaged_key) {
  RedisConnection redis(node.access);
  const auto read = [&](const RedisConnection::Words& words) {
    const RespValue reply = redis.Call(words);
    for (size_t i = 0; i < reply.elements.size(); ++i) {
      const std::string& key = words.at(i + 1);
      story_.Expect(
          Own().durability, reply.elements[i].text == values_.at(key),
          absl::StrCat(node.name(), " lacks an acknowledged write: ", key));
    }
    return StatusOf(reply);
  };
  if (!damaged_key.empty())
    read({"MGET", std::string(damaged_key)}).IgnoreError();
  for (const RedisConnection::Words& intact :
       Batches("MGET", std::max<size_t>(kReadBatchBytes / BytesPerKey(), 1),
               [&](const std::string& key) { return key != damaged_key; })) {
    Await(node.name() + " does not serve intact values",
          [&] { return read(intact); });
  }
}

}  // namespace distdb::node_sim
