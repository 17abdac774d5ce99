// The components of node 0 of four or more, without an engine. Node 1 leads view 1,
// and the test speaks for all other nodes.

#ifndef DISTDB_CORE_ORDERED_COMPONENT_TEST_UTIL_H_
#define DISTDB_CORE_ORDERED_COMPONENT_TEST_UTIL_H_

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/payload.h"
#include "core/base/types.h"
#include "core/config.h"
#include "core/consensus/index.h"
#include "core/consensus/log.h"
#include "core/effects.h"
#include "core/numbers.h"
#include "core/ordered/attestations.h"
#include "core/ordered/checkpoints.h"
#include "core/ordered/choice.h"
#include "core/ordered/leader_monitor.h"
#include "core/ordered/log_fetcher.h"
#include "core/ordered/messages.h"
#include "core/ordered/node_state.h"
#include "core/ordered/normal_case.h"
#include "core/ordered/proofs.h"
#include "core/ordered/proposer.h"
#include "core/ordered/quorums.h"
#include "core/ordered/readmission.h"
#include "core/ordered/reconfiguration.h"
#include "core/ordered/state_transfer.h"
#include "core/ordered/view_change_messages.h"
#include "core/ordered/view_changer.h"
#include "core/ordered/voted_log.h"
#include "core/protocol/digest_signer.h"
#include "core/protocol/message.h"
#include "core/protocol/record.h"
#include "core/testing/cluster.h"

namespace distdb::ordered {

class ComponentTest : public ::testing::Test {
 protected:
  explicit ComponentTest(const Config& config = {})
      : node_(Completed(config),
              {[](absl::string_view, size_t) { return true; }}) {
    node_.now = Time(kSecond);
    node_.disk.Admit(/*generation=*/1, /*record=*/0);
    node_.proposals.Renew(1, node_.now);
    node_.proposals.Reconcile({.life = 1}, [] { return true; });
    for (const NodeId peer : node_.others()) node_.peers.SetLink(peer, true);
    monitor_.Start();
  }

  Config Completed(Config config) {
    config.nodes = std::max(config.nodes, 4);
    config.mode = Mode::kOrdered;
    config.digester = &digester_;
    config.signer = &signers_[0];
    return config;
  }
  Notary NotaryOf(int node) {
    return {signers_.emplace_back(&digester_, NodeId(node)), digester_,
            node_.config.epoch, node_.quorums()};
  }
  std::string Signed(int node, Purpose purpose, View view, const Place& place) {
    return WriteSigned({place, NotaryOf(node).Sign(purpose, view, place)});
  }
  // An entry that opens a session of node 3. Any ascending numbers make a log.
  Entry Opening(uint32_t session, int signer = 3) {
    const InstanceId id{node_.config.epoch, NodeId(3), Seq(0)};
    std::string bytes = WriteOpening(/*process=*/1, session, false);
    const Place content{0, digester_.Compute(id, bytes)};
    AppendSignature(bytes,
                    NotaryOf(signer).Sign(Purpose::kWrite, session, content));
    return {.life = session, .instance = id, .payload = Payload(bytes)};
  }
  Place After(const Place& place, const Entry& entry) const {
    return {place.index + 1,
            Extend(digester_, place.digest,
                   digester_.Compute(entry.instance, entry.payload.bytes()))};
  }
  Place Head() const { return log_.chain().PlaceAt(log_.last_index()); }
  static Message OrderOf(const Entry& entry, Index index, uint32_t asked = 0) {
    return Tell(Order{1, entry.life, index, asked}, entry.instance,
                entry.payload);
  }

