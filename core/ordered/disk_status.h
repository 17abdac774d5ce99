// DiskStatus: whether this node's disk holds all that the node ever promised.
//
// Only then may the node vote. The log numbers the disks of each node in
// generations. readmission.h has the protocol.
//
//   unknown ──────────────── is new ────────────────► admitted
//      └─► lost ─► readmitted by an entry ─► next view ──┘
//
// Invariant: a lost disk is not admitted.

#ifndef DISTDB_CORE_ORDERED_DISK_STATUS_H_
#define DISTDB_CORE_ORDERED_DISK_STATUS_H_

#include <cstdint>

#include "core/base/check.h"
#include "core/consensus/index.h"

namespace distdb::ordered {

// What a request for readmission compares and swaps. It never decreases. A disk's first session
// counts as a change, so it voids the requests of an earlier disk whose votes were forgotten.
constexpr uint32_t DiskVersion(uint32_t generation, bool has_session) {
  return 2 * generation + (has_session ? 1 : 0);
}

class DiskStatus {
 public:
  uint32_t generation() const { return generation_; }
  bool is_admitted() const { return is_admitted_; }
  // The number of the view record (wal.h) that must be durable before any vote.
  uint64_t admission_record() const { return admission_record_; }
  // Whether the node knows that it had an earlier disk.
  bool is_lost() const { return is_lost_; }
  // The index of the entry that readmits it; 0 until that is applied.
  sequence::Index readmitted_at() const { return readmitted_at_; }
  bool NeedsReadmission() const { return is_lost_ && readmitted_at_ == 0; }
  // The DiskVersion that its request names, or 0 before entry format 4.
  uint32_t replaces() const { return replaces_; }
  // What records store: the generation, or 0 if the disk is not admitted.
  uint32_t Recorded() const { return is_admitted_ ? generation_ : 0; }

  void Admit(uint32_t generation, uint64_t record) {
    DISTDB_CHECK(!is_admitted_, "a disk is admitted once");
    generation_ = generation;
    admission_record_ = record;
    is_admitted_ = true;
    is_lost_ = false;
  }
  void Revoke() {
    is_admitted_ = false;
    readmitted_at_ = 0;
  }
  void MarkLost(uint32_t replaces) {
    DISTDB_CHECK(!is_admitted_, "a lost disk is not admitted");
    replaces_ = replaces;
    is_lost_ = true;
  }
  void NoteReadmission(uint32_t generation, sequence::Index index) {
    DISTDB_CHECK(is_lost_, "only a lost disk is readmitted");
    generation_ = generation;
    readmitted_at_ = index;
  }

  void Fields(auto& archive) {
    archive(generation_, is_admitted_, admission_record_, is_lost_,
            readmitted_at_, replaces_);
  }

 private:
  uint32_t generation_ = 1;
  bool is_admitted_ = false;
  uint64_t admission_record_ = 0;
  bool is_lost_ = false;
  sequence::Index readmitted_at_ = 0;
  uint32_t replaces_ = 0;
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_DISK_STATUS_H_
