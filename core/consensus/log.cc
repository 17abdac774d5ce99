#include "core/consensus/log.h"

#include <algorithm>

namespace distdb::sequence {
namespace {

constexpr uint8_t kHasMembers = 1;

}  // namespace

bool Session::IsNext(Seq next, uint32_t of) const {
  return next == Seq(0) ? of > life : of == life && next == seq + 1;
}

size_t NumbersInUse(const std::vector<Session>& sessions) {
  const auto last = std::find_if(
      sessions.rbegin(), sessions.rend(), [](const Session& session) {
        return session.life != 0 || session.disk != 1;
      });
  return static_cast<size_t>(sessions.rend() - last);
}

void AppendOrigins(std::string& out, const std::vector<Session>& sessions,
                   const std::optional<Members>& members, int at_first) {
  const size_t count =
      members.has_value() ? sessions.size() : static_cast<size_t>(at_first);
  for (size_t i = 0; i < count; ++i) {
    AppendNumbers(out, sessions[i].life, sessions[i].seq.value(),
                  sessions[i].disk);
  }
  if (!members.has_value()) return;
  const std::string list = WriteMembers(*members);
  out += list;
  AppendNumbers(out, static_cast<uint32_t>(list.size()), kHasMembers);
}

bool HasMembers(absl::string_view origins) {
  return !origins.empty() && origins.back() == kHasMembers;
}

bool ReadOrigins(absl::string_view bytes, std::vector<Session>& sessions,
                 std::optional<Members>& members) {
  if (HasMembers(bytes)) {
    constexpr size_t kEnd = sizeof(uint32_t) + 1;
    if (bytes.size() < kEnd) return false;
    bytes.remove_suffix(kEnd);
    const auto size = LoadLittleEndian<uint32_t>(bytes.data() + bytes.size());
    if (size > bytes.size()) return false;
    members = ReadMembers(bytes.substr(bytes.size() - size));
    if (!members.has_value()) return false;
    bytes.remove_suffix(size);
  }
  const size_t count = bytes.size() / kSessionBytes;
  if (bytes.size() % kSessionBytes != 0 || count > sessions.size()) {
    return false;
  }
  ByteReader reader(bytes);
  for (size_t i = 0; i < count; ++i) {
    sessions[i].life = reader.ReadU32();
    sessions[i].seq = Seq(reader.ReadU64());
    sessions[i].disk = reader.ReadU32();
  }
  return true;
}

void Log::Append(Entry entry, uint64_t record, Token token) {
  const size_t end = EndOf(last()) + kEntryBytes + entry.payload.size();
  const Session before = sessions_[entry.instance.origin.value()];
  entry.Take(sessions_);
  slots_.push_back({std::move(entry), record, token, end, before});
  if (record == 0 && durable_ + 1 == last()) ++durable_;
}

void Log::Cut(Index from) {
  while (last() >= from) {
    const Slot& slot = slots_.back();
    sessions_[slot.entry.instance.origin.value()] = slot.before;
    slots_.pop_back();
  }
  durable_ = std::min(durable_, last());
}

void Log::SetSessions(Index index, std::vector<Session> sessions) {
  sessions_ = std::move(sessions);
  while (index < last()) {
    Slot& slot = slots_[index++ - base_];
    slot.before = sessions_[slot.entry.instance.origin.value()];
    slot.entry.Take(sessions_);
  }
}

std::vector<Session> Log::SessionsAt(Index index) const {
  std::vector<Session> sessions = sessions_;
  for (Index later = last(); later > index; --later) {
    const Slot& slot = SlotAt(later);
    sessions[slot.entry.instance.origin.value()] = slot.before;
  }
  return sessions;
}

std::vector<Seq> Log::WritesUpTo(Index has, Index applied,
                                 const std::vector<Session>& sessions) const {
  std::vector<Seq> writes(sessions.size(), Seq(0));
  if (has < base_) return writes;
  for (size_t i = 0; i < writes.size(); ++i) writes[i] = sessions[i].seq;
  for (Index index = applied; index > has; --index) {
    const InstanceId& id = At(index).instance;
    if (id.seq != Seq(0)) writes[id.origin.value()] = Seq(id.seq.value() - 1);
  }
  return writes;
}

void Log::NoteDurable(uint64_t record, Token token) {
  while (durable_ < last() && SlotAt(durable_ + 1).record <= record) {
    ++durable_;
    Slot& slot = slots_[durable_ - base_ - 1];
    if (slot.record == record) slot.token = token;
  }
}

void Log::Trim(Index up_to) {
  DISTDB_CHECK(up_to <= durable_, "only what is durable is forgotten");
  while (base_ < up_to) {
    base_term_ = slots_.front().entry.term;
    base_end_ = slots_.front().end;
    slots_.pop_front();
    ++base_;
  }
}

}  // namespace distdb::sequence
