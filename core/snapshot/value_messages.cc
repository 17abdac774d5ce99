#include "core/snapshot/value_messages.h"

#include <utility>

#include "core/base/fields.h"

namespace distdb {

Message WantMessage(const Config& config, const WantValues& want,
                    const std::set<Digest>& digests) {
  std::string payload;
  for (const Digest& digest : digests) FieldWriter{&payload}(digest);
  return Tell(want, {config.epoch, config.self, Seq(0)},
              Payload(std::move(payload)));
}

Message WantByKeyMessage(const Config& config, const KeyedDigests& wanted) {
  std::string payload;
  FieldWriter writer(&payload);
  for (const auto& [digest, key] : wanted) writer(digest);
  for (const auto& [digest, key] : wanted) writer(key);
  while (payload.size() % sizeof(Digest) != 0) payload += '\0';
  return Tell(WantValues{.run = wanted.size()},
              {config.epoch, config.self, Seq(0)}, Payload(std::move(payload)));
}

KeyedDigests ReadWantedByKey(uint64_t count, absl::string_view payload) {
  if (count > kWantedValuesMax || count * sizeof(Digest) > payload.size())
    return {};
  KeyedDigests wanted(count);
  FieldReader reader(payload);
  for (auto& [digest, key] : wanted) reader(digest);
  for (auto& [digest, key] : wanted) reader(key);
  if (!reader.ok()) return {};
  return wanted;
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
