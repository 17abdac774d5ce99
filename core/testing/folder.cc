#include "core/testing/folder.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "absl/status/statusor.h"

namespace distdb {
namespace {

// A disk that copies on write does so by as much.
constexpr uint64_t kSectorBytes = 512;

bool AreZeros(absl::string_view bytes) {
  return bytes.empty() ||
         (bytes[0] == '\0' &&
          std::memcmp(bytes.data(), bytes.data() + 1, bytes.size() - 1) == 0);
}

absl::Status NoPower() { return absl::UnavailableError("the power is gone"); }
absl::Status Broken() { return absl::UnavailableError("the sync has failed"); }

}  // namespace

// --- Files ---

void Content::Put(std::string& bytes, uint64_t offset, absl::string_view what) {
  bytes.resize(std::max<size_t>(bytes.size(), offset + what.size()));
  std::copy(what.begin(), what.end(),
            bytes.begin() + static_cast<ptrdiff_t>(offset));
}

bool Content::Has(absl::string_view bytes, uint64_t offset,
                  absl::string_view what) {
  if (offset >= bytes.size()) return AreZeros(what);
  const absl::string_view there = bytes.substr(offset, what.size());
  return what.substr(0, there.size()) == there &&
         AreZeros(what.substr(there.size()));
}

void Content::Write(uint64_t offset, absl::string_view bytes, uint64_t round) {
  const uint64_t end = offset + bytes.size();
  size = std::max(size, end);
  if (Has(memory, offset, bytes) && Has(disk, offset, bytes)) return;
  Put(memory, offset, bytes);
  if (!unsynced_.empty() && unsynced_.back().end == offset &&
      unsynced_.back().round == round) {
    unsynced_.back().end = end;
  } else {
    unsynced_.push_back({offset, end, round});
  }
}

void Content::SetSize(uint64_t new_size) {
  size = new_size;
  if (memory.size() > size) memory.resize(size);
  if (disk.size() > size) {
    if (cut_off_.empty()) cut_off_ = disk;
    disk.resize(size);
  }
  synced_ = std::min(synced_, size);
  // What is cut off is given back, and is as good as new.
  if (size <= lost_) lost_ = kNowhere;
  for (Extent& extent : unsynced_) extent.end = std::min(extent.end, size);
  std::erase_if(unsynced_, [](const Extent& extent) {
    return extent.begin >= extent.end;
  });
}

void Content::Forget(uint64_t end) {
  const uint64_t size_before = size;
  SetSize(std::min(end, size));
  size = size_before;
  unsynced_.clear();
}

void Content::PutOnDisk(uint64_t begin, uint64_t end) {
  if (begin >= end) return;
  Put(disk, begin, absl::string_view(memory).substr(begin, end - begin));
  synced_ = std::max(synced_, end);
}

void Content::Sync(uint64_t round, bool works) {
  if (works) {
    synced_size_ = size;
    cut_off_.clear();
  }
  std::erase_if(unsynced_, [&](const Extent& extent) {
    if (extent.round >= round) return false;
    if (works) {
      PutOnDisk(extent.begin, std::min(extent.end, lost_));
    } else if (extent.end > synced_) {
      lost_ = std::min(lost_, synced_);
    }
    return true;
  });
}

void Content::CutPower(bool tears, DrawBelow draw) {
  for (size_t i = 0; i < unsynced_.size(); ++i) {
    const Extent& extent = unsynced_[i];
    // Of what was written over, the last write decides.
    const auto later = unsynced_.begin() + static_cast<ptrdiff_t>(i + 1);
    if (std::any_of(later, unsynced_.end(), [&](const Extent& other) {
          return other.begin <= extent.begin && extent.end <= other.end;
        })) {
      continue;
    }
    const uint64_t bytes = extent.end - extent.begin;
    if (tears && draw(3) == 0) {
      // Its last bytes are missing.
      PutOnDisk(extent.begin, extent.end - 1 - draw(bytes));
    } else if (draw(2) == 0) {
      PutOnDisk(extent.begin, extent.end);
    }
  }
  unsynced_.clear();
  memory = disk;
  lost_ = kNowhere;
}

void Content::CutPowerBySector(DrawBelow draw) {
  if (draw(2) != 0) {
    size = synced_size_;
    if (cut_off_.size() > disk.size()) disk.append(cut_off_, disk.size());
  }
  for (const Extent& extent : unsynced_) {
    for (uint64_t at = extent.begin; at < extent.end;) {
      const uint64_t end =
          std::min(extent.end, (at / kSectorBytes + 1) * kSectorBytes);
      if (draw(2) == 0) PutOnDisk(at, end);
      at = end;
    }
  }
  unsynced_.clear();
  cut_off_.clear();
  memory = disk;
  synced_size_ = size = std::max<uint64_t>(size, disk.size());
  lost_ = kNowhere;
}

class FolderFile : public File {
 public:
  FolderFile(Folder* folder, std::shared_ptr<Content> content)
      : folder_(*folder), content_(std::move(content)) {}

