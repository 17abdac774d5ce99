// TestNode: a service on a single store, with a clock that the test advances.

#ifndef DISTDB_CORE_SERVICE_TEST_UTIL_H_
#define DISTDB_CORE_SERVICE_TEST_UTIL_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "core/etcd/apply.h"
#include "core/read/test_util.h"
#include "core/service/host.h"
#include "core/service/service.h"
#include "core/store/store.h"

namespace distdb::service {

class TestNode : public Host, protected FakeStatus {
 public:
  Time Now() const override { return now_; }
  uint64_t Random() override { return 2 * ++drawn_; }
  const ReplicaStatus& status() const override { return *this; }
  bool HasLeader() const override { return has_leader_; }
  void Respond(StreamId stream, Response response) override {
    responses_[stream].push_back(std::move(response));
  }
  void Fail(StreamId stream, absl::Status status) override {
    errors_[stream].Update(status);
  }
  size_t Unread(StreamId stream) const override {
    return slow_.contains(stream) ? SIZE_MAX : 0;
  }
  bool HasRoom() const override { return has_room_; }
  bool MayBuffer(size_t /*bytes*/, bool only_spare) const override {
    return may_buffer_ && (has_spare_memory_ || !only_spare);
  }
  bool IsShortOfSpace() const override { return is_short_of_space_; }

 protected:
  Version NextVersion() {
    store_.BeginWrite();
    return {.timestamp = Timestamp(++position_)};
  }
  // A write by another node, of which the service has not heard yet.
  etcd::Answer Do(const etcd::Request& request) {
    return etcd::Apply(request, NextVersion(), store_);
  }

  void Commit(const distdb::Request& command) {
    Reply reply{.client = command.client, .request = command.request};
    if (const auto* write = std::get_if<Transaction>(&command.command)) {
      etcd::Request request;
      etcd::Decode(write->operations[0].value, request);
      const Version version = NextVersion();
      const WriteRules rules;
      Slicer slicer;
      const etcd::Answer answer = slicer.Finish(etcd::Apply(
          request, version, store_, etcd::AnswerKeys::kFew, rules, slicer));
      reply.results.push_back({.bytes = etcd::Encode(answer)});
      service_.OnDelivered({.position = position_});
    }
    service_.OnReply(std::move(reply));
  }
  // Lets time pass, and runs the service until it has nothing to do.
  void Pass(Duration time = 0) {
    now_ = now_ + time;
    while (service_.NextDeadline() <= now_) {
      service_.Tick();
      for (const auto& command : service_.TakeCommands()) Commit(command);
    }
  }
  // On a new stream.
  StreamId Ask(Request request, const User* user = nullptr) {
    service_.Handle(++last_stream_, {user}, std::move(request));
    Pass();
    return last_stream_;
  }

  Time now_{kSecond};
  uint64_t drawn_ = 1000;
  uint64_t position_ = 0;
  StreamId last_stream_ = 0;
  bool has_leader_ = true;
  bool has_room_ = true;
  bool may_buffer_ = true;
  bool has_spare_memory_ = true;
  bool is_short_of_space_ = false;
  std::set<StreamId> slow_;
  std::map<StreamId, std::vector<Response>> responses_;
  std::map<StreamId, absl::Status> errors_;
  Service service_{{.progress_interval = kSecond}, this};
};

}  // namespace distdb::service

#endif  // DISTDB_CORE_SERVICE_TEST_UTIL_H_
