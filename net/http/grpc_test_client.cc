#include "net/http/grpc_test_client.h"

#include <algorithm>
#include <iterator>

#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"

namespace distdb {
namespace {

constexpr size_t kPrefixBytes = 5;

nghttp2_nv Header(const std::string& name, const std::string& value) {
  const auto bytes = [](const std::string& text) {
    return reinterpret_cast<uint8_t*>(const_cast<char*>(text.data()));
  };
  return {bytes(name), bytes(value), name.size(), value.size(),
          NGHTTP2_NV_FLAG_NONE};
}

}  // namespace

GrpcTestClient::GrpcTestClient(std::unique_ptr<Stream> stream)
    : stream_(std::move(stream)) {
  nghttp2_session_callbacks* callbacks = nullptr;
  nghttp2_session_callbacks_new(&callbacks);
  nghttp2_session_callbacks_set_on_header_callback(
      callbacks,
      [](nghttp2_session*, const nghttp2_frame* frame, const uint8_t* name,
         size_t name_bytes, const uint8_t* value, size_t value_bytes, uint8_t,
         void* own) {
        Answer& answer =
            static_cast<GrpcTestClient*>(own)->answers_[frame->hd.stream_id];
        const std::string about(reinterpret_cast<const char*>(name),
                                name_bytes);
        const std::string text(reinterpret_cast<const char*>(value),
                               value_bytes);
        answer.headers[about] = text;
        int code = 0;
        if (about == "grpc-status" && absl::SimpleAtoi(text, &code)) {
          answer.code = code;
        }
        if (about == "grpc-message") answer.why = text;
        return 0;
      });
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(
      callbacks, [](nghttp2_session*, uint8_t, int32_t call,
                    const uint8_t* data, size_t bytes, void* own) {
        auto* const client = static_cast<GrpcTestClient*>(own);
        Answer& answer = client->answers_[call];
        if (answer.headers["content-type"] != "application/grpc") {
          answer.body.append(reinterpret_cast<const char*>(data), bytes);
          return 0;
        }
        std::string& heard = client->heard_[call];
        heard.append(reinterpret_cast<const char*>(data), bytes);
        while (heard.size() >= kPrefixBytes) {
          size_t length = 0;
          for (size_t i = 1; i < kPrefixBytes; ++i) {
            length = length << 8 | static_cast<uint8_t>(heard[i]);
          }
          if (heard.size() < kPrefixBytes + length) break;
          client->answers_[call].messages.push_back(
              heard.substr(kPrefixBytes, length));
          heard.erase(0, kPrefixBytes + length);
        }
        return 0;
      });
  nghttp2_session_callbacks_set_on_stream_close_callback(
      callbacks, [](nghttp2_session*, int32_t call, uint32_t, void* own) {
        static_cast<GrpcTestClient*>(own)->answers_[call].is_over = true;
        return 0;
      });
  nghttp2_session_client_new(&session_, callbacks, this);
  nghttp2_session_callbacks_del(callbacks);
  nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, nullptr, 0);
}

int32_t GrpcTestClient::Call(const std::string& path, const std::string& token,
                             bool needs_leader) {
  return Submit({{":method", "POST"},
                 {":scheme", "http"},
                 {":path", path},
                 {":authority", "http://a:1"},
                 {"te", "trailers"},
                 {"content-type", "application/grpc"},
                 {"token", token},
                 {"hasleader", needs_leader ? "true" : ""}});
}

int32_t GrpcTestClient::Request(const std::string& method,
                                const std::string& path,
                                const std::string& body, Headers headers) {
  headers.insert(headers.begin(), {{":method", method},
                                   {":scheme", "http"},
                                   {":path", path},
                                   {":authority", "127.0.0.1"}});
  const int32_t request = Submit(headers);
  sent_[request] = {.bytes = body, .is_last = true};
  return request;
}

int32_t GrpcTestClient::Submit(const Headers& headers) {
  std::vector<nghttp2_nv> all;
  for (const auto& [name, value] : headers) {
    if (!value.empty()) all.push_back(Header(name, value));
  }
  nghttp2_data_provider provider;
  provider.source.ptr = this;
  provider.read_callback = [](nghttp2_session*, int32_t call, uint8_t* to,
                              size_t bytes_max, uint32_t* flags,
                              nghttp2_data_source* source, void*) -> ssize_t {
    Sent& sent = static_cast<GrpcTestClient*>(source->ptr)->sent_[call];
    const size_t bytes =
        std::min(bytes_max, sent.bytes.size() -
                                std::min(sent.bytes.size(), sent.kept_back));
    std::copy_n(sent.bytes.data(), bytes, to);
    sent.bytes.erase(0, bytes);
    if (sent.bytes.empty() && sent.is_last) *flags |= NGHTTP2_DATA_FLAG_EOF;
    sent.waits = bytes == 0 && (!sent.is_last || !sent.bytes.empty());
    if (sent.waits) return NGHTTP2_ERR_DEFERRED;
    return static_cast<ssize_t>(bytes);
  };
  return nghttp2_submit_request(session_, nullptr, all.data(), all.size(),
                                &provider, nullptr);
}

void GrpcTestClient::Say(int32_t call, absl::string_view message,
                         bool is_last) {
  Sent& sent = sent_[call];
  sent.bytes += '\0';
  for (const int shift : {24, 16, 8, 0}) {
    sent.bytes += static_cast<char>(message.size() >> shift);
  }
  sent.bytes.append(message.data(), message.size());
  sent.is_last = is_last;
  if (sent.waits) nghttp2_session_resume_data(session_, call);
}

void GrpcTestClient::KeepBack(int32_t call, size_t bytes) {
  Sent& sent = sent_[call];
  sent.kept_back = bytes;
  if (sent.waits) nghttp2_session_resume_data(session_, call);
}

void GrpcTestClient::Cancel(int32_t call) {
  nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, call, NGHTTP2_CANCEL);
}

bool GrpcTestClient::Go() {
  while (true) {
    if (out_.empty()) {
      const uint8_t* next = nullptr;
      const ssize_t bytes = nghttp2_session_mem_send(session_, &next);
      if (bytes <= 0) break;
      out_.assign(reinterpret_cast<const char*>(next),
                  static_cast<size_t>(bytes));
    }
    const absl::StatusOr<Transfer> wrote = stream_->Write(out_);
    if (!wrote.ok()) return false;
    out_.erase(0, wrote->bytes);
    if (!out_.empty()) break;
  }
  char bytes[64 * 1024];
  while (reads_) {
    const absl::StatusOr<Transfer> read = stream_->Read(bytes, sizeof(bytes));
    if (!read.ok() || read->closed) return false;
    if (read->bytes == 0) break;
    // A SETTINGS frame, up to the lower half of its only value.
    constexpr absl::string_view kWindow("\0\0\6\4\0\0\0\0\0\0\4\0\0", 13);
    if (ignores_initial_window_) {
      const size_t at = absl::string_view(bytes, read->bytes - 2).find(kWindow);
      if (at != absl::string_view::npos)
        std::fill_n(bytes + at + kWindow.size(), 2, '\xff');
    }
    nghttp2_session_mem_recv(session_, reinterpret_cast<uint8_t*>(bytes),
                             read->bytes);
  }
  return true;
}

}  // namespace distdb
