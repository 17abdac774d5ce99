// What code outside of the protocol may ask its engine, to show it to people.

#ifndef DISTDB_CORE_BRACHA_DESCRIBE_H_
#define DISTDB_CORE_BRACHA_DESCRIBE_H_

#include <string>

#include "core/base/digest.h"
#include "core/base/types.h"
#include "core/replicator.h"

namespace distdb::bracha {

// See Engine::DescribeVotes. Requires a replicator of mode bracha.
std::string DescribeVotes(const Replicator& replicator, const InstanceId& id,
                          const Digest& digest);

}  // namespace distdb::bracha

#endif  // DISTDB_CORE_BRACHA_DESCRIBE_H_
