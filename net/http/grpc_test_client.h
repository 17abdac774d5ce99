// GrpcTestClient: a client of gRPC, and of other HTTP/2 requests, for tests.

#ifndef DISTDB_NET_HTTP_GRPC_TEST_CLIENT_H_
#define DISTDB_NET_HTTP_GRPC_TEST_CLIENT_H_

#include <nghttp2/nghttp2.h>

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "net/stream.h"

namespace distdb {

class GrpcTestClient {
 public:
  using Headers = std::vector<std::pair<std::string, std::string>>;

  struct Answer {
    std::vector<std::string> messages;
    std::optional<int> code;  // Of the status, once it has come.
    std::string why;
    bool is_over = false;
    std::map<std::string, std::string> headers;
    std::string body;  // Unless it is gRPC.
  };

  // `stream` is established.
  explicit GrpcTestClient(std::unique_ptr<Stream> stream);
  ~GrpcTestClient() { nghttp2_session_del(session_); }
  GrpcTestClient(const GrpcTestClient&) = delete;
  GrpcTestClient& operator=(const GrpcTestClient&) = delete;

  // Begins a call, and returns what it is called here.
  int32_t Call(const std::string& path, const std::string& token = "",
               bool needs_leader = false);
  // Sends a whole request that is not gRPC.
  int32_t Request(const std::string& method, const std::string& path,
                  const std::string& body = "", Headers headers = {});
  // `is_last`: nothing else will be said.
  void Say(int32_t call, absl::string_view message, bool is_last);
  // Of what was said the last bytes are not sent.
  void KeepBack(int32_t call, size_t bytes);
  void Cancel(int32_t call);
  // The flow-control window of each response.
  void SetStreamWindow(uint32_t bytes) {
    const nghttp2_settings_entry window{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE,
                                        bytes};
    nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, &window, 1);
  }
  // It acknowledges a change of the server's initial window, but keeps the default.
  void IgnoreInitialWindow() { ignores_initial_window_ = true; }
  // What a new request may send at once.
  uint32_t InitialWindow() const {
    return nghttp2_session_get_remote_settings(
        session_, NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE);
  }
  size_t UnsentBytes(int32_t call) { return sent_[call].bytes.size(); }
  // Whether the server has sent its settings.
  bool HasSettings() const {
    return nghttp2_session_get_remote_settings(
               session_, NGHTTP2_SETTINGS_NO_RFC7540_PRIORITIES) == 1;
  }

  // Sends and hears what it can without waiting. False: the server has hung up.
  bool Go();
  // While it does not, the server's windows fill.
  void SetReads(bool reads) { reads_ = reads; }
  Answer& At(int32_t call) { return answers_[call]; }

 private:
  struct Sent {
    std::string bytes;
    size_t kept_back = 0;
    bool is_last = false;
    bool waits = false;
  };

  // Leaves out the headers without a value.
  int32_t Submit(const Headers& headers);

  std::unique_ptr<Stream> stream_;
  nghttp2_session* session_ = nullptr;
  bool reads_ = true;
  bool ignores_initial_window_ = false;
  std::string out_;
  std::map<int32_t, Sent> sent_;
  std::map<int32_t, std::string> heard_;
  std::map<int32_t, Answer> answers_;
};

}  // namespace distdb

#endif  // DISTDB_NET_HTTP_GRPC_TEST_CLIENT_H_
