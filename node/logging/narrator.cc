#include "node/logging/narrator.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "core/base/digest.h"
#include "core/base/types.h"
#include "core/effects.h"
#include "core/etcd/apply.h"
#include "core/protocol/fault.h"
#include "core/protocol/message.h"
#include "core/store/batch.h"
#include "net/event_loop.h"
#include "node/api/token.h"
#include "node/logging/format.h"
#include "node/logging/logger.h"

namespace distdb {
namespace {

// A delivery of thousands of writes is told by its first ones.
constexpr size_t kMutationsShown = 4;

constexpr absl::string_view kDelivering = "delivering";

std::string InstanceName(const InstanceId& instance) {
  return FormatToken({instance.origin, instance.seq});
}

// Names the keys that an etcd request may write, in all of its branches.
struct EtcdChanges {
  void operator()(const etcd::Put& put) { Add("put", put.key); }
  void operator()(const etcd::DeleteRange& range) {
    const etcd::KeyRange& keys = range.keys;
    Add("delete", keys.key);
    if (!keys.IsOne())
      changes.back() +=
          keys.IsOpen() ? " and up" : " to " + Printable(keys.end);
  }
  void operator()(const etcd::Txn& txn) {
    for (const etcd::Operation& each : txn.success) std::visit(*this, each.is);
    for (const etcd::Operation& each : txn.failure) std::visit(*this, each.is);
  }
  void operator()(const etcd::Restricted& request) {
    std::visit(*this, request.is);
  }
  void operator()(const auto& /*names_no_keys*/) {}

  void Add(absl::string_view verb, absl::string_view key) {
    changes.push_back(absl::StrCat(verb, " ", Printable(key)));
  }

  std::vector<std::string>& changes;
};

void AddChanges(const OperationView& operation,
                std::vector<std::string>& changes) {
  const size_t before = changes.size();
  if (operation.kind != OperationKind::kEtcd)
    return EtcdChanges{changes}.Add("transact", operation.key);
  if (etcd::Request request; etcd::DecodeInPlace(operation.value, request))
    std::visit(EtcdChanges{changes}, request);
  if (changes.size() == before) changes.emplace_back("etcd request");
}

}  // namespace

absl::StatusOr<LogPhases> ParseLogPhases(
    const std::vector<std::string>& names) {
  LogPhases all = {std::string(kDelivering)};
  for (const MessageKind kind : kAllMessageKinds) {
    all.insert(absl::AsciiStrToLower(MessageKindName(kind)));
  }
  LogPhases phases;
  for (const std::string& name : names) {
    if (all.count(name) == 0) {
      return absl::InvalidArgumentError(
          absl::StrCat("--log_phases=", name, " is not a phase; use ",
                       absl::StrJoin(all, ", "), ", separated by commas"));
    }
    phases.insert(name);
  }
  return phases;
}

Narrator::Narrator(NodeId self, const NarratorOptions& options)
    : logger_(self, options.level, options.format, &EventLoop::ReadClock),
      usual_level_(std::min(options.level, LogLevel::kInfo)),
      phases_(options.phases) {}

void Narrator::Error(absl::string_view event, absl::string_view what,
                     Fields fields) {
  logger_.Log(LogLevel::kError, event, what, fields);
}

void Narrator::Info(absl::string_view event, absl::string_view what,
                    Fields fields) {
  logger_.Log(LogLevel::kInfo, event, what, fields);
}

bool Narrator::TellsPhase(absl::string_view phase) const {
  return logger_.Tells(LogLevel::kDebug) &&
         (phases_.empty() || phases_.count(absl::AsciiStrToLower(phase)) > 0);
}

void Narrator::Sent(const Envelope& envelope) {
  const absl::string_view phase = MessageKindName(envelope.message.kind);
  if (!TellsPhase(phase)) return;
  Phase(phase, envelope.message.instance, DescribeEnvelope(envelope));
}

void Narrator::Delivered(const Delivery& delivery) {
  if (!TellsPhase(kDelivering)) return;
  Phase(kDelivering, delivery.instance, DescribeDelivery(delivery));
}

void Narrator::Phase(absl::string_view phase, const InstanceId& instance,
                     absl::string_view what) {
  if (!TellsPhase(phase)) return;
  logger_.Log(LogLevel::kDebug, phase, what,
              {{"origin", uint64_t{instance.origin.value()} + 1},
               {"seq", instance.seq.value()}});
}

void Narrator::SetDebug(bool debug) {
  logger_.set_level(LogLevel::kDebug);
  Info("log", debug ? "the debug log is on; SIGUSR2 turns it off"
                    : "the debug log is off");
  if (!debug) logger_.set_level(usual_level_);
}

void Narrator::Proven(const Fault& fault, const std::string& key) {
  if (!proven_.insert({fault.node, key, fault.kind}).second) return;
  logger_.Log(LogLevel::kError, "proven_faulty", DescribeFault(fault),
              {{"peer", uint64_t{fault.node.value()} + 1},
               {"kind", FaultKindName(fault.kind)}});
}

std::string DescribeEnvelope(const Envelope& envelope) {
  const Message& message = envelope.message;
  std::vector<uint32_t> to;
  for (const NodeId node : envelope.to) to.push_back(node.value() + 1);
  std::string line(MessageKindName(message.kind));
  if (NamesInstance(message.kind)) {
    absl::StrAppend(&line, " ", InstanceName(message.instance));
  }
  if (CarriesDigest(message.kind)) {
    absl::StrAppend(&line, " digest=", ShortHex(message.digest));
  }
  if (CarriesPayload(message.kind)) {
    absl::StrAppend(&line, " bytes=", message.payload.size());
  }
  absl::StrAppend(&line, " to ", absl::StrJoin(to, ","));
  return line;
}

std::string DescribeDelivery(const Delivery& delivery) {
  std::string line =
      absl::StrCat("Delivering ", InstanceName(delivery.instance));
  if (delivery.digest != Digest()) {
    absl::StrAppend(&line, " digest=", ShortHex(delivery.digest));
  }
  line += ":";
  const absl::StatusOr<BatchView> batch =
      DecodeDelivered(delivery.payload.bytes(), delivery.position);
  if (!batch.ok()) return absl::StrCat(line, " ", batch.status().message());
  std::vector<std::string> changes;
  for (const MutationView& mutation : batch->mutations) {
    if (changes.size() == kMutationsShown) break;
    const bool puts = mutation.kind == MutationKind::kPut;
    changes.push_back(
        absl::StrCat(puts ? "put " : "delete ", Printable(mutation.key)));
  }
  size_t count = batch->mutations.size() - changes.size();
  for (const BatchView::Transaction& each : batch->transactions) {
    if (!each.operations.empty()) AddChanges(each.operations.front(), changes);
  }
  count += changes.size();
  changes.resize(std::min(changes.size(), kMutationsShown));
  absl::StrAppend(&line, " ", absl::StrJoin(changes, ", "));
  if (count > changes.size()) {
    absl::StrAppend(&line, " and ", count - changes.size(), " more");
  } else if (count == 0) {
    line += "clock tick";
  }
  return line;
}

std::string DescribeFault(const Fault& fault) {
  return absl::StrCat("node ", fault.node.value() + 1, " is proven faulty: it ",
                      DescribeFaultKind(fault.kind));
}

}  // namespace distdb
