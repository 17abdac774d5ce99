// LookAtTerminal: what standard output can show.

#ifndef DISTDB_SIM_NARRATION_TERMINAL_H_
#define DISTDB_SIM_NARRATION_TERMINAL_H_

namespace distdb::sim {

struct Terminal {
  // Columns, from 40 to 240: narrower would not fit, wider is hard to follow.
  int width = 100;
  bool color = false;
};

// COLUMNS overrides the width. Otherwise output that goes to no terminal has 100 columns. It has
// no colours then, nor if NO_COLOR is set or TERM is "dumb".
Terminal LookAtTerminal();

}  // namespace distdb::sim

#endif  // DISTDB_SIM_NARRATION_TERMINAL_H_
