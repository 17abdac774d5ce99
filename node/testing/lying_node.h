// A Byzantine node as a function, so that it also runs on a simulated machine.

#ifndef DISTDB_NODE_TESTING_LYING_NODE_H_
#define DISTDB_NODE_TESTING_LYING_NODE_H_

namespace distdb {

int LyingNodeMain(int argc, char** argv);

}  // namespace distdb

#endif  // DISTDB_NODE_TESTING_LYING_NODE_H_
