// The program's version. core/BUILD.bazel has its number.

#ifndef DISTDB_CORE_BASE_VERSION_H_
#define DISTDB_CORE_BASE_VERSION_H_

#include <string>

namespace distdb {

// "2026.12-20261230033000-8c146054": the number and, where git knows the commit, its time in UTC
// and its hash. "-dirty" follows if tracked files differ from it. For dpkg, a later one is newer.
std::string Release();

}  // namespace distdb

#endif  // DISTDB_CORE_BASE_VERSION_H_
