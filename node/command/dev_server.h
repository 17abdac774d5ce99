// DevServer: the files of `distdb serve --dev`, a cluster of one `ordered` node on loopback, at the
// usual ports of etcd and Redis.

#ifndef DISTDB_NODE_COMMAND_DEV_SERVER_H_
#define DISTDB_NODE_COMMAND_DEV_SERVER_H_

#include <memory>
#include <string>
#include <utility>

#include "absl/status/statusor.h"

namespace distdb {

class DevServer {
 public:
  // Uses the cluster in `dir`, or creates it. If `dir` is empty, that is a temporary directory,
  // which is deleted with this object.
  static absl::StatusOr<std::unique_ptr<DevServer>> Open(std::string dir);
  ~DevServer();
  DevServer(const DevServer&) = delete;
  DevServer& operator=(const DevServer&) = delete;

  std::string config_path() const;
  // Lines for the user: where the data is, and how to connect.
  std::string Greeting() const;

 private:
  DevServer(std::string dir, bool is_temporary)
      : dir_(std::move(dir)), is_temporary_(is_temporary) {}

  const std::string dir_;
  const bool is_temporary_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_COMMAND_DEV_SERVER_H_
