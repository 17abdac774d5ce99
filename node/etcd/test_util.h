// EtcdTestNode: the JSON gateway and the API, over a replica that the test plays.

#ifndef DISTDB_NODE_ETCD_TEST_UTIL_H_
#define DISTDB_NODE_ETCD_TEST_UTIL_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/read/test_util.h"
#include "core/store/store.h"
#include "net/event_loop.h"
#include "net/http/http_server.h"
#include "node/api/backend.h"
#include "node/etcd/api.h"
#include "node/etcd/gateway.h"

namespace distdb {

struct FakeHttp : HttpReplies {
  void Answer(HttpId id, HttpAnswer answer) override {
    answers[id] = std::move(answer);
  }
  void Say(HttpId /*id*/, std::string line) override {
    absl::StrAppend(&said, line);
  }
  void End(HttpId id) override { ended.push_back(id); }
  void Abort(HttpId id) override { aborted.push_back(id); }
  size_t Unread(HttpId /*id*/) const override { return said.size(); }

  std::map<HttpId, HttpAnswer> answers;
  std::string said;
  std::vector<HttpId> ended;
  std::vector<HttpId> aborted;
};

class EtcdTestNode : private Backend, protected FakeStatus {
 protected:
  EtcdTestNode() {
    format_ = kFirstEntryFormat;
    Start({});
  }

  void Start(std::vector<User> users, bool is_on_loopback = true) {
    EtcdApi::Options options{.cluster = 1,
                             .users = Users(std::move(users)),
                             .is_on_loopback = is_on_loopback,
                             .admin = {.backend = this, .member = 2}};
    options.admin.status = [this] { return status_; };
    options.admin.disarm = [this] { status_.full_member = 0; };
    options.admin.await = [](const auto& holds, const auto& then) {
      then(holds());
    };
    options.submit = [this](Request request, const flow::Sender& sender) {
      asked_.push_back(std::move(request));
      last_sender_ = sender;
    };
    options.cancel = [this](ClientId, RequestId id) {
      cancelled_.push_back(id);
    };
    options.term = [] { return 0; };
    options.user_source = user_source_;
    options.has_leader = [] { return true; };
    options.has_room = [this] {
      return absl::c_none_of(http_.answers, [](const auto& each) {
        return each.second.body.size() > 100'000;
      });
    };
    options.clock = [this] { return now_; };
    api_ = std::make_unique<EtcdApi>(std::move(options));
    gateway_ = std::make_unique<EtcdGateway>(api_.get(), loop_.get());
    gateway_->SetReplies(&http_);
    api_->Tick();
  }

  HttpId Post(HttpPost post) {
    post.host = "127.0.0.1";
    gateway_->OnPost(++last_, std::move(post));
    api_->Tick();
    return last_;
  }
  HttpId Post(const std::string& path, const std::string& body,
              const std::string& token = "", bool is_encrypted = false) {
    return Post({.path = path,
                 .body = body,
                 .is_encrypted = is_encrypted,
                 .authorization = token});
  }
  int CodeOf(HttpId id) { return http_.answers.at(id).code; }

  Time now_;
  UserSource* user_source_ = nullptr;
  EtcdStatus status_;
  std::vector<Request> asked_;
  flow::Sender last_sender_;
  std::vector<RequestId> cancelled_;
  FakeHttp http_;
  std::unique_ptr<EventLoop> loop_ = EventLoop::Create().value();
  std::unique_ptr<EtcdApi> api_;
  std::unique_ptr<EtcdGateway> gateway_;

 private:
  void Execute(ClientId, RequestId, Command, const User*) override {}
  const ReplicaStatus& replica() const override { return *this; }
  std::string Info(const std::string&) const override { return ""; }
  std::string Nodes() const override { return ""; }
  std::string Status(bool) const override { return ""; }
  std::string StatusJson(bool) const override { return ""; }
  absl::StatusOr<std::string> ChangeMembers(
      const std::vector<std::string>&) override {
    return "OK";
  }
  absl::StatusOr<BackupPage> Backup(const StoreView&, uint64_t,
                                    BackupDetail) override {
    return BackupPage{.session = 1, .last = true};
  }

  HttpId last_ = 0;
};

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_TEST_UTIL_H_
