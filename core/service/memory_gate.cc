#include "core/service/memory_gate.h"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/client/transaction.h"
#include "core/etcd/apply.h"

namespace distdb {
namespace {

// What the store notes of a key, about.
constexpr size_t kEntryBytes = 200;

// Up to the offset of a SETRANGE. One beyond the largest value is refused later.
size_t ZerosOf(const Operation& operation) {
  return static_cast<size_t>(
      std::clamp<int64_t>(operation.number, 0, kValueBytesCeiling));
}

// As Redis flags its commands `denyoom`.
size_t BytesAdded(const Operation& operation) {
  const size_t bytes =
      kEntryBytes + operation.key.size() + operation.value.size();
  switch (operation.kind) {
    case OperationKind::kSet:
    case OperationKind::kAppend:
    case OperationKind::kIncrement:
    case OperationKind::kIncrementFloat:
      return bytes;
    case OperationKind::kSetRange:
      return bytes + ZerosOf(operation);
    case OperationKind::kEtcd: {
      etcd::Request request;
      if (!etcd::DecodeInPlace(operation.value, request)) return 0;
      const size_t written = etcd::BytesAdded(request);
      return written == 0 ? 0 : kEntryBytes + written;
    }
    default:
      return 0;
  }
}

size_t BytesAdded(const Mutation& mutation) {
  if (mutation.kind != MutationKind::kPut) return 0;
  return kEntryBytes + mutation.key.size() + mutation.value.size();
}

template <typename Change>
size_t BytesAdded(const std::vector<Change>& changes) {
  size_t bytes = 0;
  for (const Change& change : changes) bytes += BytesAdded(change);
  return bytes;
}

// The revision to which the retention's own limits compact, or less if there is nothing to do.
Revision FirstRetained(const KeyHistory& history, int64_t time) {
  Revision first = history.bytes() > history.BytesMax()
                       ? history.FirstWithin(history.BytesMax() / 4 * 3)
                       : 0;
  const int64_t age = int64_t{history.retention().seconds} * 1'000;
  for (const KeyHistory::Mark& mark : history.marks()) {
    if (mark.time > time - age) break;
    first = std::max(first, mark.revision);
  }
  return first;
}

}  // namespace

size_t BytesAdded(const Command& command) {
  if (const auto* write = std::get_if<Write>(&command)) {
    return BytesAdded(write->mutations);
  }
  const auto* transaction = std::get_if<Transaction>(&command);
  return transaction == nullptr ? 0 : BytesAdded(transaction->operations);
}

std::string TellScarceMemory(const MemoryOf& tightest) {
  if (tightest.percent() < kMemoryScarcePercent) return "";
  return absl::StrCat("node ", tightest.node.value() + 1, " has ",
                      tightest.percent(), "% of its memory_max in use",
                      tightest.percent() < kMemoryFullPercent
                          ? "; at 100% all nodes refuse writes that add data"
                          : ": writes that add data are refused until keys are "
                            "deleted or the limit is raised");
}

bool MemoryGate::Admits(const Command& command, uint64_t used,
                        bool restores) const {
  const size_t added = BytesAdded(command);
  const size_t all = added + copies_.BytesOf(command);
  if (all == 0) return true;
  if (ShortOfDisk().has_value()) return false;
  MemoryOf tightest = Tightest(used);
  if (restores || added == 0) tightest.max += tightest.max / 4;
  return all + zero_bytes_ + copies_.bytes() <= tightest.room();
}

void MemoryGate::NoteRefused(const Command& command) {
  const size_t bytes = BytesKept(command);
  // A larger one does not show that the store is full.
  if (bytes <= max_ / 2) refused_bytes_ = bytes;
}

NodeSet MemoryGate::VotersShortOfDisk() const {
  NodeSet nodes = disk_.is_short ? NodeSet::Of(self_) : NodeSet();
  for (const auto& [node, report] : reports_) {
    if (report.memory.is_short_of_disk && quorum_->Counts(node, report.key))
      nodes.Insert(node);
  }
  return nodes & voters_;
}

std::optional<NodeId> MemoryGate::ShortOfDisk() const {
  if (disk_.is_short) return self_;
  const auto is_heard = [this](NodeId node) {
    return node == self_ || reports_.contains(node);
  };
  const NodeSet peers = VotersShortOfDisk();
  if (peers.empty()) return std::nullopt;
  // If those disks filled up, not even a delete could commit. A Byzantine voter that is needed
  // could also stop writes by its silence.
  const int quorum = (voters_.size() + quorum_->size() - 1) / 2 + 1;
  const bool are_needed =
      voters_.Where(is_heard).size() - peers.size() < quorum;
  const int tolerated =
      quorum_->size() > 1 ? quorum_->size() - 1 : (voters_.size() - 1) / 2;
  if (!are_needed && peers.size() <= tolerated) return std::nullopt;
  return *peers.begin();
}

std::optional<NodeId> MemoryGate::Alarm(uint64_t used) const {
  const std::optional<NodeId> node = ShortOfDisk();
  return node.has_value() ? node : ShortOfMemory(used);
}

std::optional<NodeId> MemoryGate::ShortOfMemory(uint64_t used) const {
  const MemoryOf tightest = Tightest(used);
  // Buffers come and go, so the room that the refused write saw is not exact.
  const bool refuses =
      refused_bytes_ > 0 && (tightest.percent() >= kMemoryScarcePercent ||
                             refused_bytes_ > tightest.room());
  if (refuses || tightest.percent() >= kMemoryFullPercent) return tightest.node;
  return std::nullopt;
}

bool MemoryGate::MayRelieve(size_t added_memory, uint64_t max) const {
  const KeyHistory& history = *store_->history();
  // Compacting stored values frees no memory.
  return history.retention().follows_memory &&
         history.HeapBytes() + added_memory > max / 32;
}

uint64_t MemoryGate::RoomBeforeRelief(uint64_t used,
                                      size_t added_history) const {
  MemoryOf tightest = Tightest(used);
  if (MayRelieve(added_history, tightest.max))
    tightest.max = tightest.max / 100 * kMemoryScarcePercent;
  return tightest.room();
}

std::optional<etcd::Request> MemoryGate::CompleteCompaction() const {
  constexpr size_t kLargeRevisionBytes = 64 << 10;
  if (!ShortOfDisk().has_value()) return std::nullopt;
  const KeyHistory& history = *store_->history();
  const Revision next = history.compacted() + 1;
  // If the next revision is large, somebody may want to undo it, and this would never end.
  if (history.BytesOf(history.compacted()) <= kLargeRevisionBytes ||
      history.BytesOf(next) > kLargeRevisionBytes)
    return std::nullopt;
  return etcd::Trim{next};
}

std::optional<etcd::Request> MemoryGate::Relief(uint64_t used) const {
  const KeyHistory* const history = store_->history();
  // A stalled node could only forward the entry, and its shortage must not cost all their history.
  if (history == nullptr || disk_.is_stalled) return std::nullopt;
  // Log entries enforce the retention, but a full cluster refuses the writes that would make them.
  if (!history->retention().follows_memory && Alarm(used).has_value()) {
    const Revision retained = FirstRetained(*history, store_->time());
    if (retained > history->compacted()) return etcd::Trim{retained};
  }
  const MemoryOf tightest = Tightest(used);
  const bool is_scarce = tightest.percent() >= kMemoryScarcePercent ||
                         ShortOfMemory(used).has_value();
  if (!is_scarce || !MayRelieve(/*added_memory=*/0, tightest.max))
    return CompleteCompaction();
  // The newer half stays, for watches that lag, unless that is only the current revision.
  const Revision first = history->FirstWithin(history->bytes() / 2);
  return etcd::Trim{first < history->now() ? first : history->now() + 1};
}

std::optional<etcd::Request> MemoryGate::DefaultRetention(
    uint64_t ceiling, uint64_t disk_bytes) const {
  const KeyHistory* const history = store_->history();
  if (history == nullptr || !history->retention().follows_memory)
    return std::nullopt;
  const uint64_t limit = history->retention().bytes;
  // One delete can move all data into the history.
  const uint64_t possible = history->bytes() + store_->bytes() +
                            store_->live_keys() * KeyHistory::kChangeBytes;
  if (possible <= (limit == 0 ? KeyHistory::kBytesWanted : limit) / 2)
    return std::nullopt;
  const std::optional<MemoryOf> smallest =
      LeastBelieved([](const MemoryOf& peer) { return peer.max; });
  const uint64_t least = smallest ? std::min(max_, smallest->max) : max_;
  // Rounded, since the free space varies.
  const uint64_t on_disk =
      disk_.holds_values ? std::bit_floor(disk_bytes / 4) : 0;
  const uint64_t wanted = std::min(std::max(least, on_disk), ceiling);
  if (wanted <= limit) return std::nullopt;
  return etcd::Retain{.bytes = wanted, .is_default = true};
}

void MemoryGate::Hear(const MemoryOf& peer, std::string key) {
  if (peer.max == 0) return Forget(peer.node);
  reports_[peer.node] = {peer, std::move(key)};
}

std::optional<MemoryOf> MemoryGate::LeastBelieved(
    absl::FunctionRef<uint64_t(const MemoryOf&)> measure) const {
  std::vector<MemoryOf> peers;
  peers.reserve(reports_.size());
  for (const auto& [node, report] : reports_) {
    if (!report.memory.limits_writes) continue;
    if (quorum_->Counts(node, report.key)) peers.push_back(report.memory);
  }
  if (std::ssize(peers) < quorum_->size()) return std::nullopt;
  absl::c_sort(peers, [&](const MemoryOf& a, const MemoryOf& b) {
    return measure(a) < measure(b);
  });
  return peers[static_cast<size_t>(quorum_->size() - 1)];
}

void MemoryGate::NoteTaken(ClientId client, RequestId request,
                           const Command& command) {
  copies_.Add({client, request}, command);
  const auto* transaction = std::get_if<Transaction>(&command);
  if (transaction == nullptr) return;
  for (const Operation& operation : transaction->operations) {
    if (operation.kind != OperationKind::kSetRange) continue;
    Zeros& zeros = zeros_[operation.key];
    const size_t more = std::max(zeros.bytes, ZerosOf(operation)) - zeros.bytes;
    zeros.bytes += more;
    zero_bytes_ += more;
    ++zeros.writes;
    zeros_asked_.emplace(std::pair(client, request), operation.key);
  }
}

void MemoryGate::NoteAnswered(ClientId client, RequestId request) {
  copies_.Remove({client, request});
  const auto [begin, end] = zeros_asked_.equal_range({client, request});
  for (auto asked = begin; asked != end; ++asked) {
    const auto zeros = zeros_.find(asked->second);
    if (--zeros->second.writes > 0) continue;
    zero_bytes_ -= zeros->second.bytes;
    zeros_.erase(zeros);
  }
  zeros_asked_.erase(begin, end);
}

MemoryOf MemoryGate::Tightest(uint64_t used) const {
  const MemoryOf own{self_, used, max_};
  const auto caught_up = [used](MemoryOf peer) {
    peer.used = std::max(peer.used, used);
    return peer;
  };
  const std::optional<MemoryOf> peer = LeastBelieved(
      [&](const MemoryOf& each) { return caught_up(each).room(); });
  if (!peer.has_value() || own.room() <= caught_up(*peer).room()) return own;
  return caught_up(*peer);
}

}  // namespace distdb
