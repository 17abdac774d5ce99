// For a function that takes the place of a shared library's.

#ifndef DISTDB_SIM_HOST_INTERPOSE_H_
#define DISTDB_SIM_HOST_INTERPOSE_H_

#include <dlfcn.h>

#include <cerrno>

#include "sim/host/host.h"

// The library's own function of this name.
#define DISTDB_REAL(name)                              \
  ([] {                                                \
    static void* const real = dlsym(RTLD_NEXT, #name); \
    return reinterpret_cast<decltype(&(name))>(real);  \
  }())

// Declares `host`. Unless a simulated process is calling, it returns what the library does.
#define DISTDB_SIMULATED(name, ...)                                   \
  ::distdb::host::Host* const host = ::distdb::host::Host::Current(); \
  if (host == nullptr) return DISTDB_REAL(name)(__VA_ARGS__)

// The same, also for a descriptor of a real file.
#define DISTDB_SIMULATED_FD(name, fd, ...)                            \
  ::distdb::host::Host* const host = ::distdb::host::Host::Current(); \
  if (host == nullptr || (fd) < ::distdb::host::Host::kFirstFd)       \
  return DISTDB_REAL(name)(fd __VA_OPT__(, ) __VA_ARGS__)

namespace distdb::host {

// Turns a negative errno into libc's way of failing.
template <typename T>
T Result(T result) {
  if (result >= 0) return result;
  errno = static_cast<int>(-result);
  return -1;
}

// write(2) for a descriptor of a real file.
ssize_t WriteToFile(Host& host, int fd, const void* bytes, size_t size);

}  // namespace distdb::host

#endif  // DISTDB_SIM_HOST_INTERPOSE_H_
