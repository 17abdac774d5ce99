#include "node/sim/faults.h"

#include <signal.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/modes.h"
#include "net/socket.h"
#include "node/sim/connections.h"
#include "node/sim/program.h"

namespace distdb::node_sim {
namespace {

// What somebody without a key or password sends: a TLS alert, the start of some protocol, or noise.
std::string Garbage(Dice& dice) {
  if (!dice.OneIn(4)) {
    // From 40 to 51 they are reasons to refuse a handshake.
    const uint64_t alert =
        dice.OneIn(4) ? dice.Below(128) : 40 + dice.Below(12);
    return {21, 3, 3, 0, 2, 2, static_cast<char>(alert)};
  }
  std::string bytes = dice.OneOf(
      {"", "\x16\x03\x01", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "*9\r\n$",
       "POST /v3/kv/range HTTP/1.1\r\nContent-Length: 9\r\n\r\n"});
  for (uint64_t left = dice.Below(64); left > 0; --left)
    bytes += static_cast<char>(dice.Next());
  return bytes;
}

}  // namespace

void Faults::ChooseByzantine() {
  const auto action =
      std::ranges::find(plan_.actions, Act::kByzantine, &Action::act);
  if (action == plan_.actions.end()) return;
  Dice dice = action->dice;
  // The second voter has the most power, as it leads first.
  const bool is_first = dice.OneIn(3);
  // Clients need a correct endpoint, and `members replace` is tried on voters.
  const bool may_be_endpoint = plan_.endpoints > 1 && !plan_.Has(Act::kReplace);
  byzantine_ = cluster_.Pick(dice, [&](const Node& each) {
    return is_first ? each.id == 2 : each.votes || may_be_endpoint;
  });
  byzantine_->is_byzantine = true;
  adversary_.emplace(dice).Follow(byzantine_->machine);
}

void Faults::Start() {
  for (const Action& action : plan_.actions) {
    if (!action.is_fault()) continue;
    injectors_.push_back(
        &host_.Spawn(host_.self().machine, "fault", [this, &action] {
          host_.Sleep(std::max<Duration>(action.at - host_.now(), 0));
          Inject(action, AwaitTarget(action));
          return 0;
        }));
  }
}

Node* Faults::AwaitTarget(const Action& action) {
  switch (action.act) {
    case Act::kByzantine:
      return byzantine_;
    case Act::kCrash:
    case Act::kCrashAtCall:
    case Act::kPowerFailure:
    case Act::kIsolation:
    case Act::kCutLink:
      if (!Dice(plan_.seed).For("aim").OneIn(2)) return nullptr;
      return trigger_.Await(action.dice.For("aim").Next(),
                            Time(plan_.heals_at.value() - action.length));
    default:
      return nullptr;
  }
}

void Faults::AwaitHealing() {
  for (const host::Process* const injector : injectors_)
    host_.AwaitEnd(*injector);
  host_.Sleep(std::max<Duration>(plan_.heals_at - host_.now(), 0));
  story_.Tell("fault", "the faults have ended");
  for (const host::Process* const twin : twins_) {
    story_.Expect(
        Property::kCrash,
        twin->is_alive() || absl::StrContains(twin->output, "serving clients"),
        "the second machine does not start: " + LastLineOf(*twin));
  }
}

void Faults::Tell(const Action& action, const Node& node,
                  absl::string_view what) {
  story_.Count(action.act);
  story_.Tell(
      "fault",
      absl::StrCat(node.name(), " ", what,
                   action.length == 0
                       ? ""
                       : ", until " + TimeText(host_.now() + action.length)));
}

void Faults::Inject(Action action, Node* target) {
  Node& node = target != nullptr ? *target : *cluster_.Pick(action.dice);
  host::Machine& machine = node.machine;
  switch (action.act) {
    case Act::kBurst:  // The clients follow the plan.
      story_.Count(action.act);
      return story_.Tell("fault",
                         absl::StrCat("clients offer ", action.load_factor,
                                      " times the capacity, until ",
                                      TimeText(action.at + action.length)));
    case Act::kLostQuorum:
      return LoseQuorum(action);
    case Act::kStaysDown:
    case Act::kStaysFull:
      return LoseVoter(action);
    case Act::kPause:
      if (!node.is_up()) return;
      if (action.dice.For("suspension").OneIn(2) && !plan_.has_load() &&
          !node.process->is_suspended)
        return Suspend(action, node);
      if (action.dice.OneIn(2)) {
        Tell(action, node, "stalls at one of its next writes");
        return Stall(node, action.length, action.dice);
      }
      Tell(action, node, "is paused");
      return host_.Pause(*node.process, action.length);
    case Act::kIsolation:
    case Act::kCutLink:
      return CutLinks(action, node);
    case Act::kReset:
      action.length = 0;
      Tell(action, node, "loses all its connections");
      return host_.network().Reset(machine);
    case Act::kClockJump:
      return JumpClock(action, node);
    case Act::kFullMemory:
      Tell(action, node, "has no memory left");
      machine.heap_bytes += plan_.memory_max;
      host_.Sleep(action.length);
      machine.heap_bytes -= plan_.memory_max;
      return;
    case Act::kFullDisk:
    case Act::kHungDisk:
    case Act::kFailedSync:
      return BreakDisk(action, node);
    case Act::kCorruption:
      return Corrupt(action, node);
    case Act::kPowerFailure:
      return action.dice.OneIn(3) ? Blackout(action) : Stop(action, node);
    case Act::kStranger:
      return SendGarbage(action, node);
    case Act::kByzantine:
      action.length = 0;
      Tell(action, node, "turns Byzantine");
      if (plan_.layout != Plan::Layout::kLoopback && action.dice.OneIn(4))
        StartTwin(node);
      adversary_->Strike();
      if (action.dice.OneIn(2)) return Flap(node, action.dice);
      // The adversary also controls the network between correct nodes.
      action.act = Act::kCutLink;
      action.length = plan_.heals_at - host_.now();
      return CutLinks(action,
                      *cluster_.Pick(action.dice, [&](const Node& each) {
                        return &each != &node;
                      }));
    default:
      return Stop(action, node);
  }
}

void Faults::StartTwin(const Node& node) {
  story_.Tell("fault", "another machine starts with a copy of its key");
  const std::string data = absl::StrCat("/node-", node.id);
  std::filesystem::create_directories("twin" + data);
  std::filesystem::copy(node.dir + data + "/key.pem", "twin" + data);
  std::ofstream("twin/node.textproto") << WithField(
      TextOf(node.dir + "/node.textproto"), "listen_host", "\"0.0.0.0\"");
  twins_.push_back(&SpawnDistdb(host_, cluster_.NewMachine(), "twin",
                                {"serve", "--config=twin/node.textproto"}));
}

void Faults::Flap(const Node& node, Dice& dice) {
  for (int left = 6; left > 0 && host_.now() < plan_.heals_at; --left) {
    host_.network().Reset(node.machine);
    host_.Sleep(dice.Within(kSecond));
  }
}

void Faults::HoldDown(Node& node, absl::FunctionRef<void()> meanwhile) {
  ++node.holds;
  meanwhile();
  --node.holds;
}

void Faults::Stop(Action& action, Node& node) {
  // The loss of a founder's disk before the first write leaves nothing to recover from.
  if (!node.is_up() || (action.act == Act::kLostDisk && !HasWrites())) return;
  host::Process& process = *node.process;
  HoldDown(node, [&] {
    if (action.act == Act::kRestart) {
      Tell(action, node, "is stopped by SIGTERM");
      node.is_told_to_stop = true;
      host_.Signal(process, SIGTERM);
      host_.AwaitEnd(process, host_.now() + 90 * kSecond);
      story_.Expect(Property::kLiveness, !process.is_alive(),
                    "a node did not exit after SIGTERM");
    } else if (action.act == Act::kCrashAtCall ||
               action.act == Act::kPowerFailure) {
      process.calls_left = static_cast<int>(1 + action.dice.Below(12));
      process.loses_power = action.act == Act::kPowerFailure;
      host_.AwaitEnd(process, host_.now() + kSecond);
    }
    action.act == Act::kPowerFailure ? host_.CutPower(node.machine)
                                     : host_.Kill(process);
    if (action.act == Act::kImpostor) return Impersonate(action, node);
    if (action.act == Act::kPowerFailure) {
      Tell(action, node, "has no power");
    } else if (action.act == Act::kLostDisk) {
      Tell(action, node, "loses its log, and is down");
      RemoveLog(node);
    } else if (action.act != Act::kRestart) {
      Tell(action, node, "is killed, and down");
    }
    host_.Sleep(action.length);
    if (action.act == Act::kPowerFailure) node.machine.has_power = true;
  });
}

void Faults::Blackout(const Action& action) {
  const std::vector<Node*> nodes = cluster_.Nodes();
  for (Node* const node : nodes) {
    Tell(action, *node, "has no power, like all others");
    host_.CutPower(node->machine);
  }
  host_.Sleep(action.length);
  for (Node* const node : nodes) node->machine.has_power = true;
}

const host::Process& Faults::TakeLock(const Node& node, Time at) {
  return host_.Spawn(host_.self().machine, "lock", [this, &node, at] {
    if (workload_ != nullptr) workload_->TakeLock(node, at);
    return 0;
  });
}

void Faults::Suspend(Action action, Node& node) {
  constexpr Duration kConnectTime = 200 * kMillisecond;
  host::Process& process = *node.process;
  // With endpoints, a voter serves no data.
  const bool serves = plan_.endpoints == 0 || !node.votes;
  const host::Process& lock =
      TakeLock(serves ? node : cluster_.PickServer(action.dice),
               host_.now() + kConnectTime + action.length - kMillisecond);
  host_.Sleep(kConnectTime);
  if (process.is_alive() && !process.is_suspended) {
    action.act = Act::kSuspension;
    Tell(action, node, "is suspended");
    for (const Node* const other : cluster_.Nodes()) {
      if (&other->machine == &node.machine) continue;
      host_.network().Cut(other->machine, node.machine,
                          host_.now() + action.length);
      host_.network().Cut(node.machine, other->machine,
                          host_.now() + action.length);
    }
    host_.Suspend(process, action.length);
  }
  host_.AwaitEnd(lock);
}

void Faults::JumpClock(Action& action, Node& node) {
  const Duration size =
      action.dice.OneOf({kSecond, 30 * kSecond, 3'600 * kSecond});
  const Duration jump = action.dice.Within(2 * size) - size;
  Tell(action, node,
       absl::StrCat("has its clock off by ", jump / kMillisecond, " ms"));
  node.machine.wall_offset += jump;
  if (plan_.KeepsTtls() && node.votes && action.dice.OneIn(2)) {
    RestartBareQuorum(action, node);
  } else {
    host_.Sleep(action.length);
  }
  node.machine.wall_offset -= jump;
}

void Faults::RestartBareQuorum(Action& action, Node& node) {
  story_.Count(Act::kBareQuorum);
  story_.Tell("fault",
              "all voters are killed, and at first only a quorum returns");
  std::vector<Node*> late = cluster_.Nodes(&Node::votes);
  for (Node* const each : late) {
    ++each->holds;
    if (each->is_up()) host_.Kill(*each->process);
  }
  host_.Sleep(3 * kSecond + action.length);
  const int quorum =
      RowOf(plan_.mode).nodes_needed(static_cast<int>(late.size()));
  for (int up = 0; up < quorum; ++up) {
    Node* const next = up == 0 ? &node : late[action.dice.Below(late.size())];
    if (std::erase(late, next) > 0) --next->holds;
  }
  const host::Process& lock =
      TakeLock(cluster_.PickServer(action.dice), host_.now() + 3 * kSecond);
  host_.Sleep(3 * kSecond + action.dice.Within(kSecond));
  for (Node* const each : late) --each->holds;
  host_.AwaitEnd(lock);
}

// Just enough voters are paused, cut off or killed that the others are no quorum.
void Faults::LoseQuorum(Action& action) {
  std::vector<Node*> voters = cluster_.Nodes(&Node::votes);
  const Act how =
      action.dice.OneOf({Act::kPause, Act::kIsolation, Act::kCrash});
  std::vector<const host::Process*> parts;
  while (std::ssize(voters) >= RowOf(plan_.mode).nodes_needed(plan_.voters)) {
    Node* const node = voters[action.dice.Below(voters.size())];
    std::erase(voters, node);
    parts.push_back(&host_.Spawn(host_.self().machine, "fault", [&, node] {
      Inject({how, action.at, action.length, action.dice}, node);
      return 0;
    }));
  }
  story_.Count(action.act);
  for (const host::Process* const part : parts) host_.AwaitEnd(*part);
}

void Faults::LoseVoter(Action& action) {
  Node& node = *cluster_.Pick(action.dice, &Node::votes);
  node.is_lost = true;
  if (action.act == Act::kStaysFull) {
    node.has_had_stuck_disk = true;
    ++node.machine.disk.faults().fills;
    return Tell(action, node, "has a full disk, to the end");
  }
  ++node.holds;
  const bool is_silent = action.dice.OneIn(2);
  Tell(action, node,
       is_silent ? "has no power, to the end"
                 : "is killed, and down to the end");
  is_silent ? host_.CutPower(node.machine) : host_.Kill(*node.process);
}

void Faults::CutLinks(Action& action, const Node& node) {
  const auto is_other = [&](const Node& each) { return &each != &node; };
  std::vector<Node*> others = cluster_.Nodes(is_other);
  if (others.empty()) return;
  if (action.act == Act::kCutLink) {
    others = {cluster_.Pick(action.dice, is_other)};
    if (action.dice.OneIn(2))
      action.length = std::max(action.length, plan_.heals_at - host_.now());
  }
  // Without a reset, a short cut only delays the bytes.
  const bool resets = action.dice.OneIn(2);
  const uint64_t ways = action.dice.OneOf<uint64_t>({3, 3, 1, 2});
  constexpr const char* kWays[] = {"", "cannot send to ",
                                   "cannot receive from ", "is cut off from "};
  Tell(action, node,
       kWays[ways] +
           (others.size() == 1 ? others[0]->name() : "all other nodes") +
           (resets ? ", with a reset" : ""));
  for (const Node* const other : others) {
    if (resets) host_.network().Reset(node.machine, &other->machine);
    if ((ways & 1) != 0)
      host_.network().Cut(node.machine, other->machine,
                          host_.now() + action.length);
    if ((ways & 2) != 0)
      host_.network().Cut(other->machine, node.machine,
                          host_.now() + action.length);
  }
  host_.Sleep(action.length);
}

void Faults::BreakDisk(Action& action, Node& node) {
  host::Disk::Faults& faults = node.machine.disk.faults();
  node.has_had_stuck_disk |= action.act != Act::kFailedSync;
  if (action.act == Act::kHungDisk) {
    const bool reads_too = action.dice.OneIn(2);
    Tell(action, node,
         reads_too ? "has a disk that hangs" : "has fsyncs that hang");
    faults.hangs_until =
        std::max(faults.hangs_until, host_.now() + action.length);
    if (reads_too) faults.reads_hang_until = faults.hangs_until;
    host_.Sleep(action.length);
  } else if (action.act == Act::kFullDisk && action.dice.OneIn(2)) {
    const uint64_t free = action.dice.OneOf<uint64_t>({0, 8'192, 100'000});
    Tell(action, node, absl::StrCat("has a disk with ", free, " bytes free"));
    node.machine.disk.LeaveFree(free);
    host_.Sleep(action.length);
    faults.capacity.reset();
  } else if (action.act == Act::kFullDisk) {
    Tell(action, node, "has a full disk");
    ++faults.fills;
    host_.Sleep(action.length);
    --faults.fills;
  } else {
    Tell(action, node, "fails its next fsync");
    faults.fails_next_sync = true;
    host_.Sleep(action.length);
    faults.fails_next_sync = false;
  }
}

namespace {

// The offset of a byte in a long value that is never overwritten (Workload::KeptValue), or npos.
size_t FindKeptValue(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  const std::string bytes(std::istreambuf_iterator<char>(file), {});
  for (size_t at = bytes.find("own-v"); at != std::string::npos;
       at = bytes.find("own-v", at + 1)) {
    const size_t end = bytes.find_first_not_of("0123456789", at + 5);
    if (end != std::string::npos && bytes.compare(end, 4, "....") == 0)
      return end;
  }
  return std::string::npos;
}

}  // namespace

void Faults::Corrupt(Action& action, Node& node) {
  const std::vector<std::string> files = LogFilesOf(node);
  if (files.empty() || !HasWrites()) return;
  if (action.dice.OneIn(4)) {
    Tell(action, node, "has a disk whose reads fail");
    node.machine.disk.faults().fails_reads = true;
    host_.Sleep(action.length);
    node.machine.disk.faults().fails_reads = false;
    return;
  }
  std::string path = files[action.dice.Below(files.size())];
  // Most bytes are of overwritten values, which nobody reads.
  size_t kept = std::string::npos;
  for (const std::string& each : files) {
    if (!plan_.stresses_storage() || kept != std::string::npos) break;
    kept = FindKeptValue(each);
    if (kept != std::string::npos) path = each;
  }
  std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
  const std::string bytes(std::istreambuf_iterator<char>(file), {});
  // Damage to the last records looks like a torn write, which is outside the guarantee.
  const size_t half = (bytes.find_last_not_of('\0') + 1) / 2;
  if (half == 0) return;
  const size_t drawn = action.dice.Below(half);
  const size_t at = kept < half ? kept : drawn;
  action.length = 0;
  // A flipped bit, or a write that was meant for another place.
  const std::string wrong =
      action.dice.OneIn(2) ? std::string(1, static_cast<char>(bytes[at] ^ 1))
                           : bytes.substr(action.dice.Below(half),
                                          std::min<size_t>(half - at, 4096));
  Tell(action, node,
       absl::StrCat("has bytes ", at, " to ", at + wrong.size() - 1, " of ",
                    path, " corrupted"));
  node.is_corrupted = true;
  file.seekp(static_cast<std::streamoff>(at)) << wrong;
}

void Faults::SendGarbage(Action& action, const Node& node) {
  Tell(action, node, "gets garbage from a stranger");
  std::vector<std::unique_ptr<Stream>> open;
  for (int i = 0; i < 8; ++i, host_.Sleep(action.length / 8)) {
    auto stream = Dial(action.dice.OneOf({node.peer, node.peer,
                                          node.access.redis, node.access.http}),
                       nullptr);
    if (!stream.ok()) continue;
    (*stream)->Write(Garbage(action.dice)).IgnoreError();
    if (action.dice.OneIn(2)) open.push_back(*std::move(stream));
  }
}

void Faults::Impersonate(Action& action, const Node& node) {
  Tell(action, node, "is killed, and a stranger listens at its address");
  host::Process& impostor = host_.Spawn(node.machine, "impostor", [&] {
    const absl::StatusOr<UniqueFd> listener = Listen(node.peer);
    for (; listener.ok(); host_.Sleep(20 * kMillisecond)) {
      const UniqueFd peer = Accept(*listener).value();
      if (!peer.is_open()) continue;
      char hello[4096];
      host_.Sleep(30 * kMillisecond);
      ReadSome(peer, hello, sizeof(hello)).IgnoreError();
      WriteSome(peer, Garbage(action.dice)).IgnoreError();
    }
    return 0;
  });
  host_.Sleep(action.length);
  host_.Kill(impostor);
}

}  // namespace distdb::node_sim
