// FieldsOf: what the values that events and effects are made of consist of; see
// fields.h. The order is part of the format of recordings.

#ifndef DISTDB_CORE_PROTOCOL_VALUE_FIELDS_H_
#define DISTDB_CORE_PROTOCOL_VALUE_FIELDS_H_

#include "core/base/digest.h"
#include "core/base/fields.h"
#include "core/base/types.h"
#include "core/client/command.h"
#include "core/config.h"
#include "core/event.h"
#include "core/protocol/fault.h"
#include "core/protocol/message.h"
#include "core/protocol/record.h"

namespace distdb {

template <typename Archive>
void FieldsOf(Archive& archive, InstanceId& id) {
  archive(id.epoch, id.origin, id.seq);
}

template <typename Archive>
void FieldsOf(Archive& archive, Dot& dot) {
  archive(dot.origin, dot.seq);
}

// A digest is left out where there is none: most messages are votes, but not
// all.
template <typename Archive>
void FieldsOfOptional(Archive& archive, Digest& digest) {
  bool has_digest = digest != Digest();
  archive(has_digest);
  if (has_digest) archive(digest);
}

template <typename Archive>
void FieldsOf(Archive& archive, Message& message) {
  archive(message.kind, message.instance);
  FieldsOfOptional(archive, message.digest);
  archive(message.payload);
}

template <typename Archive>
void FieldsOf(Archive& archive, Record& record) {
  archive(record.token, record.kind, record.instance);
  FieldsOfOptional(archive, record.digest);
  archive(record.payload);
}

template <typename Archive>
void FieldsOf(Archive& archive, Fault& fault) {
  archive(fault.node, fault.kind, fault.instance.epoch,
          Hearsay{fault.instance.origin}, fault.instance.seq, fault.first,
          fault.second);
}

template <typename Archive>
void FieldsOf(Archive& archive, Expiry& expiry) {
  archive(expiry.kind, expiry.milliseconds);
}

template <typename Archive>
void FieldsOf(Archive& archive, Mutation& mutation) {
  archive(mutation.kind, mutation.key, mutation.value, mutation.expiry);
}

template <typename Archive>
void FieldsOf(Archive& archive, Write& write) {
  archive(write.mutations);
}

template <typename Archive>
void FieldsOf(Archive& archive, Get& get) {
  archive(get.key, get.at_least, get.stale, get.keys_only, get.size_only,
          get.is_joined, get.part.first, get.part.last, get.more_keys);
}

template <typename Archive>
void FieldsOf(Archive& archive, List& list) {
  archive(list.prefix, list.start, list.limit, list.at_least, list.stale,
          list.keys_only);
}

template <typename Archive>
void FieldsOf(Archive& archive, Operation& operation) {
  archive(operation.kind, operation.key, operation.value, operation.number,
          operation.condition, operation.expiry, operation.returns_old);
}

template <typename Archive>
void FieldsOf(Archive& archive, Guard& guard) {
  archive(guard.key, guard.version);
}

template <typename Archive>
void FieldsOf(Archive& archive, Transaction& transaction) {
  archive(transaction.guards, transaction.operations);
}

template <typename Archive>
void FieldsOf(Archive& archive, Call& call) {
  archive(call.words);
}

template <typename Archive>
void FieldsOf(Archive& archive, Tick& tick) {
  archive(tick.now, tick.wall_now, tick.ends_turn);
}

template <typename Archive>
void FieldsOf(Archive& archive, Receive& receive) {
  archive(receive.from, receive.message);
}

template <typename Archive>
void FieldsOf(Archive& archive, Request& request) {
  archive(request.client, request.request, request.command, request.timeout,
          request.account);
}

template <typename Archive>
void FieldsOf(Archive& archive, Persisted& persisted) {
  archive(persisted.token);
}

template <typename Archive>
void FieldsOf(Archive& archive, PersistFailed& failed) {
  archive(failed.token, failed.why);
}

template <typename Archive>
void FieldsOf(Archive& archive, Loaded& loaded) {
  archive(loaded.record);
}

template <typename Archive>
void FieldsOf(Archive& archive, LoadFailed& failed) {
  archive(failed.token, failed.why);
}

template <typename Archive>
void FieldsOf(Archive& archive, PeerUp& up) {
  archive(up.peer, up.takes_slices);
}

template <typename Archive>
void FieldsOf(Archive& archive, PeerDown& down) {
  archive(down.peer);
}

template <typename Archive>
void FieldsOf(Archive& archive, RoundTrip& trip) {
  archive(trip.peer, trip.time);
}

template <typename Archive>
void FieldsOf(Archive& archive, Transit& transit) {
  archive(transit.peer, transit.to_peer, transit.from_peer,
          transit.is_backed_up);
}

template <typename Archive>
void FieldsOf(Archive& archive, PeerClock& clock) {
  archive(clock.peer, clock.wall_now, clock.states, clock.log_time,
          clock.sent_after, clock.uptime);
}

template <typename Archive>
void FieldsOf(Archive& archive, ChangeMembers& change) {
  archive(change.next, change.signature);
}

template <typename Archive>
void FieldsOf(Archive& archive, LetLead& lead) {
  archive(lead.node);
}

template <typename Archive>
void FieldsOf(Archive& archive, SealEpoch& seal) {
  archive(seal.is_sealed, seal.ignored);
}

template <typename Archive>
void FieldsOf(Archive& archive, HoldStore& hold) {
  archive(hold.is_held);
}

template <typename Archive>
void FieldsOf(Archive& archive, Reclaim& reclaim) {
  archive(reclaim.need, reclaim.wants_snapshot, reclaim.is_urgent);
}

// All but what is injected.
template <typename Archive>
void FieldsOf(Archive& archive, Config& config) {
  archive(config.self, config.nodes, config.members, config.epoch, config.mode,
          config.bracha.quorum_policy, config.window, config.window_bytes_max,
          config.value_bytes_max, config.payload_bytes_max,
          config.waiting_bytes_max, config.waiting_reads_bytes_max,
          config.retained_bytes_max, config.retained_memory_bytes_max,
          config.snapshot_log_bytes, config.snapshot_chunk_bytes,
          config.resend_interval, config.resend_interval_max,
          config.watermark_interval, config.request_timeout,
          config.raft.election_timeout, config.raft.first_wait,
          config.raft.heartbeat_interval, config.raft.has_its_disk,
          config.raft.process, config.bracha.transfers,
          config.bracha.recall_time, config.bracha.scrub_interval,
          config.bracha.forget_interval, config.bracha.early,
          config.entry_format, config.cluster_id, config.starts_under_grants,
          config.joins_from, config.start);
}

}  // namespace distdb

#endif  // DISTDB_CORE_PROTOCOL_VALUE_FIELDS_H_
