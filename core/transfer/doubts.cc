#include "core/transfer/doubts.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/match.h"
#include "core/store/entry_codec.h"

namespace distdb::transfer {

bool Doubts::IsAbout(absl::string_view key) const {
  if (empty()) return false;
  return (rest_.has_value() && key >= *rest_) ||
         keys_.contains(std::string(key));
}

bool Doubts::IsAbout(const Range& range) const {
  const std::optional<std::string> first = FirstFrom(range.first);
  return first.has_value() && range.Contains(*first);
}

bool Doubts::IsAbout(const List& list) const {
  if (empty()) return false;
  const std::string& begin = std::max(list.start, list.prefix);
  const std::optional<std::string> first = FirstFrom(begin);
  // The keys with one prefix are neighbours.
  return first.has_value() && absl::StartsWith(*first, list.prefix);
}

std::optional<std::string> Doubts::FirstFrom(const std::string& key) const {
  const auto found = keys_.lower_bound(key);
  if (found != keys_.end()) return found->first;
  if (rest_.has_value()) return std::max(key, *rest_);
  return std::nullopt;
}

std::map<std::string, Version> Doubts::Latest(const Range& range,
                                              size_t bytes) const {
  const size_t most = bytes / kEntryBytesMin + 2;
  std::map<std::string, Version> latest;
  for (auto it = keys_.lower_bound(range.first);
       it != keys_.end() && range.Contains(it->first) && latest.size() < most;
       ++it) {
    Version version;
    for (const auto& [peer, held] : it->second) {
      version = std::max(version, held);
    }
    if (version != Version()) latest[it->first] = version;
  }
  return latest;
}

std::optional<std::vector<Doubt>> Doubts::ToList(size_t bytes_max) const {
  if (is_full() || bytes_ > bytes_max) return std::nullopt;
  std::vector<Doubt> list;
  list.reserve(keys_.size());
  for (const auto& [key, holdings] : keys_) list.push_back({key, holdings, {}});
  return list;
}

size_t Doubts::BytesOf(const std::string& key, const Holdings& holdings) {
  constexpr size_t kNode = 64;  // Of a map.
  return kNode + key.size() +
         holdings.size() * (kNode + sizeof(Holdings::value_type));
}

Doubts::Keys::iterator Doubts::Erase(Keys::iterator it) {
  bytes_ -= BytesOf(it->first, it->second);
  return keys_.erase(it);
}

void Doubts::AddToRest(const Holdings& holdings) {
  const auto answered = holdings.find(kAnswered);
  if (answered == holdings.end()) return;
  own_of_rest_ = std::max(own_of_rest_, answered->second.seq);
}

void Doubts::MoveLastToRest() {
  const auto last = std::prev(keys_.end());
  AddToRest(last->second);
  rest_ = last->first;
  Erase(last);
}

void Doubts::Add(Doubt doubt) {
  if (rest_.has_value() && doubt.key >= *rest_) {
    return AddToRest(doubt.holdings);
  }
  const auto [it, is_new] = keys_.try_emplace(std::move(doubt.key));
  if (!is_new) bytes_ -= BytesOf(it->first, it->second);
  for (const auto& [peer, version] : doubt.holdings) it->second[peer] = version;
  bytes_ += BytesOf(it->first, it->second);
  while (bytes_ > bytes_max_) MoveLastToRest();
}

void Doubts::AddAll() {
  for (const auto& [key, holdings] : keys_) AddToRest(holdings);
  keys_.clear();
  bytes_ = 0;
  rest_ = "";
}

std::vector<Doubt> Doubts::OwnIn(const Range& range) const {
  std::vector<Doubt> own;
  auto it = keys_.lower_bound(range.first);
  for (; it != keys_.end() && range.Contains(it->first); ++it) {
    const auto answered = it->second.find(kAnswered);
    if (answered == it->second.end()) continue;
    own.push_back({it->first, {*answered}, {}});
  }
  return own;
}

void Doubts::KeepOwn(const Doubts& earlier) {
  for (Doubt& doubt : earlier.OwnIn(Range())) Add(std::move(doubt));
  if (earlier.own_of_rest_ == Seq(0)) return;
  while (!keys_.empty() && std::prev(keys_.end())->first >= *earlier.rest_) {
    MoveLastToRest();
  }
  if (!rest_.has_value() || *earlier.rest_ < *rest_) rest_ = earlier.rest_;
  own_of_rest_ = std::max(own_of_rest_, earlier.own_of_rest_);
}

void Doubts::NoteOwn(Seq delivered) {
  NoteOwnOfRest(delivered);
  for (auto it = keys_.begin(); it != keys_.end();) {
    const Holdings& holdings = it->second;
    if (!holdings.contains(kAnswered) ||
        holdings.at(kAnswered).seq > delivered) {
      ++it;
      continue;
    }
    Doubt rest{it->first, holdings, {}};
    rest.holdings.erase(kAnswered);
    it = Erase(it);
    if (!rest.holdings.empty()) Add(std::move(rest));
  }
}

void Doubts::Replace(const Range& range, std::vector<Doubt> doubts) {
  const std::vector<Doubt> own = OwnIn(range);
  // What others have told of them before still holds.
  for (Doubt& doubt : doubts) {
    const auto known = keys_.find(doubt.key);
    if (known != keys_.end()) doubt.holdings.merge(Holdings(known->second));
  }
  auto it = keys_.lower_bound(range.first);
  while (it != keys_.end() && range.Contains(it->first)) it = Erase(it);
  if (rest_.has_value() && range.Contains(*rest_) && own_of_rest_ == Seq(0)) {
    rest_ = range.last.has_value() ? std::optional(Next(*range.last))
                                   : std::nullopt;
  }
  for (Doubt& doubt : doubts) Add(std::move(doubt));
  for (const Doubt& doubt : own) Add(doubt);
}

bool Doubts::IsOver(const std::string& key, const Holdings& holdings,
                    const Store& store) const {
  const EntryPtr entry = store.entries().Find(key);
  const auto has = [entry](const auto& holding) {
    return holding.second == Version() ||
           (entry != nullptr && entry->version >= holding.second);
  };
  const auto answered = holdings.find(kAnswered);
  if (answered != holdings.end()) {
    if (!has(*answered)) return false;
    if (holdings.size() == 1) return true;
  }
  const auto reached = std::count_if(
      holdings.begin(), holdings.end(), [&has](const auto& holding) {
        return holding.first != kAnswered && has(holding);
      });
  return reached >= proof_;
}

void Doubts::Review(absl::string_view key, const Store& store) {
  const auto found = keys_.find(std::string(key));
  if (found != keys_.end() && IsOver(found->first, found->second, store)) {
    Erase(found);
  }
}

void Doubts::ReviewAll(const Store& store) {
  for (auto it = keys_.begin(); it != keys_.end();) {
    it = IsOver(it->first, it->second, store) ? Erase(it) : std::next(it);
  }
}

}  // namespace distdb::transfer
