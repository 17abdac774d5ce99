#include "node/command/serve_flags.h"

#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "absl/flags/flag.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "net/discovery/multicast.h"
#include "net/socket.h"
#include "node/command/cluster_flags.h"
#include "node/command/command_line.h"
#include "node/command/size_flag.h"
#include "node/config/config.pb.h"
#include "node/config/config_limits.h"
#include "node/config/member_count.h"

ABSL_FLAG(std::string, listen_host, "",
          "Listen on this IP address (file: listen_host).");
ABSL_FLAG(std::string, data_dir, "",
          "The directory of the write-ahead log (file: data_dir).");
ABSL_FLAG(std::string, key_file, "",
          "The node's private key file (file: key_file). With init: the "
          "private key of --cert_file.");
ABSL_FLAG(
    bool, allow_plain_http, false,
    "Serve the etcd API to other machines without TLS; keys, values and "
    "passwords then cross the network unencrypted (file: allow_plain_http).");
ABSL_FLAG(std::string, certificate_copies, "",
          "A directory with same-named copies of client_certificate_file, "
          "client_key_file and client_ca_file, for a node that cannot read the "
          "originals; distdb.service uses this.");
ABSL_FLAG(std::vector<std::string>, join, {},
          "Comma-separated peer addresses of members from which to discover "
          "the others (file: seed_addresses).");
ABSL_FLAG(std::string, discover, "",
          "The peer discovery method: multicast, which needs no addresses, or "
          "none (file: discover).");
ABSL_FLAG(std::string, multicast_group, "",
          "The group and port for multicast discovery; by default "
          "239.255.71.1:7100 (file: multicast_group).");
ABSL_FLAG(absl::optional<absl::Duration>, request_timeout, absl::nullopt,
          "The timeout of client requests; by default 1.8s, or the client's "
          "deadline for etcd requests (file: request_timeout_ms).");
ABSL_FLAG(absl::optional<distdb::Size>, retained_max, absl::nullopt,
          "The size limit of writes retained for lagging nodes; by default "
          "1GiB (file: retained_bytes_max).");
ABSL_FLAG(absl::optional<absl::Duration>, handshake_timeout, absl::nullopt,
          "The timeout for connecting to and authenticating a peer; by default "
          "3s (file: handshake_timeout_ms).");
ABSL_FLAG(absl::optional<absl::Duration>, idle_timeout, absl::nullopt,
          "Close a peer connection after this long without incoming traffic; "
          "by default 5s (file: idle_timeout_ms).");
ABSL_FLAG(absl::optional<distdb::Size>, peer_queue_max, absl::nullopt,
          "The size limit of each peer's send queue; by default 32MiB (file: "
          "peer_queue_bytes_max).");
ABSL_FLAG(absl::optional<distdb::Size>, segment_size, absl::nullopt,
          "The size of a write-ahead log segment; by default 16MiB (file: "
          "segment_bytes).");
ABSL_FLAG(absl::optional<distdb::Size>, snapshot_log, absl::nullopt,
          "The amount of write-ahead log after which a snapshot replaces it; "
          "by default 64MiB (file: snapshot_log_bytes).");
ABSL_FLAG(
    absl::optional<absl::Duration>, election_timeout, absl::nullopt,
    "How long followers wait for a silent leader before an election (raft) or "
    "a view change (ordered); by default 500ms (file: election_timeout_ms).");

ABSL_FLAG(bool, three_phases, false,
          "Mode bracha: disable the fast path, and always wait for both ECHO "
          "and READY (file: three_phases).");

ABSL_FLAG(std::string, record, "",
          "Record the node's inputs in this file, for `distdb-sim replay "
          "--recording=FILE` (file: record_file).");
ABSL_FLAG(absl::optional<distdb::Size>, record_size, absl::nullopt,
          "The approximate size at which a recording is rotated; by default "
          "256MiB (file: record_bytes).");
ABSL_FLAG(absl::optional<uint32_t>, record_files, absl::nullopt,
          "The number of recordings to keep (FILE, FILE.1, …); by default 4 "
          "(file: record_files).");

