#include "core/base/value.h"

#include <algorithm>
#include <cstdint>
#include <new>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"

namespace distdb {
namespace {

Value::Shared* NewShared(const Digest& digest, uint32_t crc, size_t size,
                         size_t room) {
  return new (::operator new(sizeof(Value::Shared) + room)) Value::Shared{
      .digest = digest, .size = static_cast<uint32_t>(size), .crc = crc};
}

}  // namespace

Digest DigestOfValue(const Digester& digester, absl::string_view bytes) {
  // Nothing else is hashed under this instance.
  return digester.Compute({Epoch(0), NodeId(1), Seq(0)}, bytes);
}

Value Value::InMemory(const Digest& digest, uint32_t crc,
                      absl::string_view bytes) {
  Shared* const shared = NewShared(digest, crc, bytes.size(), bytes.size());
  std::copy(bytes.begin(), bytes.end(), reinterpret_cast<char*>(shared + 1));
  return Value(shared);
}

Value Value::Unplaced(const Digest& digest, uint32_t crc, size_t size) {
  return Value(NewShared(digest, crc, size, /*room=*/0));
}

void Value::Delete() {
  if (shared_->source != nullptr) shared_->source->Release(*shared_);
  ::operator delete(shared_);
}

bool Value::Read(std::string& to) const {
  if (shared_->source != nullptr) return shared_->source->Read(*shared_, to);
  to.assign(reinterpret_cast<const char*>(shared_ + 1), size());
  return true;
}

std::string ValueView::MustRead() const {
  std::string bytes;
  const bool is_read = stored().Read(bytes);
  if (!is_read) stored_->source->Exit();
  DISTDB_CHECK(is_read, "a node does not go on without a value that it needs");
  return bytes;
}

bool ValueView::AreEqual(const ValueView& a, const ValueView& b) {
  if (a.is_stored() && b.is_stored())
    return a.stored_->digest == b.stored_->digest;
  return a.size() == b.size() && std::string(a) == std::string(b);
}

bool ValueReader::Equals(const Value& value, absl::string_view bytes) {
  if (value.size() != bytes.size()) return false;
  if (digester_ == nullptr) return ReadStored(value) == bytes;
  // A peer of an earlier release reads it, and may ask for it.
  if (read_ != nullptr) read_->push_back(value);
  return value.digest() == DigestOfValue(*digester_, bytes);
}

std::string ValueReader::ReadStored(const Value& value) {
  bytes_ += value.size();
  if (ok() && bytes_ > kBytesMax) {
    status_ = absl::ResourceExhaustedError(absl::StrCat(
        "this request reads more than ", kBytesMax >> 20,
        " MiB of values at once; read them with a range in key order"));
  }
  std::string bytes;
  if (!ok()) return bytes;
  if (value.Read(bytes)) {
    if (read_ != nullptr) read_->push_back(value);
    return bytes;
  }
  damaged_ = value;
  if (value.LacksDescriptor()) {
    status_ = absl::UnavailableError(
        "this node has no free file descriptor to read a value; retry, use "
        "another node, or raise the limit on open files");
    return {};
  }
  status_ = absl::UnavailableError(
      "a value is damaged on this node's disk; use another node, or retry once "
      "this one has fetched it from its peers. If none has it, overwrite its "
      "key, which `distdb status` names");
  return {};
}

}  // namespace distdb
