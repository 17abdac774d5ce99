// The layout of a snapshot of etcd 3.4 to 3.7: a bbolt file, followed by its SHA-256. A member's
// own database, member/snap/db, lacks the hash.
//
//   bucket      key                                   value
//   key         revision, and 't' for a delete        KeyValue
//   lease       id:u64                                Lease
//   meta        scheduledCompactRev, finishedCompactRev   revision
//   auth        authEnabled, authRevision             one byte, u64
//   authUsers   name                                  User
//   authRoles   name                                  Role
//
//   revision = main:u64 '_' sub:u64
//
// Numbers are big-endian, and the messages are in etcd_records.proto. The other buckets describe
// the members, and a restore fills them anew.

#ifndef DISTDB_NODE_BACKUP_ETCD_FORMAT_H_
#define DISTDB_NODE_BACKUP_ETCD_FORMAT_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace distdb::etcd_file {

inline constexpr char kKeyBucket[] = "key";
inline constexpr char kLeaseBucket[] = "lease";
inline constexpr char kMetaBucket[] = "meta";
inline constexpr char kAuthBucket[] = "auth";
inline constexpr char kUsersBucket[] = "authUsers";
inline constexpr char kRolesBucket[] = "authRoles";
inline constexpr const char* kMemberBuckets[] = {"alarm", "cluster", "members",
                                                 "members_removed"};

inline constexpr char kScheduledCompaction[] = "scheduledCompactRev";
inline constexpr char kFinishedCompaction[] = "finishedCompactRev";
inline constexpr char kAuthEnabled[] = "authEnabled";
inline constexpr char kAuthRevision[] = "authRevision";

// The database's size is a multiple of it, which tells whether a hash follows.
inline constexpr size_t kBlockBytes = 512;
inline constexpr size_t kRevisionBytes = 17;
inline constexpr char kDeleteMark = 't';
// In seconds. etcd grants no longer lease.
inline constexpr int64_t kTtlMax = 9'000'000'000;

inline std::string BigEndian(uint64_t number) {
  std::string bytes(sizeof(number), '\0');
  for (size_t i = bytes.size(); i > 0; --i, number >>= 8)
    bytes[i - 1] = static_cast<char>(number);
  return bytes;
}

inline std::string EncodeRevision(uint64_t main, uint64_t sub = 0) {
  return BigEndian(main) + '_' + BigEndian(sub);
}

// 0 unless `bytes` is a revision that etcd can reach.
inline uint64_t MainRevision(absl::string_view bytes) {
  if (bytes.size() != kRevisionBytes || bytes[sizeof(uint64_t)] != '_')
    return 0;
  uint64_t main = 0;
  for (const char byte : bytes.substr(0, sizeof(uint64_t)))
    main = main << 8 | static_cast<uint8_t>(byte);
  return main <= INT64_MAX ? main : 0;
}

// Requires less than 2 GiB.
bool Parse(absl::string_view bytes, auto& message) {
  return message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

inline absl::Status BadRecord(absl::string_view what, uint64_t offset) {
  return absl::DataLossError(
      absl::StrCat("the ", what, " at byte ", offset, " is malformed"));
}

}  // namespace distdb::etcd_file

#endif  // DISTDB_NODE_BACKUP_ETCD_FORMAT_H_
