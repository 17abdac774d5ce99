// WriteTrace: what the running nodes of a demo log about one write. Their debug logs are on while
// it exists.

#ifndef DISTDB_NODE_DEMO_WRITE_TRACE_H_
#define DISTDB_NODE_DEMO_WRITE_TRACE_H_

#include <ios>
#include <map>
#include <string>

#include "node/demo/local_cluster.h"

namespace distdb {

class WriteTrace {
 public:
  // Before the write. `cluster` outlives it.
  explicit WriteTrace(LocalCluster* cluster);
  ~WriteTrace();
  WriteTrace(const WriteTrace&) = delete;
  WriteTrace& operator=(const WriteTrace&) = delete;

  // Waits until the nodes have delivered the write, and returns their lines about it, node by node.
  std::string Lines(const std::string& token) const;

 private:
  // Since the trace began.
  std::string LogOf(int id) const;
  void Signal(int signal, const std::string& confirmation) const;
  // Until all logs contain `text`, but at most a few seconds.
  void Await(const std::string& text) const;

  LocalCluster& cluster_;
  std::map<int, std::streamoff> offsets_;  // By node.
};

}  // namespace distdb

#endif  // DISTDB_NODE_DEMO_WRITE_TRACE_H_
