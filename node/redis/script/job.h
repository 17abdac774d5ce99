// ScriptJob: something that reads and writes as it likes, in one step: a script, or a
// transaction with scripts in it. The runner (runner.h) says when.

#ifndef DISTDB_NODE_REDIS_SCRIPT_JOB_H_
#define DISTDB_NODE_REDIS_SCRIPT_JOB_H_

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "net/resp/reply_writer.h"
#include "node/redis/script/space.h"

namespace distdb {

class ScriptJob {
 public:
  virtual ~ScriptJob() = default;

  // The keys that it says it uses: jobs that share one come one after the other. It may
  // use others.
  virtual void VisitKeys(
      absl::FunctionRef<void(absl::string_view key)> visit) const = 0;
  // Does it in `space`. That may be for nothing: then it is called again, with another.
  virtual void Run(ScriptSpace& space) = 0;
  // The client's answer, once what the last Run has done is so. Called once.
  virtual std::string Answer() = 0;

  // In which it answers; set before the first run.
  Protocol protocol() const { return protocol_; }
  void set_protocol(Protocol protocol) { protocol_ = protocol; }

 private:
  Protocol protocol_ = Protocol::kResp2;
};

}  // namespace distdb

#endif  // DISTDB_NODE_REDIS_SCRIPT_JOB_H_
