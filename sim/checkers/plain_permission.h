// PlainPermission: what a user may read and write, by what etcd's API promises. It shares nothing
// with core/store/user.h.

#ifndef DISTDB_SIM_CHECKERS_PLAIN_PERMISSION_H_
#define DISTDB_SIM_CHECKERS_PLAIN_PERMISSION_H_

#include <optional>
#include <vector>

#include "core/etcd/request.h"
#include "core/service/messages.h"

namespace distdb::sim {

struct PlainPermission {
  std::vector<etcd::KeyRange> readable;
  std::vector<etcd::KeyRange> writable;

  // Of a range, a put, a delete, a transaction or a watch. Nothing for other requests, and
  // where it depends on an empty range or on the keys of a lease.
  std::optional<bool> Permits(const service::Request& request) const;
};

}  // namespace distdb::sim

#endif  // DISTDB_SIM_CHECKERS_PLAIN_PERMISSION_H_
