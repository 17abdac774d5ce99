// CertificateWatch: loads the client ports' certificate, key and CA files again when they change.
//
// It polls what the paths resolve to, so it also sees a rename or a swapped symbolic link. Files
// are loaded once they have stayed the same for one interval, as a renewal writes them one by one.
// If they are invalid, the old ones stay in use, and that is logged once until they change again.

#ifndef DISTDB_NODE_RUN_CERTIFICATE_WATCH_H_
#define DISTDB_NODE_RUN_CERTIFICATE_WATCH_H_

#include <functional>
#include <optional>
#include <string>

#include "core/base/types.h"
#include "net/event_loop.h"
#include "net/tls/client_port.h"
#include "node/config/client_tls.h"
#include "node/logging/narrator.h"

namespace distdb {

class CertificateWatch {
 public:
  static constexpr Duration kInterval = 500 * kMillisecond;
  // Loading may also fail for a lack of file descriptors, which passes.
  static constexpr Duration kRetryInterval = 10 * kSecond;

  // `loop` and `narrator` outlive it.
  CertificateWatch(ClientTlsSource source, EventLoop* loop, Narrator* narrator,
                   std::function<void(ClientTls)> use);
  ~CertificateWatch() { loop_.Cancel(timer_); }
  CertificateWatch(const CertificateWatch&) = delete;
  CertificateWatch& operator=(const CertificateWatch&) = delete;

 private:
  void Poll();

  const ClientTlsSource source_;
  EventLoop& loop_;
  Narrator& narrator_;
  const std::function<void(ClientTls)> use_;
  // The files' versions at the first poll, at the last one, and at the last attempt to load them.
  // They are loaded once in any case, as they may have changed before the first poll.
  const std::string first_;
  std::string polled_;
  std::optional<std::string> loaded_;
  Time retry_at_ = kNever;
  TimerId timer_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_RUN_CERTIFICATE_WATCH_H_
