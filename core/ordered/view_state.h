// ViewState: the view that this node is in, and the one that its log belongs to.
//
// A node *enters* a view by promising never to vote in an earlier one. It
// *installs* a view once it has a progress certificate (f + 1 SAFE signatures)
// and the initial log that this names. In between it keeps following the log of
// the installed view, but without voting.
//
// Invariants: installed().view <= current(). Enter only moves forward. A process
// never leads a view that an earlier process of this node may have led, because
// it cannot know what that one signed.

#ifndef DISTDB_CORE_ORDERED_VIEW_STATE_H_
#define DISTDB_CORE_ORDERED_VIEW_STATE_H_

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "core/base/check.h"
#include "core/ordered/proofs.h"
#include "core/ordered/quorums.h"

namespace distdb::ordered {

class ViewState {
 public:
  View current() const { return current_; }
  const Beginning& installed() const { return installed_; }
  // Whether the current view is installed, as opposed to a view change.
  bool IsNormal() const { return current_ == installed_.view; }
  // The certificate of a later view than the installed one, whose log is missing.
  const std::optional<Beginning>& certified() const { return certified_; }
  View CertifiedView() const {
    return certified_.has_value() ? certified_->view : 0;
  }

  // Whether this process could lead the current view, if it is this node's turn.
  bool MayLead() const { return current_ > fenced_; }
  bool Leads() const {
    return IsNormal() && led_ == current_ && !is_abandoned_;
  }
  // Whether this node takes no more entries and casts no more votes in the
  // installed view, because its leader broke a rule or its log was superseded.
  bool is_abandoned() const { return is_abandoned_; }

  void Restore(View current, const Beginning& installed) {
    DISTDB_CHECK(installed.view <= current, "an installed view was entered");
    current_ = current;
    installed_ = installed;
  }
  void Enter(View view) {
    DISTDB_CHECK(view > current_, "a node never returns to an earlier view");
    current_ = view;
    certified_.reset();
  }
  // The first view of a configuration needs no view change.
  void EnterConfiguration(uint32_t number) {
    current_ = FirstViewOf(number);
    certified_.reset();
  }
  void Certify(Beginning certificate) {
    DISTDB_CHECK(certificate.view > installed_.view,
                 "a view is installed once");
    certified_ = std::move(certificate);
  }
  void DropCertificate() { certified_.reset(); }
  void Install(Beginning certificate) {
    current_ = std::max(current_, certificate.view);
    installed_ = std::move(certificate);
    certified_.reset();
    led_ = 0;
    is_abandoned_ = false;
  }
  void Lead() {
    DISTDB_CHECK(MayLead(), "no view is led by two processes");
    led_ = current_;
  }
  // Gives up leading the current view and all earlier ones, for good.
  void Fence() {
    fenced_ = std::max(fenced_, current_);
    led_ = 0;
  }
  void Abandon() { is_abandoned_ = true; }

  void Fields(auto& archive) {
    archive(current_, installed_, certified_, led_, fenced_, is_abandoned_);
  }

 private:
  View current_ = 1;
  Beginning installed_;
  std::optional<Beginning> certified_;
  View led_ = 0;
  View fenced_ = 0;
  bool is_abandoned_ = false;
};

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_VIEW_STATE_H_
