#include "sim/plan/declaration.h"

#include <map>

#include "core/base/check.h"

namespace distdb::sim {
namespace {

std::map<Mode, Declaration>& Declarations() {
  static auto& all = *new std::map<Mode, Declaration>();
  return all;
}

}  // namespace

void Declare(Mode mode, const Declaration& declaration) {
  DISTDB_CHECK(declaration.timeout >= kMillisecond,
               "a timeout has at least a millisecond");
  DISTDB_CHECK(declaration.tolerates_loss || !declaration.tolerates_restart,
               "a restart loses messages");
  Declarations()[mode] = declaration;
}

const Declaration* DeclarationOf(Mode mode) {
  const auto found = Declarations().find(mode);
  return found == Declarations().end() ? nullptr : &found->second;
}

Duration AtScaleOf(Mode mode, Duration time) {
  const Declaration* const declared = DeclarationOf(mode);
  if (declared == nullptr) return time;
  return time * (declared->timeout / kMicrosecond) /
         (Declaration().timeout / kMicrosecond);
}

}  // namespace distdb::sim
