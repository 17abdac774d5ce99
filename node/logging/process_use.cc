#include "node/logging/process_use.h"

#include <sys/resource.h>
#include <sys/time.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <cstdint>
#include <fstream>
#include <random>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/types.h"

namespace distdb {
namespace {

Duration ToDuration(const timeval& time) {
  return time.tv_sec * kSecond + time.tv_usec * kMicrosecond;
}

uint64_t System(int name) {
  const int64_t value = sysconf(name);
  return value < 0 ? 0 : static_cast<uint64_t>(value);
}

std::string DrawRun() {
  std::random_device random;
  std::string run;
  while (run.size() < 40) {
    absl::StrAppend(&run, absl::Hex(random(), absl::kZeroPad8));
  }
  return run;
}

}  // namespace

ProcessUse MeasureProcess() {
  static const auto& run = *new std::string(DrawRun());
  ProcessUse use;
  use.process = getpid();
  use.run = run;
  utsname system{};
  if (uname(&system) == 0) {
    use.os =
        absl::StrCat(system.sysname, " ", system.release, " ", system.machine);
  }
  const uint64_t page = System(_SC_PAGESIZE);
  use.machine_bytes = System(_SC_PHYS_PAGES) * page;
  // In pages: all that is mapped, what is resident, and what of that is shared.
  uint64_t mapped = 0;
  uint64_t resident = 0;
  uint64_t shared = 0;
  if (std::ifstream("/proc/self/statm") >> mapped >> resident >> shared) {
    use.resident_bytes = resident * page;
    use.own_bytes = (resident - shared) * page;
  }
  rusage usage{};
  if (getrusage(RUSAGE_SELF, &usage) == 0) {
    use.resident_bytes_peak = static_cast<uint64_t>(usage.ru_maxrss) * 1024;
    use.cpu_user = ToDuration(usage.ru_utime);
    use.cpu_system = ToDuration(usage.ru_stime);
  }
  return use;
}

}  // namespace distdb
