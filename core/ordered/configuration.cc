#include "core/ordered/configuration.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "core/base/check.h"
#include "core/base/fields.h"
#include "core/base/knob.h"
#include "core/ordered/disk_status.h"
#include "core/ordered/legacy.h"

namespace distdb::ordered {
namespace {

constexpr size_t kHistoryMax = 16;

// The files of a replacement machine name only the other voters. It must expect
// as many Byzantine nodes among them as if it were listed, too.
Quorums FirstQuorums(const Config& config) {
  Quorums quorums(MembersOf(config));
  if (quorums.voters.Contains(config.self)) return quorums;
  const Quorums with_it(quorums.nodes + 1);
  quorums.faults = with_it.faults;
  quorums.most = std::min(with_it.most, quorums.nodes);
  quorums.decides = std::min(with_it.decides, quorums.nodes);
  return quorums;
}

}  // namespace

Configuration::Configuration(const Config& config)
    : config_(config),
      quorums_(FirstQuorums(config)),
      others_(OtherVoters()),
      is_joining_(!quorums_.voters.Contains(config.self)) {
  members_.voters = quorums_.voters;
  if (config.starts_under_grants) members_.grants.emplace();
  Share();
}

void Configuration::Share() {
  format_ = members_.NextFormat(FirstEntryFormat(config_));
  if (!legacy::HasLeaderTimestamps(*this))
    shared_ = std::make_shared<const Members>(members_);
}

bool Configuration::HasOwnKey(const Machine& machine) const {
  const std::string text = "distdb: my own key";
  return config_.signer->VerifyBy(machine.key, text,
                                  config_.signer->Sign(text));
}

bool Configuration::MayJoin(const Members& members) const {
  const auto machine = members.machines.find(config_.self);
  return members.number >= config_.joins_from &&
         machine != members.machines.end() && HasOwnKey(machine->second);
}

Quorums Configuration::Attesters() const {
  // A joining machine has other quorums only if an earlier release began to replay the log.
  return is_joining_ ? FirstQuorums(config_) : quorums_;
}

bool Configuration::IsSessionOf(NodeId node, uint32_t session) const {
  const auto replaced = members_.lives.find(node);
  return session > (replaced == members_.lives.end() ? 0 : replaced->second);
}

uint32_t Configuration::DiskVersionOf(NodeId node,
                                      const sequence::Session& last) const {
  if (legacy::HasUnversionedDisks(*this)) return 0;
  return DiskVersion(last.disk, IsSessionOf(node, last.life));
}

Notary Configuration::notary() const {
  Notary notary{*config_.signer, *config_.digester, config_.epoch, quorums_};
  notary.cluster_id = config_.cluster_id;
  if (number() == 0) return notary;
  notary.members = &members_;
  notary.first = &first_view_;
  return notary;
}

bool Configuration::IsNext(const sequence::Entry& entry) const {
  // The log's digest omits the session number, so only the size tells this from an opening.
  if (!entry.ListsMembers() ||
      BodyOf(entry.payload.bytes()).size() <= kOpeningBodyBytesMax)
    return false;
  // The rest is decoded only once its signature is verified.
  FieldReader reader(BodyOf(entry.payload.bytes()));
  Members next;
  reader(next.number, next.changed);
  return reader.ok() && next.changed == entry.instance.origin &&
         next.number == number() + 1 && next.number <= kListsMax;
}

void Configuration::NoteApplied(const sequence::Entry& entry, Index index) {
  // A checkpoint may already have brought a later configuration.
  if (!IsNext(entry)) return;
  pending_ = ReadMembers(BodyOf(entry.payload.bytes()));
  pending_index_ = index;
}

void Configuration::Certify(const Beginning& certificate) {
  DISTDB_CHECK(certificate.view == NextFirstView(),
               "a certificate is for the next configuration");
  certificate_ = certificate;
}

void Configuration::Remember(const Beginning& certificate) {
  history_[ListOf(certificate.view)] = certificate;
}

void Configuration::Adopt(const Members& members, const Place& place) {
  DISTDB_CHECK(members.number >= number(),
               "the configuration number never decreases");
  members_ = members;
  members_.PlaceAt(place.index);
  Share();
  quorums_ = Quorums(members.voters);

  const auto machine = members.machines.find(config_.self);
  names_this_machine_ =
      machine == members.machines.end() || HasOwnKey(machine->second);
  // Its files may have been renewed since it joined.
  if (names_this_machine_ && machine != members.machines.end())
    is_joining_ = false;
  others_ = members.All().Without(config_.self);
  if (is_joining_) others_ = others_ | MembersOf(config_);

  first_view_ = {
      .view = FirstViewOf(members.number), .place = place, .safes = {}};
  if (certificate_.has_value() && certificate_->view == first_view_.view) {
    first_view_ = history_[members.number] = *certificate_;
  }
  if (history_.size() > Lowered(Knob::kKeptCertificates, kHistoryMax))
    history_.erase(history_.begin());
  certificate_.reset();
  pending_.reset();
}

void Configuration::AdoptEntry(Members members, const Place& place,
                               const std::vector<sequence::Session>& sessions) {
  // Sessions up to this number belong to the machine that is replaced.
  if (members.is_new_machine) {
    members.lives[members.changed] = sessions[members.changed.value()].life;
  }
  Adopt(members, place);
}

}  // namespace distdb::ordered