  // The leader orders and seals the entry. The disk has yet to sync.
  void Receive(const Entry& entry) {
    normal_case_.HandleOrder(NodeId(1), OrderOf(entry, log_.last_index() + 1),
                             effects_);
    normal_case_.HandleSeal(
        NodeId(1),
        Tell(Seal{1, Head().index}, {},
             Payload(Signed(1, Purpose::kOrder, 1, Head()))),
        effects_);
    normal_case_.Advance(effects_);
    normal_case_.Tick(effects_);
    normal_case_.Tick(effects_);
    normal_case_.Advance(effects_);
  }
  void Sync() {
    while (const auto record = node_.wal.PopDurable(Token(UINT64_MAX))) {
      log_.NoteDurable(node_.wal.durable_entries(), record->token);
      if (IsOfSnapshot(record->kind)) checkpoints_.NoteDurable(*record);
    }
    monitor_.pace().NoteDurable(node_.now, node_.wal.durable_seals());
    normal_case_.Advance(effects_);
  }
  void AcceptEntries(uint32_t count) {
    for (uint32_t i = 1; i <= count; ++i) Receive(Opening(i));
    Sync();
  }
  void Apply(const Entry& entry) {
    log_.Append(entry, /*record=*/0);
    log_.Commit(log_.last_index(), CommitReason::kQuorum);
    log_.ApplyNext();
  }

  void Vote(int from, const Place& place, Index committed = 0, View view = 1) {
    node_.votes.Add(NodeId(from), {view, place.index, committed}, place.digest);
    node_.votes.Count(node_.installed_view());
  }
  void EnterNextView() {
    for (const int peer : {2, 3}) {
      monitor_.NoteRequest(NodeId(peer), node_.view());
    }
    view_changer_.MaybeEnterView(effects_);
  }
  // Returns the messages of one kind that may leave at once, and forgets them.
  template <typename T>
  std::vector<T> TakeSent() {
    std::vector<T> sent;
    std::erase_if(effects_.send, [&](const Envelope& each) {
      if (each.message.kind != T::kKind) return false;
      sent.push_back(ReadNumbers<T>(each.message.digest));
      return true;
    });
    return sent;
  }
  void Pass(Duration time) { node_.now = node_.now + time; }

  testing::TestDigester digester_;
  std::deque<DigestSigner> signers_{DigestSigner(&digester_, NodeId(0))};
  NodeState node_;
  VotedLog& log_ = node_.log;
  ViewChangeMessages view_changes_{node_};
  LeaderMonitor monitor_{node_, view_changes_, &node_.views};
  NormalCase normal_case_{node_,        &node_.log, &node_.votes,
                          &node_.peers, &node_.wal, &monitor_};
  HeldWrites held_{node_};
  Proposer proposer_{node_, &node_.proposals, &held_, &normal_case_, &monitor_};
  DiskCertificates certificates_{node_, &node_.wal};
  Readmission readmission_{node_,      &node_.disk,      &node_.views,
                           &node_.wal, &node_.proposals, &proposer_,
                           &monitor_,  &certificates_};
  Attestations attestations_{node_};
  StateTransfer transfer_{node_, &attestations_, &node_.wal.values()};
  LogFetcher fetcher_{node_, &view_changes_, &normal_case_, &monitor_};
  Checkpoints checkpoints_{node_,      attestations_,          fetcher_,
                           &node_.log, &node_.wal.snapshots(), &transfer_,
                           &proposer_};
  ViewChanger view_changer_{node_,         &node_.views,   &node_.log,
                            &node_.wal,    &view_changes_, &monitor_,
                            &normal_case_, &fetcher_};
  Reconfiguration reconfiguration_{
      node_,      readmission_, &node_.configuration, &node_.views,
      &node_.log, &monitor_,    &normal_case_,        &fetcher_};
  Effects effects_;
};

// The same with a window of two entries, and one entry in each answer.
class SmallWindowTest : public ComponentTest {
 protected:
  SmallWindowTest()
      : ComponentTest(
            {.ordered = {.uncommitted_entries = 2, .fetch_bytes = 1}}) {}
};

// A cluster that was created in entry format 1.
class Protocol1Test : public ComponentTest {
 protected:
  explicit Protocol1Test(Config config = {})
      : ComponentTest(InFirstFormat(config)) {}

 private:
  static Config InFirstFormat(Config config) {
    config.entry_format = kFirstEntryFormat;
    return config;
  }
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_COMPONENT_TEST_UTIL_H_
