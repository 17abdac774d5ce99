#include "node/sim/put_pipeline.h"

#include <poll.h>

#include <deque>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "net/http/grpc_test_client.h"
#include "net/resp/reply_parser.h"
#include "net/resp/reply_writer.h"
#include "node/etcd/rpc.pb.h"
#include "node/sim/connections.h"

namespace distdb::node_sim {
namespace {

class GrpcPipeline final : public PutPipeline {
 public:
  GrpcPipeline(std::unique_ptr<Stream> stream, std::string token)
      : PutPipeline(stream->socket().get()),
        client_(std::move(stream)),
        token_(std::move(token)) {}

  int32_t Put(const std::string& key, const std::string& value,
              Duration timeout) override {
    etcdserverpb::PutRequest request;
    request.set_key(key);
    request.set_value(value);
    const int32_t call = client_.Request(
        "POST", "/etcdserverpb.KV/Put", /*body=*/"",
        {{"te", "trailers"},
         {"content-type", "application/grpc"},
         {"grpc-timeout", absl::StrCat(timeout / kMicrosecond, "u")},
         {"token", token_}});
    client_.Say(call, request.SerializeAsString(), /*is_last=*/true);
    open_.insert(call);
    return call;
  }

  bool Cancel(int32_t put) override {
    client_.Cancel(put);
    open_.erase(put);
    return true;
  }

  bool Exchange(Results& results) override {
    // The second call sends what the first one has made room for.
    bool is_usable = client_.Go() && client_.Go();
    std::erase_if(open_, [&](int32_t call) {
      const GrpcTestClient::Answer& answer = client_.At(call);
      if (!answer.is_over) return false;
      results[call] = answer.code.has_value()
                          ? EtcdError(*answer.code, answer.why)
                          : absl::DeadlineExceededError("the stream was reset");
      is_usable &= !absl::IsUnauthenticated(results[call]);
      return true;
    });
    return is_usable;
  }

 private:
  GrpcTestClient client_;
  const std::string token_;
  std::set<int32_t> open_;
};

class RedisPipeline final : public PutPipeline {
 public:
  RedisPipeline(std::unique_ptr<Stream> stream, const Access& access)
      : PutPipeline(stream->socket().get()), stream_(std::move(stream)) {
    // The first request is not a put.
    access.password.empty() ? Queue({"PING"})
                            : Queue({"AUTH", access.user, access.password});
  }

  int32_t Put(const std::string& key, const std::string& value,
              Duration /*timeout*/) override {
    return Queue({"SET", key, value});
  }

  bool Cancel(int32_t /*put*/) override { return false; }

  bool Exchange(Results& results) override {
    const bool is_open = Write() && Read();
    absl::string_view rest = received_;
    while (const auto reply = TakeReply(rest).value()) {
      if (replies_ == requests_)
        return false;  // It says why it closes the connection.
      if (++replies_ > 1) {
        results[replies_] = StatusOf(*reply);
      } else if (!StatusOf(*reply).ok()) {
        return false;
      }
    }
    received_.erase(0, received_.size() - rest.size());
    return is_open;
  }

 private:
  int32_t Queue(std::initializer_list<absl::string_view> words) {
    AppendArrayHeader(words.size(), unsent_.emplace_back());
    for (const absl::string_view word : words) AppendBulk(word, unsent_.back());
    return ++requests_;
  }

  bool Write() {
    while (!unsent_.empty()) {
      const absl::StatusOr<Transfer> written = stream_->Write(unsent_.front());
      if (!written.ok() || written->bytes == 0) return written.ok();
      if (unsent_.front().erase(0, written->bytes).empty()) unsent_.pop_front();
    }
    return true;
  }

  bool Read() {
    for (char bytes[16 << 10];;) {
      const absl::StatusOr<Transfer> read = stream_->Read(bytes, sizeof(bytes));
      if (!read.ok() || read->closed) return false;
      if (read->bytes == 0) return true;
      received_.append(bytes, read->bytes);
    }
  }

  const std::unique_ptr<Stream> stream_;
  std::deque<std::string> unsent_;
  std::string received_;
  int32_t requests_ = 0;
  int32_t replies_ = 0;
};

}  // namespace

std::unique_ptr<PutPipeline> PutPipeline::OverGrpc(const Access& access) {
  const absl::StatusOr<std::string> token = EtcdConnection(access).Token();
  if (!token.ok()) return nullptr;
  auto stream = Dial(access.http, access.http2_tls);
  if (!stream.ok()) return nullptr;
  return std::make_unique<GrpcPipeline>(*std::move(stream), *token);
}

std::unique_ptr<PutPipeline> PutPipeline::OverRedis(const Access& access) {
  auto stream = Dial(access.redis, access.tls);
  if (!stream.ok()) return nullptr;
  return std::make_unique<RedisPipeline>(*std::move(stream), access);
}

void PutPipeline::Await(Time deadline) const {
  // Exchange leaves bytes unsent only if the socket is full.
  pollfd room{.fd = fd_, .events = POLLOUT};
  AwaitReady(fd_, poll(&room, 1, 0) > 0 ? POLLIN : POLLIN | POLLOUT, deadline);
}

}  // namespace distdb::node_sim
