#include "sim/checkers/own_property.h"

#include <map>

#include "core/base/check.h"

namespace distdb::sim {
namespace {

std::map<Property, MakeOwnProperty>& Makers() {
  static std::map<Property, MakeOwnProperty> makers;
  return makers;
}

}  // namespace

void AddOwnProperty(absl::string_view name, MakeOwnProperty make) {
  Makers().emplace(AddPropertyNamed(name), make);
}

std::unique_ptr<OwnProperty> MakeOwn(const OwnSetting& setting) {
  const auto found = Makers().find(setting.property);
  DISTDB_CHECK(found != Makers().end(), "it was added");
  return found->second(setting);
}

}  // namespace distdb::sim