namespace distdb {
namespace {

using DurationFlag = absl::Flag<absl::optional<absl::Duration>>;
using SizeFlag = absl::Flag<absl::optional<Size>>;

absl::Status RangeError(absl::string_view name, const std::string& value,
                        const std::string& least, const std::string& most) {
  return absl::InvalidArgumentError(
      absl::StrCat("--", name, "=", value, " is out of range; use ",
                   most.empty() ? absl::StrCat("at least ", least)
                                : absl::StrCat(least, " to ", most)));
}

// Calls `set` with the flag's value in milliseconds, if it was given.
template <typename Set>
absl::Status OverrideDuration(const DurationFlag& flag, Range range, Set set) {
  const absl::optional<absl::Duration> given = absl::GetFlag(flag);
  if (!given.has_value()) return absl::OkStatus();
  const int64_t ms = absl::ToInt64Milliseconds(*given);
  if (ms < 0 || !range.Contains(static_cast<uint64_t>(ms)) ||
      absl::Milliseconds(ms) != *given) {
    return RangeError(
        flag.Name(), absl::FormatDuration(*given),
        absl::FormatDuration(absl::Milliseconds(range.min)),
        absl::StrCat(absl::FormatDuration(absl::Milliseconds(range.max)),
                     ", in whole milliseconds"));
  }
  set(static_cast<uint32_t>(ms));
  return absl::OkStatus();
}

// The same in bytes.
template <typename Set>
absl::Status OverrideSize(const SizeFlag& flag, Range range, Set set) {
  const absl::optional<Size> given = absl::GetFlag(flag);
  if (!given.has_value()) return absl::OkStatus();
  if (!range.Contains(given->bytes)) {
    return RangeError(
        flag.Name(), AbslUnparseFlag(*given), AbslUnparseFlag(Size{range.min}),
        range.max == kAnySize ? "" : AbslUnparseFlag(Size{range.max}));
  }
  set(given->bytes);
  return absl::OkStatus();
}

absl::Status OverrideMode(NodeConfig& config) {
  const absl::StatusOr<ReplicationMode> mode = ReadModeFlag(config.mode());
  if (!mode.ok()) return mode.status();
  config.set_mode(*mode);
  return absl::OkStatus();
}

absl::Status OverrideMemoryMax(NodeConfig& config) {
  const absl::StatusOr<std::optional<uint64_t>> memory_max =
      ReadMemoryMaxFlag();
  if (!memory_max.ok()) return memory_max.status();
  if (memory_max->has_value()) config.set_memory_max(**memory_max);
  return absl::OkStatus();
}

absl::Status OverrideListenHost(NodeConfig& config) {
  const std::string host = absl::GetFlag(FLAGS_listen_host);
  if (host.empty()) return absl::OkStatus();
  if (!IsIpAddress(host)) {
    return absl::InvalidArgumentError(
        absl::StrCat("--listen_host=", host,
                     " is not an IP address; use for example 127.0.0.1, or "
                     "0.0.0.0 for every interface"));
  }
  config.set_listen_host(host);
  return absl::OkStatus();
}

absl::Status OverrideJoin(NodeConfig& config) {
  const std::vector<std::string> seeds = absl::GetFlag(FLAGS_join);
  if (seeds.empty()) return absl::OkStatus();
  config.clear_seed_addresses();
  for (const std::string& seed : seeds) {
    const absl::StatusOr<Endpoint> address = ParseEndpoint(seed);
    if (!address.ok() || address->port == 0) {
      return absl::InvalidArgumentError(absl::StrCat(
          "--join: \"", seed,
          "\" is not HOST:PORT with a port from 1 to 65535; pass the peer "
          "address of another member, as in --join=127.0.0.1:7101"));
    }
    config.add_seed_addresses(seed);
  }
  return absl::OkStatus();
}

absl::Status OverrideDiscover(NodeConfig& config) {
  const std::string by = absl::GetFlag(FLAGS_discover);
  if (!by.empty() && by != "multicast" && by != "none") {
    return absl::InvalidArgumentError(
        absl::StrCat("--discover=", by,
                     " is not a peer discovery method; use multicast or none"));
  }
  if (!by.empty()) config.set_discover(by == "none" ? NONE : MULTICAST);
  const std::string group = absl::GetFlag(FLAGS_multicast_group);
  if (group.empty()) return absl::OkStatus();
  const absl::StatusOr<Endpoint> endpoint = ParseEndpoint(group);
  if (!endpoint.ok() || endpoint->port == 0 || !IsMulticast(endpoint->host)) {
    return absl::InvalidArgumentError(
        absl::StrCat("--multicast_group=", group,
                     " is not an IPv4 multicast address with a port; use for "
                     "example --multicast_group=239.255.71.1:7100"));
  }
  config.set_multicast_group(group);
  return absl::OkStatus();
}

void OverrideFiles(NodeConfig& config) {
  const std::string data_dir = absl::GetFlag(FLAGS_data_dir);
  if (!data_dir.empty()) config.set_data_dir(ResolvePath(data_dir));
  const std::string key_file = absl::GetFlag(FLAGS_key_file);
  if (!key_file.empty()) config.set_key_file(ResolvePath(key_file));
}

// The service's user cannot read what only root can. (Of a file that is gone, a copy would
// be an old one.)
absl::Status FindCopy(absl::string_view field, std::string* file_of_field) {
  const std::string copies = absl::GetFlag(FLAGS_certificate_copies);
  const std::string& file = *file_of_field;
  if (copies.empty() || file.empty() || access(file.c_str(), R_OK) == 0 ||
      errno == ENOENT) {
    return absl::OkStatus();
  }
  const std::string why = std::strerror(errno);
  const std::string copy = std::filesystem::path(ResolvePath(copies)) /
                           std::filesystem::path(file).filename();
  if (access(copy.c_str(), R_OK) != 0) {
    return absl::InvalidArgumentError(absl::StrCat(
        field, ": cannot read ", file, ": ", why, ", nor a copy in ", copies,
        "; distdb.service copies /etc/distdb/*.pem, *.crt and *.key there, so "
        "move or link the file into /etc/distdb under such a name"));
  }
  *file_of_field = copy;
  return absl::OkStatus();
}

absl::Status OverrideCertificates(NodeConfig& config) {
  absl::Status status;
  if (config.has_client_certificate_file()) {
    status.Update(FindCopy("client_certificate_file",
                           config.mutable_client_certificate_file()));
  }
  if (config.has_client_key_file()) {
    status.Update(
        FindCopy("client_key_file", config.mutable_client_key_file()));
  }
  if (config.has_client_ca_file()) {
    status.Update(FindCopy("client_ca_file", config.mutable_client_ca_file()));
  }
  return status;
}

absl::Status OverridePlainHttp(NodeConfig& config) {
  if (!absl::GetFlag(FLAGS_allow_plain_http)) return absl::OkStatus();
  if (config.client_certificate_required()) {
    return absl::InvalidArgumentError(
        "--allow_plain_http contradicts client_certificate_required, as a "
        "certificate needs TLS; remove one");
  }
  config.set_allow_plain_http(true);
  return absl::OkStatus();
}

absl::Status OverrideRecording(NodeConfig& config) {
  const std::string file = absl::GetFlag(FLAGS_record);
  if (!file.empty()) config.set_record_file(ResolvePath(file));
  const absl::optional<uint32_t> files = absl::GetFlag(FLAGS_record_files);
  if (files.has_value() && !kRecordFilesRange.Contains(*files)) {
    return RangeError("record_files", absl::StrCat(*files),
                      absl::StrCat(kRecordFilesRange.min),
                      absl::StrCat(kRecordFilesRange.max));
  }
  if (files.has_value()) config.set_record_files(*files);
  return OverrideSize(FLAGS_record_size, kRecordBytesRange,
                      [&](uint64_t bytes) { config.set_record_bytes(bytes); });
}

}  // namespace

std::vector<absl::string_view> OverridingFlags() {
  return {"join",
          "discover",
          "multicast_group",
          "listen_host",
          "data_dir",
          "key_file",
          "mode",
          "request_timeout",
          "retained_max",
          "idle_timeout",
          "handshake_timeout",
          "segment_size",
          "peer_queue_max",
          "snapshot_log",
          "record",
          "record_size",
          "record_files",
          "election_timeout",
          "three_phases",
          "certificate_copies",
          "memory_max",
          "allow_plain_http"};
}

absl::Status OverrideFromFlags(NodeConfig& config) {
  OverrideFiles(config);
  absl::Status status = OverrideMode(config);
  status.Update(OverrideMemoryMax(config));
  status.Update(OverrideCertificates(config));
  status.Update(OverrideListenHost(config));
  status.Update(OverrideJoin(config));
  status.Update(OverrideDiscover(config));
  status.Update(OverrideDuration(
      FLAGS_request_timeout, kRequestTimeoutMsRange,
      [&](uint32_t ms) { config.set_request_timeout_ms(ms); }));
  status.Update(OverrideDuration(
      FLAGS_handshake_timeout, kHandshakeTimeoutMsRange,
      [&](uint32_t ms) { config.set_handshake_timeout_ms(ms); }));
  status.Update(
      OverrideDuration(FLAGS_idle_timeout, kIdleTimeoutMsRange,
                       [&](uint32_t ms) { config.set_idle_timeout_ms(ms); }));
  status.Update(OverrideDuration(
      FLAGS_election_timeout, kElectionTimeoutMsRange,
      [&](uint32_t ms) { config.set_election_timeout_ms(ms); }));
  status.Update(OverrideSize(
      FLAGS_retained_max, kRetainedBytesRange,
      [&](uint64_t bytes) { config.set_retained_bytes_max(bytes); }));
  status.Update(OverrideSize(
      FLAGS_peer_queue_max, kPeerQueueBytesRange,
      [&](uint64_t bytes) { config.set_peer_queue_bytes_max(bytes); }));
  status.Update(
      OverrideSize(FLAGS_segment_size, kSegmentBytesRange,
                   [&](uint64_t bytes) { config.set_segment_bytes(bytes); }));
  status.Update(OverrideSize(
      FLAGS_snapshot_log, kSnapshotLogBytesRange,
      [&](uint64_t bytes) { config.set_snapshot_log_bytes(bytes); }));
  if (absl::GetFlag(FLAGS_three_phases)) config.set_three_phases(true);
  status.Update(OverridePlainHttp(config));
  status.Update(OverrideRecording(config));
  // Only now are the mode and the data directory known.
  status.Update(CheckMemberCount(config));
  return status;
}

}  // namespace distdb
