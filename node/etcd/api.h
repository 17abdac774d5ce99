// EtcdApi: what etcd's v3 API asks of a store with a history, in etcd's messages.
//
//   const EtcdApi::Method* method = EtcdApi::Find("/etcdserverpb.KV/Range");
//   std::unique_ptr<Proto> request = method->request();
//   api.Ask(id, *method, *request, user);        // Answer(id, …), at once or later
//
// Whoever brings the requests, by gRPC or in JSON, and knows who asks, is EtcdServer.
//
// A write goes through the log. A read first learns that this node has all that it must
// see, and then looks at the store. The first request of all begins the history.

#ifndef DISTDB_NODE_ETCD_API_H_
#define DISTDB_NODE_ETCD_API_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <unordered_map>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/command.h"
#include "core/etcd/request.h"
#include "core/store/store.h"
#include "net/resp/backend.h"
#include "net/resp/users.h"
#include "node/etcd/rpc.pb.h"

namespace distdb {

// What etcd tells of a node.
struct EtcdStatus {
  uint64_t log_bytes = 0;
  // As people count; 0: none is known, or the mode has none.
  uint64_t leader = 0;
  uint64_t term = 0;
  // Of each member, as far as it has told.
  struct Member {
    uint64_t id = 0;
    std::string url;  // Empty: it is not known.
    bool is_learner = false;
    bool observes = false;     // It stays a learner.
    bool is_expected = false;  // It is to count, and does not run yet.
  };
  std::vector<Member> members;
};

// Whether an address that a member has told can be passed on as it is.
bool IsPlainUrl(absl::string_view url);

class EtcdApi {
 public:
  using Proto = google::protobuf::Message;
  using ProtoOr = absl::StatusOr<std::unique_ptr<Proto>>;

  // The first version that promises exact progress of watches, of those that kube-apiserver
  // knows.
  static constexpr absl::string_view kVersion = "3.5.13";

  struct Options {
    Backend* backend = nullptr;
    uint64_t cluster = 0;
    uint64_t member = 0;
    size_t request_bytes_max = 0;
    std::function<EtcdStatus()> status;
    std::function<uint64_t()> term;
    // Calls `then` once `holds` says so, or with false after a while.
    std::function<void(std::function<bool()> holds,
                       std::function<void(bool)> then)>
        await;
    // Whether the transports have memory for another large answer.
    std::function<bool()> has_room;
    // Asks the backend for `command`, whose reply is for OnReply.
    std::function<void(uint64_t id, Command command)> execute;
    std::function<void(uint64_t id, ProtoOr answer)> answer;
    // Calls `then` from the loop: a reply must not ask the backend for more.
    std::function<void(std::function<void()> then)> post;
  };

  struct Method {
    absl::string_view path;  // Of gRPC.
    absl::string_view name;  // In JSON, behind "/v3/".
    std::unique_ptr<Proto> (*request)() = nullptr;
    void (EtcdApi::*ask)(uint64_t id, const Proto& request,
                         const User* user) = nullptr;
    bool is_stream =
        false;  // A client may send several requests, and each is answered.
  };
  // By path or by name. Null: there is no such method.
  static const Method* Find(absl::string_view name);

  explicit EtcdApi(Options options) : options_(std::move(options)) {}

  // Until then nothing is asked.
  void SetStore(const Store* store) { store_ = store; }

  void Ask(uint64_t id, const Method& method, const Proto& request,
           const User* user) {
    (this->*method.ask)(id, request, user);
  }
  // Whether it was for this object.
  bool OnReply(Reply& reply);
  // Nobody waits for it any more.
  void Forget(uint64_t id) {
    calls_.erase(id);
    std::erase(waiting_, id);
  }
  // Answers the large reads that wait for room, oldest first, while there is some.
  void ServeWaitingReads();
  bool HasWaitingReads() const { return !waiting_.empty(); }
  bool IsIdle() const { return calls_.empty(); }

  // With the store's revision, or another one.
  etcdserverpb::ResponseHeader Header() const;
  etcdserverpb::ResponseHeader Header(Revision revision) const;

 private:
  using Then = std::function<ProtoOr(Reply& reply)>;

  void Range(uint64_t id, const Proto& request, const User* user);
  void Put(uint64_t id, const Proto& request, const User* user);
  void DeleteRange(uint64_t id, const Proto& request, const User* user);
  void Txn(uint64_t id, const Proto& request, const User* user);
  void Compact(uint64_t id, const Proto& request, const User* user);
  void LeaseGrant(uint64_t id, const Proto& request, const User* user);
  void LeaseRevoke(uint64_t id, const Proto& request, const User* user);
  void LeaseKeepAlive(uint64_t id, const Proto& request, const User* user);
  void LeaseTimeToLive(uint64_t id, const Proto& request, const User* user);
  void LeaseLeases(uint64_t id, const Proto& request, const User* user);
  void Alarm(uint64_t id, const Proto& request, const User* user);
  void Status(uint64_t id, const Proto& request, const User* user);
  void Defragment(uint64_t id, const Proto& request, const User* user);
  void HashKV(uint64_t id, const Proto& request, const User* user);
  void MemberList(uint64_t id, const Proto& request, const User* user);
  void MemberAdd(uint64_t id, const Proto& request, const User* user);
  void MemberRemove(uint64_t id, const Proto& request, const User* user);
  void MemberPromote(uint64_t id, const Proto& request, const User* user);
  void MoveLeader(uint64_t id, const Proto& request, const User* user);

  void Refuse(uint64_t id, absl::Status status);
  // `words`: as DISTDB.MEMBERS has them; none: it comes about by itself. Answers once it has.
  template <typename Response>
  void ChangeMembers(uint64_t id, const User* user,
                     const std::vector<std::string>& words,
                     std::function<bool(const EtcdStatus&)> is_done);
  void Execute(uint64_t id, Command command, Then then);
  // From within a reply: the call goes on with `next` in the next iteration of the loop.
  void Continue(uint64_t id, std::function<void()> next);
  // As Write, if the user may write all keys of the leases that the request revokes or
  // attaches a key to. That is checked after a linearizable read, since this node may lag.
  template <typename Response>
  void WriteAs(const User* user, uint64_t id, etcd::Request request,
               std::function<void(etcd::Answer&, Response&)> then);
  // Through the log. `then` gets its answer, which is no refusal, and the message that it
  // has to complete.
  template <typename Response>
  void Write(uint64_t id, etcd::Request request,
             std::function<void(etcd::Answer&, Response&)> then);
  // `then` completes the answer, or says what is wrong, once the store has all that this read
  // must see.
  template <typename Response>
  void Read(uint64_t id, bool stale,
            std::function<absl::Status(Response&)> then);
  // For the `then` of Read. True: its result is dropped, and it is called again once there is
  // room for so large an answer. A read that looks at the store later stays linearizable.
  bool WaitsForRoom(uint64_t id, size_t bytes);
  // Answers once the lease has been renewed, or has ended.
  void KeepAlive(uint64_t id, int64_t lease);
  int64_t SecondsLeft(int64_t ends_at) const;

  const Options options_;
  const Store* store_ = nullptr;
  std::unordered_map<uint64_t, Then> calls_;
  std::deque<uint64_t> waiting_;      // Reads among those, which wait for room.
  std::optional<uint64_t> admitted_;  // The one whose turn it is.
  std::random_device random_;
};

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_API_H_
