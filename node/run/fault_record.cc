#include "node/run/fault_record.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/modes.h"
#include "node/config/key_file.h"
#include "node/run/proof_file.h"
#include "node/status/status_text.h"

namespace distdb {

void FaultRecord::Load() {
  const std::string text = ContentsOf(AccusationsPath());
  if (text.empty()) return;
  std::optional read = membership::Accusations::FromText(text);
  if (!read.has_value()) {
    return narrator_.Error(
        "accusations",
        AccusationsPath() +
            " is corrupted, so this node has forgotten which members it has "
            "caught; `distdb status --dir` asks the others");
  }
  accusations_ = *std::move(read);
  for (const auto& [accused, charge] : Charges()) {
    const std::string file = ContentsOf(ProofPath(config_.data_dir(), accused));
    if (absl::string_view proof = file;
        absl::ConsumePrefix(&proof, kProofMagic))
      proofs_[accused] = std::string(proof);
  }
  LogVerdicts();
}

bool FaultRecord::NoteFault(const Fault& fault) {
  // The roster may already have the key of the next machine.
  if (!roster().contains(fault.node) ||
      members_.tracker().IsReplaced(fault.node))
    return false;
  const std::string& key = roster().at(fault.node).machine.key;
  narrator_.Proven(fault, key);
  return Add(self(), {key, fault.kind});
}

bool FaultRecord::NoteProof(NodeId accused, const Payload& proof) {
  narrator_.Error(
      "proof",
      absl::StrCat("node ", accused.value() + 1,
                   " has equivocated (signed two conflicting logs); "
                   "`distdb verify` checks the proof in ",
                   ProofPath(config_.data_dir(), accused)),
      {{"peer", uint64_t{accused.value()} + 1}});
  proofs_[accused] = std::string(proof.bytes());
  Save();
  return NoteFault({.node = accused, .kind = FaultKind::kConflictingSend});
}

void FaultRecord::Hear(NodeId accuser,
                       const std::vector<Accusation>& accusations) {
  for (const Accusation& each : accusations) Add(accuser, each);
  LogLapsedVerdicts();
}

std::string FaultRecord::ProofAgainst(NodeId accused) const {
  return proofs_.contains(accused) ? proofs_.at(accused) : "";
}

bool FaultRecord::Add(NodeId accuser, const Accusation& accusation) {
  if (!RowOf(static_cast<Mode>(config_.mode())).survives_liars ||
      members_.keys() == nullptr ||
      !accusations_.Add(accuser, accusation, roster(),
                        members_.tracker().weak_quorum()))
    return false;
  LogVerdicts();
  Save();
  return true;
}

void FaultRecord::LogVerdicts() {
  for (const auto& [accused, charge] : Charges()) {
    const std::string& key = roster().at(accused).machine.key;
    if (!charge.has_verdict || std::exchange(logged_keys_[accused], key) == key)
      continue;
    narrator_.Error("verdict",
                    absl::StrCat(DescribeFaulty(accused), "; it is accused ",
                                 DescribeAccusers(charge.accusers)),
                    {{"peer", uint64_t{accused.value()} + 1}});
  }
}

void FaultRecord::LogLapsedVerdicts() {
  std::erase_if(logged_keys_, [this](const auto& logged) {
    const auto& [accused, key] = logged;
    if (Charges()[accused].has_verdict) return false;
    if (roster().contains(accused) && roster().at(accused).machine.key == key) {
      narrator_.Info(
          "verdict",
          absl::StrCat("node ", accused.value() + 1,
                       " no longer counts as Byzantine: with the present "
                       "voters, a verdict needs more accusers"));
    }
    return true;
  });
}

void FaultRecord::Save() {
  const auto prepare = [this] {
    std::map<std::string, std::string> files = {
        {AccusationsPath(), accusations_.ToText()}};
    for (const auto& [accused, proof] : proofs_)
      files[ProofPath(config_.data_dir(), accused)] =
          absl::StrCat(kProofMagic, proof);
    return [files = std::move(files)] {
      absl::Status status;
      for (const auto& [path, bytes] : files)
        status.Update(ReplaceFile(path, bytes, {.mode = 0666}));
      return status;
    };
  };
  if (!saver_.has_value()) {
    saver_.emplace(&loop_, kSecond, prepare, [this](const absl::Status& why) {
      narrator_.Error("accusations", why.message());
    });
  }
  saver_->NoteChange();
}

}  // namespace distdb
