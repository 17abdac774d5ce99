#include "core/service/plain_reader.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/store/entry.h"
#include "core/store/entry_map.h"

namespace distdb::service {
namespace {

absl::Status TooMuch(absl::string_view what, const etcd::Range& request) {
  absl::string_view advice =
      "set `limit`, and continue from the last key with a zero byte appended";
  if (request.target != etcd::SortTarget::kKey) {
    advice = "sort by key, or request smaller ranges";
  } else if (request.order == etcd::SortOrder::kDescend) {
    advice = "set `limit`, and continue with the last key as `range_end`";
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "the result exceeds the limit of ", what, " per response: ", advice));
}

// Behind the last entry of the range.
EntryMap::const_iterator EndOf(const etcd::KeyRange& range,
                               const EntryMap& entries) {
  if (range.IsOpen()) return entries.end();
  if (range.IsOne()) return entries.upper_bound(range.key);
  // It may be said to end before it begins.
  return entries.lower_bound(std::max(range.key, range.end));
}

}  // namespace

etcd::KeyValueView PlainReader::ViewOf(absl::string_view key,
                                       const Entry& entry) const {
  return {key,
          entry.value,
          {.mod_revision = has_log_ ? entry.version.timestamp.value() : 0}};
}

absl::StatusOr<etcd::RangeAnswer> PlainReader::Range(
    const etcd::Range& range) const {
  const bool is_by_key = range.target == etcd::SortTarget::kKey;
  const bool descends = range.order == etcd::SortOrder::kDescend;
  const size_t limit =
      range.limit <= 0 ? kKeysMax + 1 : static_cast<size_t>(range.limit);
  etcd::Found found;
  size_t count = 0;
  size_t visited = 0;
  bool is_counted = true;
  const auto is_beyond_page = [&] { return is_by_key && count > limit; };
  auto begin = store_.entries().lower_bound(range.keys.key);
  auto end = EndOf(range.keys, store_.entries());
  while (begin != end) {
    const EntryMap::const_iterator at = is_by_key && descends ? --end : begin++;
    const EntryMap::Item item = *at;
    is_counted = ++visited <= kKeysMax || !is_beyond_page();
    if (!is_counted) break;
    if (!store_.IsLive(item.entry)) continue;
    ++count;
    if (is_beyond_page()) continue;
    if (count > kKeysMax)
      return TooMuch(absl::StrCat(kKeysMax, " keys"), range);
    if (!range.keys_only) at.CheckLong();
    found.kvs.push_back(ViewOf(item.key, item.entry));
  }
  ValueReader reader;
  if (!is_by_key) etcd::Sort(range.target, descends, found.kvs, reader);
  if (found.kvs.size() > limit) found.kvs.resize(limit);
  size_t bytes = 0;
  for (const etcd::KeyValueView& kv : found.kvs)
    bytes += kv.key.size() + (range.keys_only ? 0 : kv.value.size());
  if (bytes > kBytesMax && found.kvs.size() > 1)
    return TooMuch(absl::StrCat(kBytesMax, " bytes"), range);
  found.more = count > found.kvs.size();
  found.count = is_counted ? static_cast<int64_t>(count) : 0;
  etcd::RangeAnswer answer = etcd::Copy(found, range.keys_only, reader);
  if (!reader.ok()) return reader.status();
  return answer;
}

bool PlainReader::Count(etcd::KeyRange& rest, int64_t& count) const {
  const auto end = EndOf(rest, store_.entries());
  size_t visited = 0;
  for (auto at = store_.entries().lower_bound(rest.key); at != end; ++at) {
    if (++visited > kKeysMax) {
      rest.key = std::string(at.key());
      return false;
    }
    if (store_.IsLive(at->entry)) ++count;
  }
  return true;
}

absl::StatusOr<std::vector<std::string>> PlainReader::Keys(
    const etcd::KeyRange& range) const {
  std::vector<std::string> keys;
  const EntryMap& entries = store_.entries();
  for (auto at = entries.lower_bound(range.key);
       at != entries.end() && range.Contains(at.key()); ++at) {
    if (!store_.IsLive(at->entry)) continue;
    if (keys.size() == kKeysMax) {
      return absl::InvalidArgumentError(
          absl::StrCat("the range has more than ", kKeysMax,
                       " keys, the limit for one delete; nothing was deleted: "
                       "delete smaller ranges"));
    }
    keys.emplace_back(at.key());
  }
  return keys;
}

}  // namespace distdb::service
