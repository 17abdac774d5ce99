#include "node/testing/lying_node.h"

int main(int argc, char** argv) { return distdb::LyingNodeMain(argc, argv); }
