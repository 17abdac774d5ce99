#include "node/backup/page.h"

#include <cstdint>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/fields.h"
#include "core/base/little_endian.h"
#include "core/client/command.h"

namespace distdb {
namespace {

using Kind = BackupEntry::Kind;

// `head` stands in front of the value, and is part of it.
void AppendEntry(Kind kind, absl::string_view key, absl::string_view value,
                 std::string& page, absl::string_view head = "") {
  AppendU8(page, static_cast<uint8_t>(kind));
  AppendU32(page, static_cast<uint32_t>(key.size()));
  AppendU32(page, static_cast<uint32_t>(head.size() + value.size()));
  page.append(key.data(), key.size());
  page.append(head.data(), head.size());
  page.append(value.data(), value.size());
}

constexpr size_t kNumber = sizeof(uint64_t);
constexpr size_t kLineageBytes = 3 * kNumber;

bool HasRightSizes(const BackupEntry& entry, absl::string_view value) {
  if (entry.key.size() > kKeyBytesMax) return false;
  switch (entry.kind) {
    case Kind::kPut:
      return value.size() <= kValueBytesCeiling;
    case Kind::kDelete:
      return value.empty();
    case Kind::kExpiry:
      return value.size() == kNumber;
    case Kind::kPutOfHistory:
      return value.size() >= kLineageBytes &&
             value.size() <= kLineageBytes + kValueBytesCeiling;
    case Kind::kLease:
      return entry.key.empty() && value.size() == 2 * kNumber;
    case Kind::kRevision:
      return entry.key.empty() && value.size() == kNumber;
    case Kind::kPadding:
    case Kind::kAuth:
      return entry.key.empty();
    case Kind::kExactPut:
      return value.size() >= kLineageBytes + kNumber &&
             value.size() <= kLineageBytes + kNumber + kValueBytesCeiling;
    case Kind::kLocalUser:
      return value.empty();
  }
  return false;
}

// Reads the numbers in `value`, and copies what is the value of a put. False: they make no sense.
bool ReadValue(absl::string_view value, BackupEntry& entry) {
  if (entry.kind == Kind::kPut || entry.kind == Kind::kAuth)
    entry.value = std::string(value);
  if (entry.kind == Kind::kPut || entry.kind == Kind::kDelete) return true;
  if (AuthChange change; entry.kind == Kind::kAuth)
    return ReadAll(value, change);
  if (entry.kind == Kind::kPadding || entry.kind == Kind::kLocalUser)
    return true;
  ByteReader reader(value);
  const uint64_t first = reader.ReadU64();
  if (entry.kind == Kind::kExpiry) {
    entry.expires_at_ms = static_cast<int64_t>(first);
  } else if (entry.kind == Kind::kRevision) {
    entry.lineage.mod_revision = first;
  } else if (entry.kind == Kind::kLease) {
    entry.lineage.lease = static_cast<int64_t>(first);
    entry.lease_seconds = static_cast<int64_t>(reader.ReadU64());
    return entry.lineage.lease != 0 && entry.lease_seconds > 0;
  } else {
    entry.lineage.create_revision = first;
    entry.lineage.version = reader.ReadU64();
    entry.lineage.lease = static_cast<int64_t>(reader.ReadU64());
    if (entry.kind == Kind::kExactPut)
      entry.lineage.mod_revision = reader.ReadU64();
    entry.value = std::string(value.substr(reader.offset()));
  }
  return true;
}

}  // namespace

void AppendPut(absl::string_view key, absl::string_view value,
               std::string& page) {
  AppendEntry(Kind::kPut, key, value, page);
}

void AppendPut(absl::string_view key, absl::string_view value,
               const Lineage& lineage, std::string& page) {
  std::string head;
  AppendU64(head, lineage.create_revision);
  AppendU64(head, lineage.version);
  AppendU64(head, static_cast<uint64_t>(lineage.lease));
  AppendEntry(Kind::kPutOfHistory, key, value, page, head);
}

void AppendExactPut(absl::string_view key, absl::string_view value,
                    const Lineage& lineage, std::string& page) {
  std::string head;
  AppendNumbers(head, lineage.create_revision, lineage.version,
                static_cast<uint64_t>(lineage.lease), lineage.mod_revision);
  AppendEntry(Kind::kExactPut, key, value, page, head);
}

void AppendDelete(absl::string_view key, std::string& page) {
  AppendEntry(Kind::kDelete, key, "", page);
}

void AppendExpiry(absl::string_view key, int64_t expires_at_ms,
                  std::string& page) {
  std::string value;
  AppendU64(value, static_cast<uint64_t>(expires_at_ms));
  AppendEntry(Kind::kExpiry, key, value, page);
}

void AppendLease(int64_t id, int64_t seconds, std::string& page) {
  std::string value;
  AppendU64(value, static_cast<uint64_t>(id));
  AppendU64(value, static_cast<uint64_t>(seconds));
  AppendEntry(Kind::kLease, "", value, page);
}

void AppendRevision(Revision revision, std::string& page) {
  std::string value;
  AppendU64(value, revision);
  AppendEntry(Kind::kRevision, "", value, page);
}

void AppendAuth(const AuthChange& change, std::string& page) {
  AppendEntry(Kind::kAuth, "", AuthEntry(change).value, page);
}

void AppendLocalUser(absl::string_view name, std::string& page) {
  AppendEntry(Kind::kLocalUser, name, "", page);
}

BackupEntry AuthEntry(const AuthChange& change) {
  BackupEntry entry{.kind = Kind::kAuth};
  FieldWriter{&entry.value}(change);
  return entry;
}

AuthChange AuthChangeOf(const BackupEntry& entry) {
  AuthChange change;
  const bool is_valid = ReadAll(entry.value, change);
  DISTDB_CHECK(is_valid, "DecodePage has checked it");
  return change;
}

void AppendPadding(size_t bytes, std::string& page) {
  AppendEntry(Kind::kPadding, "", std::string(bytes - kPaddingLeast, '\0'),
              page);
}

uint64_t CountEntries(absl::string_view page) {
  uint64_t count = 0;
  ByteReader reader(page);
  for (; reader.remaining() > 0; ++count) {
    reader.ReadU8();
    const uint64_t key_size = reader.ReadU32();
    reader.ReadBytes(key_size + reader.ReadU32());
  }
  return count;
}

absl::StatusOr<std::vector<BackupEntry>> DecodePage(absl::string_view page,
                                                    std::vector<size_t>* ends) {
  std::vector<BackupEntry> entries;
  ByteReader reader(page);
  while (reader.remaining() > 0) {
    const size_t at = reader.offset();
    BackupEntry entry;
    entry.kind = static_cast<Kind>(reader.ReadU8());
    const uint32_t key_size = reader.ReadU32();
    const uint32_t value_size = reader.ReadU32();
    entry.key = std::string(reader.ReadBytes(key_size));
    const absl::string_view value = reader.ReadBytes(value_size);
    if (!reader.ok() || !HasRightSizes(entry, value) ||
        !ReadValue(value, entry)) {
      return absl::DataLossError(
          absl::StrCat("the entry at byte ", at, " of the page is malformed"));
    }
    entries.push_back(std::move(entry));
    if (ends != nullptr) ends->push_back(reader.offset());
  }
  return entries;
}

}  // namespace distdb
