// ProcessUse: what this process takes of its machine, as the system counts it.

#ifndef DISTDB_NODE_LOGGING_PROCESS_USE_H_
#define DISTDB_NODE_LOGGING_PROCESS_USE_H_

#include <cstdint>
#include <string>

#include "core/base/types.h"

namespace distdb {

struct ProcessUse {
  int process = 0;
  std::string run;  // 40 digits in hexadecimal, drawn when the process began.
  std::string os;   // "Linux 6.1.0 x86_64"
  // In memory: all pages, those that no file backs, and the most there were.
  uint64_t resident_bytes = 0;
  uint64_t own_bytes = 0;
  uint64_t resident_bytes_peak = 0;
  uint64_t machine_bytes = 0;
  Duration cpu_user = 0;
  Duration cpu_system = 0;
};

// What the system does not tell stays 0.
ProcessUse MeasureProcess();

}  // namespace distdb

#endif  // DISTDB_NODE_LOGGING_PROCESS_USE_H_
