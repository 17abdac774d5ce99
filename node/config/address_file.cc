#include "node/config/address_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <filesystem>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "core/base/types.h"
#include "net/codec/frame.h"
#include "net/codec/sha256.h"
#include "net/unique_fd.h"
#include "node/config/address_file.pb.h"
#include "node/config/config.h"
#include "node/config/config.pb.h"
#include "node/config/key_file.h"

namespace distdb {
namespace {

// A digest with its tag and its size.
constexpr size_t kEndBytesMax = 64;

std::string EncodeEnd(const std::string& digest) {
  AddressFileEnd end;
  if (!digest.empty()) end.set_configured(digest);
  return end.SerializeAsString();
}

}  // namespace

std::string AddressFilePath(const std::string& key_file) {
  return std::filesystem::path(key_file).parent_path() / "addresses";
}

std::string AddressFileOf(const NodeConfig& config) {
  const std::filesystem::path beside_key = AddressFilePath(config.key_file());
  const std::string folder =
      beside_key.has_parent_path() ? beside_key.parent_path().string() : ".";
  if (access(folder.c_str(), W_OK) == 0 || errno == ENOENT) return beside_key;
  return config.data_dir() / beside_key.filename();
}

std::string AddressesDigest(const NodeConfig& config) {
  std::string text;
  for (const NodeId node : MembersOf(config)) {
    const Member& member = FindMember(config, node.value() + 1);
    absl::StrAppend(&text, member.id(), " ", member.peer_address(), " ",
                    member.client_address(), "\n");
  }
  const Digest digest = Sha256Digester().Compute(InstanceId(), text);
  return std::string(digest.bytes.begin(), digest.bytes.end());
}

absl::StatusOr<std::vector<std::string>> ReadAddressFile(
    const std::string& path, const std::string& digest) {
  const UniqueFd file(open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (!file.is_open() && errno == ENOENT) return std::vector<std::string>();
  if (!file.is_open()) return absl::ErrnoToStatus(errno, path);
  std::string bytes(kRecordsFrameBytesMax + kEndBytesMax + 1, '\0');
  const ssize_t size = read(file.get(), bytes.data(), bytes.size());
  if (size < 0) return absl::ErrnoToStatus(errno, path);
  bytes.resize(static_cast<size_t>(size));
  AddressFileEnd end;
  std::string configured;
  if (end.ParseFromString(bytes) && end.has_configured()) {
    configured = end.configured();
    bytes.resize(bytes.size() - EncodeEnd(configured).size());
  }
  absl::StatusOr<Frame> frame = DecodeFrame(bytes);
  auto* records = frame.ok() ? std::get_if<AddressRecords>(&*frame) : nullptr;
  if (records == nullptr) {
    return absl::InvalidArgumentError(
        absl::StrCat(path, " holds no address records"));
  }
  const bool counts =
      digest.empty() || configured.empty() || configured == digest;
  return counts ? std::move(records->records) : std::vector<std::string>();
}

absl::Status WriteAddressFile(const std::string& path,
                              const std::vector<std::string>& records,
                              const std::string& digest) {
  return ReplaceFile(path,
                     EncodeFrame(AddressRecords{records}) + EncodeEnd(digest),
                     {.is_durable = false});
}

}  // namespace distdb
