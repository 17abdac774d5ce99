// The address records that a node knows, in a file beside its key, so that
// after a restart it finds the others again, wherever they have moved.
//
// A frame of the wire (net/codec/frame.h), and behind it, as field 15, a digest
// of the addresses that were configured when it was written. Where others are
// configured now, the file counts for nothing: whoever copies a node's folder
// and changes the addresses does not mean the nodes that are remembered. Files
// of earlier releases have no digest, and count.
//
// Nothing in it is trusted: every record is checked again as it is read. So a
// file that is torn or gone costs at most a seed to ask, and is not worth a
// sync.

#ifndef DISTDB_NODE_CONFIG_ADDRESS_FILE_H_
#define DISTDB_NODE_CONFIG_ADDRESS_FILE_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "node/config/config.pb.h"

namespace distdb {

// `addresses`, in the folder of the key's file.
std::string AddressFilePath(const std::string& key_file);
// The same, or in `data_dir` if that folder is read-only, as a mounted Secret is.
std::string AddressFileOf(const NodeConfig& config);

// The digest of what `config` says of where the members are.
std::string AddressesDigest(const NodeConfig& config);

// Empty when there is no file, or where it was written with another digest;
// without one, whatever it was written with. An error, which names the file,
// when it holds something else or cannot be read.
absl::StatusOr<std::vector<std::string>> ReadAddressFile(
    const std::string& path, const std::string& digest = "");

// Replaces the file as a whole. Requires 1 to kAddressRecordsMax records.
absl::Status WriteAddressFile(const std::string& path,
                              const std::vector<std::string>& records,
                              const std::string& digest = "");

}  // namespace distdb

#endif  // DISTDB_NODE_CONFIG_ADDRESS_FILE_H_
