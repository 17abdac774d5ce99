#include "core/snapshot/value_messages.h"

#include <utility>

#include "core/fields.h"

namespace distdb {

Message WantMessage(const Config& config, const WantValues& want,
                    const std::set<Digest>& digests) {
  std::string payload;
  for (const Digest& digest : digests) FieldWriter{&payload}(digest);
  return Tell(want, {config.epoch, config.self, Seq(0)},
              Payload(std::move(payload)));
}

std::set<Digest> ReadWanted(absl::string_view payload) {
  std::set<Digest> digests;
  FieldReader reader(payload.substr(0, kWantedValuesMax * sizeof(Digest)));
  while (reader.remaining() >= sizeof(Digest)) {
    Digest digest;
    reader(digest);
    digests.insert(digest);
  }
  return digests;
}

std::vector<absl::string_view> ReadValues(absl::string_view payload) {
  std::vector<absl::string_view> values;
  FieldReader reader(payload);
  while (reader.remaining() > 0 && values.size() < kWantedValuesMax) {
    const absl::string_view value = reader.GetBytes();
    if (!reader.ok()) break;
    values.push_back(value);
  }
  return values;
}

}  // namespace distdb