  absl::StatusOr<uint64_t> Size() const override { return content_->size; }

  absl::StatusOr<std::string> Read(uint64_t offset,
                                   uint64_t size) const override {
    if (offset >= content_->size) return std::string();
    size = std::min(size, content_->size - offset);
    const std::string& memory = content_->memory;
    std::string bytes = memory.substr(std::min<size_t>(offset, memory.size()),
                                      static_cast<size_t>(size));
    bytes.resize(static_cast<size_t>(size));
    if (folder_.read_fault_ == nullptr) return bytes;
    if (absl::Status read = folder_.read_fault_(offset, bytes); !read.ok())
      return read;
    return bytes;
  }

  bool ReadIfCached(uint64_t offset, absl::Span<char> to) const override {
    return Read(offset, to.size()).value_or("").copy(to.data(), to.size()) ==
           to.size();
  }

  bool IsOnDisk(uint64_t offset, absl::string_view bytes) const override {
    return offset + bytes.size() <= content_->size &&
           Content::Has(content_->disk, offset, bytes);
  }

  absl::Status Write(uint64_t offset, absl::string_view bytes) override {
    if (absl::Status power = folder_.Operate(); !power.ok()) return power;
    absl::Status room =
        folder_.TakeRoomToWrite(*content_, offset, offset + bytes.size());
    if (room.ok()) content_->Write(offset, bytes, folder_.round_);
    return room;
  }

  absl::Status Reserve(uint64_t size) override {
    return size <= content_->size ? absl::OkStatus() : Truncate(size);
  }

  absl::Status Truncate(uint64_t size) override {
    if (absl::Status power = folder_.Operate(); !power.ok()) return power;
    absl::Status room = folder_.TakeRoomForSize(*content_, size);
    if (room.ok()) content_->SetSize(size);
    return room;
  }

  absl::Status Sync() override { return folder_.Sync(*content_); }

 private:
  Folder& folder_;
  std::shared_ptr<Content> content_;
};

// --- Names ---

class FolderDirectory : public Directory {
 public:
  explicit FolderDirectory(Folder* folder) : folder_(*folder) {}

  const std::string& path() const override {
    static const std::string* const path = new std::string("disk");
    return *path;
  }

  uint64_t FreeBytes() const override {
    const uint64_t capacity = folder_.capacity_;
    return capacity == Folder::kUnlimited
               ? capacity
               : capacity - std::min(capacity, folder_.used());
  }

  absl::StatusOr<std::vector<std::string>> List() const override {
    return folder_.List();
  }

  absl::StatusOr<std::unique_ptr<File>> Open(
      const std::string& name) const override {
    std::shared_ptr<Content> content = folder_.Find(name);
    if (content == nullptr) return absl::NotFoundError(name);
    return std::make_unique<FolderFile>(&folder_, std::move(content));
  }

  absl::StatusOr<std::unique_ptr<File>> Create(
      const std::string& name) override {
    auto content = std::make_shared<Content>();
    if (absl::Status made = folder_.Make({name, content, ""}); !made.ok())
      return made;
    return std::make_unique<FolderFile>(&folder_, std::move(content));
  }

  absl::Status Rename(const std::string& from, const std::string& to) override {
    std::shared_ptr<Content> content = folder_.Find(from);
    if (content == nullptr) return absl::NotFoundError(from);
    const bool is_new = folder_.names_take_room_ && folder_.Find(to) == nullptr;
    const absl::Status room = folder_.TakeRoom(is_new ? kSectorBytes : 0);
    return room.ok() ? folder_.Make({to, std::move(content), from}) : room;
  }

  absl::Status Remove(const std::string& name) override {
    if (folder_.Find(name) == nullptr) return absl::NotFoundError(name);
    return folder_.Make({name, nullptr, ""});
  }

  absl::Status Sync() override { return folder_.SyncNames(); }
  absl::Status SyncPath() override { return folder_.SyncPath(); }

