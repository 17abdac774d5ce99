// WatchLog: follows the shared keys with etcd's watches, and checks their events.
//
// Events come in the order of their revisions, once each, and the same to all watchers. None is
// missing of an acknowledged put, between the revisions at which a watcher began and ended.

#ifndef DISTDB_NODE_SIM_WATCH_LOG_H_
#define DISTDB_NODE_SIM_WATCH_LOG_H_

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>

#include "node/sim/connections.h"
#include "node/sim/story.h"

namespace distdb::node_sim {

class WatchLog {
 public:
  explicit WatchLog(Story* story) : story_(*story) {}

  // Until the stream fails, or is silent for some seconds. `next_revision` is where it resumes, or
  // 0.
  void Follow(EtcdConnection& etcd, int64_t& next_revision);
  void NotePut(int64_t revision, const std::string& key,
               const std::string& value) {
    puts_[{revision, key}] = value;
  }
  void Check() const;

 private:
  using Change = std::pair<int64_t, std::string>;  // The revision and the key.

  // What one stream has covered.
  struct Stretch {
    int64_t first = 0;
    int64_t last = 0;
    std::map<Change, std::string> events;  // A delete has no value.
  };

  Story& story_;
  std::map<Change, std::string> puts_;
  std::deque<Stretch> stretches_;
};

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_WATCH_LOG_H_
