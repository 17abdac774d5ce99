#include "core/base/version.h"

#include <string>

// It is generated in a file of its own, so a new commit recompiles nothing else.
extern "C" const char kDistdbVersion[];

namespace distdb {

std::string Release() { return kDistdbVersion; }

}  // namespace distdb
