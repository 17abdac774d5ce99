// The parts of a replica, over a protocol that the test controls.

#ifndef DISTDB_CORE_REPLICA_COMPONENT_TEST_UTIL_H_
#define DISTDB_CORE_REPLICA_COMPONENT_TEST_UTIL_H_

#include <gtest/gtest.h>

#include <cstdint>
#include <optional>

#include "absl/status/status.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/config.h"
#include "core/effects.h"
#include "core/protocol/message.h"
#include "core/replica/expiry_scheduler.h"
#include "core/replica/read_queue.h"
#include "core/replica/timekeeper.h"
#include "core/replica/write_queue.h"
#include "core/replicator.h"
#include "core/store/hybrid_clock.h"
#include "core/store/store.h"
#include "core/testing/cluster.h"
#include "core/transfer/recovery.h"

namespace distdb {

class ScriptedReplicator final : public Replicator {
 public:
  absl::Status Admission() const override { return admission; }
  bool HasRoom() const override { return has_room; }
  InstanceId Propose(Payload, Effects&) override {
    return {Epoch(1), NodeId(0), ++proposed};
  }
  Seq Seen(NodeId) const override { return seen; }
  uint64_t BeginRead() override { return readable + 1; }
  uint64_t ReadableUpTo() const override {
    ++read_checks;
    return readable;
  }
  std::optional<Leadership> Leads() const override {
    return Leadership{leader, 1};
  }
  void HandleTick(Time, Effects&) override {}
  void HandleMessage(NodeId, const Message&, Effects&) override {}
  void HandlePersisted(Token, Effects&) override {}
  void HandlePersistFailed(Token, Effects&) override {}
  void HandlePeerUp(NodeId, Effects&) override {}
  void HandlePeerDown(NodeId) override {}
  Time NextDeadline() const override { return {}; }

  absl::Status admission;
  bool has_room = true;
  Seq proposed;
  Seq seen;
  uint64_t readable = 0;
  mutable uint64_t read_checks = 0;
  NodeId leader;
};

class ComponentTest : public ::testing::Test {
 protected:
  ComponentTest() {
    recovery_.Start({Record()});
    Pass(kSecond);
  }

  void Pass(Duration time) {
    const Time now = time_.now() + time;
    time_.Tick(now, WallTime(now.value()));
    time_.FollowClocks();
  }
  void Put() {
    writes_.Add({}, Write{{{MutationKind::kPut, "key", "value"}}}, effects_);
  }

  testing::TestDigester digester_;
  Config config_{.mode = Mode::kRaft, .digester = &digester_};
  ScriptedReplicator protocol_;
  Store store_;
  HybridClock clock_;
  transfer::Recovery recovery_{config_, {}, protocol_, store_, clock_};
  Timekeeper time_{1, store_};
  ReadQueue reads_{config_, true, time_, store_, recovery_, &protocol_};
  WriteQueue writes_{config_, true,       time_,     store_,
                     &clock_, &recovery_, &protocol_};
  ExpiryScheduler expiry_{config_, true, time_, protocol_, &store_, &writes_};
  Effects effects_;
};

}  // namespace distdb

#endif  // DISTDB_CORE_REPLICA_COMPONENT_TEST_UTIL_H_
