#include "core/transfer/scrub.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/string_view.h"
#include "core/base/fields.h"
#include "core/transfer/floors.h"
#include "core/transfer/range_verdict.h"

namespace distdb::transfer {
namespace {

// Questions of one pass follow each other after this part of the interval.
constexpr int64_t kPauses = 500;
constexpr size_t kRestoredMax = 64;

}  // namespace

void Scrub::HandlePeerUp(NodeId peer, const Store& store) {
  if (deadline_ == kNever || store.live_keys() == 0) return;
  const bool was_auditing = IsAuditing();
  unaudited_.Insert(peer);
  new_in_pass_.Insert(peer);
  if (was_auditing || !IsAuditing()) return;
  starts_audit_ = true;
  inquiry_.End();
}

void Scrub::Act(const Store& store, const Streams& streams, bool rests,
                Effects& effects) {
  const Duration interval = config_.bracha.scrub_interval;
  if (!inquiry_.asked.empty()) {
    // Some are behind, far away, or down.
    wait_ = std::min(2 * wait_, config_.resend_interval_max);
    const bool may_differ = !inquiry_.answers.empty() && !AreAllTheSame();
    if (may_differ && CanAskMore()) return Ask(config_.nodes, effects);
    if (!IsAuditing()) is_pass_complete_ = false;
    return GoOn();
  }
  deadline_ = now_ + interval;
  if (!rests && up_.size() >= proof_) AskNext(store, streams, effects);
}

void Scrub::AskNext(const Store& store, const Streams& streams,
                    Effects& effects) {
  if (std::exchange(starts_audit_, false)) {
    inquiry_.range.first.clear();
    next_floor_ = WatermarksOf(streams, config_.nodes);
    lost_ = lost_by_peers();
    lost_in_pass_ = 0;
    is_pass_complete_ = true;
    new_in_pass_ = NodeSet();
  }
  floor_ = std::exchange(next_floor_, WatermarksOf(streams, config_.nodes));
  inquiry_.Begin(std::move(inquiry_.range.first), floor_, store, config_);
  ++turn_;
  Ask(distrusts_peers_ || IsAuditing() ? config_.nodes : 1, effects);
}

void Scrub::Ask(int peers, Effects& effects) {
  const auto nodes = static_cast<uint64_t>(config_.nodes);
  NodeSet to;
  for (uint64_t i = 0; i < nodes && to.size() < peers; ++i) {
    const NodeId peer(static_cast<uint32_t>((turn_ + i) % nodes));
    if (up_.Contains(peer) && !inquiry_.asked.Contains(peer)) to.Insert(peer);
  }
  asked_at_ = now_;
  deadline_ = now_ + wait_;
  inquiry_.Ask(to, {.floor = floor_}, config_, effects);
}

void Scrub::EndPass() {
  turn_ = ++pass_;
  lost_ = is_pass_complete_ ? lost_in_pass_ : lost_by_peers();
  if (is_pass_complete_ && lost_ == 0) distrusts_peers_ = false;
  if (is_pass_complete_) unaudited_ = new_in_pass_;
  new_in_pass_ = NodeSet();
  lost_in_pass_ = 0;
  is_pass_complete_ = true;
}

void Scrub::KeepLastCopies(const Store& store, std::vector<Correction>& wrong) {
  std::vector<Correction> harmless;
  for (Correction& correction : wrong) {
    const EntryPtr held = store.entries().Find(correction.key);
    bool discards = false;
    if (!correction.entry.has_value()) {
      // A key from an earlier epoch leaves no tombstone where it has expired.
      if (held->version.timestamp == Timestamp(0) &&
          held->expires_at != kNoExpiry)
        continue;
      const auto twin = std::ranges::find(restored_, held->version);
      discards = twin == restored_.end();
      if (!discards) restored_.erase(twin);
    } else if (const Entry theirs = correction.entry->get(); held == nullptr) {
      if (restored_.size() == kRestoredMax) restored_.erase(restored_.begin());
      restored_.push_back(theirs.version);
    } else {
      discards =
          theirs.version < held->version && !(theirs.deleted && held->deleted);
    }
    if (discards) {
      ++lost_in_pass_;
      distrusts_peers_ = true;
    } else {
      harmless.push_back(std::move(correction));
    }
  }
  wrong = std::move(harmless);
}

// At most f - 1 other nodes have survived with this one.
bool Scrub::HaveEnoughAnswered() const {
  return std::ssize(inquiry_.answers) >= std::max(proof_, 2 * (proof_ - 1));
}

void Scrub::GoOn() {
  if (IsAuditing() && !HaveEnoughAnswered()) {
    deadline_ = now_ + wait_;
    return inquiry_.End();
  }
  // Peers that have other keys in the range may have answered for a part of it only.
  std::vector<std::string> ends;
  for (const auto& [peer, answer] : inquiry_.answers) {
    if (answer.last.has_value()) ends.push_back(*answer.last);
  }
  if (std::ssize(ends) >= proof_) {
    std::ranges::sort(ends);
    inquiry_.range.last = std::move(ends[static_cast<size_t>(proof_) - 1]);
  }
  inquiry_.End();
  const bool is_whole = !inquiry_.range.last.has_value();
  if (is_whole) EndPass();
  inquiry_.range.first = is_whole ? "" : Next(*std::move(inquiry_.range.last));
  const Duration interval = config_.bracha.scrub_interval;
  deadline_ = now_ + (is_whole ? interval : interval / kPauses + 1);
}

std::vector<Correction> Scrub::HandleAnswer(NodeId from, const Message& message,
                                            const Store& store,
                                            Effects& effects) {
  if (!inquiry_.Hear(from, message, effects)) return {};
  const bool have_all = inquiry_.HaveAllAnswered();
  if (have_all) {
    // Another question may be for peers that are as far away. And whoever was too
    // late for one must not be so for the same one in each pass.
    wait_ = std::max(
        {config_.resend_interval, 2 * (now_ - asked_at_), wait_ - wait_ / 8});
    wait_ = std::min(wait_, config_.resend_interval_max);
  }
  std::vector<Correction> wrong;
  if (!AreAllTheSame() && (!IsAuditing() || HaveEnoughAnswered())) {
    wrong = FindWrong(store, floor_, inquiry_.range,
                      ReadClaims(inquiry_.answers), proof_);
  }
  if (wrong.empty()) {
    if (!have_all) return {};
    if (!AreAllTheSame() && CanAskMore()) {
      Ask(config_.nodes, effects);
      return {};
    }
  }
  KeepLastCopies(store, wrong);
  corrected_ += wrong.size();
  GoOn();
  return wrong;
}

bool Scrub::AreAllTheSame() const {
  return std::all_of(inquiry_.answers.begin(), inquiry_.answers.end(),
                     [](const auto& each) { return each.second.is_same; });
}

}  // namespace distdb::transfer
