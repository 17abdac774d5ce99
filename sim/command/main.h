// Main: the simulator as a program. `sim help` tells what it can do.
//
// A program with a mode of its own adds that first (core/modes.h), and all
// commands then know it:
//
//   int main(int argc, char** argv) {
//     distdb::AddMode(kPrimary);
//     return distdb::sim::Main(argc, argv);
//   }
//
// Public: programs of other workspaces include this header, and what it names.

#ifndef DISTDB_SIM_COMMAND_MAIN_H_
#define DISTDB_SIM_COMMAND_MAIN_H_

#include "sim/plan/declaration.h"

namespace distdb::sim {

// Returns the exit code.
int Main(int argc, char** argv);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_COMMAND_MAIN_H_
