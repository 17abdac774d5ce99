#include "sim/scenario/outcome.h"

#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/replica.h"
#include "core/store/batch.h"
#include "sim/narration/phrases.h"
#include "sim/observe/describe.h"

namespace distdb::sim {
namespace {

// The part of `violated:P` that says what happened.
std::string ResultOf(const std::optional<Violation>& violation) {
  if (!violation.has_value()) return "all properties held";
  return absl::StrCat(PropertyName(violation->property), " was violated (",
                      violation->Summary(), ")");
}

// In full: what is expected and what is there may begin alike.
std::string EntriesPhrase(const std::map<std::string, std::string>& entries) {
  std::string text = "{";
  for (const auto& [key, value] : entries) {
    absl::StrAppend(&text, text.size() > 1 ? ", " : "", absl::CEscape(key),
                    " = ", absl::CEscape(value));
  }
  return text + "}";
}

std::string ValuePhrase(const std::optional<std::string>& value) {
  return value.has_value() ? absl::StrCat("\"", absl::CEscape(*value), "\"")
                           : "nil";
}

}  // namespace

void Outcome::Deliver(Time at, NodeId node, const Delivery& delivery) {
  const InstanceId& id = delivery.instance;
  const Delivered delivered{delivery.payload, at};
  if (!delivered_[node.value()].emplace(id, delivered).second) return;
  absl::StatusOr<BatchView> batch = DecodeBatch(delivery.payload.bytes());
  if (!batch.ok()) return;
  if (delivery.position != 0) batch->timestamp = Timestamp(delivery.position);
  stores_[node.value()].Apply(id, *batch);
}

void Outcome::OnStep(Time at, NodeId node, const Event&,
                     const Effects& effects) {
  for (const Delivery& delivery : effects.delivered) {
    Deliver(at, node, delivery);
  }
  const Replica* replica =
      replicas_ == nullptr ? nullptr : replicas_->replica(node);
  if (replica != nullptr) {
    stores_[node.value()].TellTime(replica->store().time());
    const std::optional<Leadership> known = replica->replicator().Leads();
    if (known.has_value() && known->leader == node) {
      leaders_[known->term].Insert(node);
    }
  }
  for (const Fault& fault : effects.faults) {
    convictions_.push_back({node, fault.node, fault.kind});
  }
}

void Outcome::OnReply(Time, NodeId, const Reply& reply) {
  replies_.emplace(reply.request, reply);
}

void Outcome::OnRecovered(Time at, NodeId node, const Recovered& recovered) {
  for (const Delivery& delivery : recovered.delivered) {
    Deliver(at, node, delivery);
  }
}

void Outcome::OnEnd() {
  for (size_t i = 0; i < stores_.size(); ++i) {
    const Replica* replica =
        replicas_->replica(NodeId(static_cast<uint32_t>(i)));
    if (replica != nullptr) stores_[i] = replica->store();
  }
}

std::vector<std::string> Outcome::Missed(
    const Scenario& scenario, const std::optional<Violation>& violation) const {
  const Expectations& expect = scenario.expect;
  std::vector<std::string> missed;
  const auto add = [&missed](std::string what) {
    if (!what.empty()) missed.push_back(std::move(what));
  };
  const std::optional<Property> broken =
      violation.has_value() ? std::optional(violation->property) : std::nullopt;
  if (broken != expect.violated) {
    add(absl::StrCat(
        "expected ",
        expect.violated.has_value()
            ? absl::StrCat(PropertyName(*expect.violated), " to be violated")
            : "all properties to hold",
        ", but ", ResultOf(violation)));
  }
  for (const auto& expected : expect.delivered) add(Judge(scenario, expected));
  for (const auto& expected : expect.stores) add(Judge(expected));
  for (const auto& expected : expect.convicted) add(Judge(expected));
  for (const auto& expected : expect.answers) add(Judge(expected));
  for (const auto& expected : expect.leaders) add(Judge(expected));
  return missed;
}

std::string Outcome::Judge(const Scenario& scenario,
                           const ExpectedDelivery& expected) const {
  NodeSet by;
  std::vector<std::string> at_another_moment;
  for (size_t i = 0; i < delivered_.size(); ++i) {
    const auto found = delivered_[i].find(expected.instance);
    if (found == delivered_[i].end()) continue;
    const auto& [payload, at] = found->second;
    const bool is_value =
        expected.value.empty() || scenario.values.at(expected.value) == payload;
    if (!is_value) continue;
    const NodeId node(static_cast<uint32_t>(i));
    by.Insert(node);
    if (!expected.at.has_value() || at == *expected.at) continue;
    at_another_moment.push_back(
        absl::StrCat(Describe(node), " at ", Milliseconds(at), " ms"));
  }
  const std::string what = absl::StrCat(
      "expected ", NodeNames(expected.by), " to deliver ",
      InstanceName(expected.instance),
      expected.value.empty() ? "" : absl::StrCat(" as ", expected.value));
  if (by != expected.by) {
    return absl::StrCat(what, ", but ", NodeNames(by), " did");
  }
  if (at_another_moment.empty()) return "";
  return absl::StrCat(what, " at ", Milliseconds(*expected.at), " ms",
                      ", but it was ", absl::StrJoin(at_another_moment, ", "));
}

std::string Outcome::Judge(const ExpectedLeader& expected) const {
  const auto found = leaders_.find(expected.term);
  const NodeSet by = found == leaders_.end() ? NodeSet() : found->second;
  if (by == expected.by) return "";
  return absl::StrCat("expected ", NodeNames(expected.by), " to lead in term ",
                      expected.term, ", but ", NodeNames(by), " did");
}

std::string Outcome::Judge(const ExpectedStore& expected) const {
  std::map<std::string, std::string> entries;
  const Store& store = stores_[expected.node.value()];
  for (const auto& [key, entry] : store.entries()) {
    if (store.IsLive(entry)) entries.emplace(key, entry.value);
  }
  if (entries == expected.entries) return "";
  return absl::StrCat("expected ", Describe(expected.node), " to hold ",
                      EntriesPhrase(expected.entries), ", but it holds ",
                      EntriesPhrase(entries));
}

std::string Outcome::Judge(const ExpectedConviction& expected) const {
  NodeSet by;
  for (const Conviction& conviction : convictions_) {
    const bool is_it =
        conviction.node == expected.node &&
        (!expected.fault.has_value() || *expected.fault == conviction.kind);
    if (is_it) by.Insert(conviction.by);
  }
  if (!by.empty() && (by & expected.by) == expected.by) return "";
  return absl::StrCat(
      "expected ", expected.by.empty() ? "some node" : NodeNames(expected.by),
      " to convict ", Describe(expected.node), " of ",
      expected.fault.has_value() ? FaultKindName(*expected.fault) : "a fault",
      ", but ", NodeNames(by), " did");
}

std::string Outcome::Judge(const ExpectedAnswer& expected) const {
  const std::string wanted = expected.status.has_value()
                                 ? absl::StatusCodeToString(*expected.status)
                                 : "no response";
  const auto found = replies_.find(expected.request);
  if (found == replies_.end()) {
    if (!expected.status.has_value()) return "";
    return absl::StrCat("expected ", wanted, " for ", expected.id,
                        ", but there was no response");
  }
  const Reply& reply = found->second;
  if (!expected.status.has_value() || *expected.status != reply.status.code()) {
    return absl::StrCat("expected ", wanted, " for ", expected.id,
                        ", but the response was ", ReplyPhrase(reply));
  }
  if (!expected.looks_at_value) return "";
  std::optional<std::string> value;
  if (!reply.entries.empty()) value = reply.entries.front().value;
  if (!reply.words.empty()) value = reply.words;
  if (value == expected.value) return "";
  return absl::StrCat("expected ", ValuePhrase(expected.value), " for ",
                      expected.id, ", but it was ", ValuePhrase(value));
}

}  // namespace distdb::sim
