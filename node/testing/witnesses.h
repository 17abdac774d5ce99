// Witnesses: for tests, clients that write and read a few keys all the time, at
// all nodes, and remember what each was told, and when.
//
//   Witnesses clients(nodes, /*clients=*/6, /*keys=*/4);
//   clients.ExpectWorkGoesOn();
//   … kill nodes, stop them, start them again …
//   clients.ExpectWorkGoesOn();
//   clients.ExpectOneOrder();
//
// No value is written twice, so a read says which write it has seen. A write
// that failed may take effect later, or never. The clients are threads, one
// connection each, which changes to the next node when it breaks.

#ifndef DISTDB_NODE_TESTING_WITNESSES_H_
#define DISTDB_NODE_TESTING_WITNESSES_H_

#include <atomic>
#include <cstdint>
#include <string>
#include <thread>
#include <vector>

#include "core/linearizability/register_history.h"
#include "net/socket.h"
#include "node/command/database_client.h"

namespace distdb {

class Witnesses {
 public:
  Witnesses(std::vector<Endpoint> nodes, int clients, int keys);
  ~Witnesses() { Stop(); }

  Witnesses(const Witnesses&) = delete;
  Witnesses& operator=(const Witnesses&) = delete;

  // Waits until a hundred answers more than now have come. Fails the test after
  // kTestPatience.
  void ExpectWorkGoesOn() const;

  // Stops them, and fails the test where no order of what was asked explains what was
  // answered (core/linearizability/register_history.h).
  void ExpectOneOrder();

 private:
  struct Seen {
    int key = 0;
    history::KeyOperation operation;
  };

  void Stop();
  void Run(int client);
  // False: the connection is of no more use.
  bool AskOnce(DatabaseClient& node, uint64_t draw, std::vector<Seen>& seen);

  const std::vector<Endpoint> nodes_;
  const int keys_;
  std::atomic<bool> stopping_{false};
  std::atomic<uint64_t> answered_{0};
  std::atomic<uint32_t> last_value_{0};
  std::vector<std::vector<Seen>> seen_;  // By client.
  std::vector<std::thread> threads_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_TESTING_WITNESSES_H_
