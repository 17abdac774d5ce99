// What a node answers over HTTP, for monitoring (node/README.md): pure functions
// of what it knows, but for AnswerHttp, which measures the process and the time.

#ifndef DISTDB_NODE_STATUS_HTTP_ANSWERS_H_
#define DISTDB_NODE_STATUS_HTTP_ANSWERS_H_

#include <string>

#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "net/http/http_server.h"
#include "node/logging/process_use.h"
#include "node/status/status_text.h"

namespace distdb {

// /metrics, /livez, /readyz[?verbose], /health[?serializable=true], /status,
// /instances, and at / a page for people.
HttpAnswer AnswerHttp(const HttpRequest& request, const NodeView& view);

// In the text format of Prometheus, version 0.0.4.
std::string MetricsText(const NodeView& view, const ProcessUse& process);

// One object: `healthy`, `summary`, then what `distdb status` has, and `members`.
std::string StatusJson(const NodeView& view);
// The same of a StatusText, and a JSON array for its last field.
std::string StatusJson(absl::string_view status, absl::string_view members);

// The last instances, the newest at the end: for how long this node has known each,
// and after how long it reached which phase.
//   {"instances":[{"instance":"1:5","age_microseconds":1234,
//                  "reached":{"proposed":0,"echoed":310}}]}
std::string InstancesJson(const NodeView& view, Time now);

}  // namespace distdb

#endif  // DISTDB_NODE_STATUS_HTTP_ANSWERS_H_
