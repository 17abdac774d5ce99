#include "node/command/epoch_client.h"

#include <cstdio>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "absl/flags/declare.h"
#include "absl/flags/flag.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "node/command/exit.h"
#include "node/command/look.h"
#include "node/command/operators_word.h"
#include "node/config/cluster_files.h"
#include "node/members/added_node.h"
#include "node/members/cluster_directory.h"
#include "node/members/members_file.h"

ABSL_DECLARE_FLAG(std::vector<std::string>, addr);

namespace distdb {
namespace {

constexpr Duration kPollWhilePaused = 5 * kMillisecond;
constexpr Duration kPollOtherwise = 50 * kMillisecond;
constexpr size_t kEpochReplyBytesMax = 4 * epoch::kPageBytes;

absl::StatusOr<std::string> SendQuery(
    const DatabaseClient::Access& access, const std::string& query,
    std::optional<DatabaseClient>& connection) {
  if (!connection.has_value()) {
    absl::StatusOr<DatabaseClient> opened = DatabaseClient::Connect(access);
    if (!opened.ok()) return opened.status();
    connection.emplace(*std::move(opened));
  }
  absl::StatusOr<std::string> response = connection->Members({"EPOCH", query});
  if (!response.ok()) connection.reset();
  return response;
}

}  // namespace

EpochClient::EpochClient(DatabaseClient* client, std::string dir,
                         NodeConfig config, const PrivateKey& admin)
    : client_(*client),
      dir_(std::move(dir)),
      config_(std::move(config)),
      admin_(admin, {}, admin.public_key()) {}

absl::StatusOr<std::unique_ptr<EpochClient>> EpochClient::Open(
    DatabaseClient* client, const std::string& dir) {
  const absl::StatusOr<NodeConfig> config = AnyConfigIn(dir);
  if (!config.ok()) return config.status();
  const absl::StatusOr<PrivateKey> admin = ReadAdminKey(dir);
  if (!admin.ok()) return admin.status();
  const auto last_switch =
      ReadLastSwitch(ConfirmedMembersIn(dir), config->cluster_id());
  if (!last_switch.ok()) return last_switch.status();
  std::unique_ptr<EpochClient> self(
      new EpochClient(client, dir, *config, *admin));
  absl::StatusOr<std::unique_ptr<EventLoop>> loop = EventLoop::Create();
  if (!loop.ok()) return loop.status();
  self->loop_ = *std::move(loop);
  absl::StatusOr<std::unique_ptr<SignalWatch>> signals =
      SignalWatch::Create(self->loop_.get());
  if (!signals.ok()) return signals.status();
  self->signals_ = *std::move(signals);
  std::random_device random;
  self->coordinator_.emplace(
      epoch::ClusterInfo{config->cluster_id(),
                         static_cast<Mode>(config->mode()),
                         config->value_bytes_max(), &self->admin_},
      FoundersIn(dir, config->cluster_id()), *last_switch,
      epoch::Ballot{static_cast<uint64_t>(absl::ToUnixMillis(absl::Now())),
                    uint64_t{random()} << 32 | random()});
  self->recorded_ = *last_switch;
  // These may be forwarded ports.
  if (!absl::GetFlag(FLAGS_addr).empty() ||
      self->coordinator_->members().voters.empty()) {
    for (const Endpoint& address : client->access().nodes)
      self->AddAddress(ToString(address));
  }
  return self;
}

membership::Listing EpochClient::Listing() const {
  using State = membership::Listed::State;
  membership::Listing listing{.number = coordinator_->members().number};
  for (const auto& [node, machine] : coordinator_->members().machines) {
    listing.members[node.value() + 1] = {
        .key = machine.key,
        .location = membership::LocationOf(machine),
        .state = coordinator_->Up().Contains(node) ? State::kUp : State::kDown};
  }
  return RelocateListing(dir_, std::move(listing));
}

void EpochClient::AddAddress(const std::string& address) {
  const absl::StatusOr<Endpoint> endpoint = ParseEndpoint(address);
  if (endpoint.ok() && !contacts_.contains(address))
    contacts_[address].address = *endpoint;
}

void EpochClient::ForgetAddress(const std::string& address) {
  for (const auto& [id, member] : Listing().members) {
    if (member.location.client_address == address) return;
  }
  contacts_.erase(address);
}

void EpochClient::FindMembers() {
  bool needs_discovery = false;
  for (const auto& [id, member] : Listing().members) {
    AddAddress(member.location.client_address);
    needs_discovery |= member.location.client_address.empty() && !member.IsUp();
  }
  if (!needs_discovery) return;
  client_.Reconnect();
  const std::string nodes = client_.Nodes().value_or("");
  for (const absl::string_view line :
       absl::StrSplit(nodes, absl::MaxSplits('\n', kNodesMax))) {
    const std::vector<std::string> words = absl::StrSplit(line, ' ');
    if (words.size() > 2 && words[2] == "up") AddAddress(words[1]);
  }
}

std::map<uint32_t, std::string> EpochClient::Refusals() const {
  std::map<uint32_t, std::string> refusals;
  for (const auto& [id, member] : Listing().members) {
    const auto contact = contacts_.find(member.location.client_address);
    if (!member.IsUp() && contact != contacts_.end() &&
        !contact->second.refusal.empty())
      refusals[id] = contact->second.refusal;
  }
  return refusals;
}

void EpochClient::BeginCall(Contact& contact) {
  DatabaseClient::Access access = client_.access();
  access.nodes = {contact.address};
  access.wait_max = kOtherNodeWait;
  access.reply_bytes_max = kEpochReplyBytesMax;
  contact.has_returned = false;
  contact.call = std::async(
      std::launch::async,
      [&contact, access, query = coordinator_->NextQuery(contact.node)] {
        absl::StatusOr<std::string> response =
            SendQuery(access, query, contact.connection);
        contact.has_returned = true;
        return response;
      });
}

void EpochClient::EndCall(Contact& contact, Duration interval) {
  const absl::StatusOr<std::string> response = contact.call.get();
  const absl::Status& status = response.status();
  contact.poll_at =
      EventLoop::ReadClock() + (response.ok() ? interval : kPollOtherwise);
  contact.refusal.clear();
  if (response.ok()) {
    contact.node = coordinator_->HandleResponse(*response);
    if (!contact.node.has_value())
      contact.refusal =
          absl::StrCat("its key is not the one in ", dir_,
                       "; copy its current configuration file there");
  } else if (!absl::IsUnavailable(status) &&
             !absl::IsDeadlineExceeded(status)) {
    contact.refusal = std::string(status.message());
  }
}

void EpochClient::RecordSwitch() {
  if (recorded_ == coordinator_->last_switch()) return;
  recorded_ = coordinator_->last_switch();
  const membership::Listing listing = Listing();
  const absl::Status status = RecordListing(dir_, config_.cluster_id(), listing,
                                            coordinator_->last_switch());
  if (!status.ok()) {
    Warn(
        absl::StrCat("the cluster directory is out of date: ", status.message(),
                     ". Then run `distdb members --dir=DIR` to update it"));
  }
  for (const auto& [id, member] : listing.members)
    AddAddress(member.location.client_address);
}

absl::Status EpochClient::Run(bool pauses) {
  const Duration interval = pauses ? kPollWhilePaused : kPollOtherwise;
  std::string setback;
  bool is_resuming = false;
  for (auto& [address, contact] : contacts_) contact.poll_at = Time();
  while (coordinator_->is_busy()) {
    for (auto& [address, contact] : contacts_) {
      if (!contact.call.valid() && EventLoop::ReadClock() >= contact.poll_at)
        BeginCall(contact);
    }
    loop_->RunOnce(interval);
    for (auto& [address, contact] : contacts_) {
      if (contact.call.valid() && contact.has_returned)
        EndCall(contact, interval);
    }
    coordinator_->Tick(EventLoop::ReadClock());
    RecordSwitch();
    if (std::exchange(setback, coordinator_->setback()) !=
            coordinator_->setback() &&
        !setback.empty())
      std::fprintf(stderr, "Retrying, because %s.\n", setback.c_str());
    // The first signal lets a survey end, because it may be delivering a SWITCH.
    if (signals_->stops() > 1)
      return absl::CancelledError(
          "interrupted; writes may be paused until you repeat the command or "
          "run `distdb members cancel`");
    if (pauses && signals_->stops() > 0 && coordinator_->is_busy() &&
        !std::exchange(is_resuming, true)) {
      std::fputs("Resuming writes.\n", stderr);
      coordinator_->Cancel(/*is_sure=*/false, EventLoop::ReadClock());
    }
  }
  return coordinator_->result();
}

absl::Status EpochClient::Survey() {
  FindMembers();
  coordinator_->Survey(EventLoop::ReadClock());
  absl::Status status = Run(/*pauses=*/false);
  if (!status.ok() || signals_->stops() == 0) return status;
  return absl::CancelledError("interrupted; repeat the command to go on");
}

absl::Status EpochClient::Change(const membership::ChangeRequest& request) {
  coordinator_->Change(request, EventLoop::ReadClock());
  return Run(/*pauses=*/true);
}

absl::Status EpochClient::Cancel(bool is_sure) {
  coordinator_->Cancel(is_sure, EventLoop::ReadClock());
  return Run(/*pauses=*/true);
}

}  // namespace distdb
