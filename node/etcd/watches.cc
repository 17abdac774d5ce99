#include "node/etcd/watches.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/store/batch.h"
#include "core/store/entry.h"
#include "core/store/store.h"
#include "core/store/touched_keys.h"
#include "node/etcd/rights.h"
#include "node/tell/json.h"

namespace distdb {
namespace {

std::string LineOf(const Watch& watch, const EtcdView& view,
                   absl::string_view rest) {
  return absl::StrCat(
      "{\"result\":{", HeaderJson(view, true),
      watch.number == 0 ? ""
                        : absl::StrCat(",\"watch_id\":\"", watch.number, "\""),
      rest, "}}\n");
}

// Empty: this is nothing for it.
std::string EventJson(const Watch& watch, const std::string& key, bool expired,
                      const EtcdView& view) {
  if (!watch.range.Contains(key)) return "";
  const EntryPtr entry = view.store->Find(key);
  if (entry != nullptr) {
    // One that has expired and is there again: the write that did this tells.
    if (expired || !watch.hears_puts) return "";
    return absl::StrCat("{\"kv\":", KeyValueJson(key, *entry, view), "}");
  }
  if (!watch.hears_deletes) return "";
  // Which write has let the time go on is not known here.
  std::string json = "{\"type\":\"DELETE\",\"kv\":";
  AppendKeyValue(key, "", expired ? 0 : view.revision, json);
  return json + "}";
}

void ReadFilters(Fields& fields, Watch& watch) {
  for (const Json& each : fields.Array("filters")) {
    if (each.text == "NOPUT" || each.text == "0") {
      watch.hears_puts = false;
    } else if (each.text == "NODELETE" || each.text == "1") {
      watch.hears_deletes = false;
    } else {
      fields.Complain("filters", "none of NOPUT and NODELETE");
    }
  }
}

}  // namespace

absl::StatusOr<Watch> ReadWatch(const Json& body, const EtcdView& view,
                                const User* user) {
  if (!view.has_revisions) {
    return absl::UnimplementedError(
        "watch: this mode has no order of all writes; a cluster has this when "
        "it was made with --mode=ordered or --mode=raft. Here a client of "
        "Redis can hear of "
        "changes: PSUBSCRIBE __keyspace@0__:PATTERN");
  }
  Fields all(body);
  const Json* const request = all.Object("create_request");
  if (request == nullptr) {
    all.Complain("create_request",
                 "missing; a watch ends when its connection is closed");
    return all.Finish();
  }
  Fields fields(*request, "create_request.");
  Watch watch;
  watch.range = {.key = fields.Bytes("key"), .end = fields.Bytes("range_end")};
  if (watch.range.key.empty()) fields.Complain("key", "missing");
  if (watch.range.IsEmpty()) {
    fields.Complain("range_end", "not above `key`: no key lies between them");
  }
  watch.number = fields.Integer("watch_id");
  fields.Flag("fragment");  // Allows what need not be.
  ReadFilters(fields, watch);
  for (const absl::string_view name : {"prev_kv", "progress_notify"}) {
    if (!fields.Flag(name)) continue;
    fields.Note(absl::UnimplementedError(
        absl::StrCat("`create_request.", name, "`: a watch tells of a key as ",
                     "it is after a change, and of nothing else")));
  }
  const int64_t start = fields.Integer("start_revision");
  if (start < 0) fields.Complain("start_revision", "less than 0");
  watch.from = static_cast<uint64_t>(std::max<int64_t>(start, 0));
  all.Note(fields.Finish());
  absl::Status status = all.Finish();
  if (!status.ok()) return status;
  status = MayTouch(user, kRightToRead, watch.range);
  if (!status.ok()) return status;
  if (start > 0 && (view.revision == 0 || watch.from <= view.revision)) {
    return absl::OutOfRangeError(absl::StrCat(
        "`create_request.start_revision` is ", start,
        view.revision == 0
            ? ", and this node does not know its revision before the next "
              "write"
            : absl::StrCat(", and that of this node is ", view.revision,
                           " already; it keeps no earlier ones"),
        ": watch without it, and read what there is then"));
  }
  return watch;
}

bool ClearsStore(const Delivery& delivery) {
  const absl::StatusOr<BatchView> batch =
      DecodeDelivered(delivery.payload.bytes(), delivery.position);
  return batch.ok() && KeysTouchedBy(*batch).all;
}

absl::Status Watches::Add(HttpId id, Watch watch, const EtcdView& view,
                          Say say) {
  if (watches_.size() >= kWatchesMax) {
    return absl::ResourceExhaustedError(
        absl::StrCat("this node has ", kWatchesMax,
                     " watches already: ask another one, or end some"));
  }
  const auto added = watches_.emplace(id, std::move(watch)).first;
  say(id, LineOf(added->second, view, ",\"created\":true"));
  return absl::OkStatus();
}

void Watches::Tell(const std::vector<std::string>& expired,
                   const std::vector<std::string>& keys, const EtcdView& view,
                   Say say) {
  // One copy for all that have yet to begin.
  std::shared_ptr<const std::vector<std::string>> kept;
  for (auto& [id, watch] : watches_) {
    if (view.revision < watch.from) {
      if (expired.empty()) continue;
      if (kept == nullptr) {
        kept = std::make_shared<const std::vector<std::string>>(expired);
      }
      watch.expired = kept;
      continue;
    }
    std::string events;
    const auto add = [&, &to = watch](const std::vector<std::string>& changed,
                                      bool have_expired) {
      for (const std::string& key : changed) {
        const std::string event = EventJson(to, key, have_expired, view);
        if (event.empty()) continue;
        absl::StrAppend(&events, events.empty() ? ",\"events\":[" : ",", event);
      }
    };
    if (watch.expired != nullptr) {
      add(*std::exchange(watch.expired, nullptr), /*have_expired=*/true);
    }
    add(expired, /*have_expired=*/true);
    add(keys, /*have_expired=*/false);
    if (!events.empty()) say(id, LineOf(watch, view, events + "]"));
  }
}

std::vector<HttpId> Watches::CancelAll(absl::string_view why,
                                       const EtcdView& view, Say say) {
  std::string rest = ",\"canceled\":true,\"cancel_reason\":";
  AppendJsonString(why, rest);
  std::vector<HttpId> ids;
  for (const auto& [id, watch] : watches_) {
    say(id, LineOf(watch, view, rest));
    ids.push_back(id);
  }
  watches_.clear();
  return ids;
}

}  // namespace distdb