 private:
  Folder& folder_;
};

std::unique_ptr<Directory> Folder::NewDirectory() {
  return std::make_unique<FolderDirectory>(this);
}

std::shared_ptr<Content> Folder::Find(const std::string& name) const {
  const auto found = names_.find(name);
  return found == names_.end() ? nullptr : found->second;
}

void Folder::Apply(const Change& change, Names& names) {
  if (!change.other.empty()) names.erase(change.other);
  if (change.content == nullptr) {
    names.erase(change.name);
  } else {
    names[change.name] = change.content;
  }
}

std::vector<std::string> Folder::List() const {
  std::vector<std::string> names;
  names.reserve(names_.size());
  for (const auto& [name, content] : names_) names.push_back(name);
  return names;
}

std::string Folder::Read(const std::string& name) const {
  std::string bytes = names_.at(name)->memory;
  bytes.resize(names_.at(name)->size);
  return bytes;
}

void Folder::Overwrite(const std::string& name, const std::string& bytes) {
  Content& content = *names_.at(name);
  content.SetSize(bytes.size());
  content.memory = content.disk = bytes;
}

absl::Status Folder::Operate() {
  if (operations_ >= operations_max_) return NoPower();
  ++operations_;
  return absl::OkStatus();
}

absl::Status Folder::Make(Change change) {
  if (absl::Status power = Operate(); !power.ok()) return power;
  Apply(change, names_);
  unsynced_names_.push_back(std::move(change));
  return absl::OkStatus();
}

// --- Syncs, crashes and room ---

absl::Status Folder::SyncPath() {
  if (is_stopped_ || !Operate().ok()) return NoPower();
  if (!SyncWorks()) return Broken();
  is_path_synced_ = true;
  return absl::OkStatus();
}

absl::Status Folder::SyncNames() {
  if (is_stopped_ || !Operate().ok()) return NoPower();
  const bool works = SyncWorks();
  for (const Change& change : unsynced_names_) {
    if (works) Apply(change, disk_names_);
  }
  unsynced_names_.clear();
  return works ? absl::OkStatus() : Broken();
}

absl::Status Folder::Sync(Content& content) {
  if (is_stopped_ || !Operate().ok()) return NoPower();
  const bool works = SyncWorks();
  content.Sync(is_syncing_ ? round_ : round_ + 1, works);
  return works ? absl::OkStatus() : Broken();
}

void Folder::EndProcess() {
  is_syncing_ = false;
  is_stopped_ = false;
  syncs_left_ = kUnlimited;
  operations_max_ = kUnlimited;
}

void Folder::CutNames(DrawBelow draw) {
  EndProcess();
  for (const Change& change : unsynced_names_) {
    if (draw(2) == 0) Apply(change, disk_names_);
  }
  unsynced_names_.clear();
  names_ = disk_names_;
}

void Folder::CutPowerBySector(DrawBelow draw) {
  is_path_synced_ = is_path_synced_ || draw(2) == 0;
  if (!is_path_synced_) {
    disk_names_.clear();
    unsynced_names_.clear();
  }
  CutNames(draw);
  for (const auto& [name, content] : names_) content->CutPowerBySector(draw);
}

void Folder::CutPower(bool tears, DrawBelow draw) {
  CutNames(draw);
  // What a disk copies on write is there or not.
  const bool may_tear = tears && !copies_on_write_;
  for (const auto& [name, content] : names_) content->CutPower(may_tear, draw);
}

void Folder::Fill(bool copies_on_write) {
  copies_on_write_ = copies_on_write;
  capacity_ = used();
}

uint64_t Folder::used() const {
  uint64_t bytes = 0;
  for (const auto& [name, content] : names_) bytes += content->size;
  return bytes;
}

absl::Status Folder::TakeRoom(uint64_t bytes) const {
  return bytes == 0 || used() + bytes <= capacity_
             ? absl::OkStatus()
             : absl::ResourceExhaustedError("no space left on the disk");
}

absl::Status Folder::TakeRoomToWrite(const Content& content, uint64_t begin,
                                     uint64_t end) const {
  if (capacity_ == kUnlimited) return absl::OkStatus();
  if (copies_on_write_) return TakeRoom(end - begin);
  return TakeRoom(end > content.size ? end - content.size : 0);
}

absl::Status Folder::TakeRoomForSize(const Content& content,
                                     uint64_t size) const {
  if (capacity_ == kUnlimited) return absl::OkStatus();
  if (size > content.size) return TakeRoom(size - content.size);
  // A sector is cut in two.
  return TakeRoom(copies_on_write_ && size % kSectorBytes != 0 ? kSectorBytes
                                                               : 0);
}

}  // namespace distdb
