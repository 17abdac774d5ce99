// The layout of a bbolt file, the B+ tree in which etcd stores its data. Numbers are little-endian.
//
//   page    = id:u64 flags:u16 count:u16 overflow:u32 element*count …
//   meta    = magic:u32 version:u32 page_bytes:u32 flags:u32 root:u64 sequence:u64
//             freelist:u64 pages:u64 transaction:u64 checksum:u64
//   branch element = position:u32 key_bytes:u32 child:u64
//   leaf element   = flags:u32 position:u32 key_bytes:u32 value_bytes:u32
//   bucket  = root:u64 sequence:u64 [page]       the page follows if root is 0
//
// A page extends over `overflow` further ones. Pages 0 and 1 each hold a meta after their header.
// An element's key is `position` bytes after the element's start, and the value follows the key.
// The values of the root tree are buckets, each a tree of its own.

#ifndef DISTDB_NODE_BACKUP_BOLT_FORMAT_H_
#define DISTDB_NODE_BACKUP_BOLT_FORMAT_H_

#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"

namespace distdb::bolt {

inline constexpr size_t kHeaderBytes = 16;
inline constexpr size_t kElementBytes = 16;
inline constexpr size_t kBucketBytes = 16;
inline constexpr size_t kMetaBytes = 64;
inline constexpr uint64_t kMetaPages = 2;

// A page's flags.
inline constexpr uint16_t kBranch = 1;
inline constexpr uint16_t kLeaf = 2;
inline constexpr uint16_t kMeta = 4;
// A leaf element's flag.
inline constexpr uint32_t kIsBucket = 1;

inline constexpr uint32_t kMagic = 0xED0CDAED;
inline constexpr uint32_t kVersion = 2;
inline constexpr uint64_t kNoFreelist = UINT64_MAX;

// The header of page 0, and the magic.
inline constexpr absl::string_view kFileStart(
    "\0\0\0\0\0\0\0\0\x04\0\0\0\0\0\0\0\xED\xDA\x0C\xED", 20);

// FNV-1a, of the meta's bytes before it.
inline uint64_t Checksum(absl::string_view bytes) {
  uint64_t hash = 0xcbf29ce484222325;
  for (const char byte : bytes)
    hash = (hash ^ static_cast<uint8_t>(byte)) * 0x100000001b3;
  return hash;
}

}  // namespace distdb::bolt

#endif  // DISTDB_NODE_BACKUP_BOLT_FORMAT_H_
