#include "sim/adversary/field_mutator.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "core/base/check.h"

namespace distdb::sim {
namespace {

using Type = MessageField::Type;

constexpr size_t kRememberedMax = 256;
constexpr int kDonorAttempts = 6;

// The records that have a field like `wanted`, outer ones first.
void FindHolders(const MessageField& record, const MessageField& wanted,
                 std::vector<const MessageField*>& holders) {
  const MessageField* const found = record.Find(wanted.name);
  if (found != nullptr && found->type == wanted.type)
    holders.push_back(&record);
  for (const MessageField& field : record.fields)
    FindHolders(field, wanted, holders);
}

void CopyFrom(const MessageField& holder, MessageField& record,
              MessageField& field) {
  const MessageField& from = *holder.Find(field.name);
  field.number = from.number;
  field.bytes = from.bytes;
  field.fields = from.fields;
  MessageField* const number = record.Find(field.goes_with);
  const MessageField* const its = holder.Find(field.goes_with);
  if (number != nullptr && its != nullptr) number->number = its->number;
}

uint64_t WeightOf(const MessageField& field) {
  // Changes to these are refused before anything else is looked at.
  if (field.name == "epoch" ||
      (field.type == Type::kBytes && field.bytes.empty()))
    return 1;
  if (field.type == Type::kTrailingSize) return 0;
  return field.fields.empty() ? 4 : 12;
}

MessageField& PickField(MessageField& record, Dice& dice) {
  uint64_t total = 0;
  for (const MessageField& field : record.fields) total += WeightOf(field);
  DISTDB_CHECK(total > 0, "a record has a field to change");
  uint64_t turn = dice.Roll(total);
  auto field = record.fields.begin();
  for (; turn >= WeightOf(*field); ++field) turn -= WeightOf(*field);
  return *field;
}

void MutateBytes(std::string& bytes, Dice& dice) {
  const size_t at = dice.Roll(std::max<size_t>(bytes.size(), 1));
  if (bytes.empty() || dice.OneIn(2)) {
    bytes.append(dice.OneOf<size_t>({1, 2, 2'000}), 'x');
  } else if (dice.OneIn(3)) {
    bytes.resize(at);
  } else {
    bytes[at] = static_cast<char>(bytes[at] + dice.OneOf({1, -1, 128}));
  }
}

void SignAs(const FieldMutator::Key& key, MessageField& record,
            MessageField& signature, Dice& dice) {
  signature.bytes = key.signature;
  MessageField* const signer = record.Find(signature.goes_with);
  if (signer != nullptr && !dice.OneIn(4)) signer->number = key.node.value();
}

}  // namespace

void FieldMutator::Remember(const Message& message) {
  constexpr size_t kBytesMax = 16 * 1024;
  if (message.payload.size() > kBytesMax) return;
  std::vector<Message>& history = history_[message.kind];
  if (!history.empty() && history.back() == message) return;
  // The oldest ones stay: they are of earlier views and processes.
  if (history.size() == kRememberedMax) {
    history.erase(history.begin() + kRememberedMax / 4,
                  history.begin() + kRememberedMax / 2);
  }
  history.push_back(message);
}

const Message* FieldMutator::Earlier(MessageKind kind, Dice& dice) const {
  const auto found = history_.find(kind);
  return found == history_.end()
             ? nullptr
             : &found->second[dice.Recent(found->second.size())];
}

std::optional<MessageField> FieldMutator::Donor(const MessageField& field,
                                                Dice& dice) const {
  for (int i = 0; i < kDonorAttempts && !history_.empty(); ++i) {
    const MessageKind kind =
        std::next(history_.begin(),
                  static_cast<int>(dice.Roll(history_.size())))
            ->first;
    const MessageField message = FieldsOfMessage(*Earlier(kind, dice));
    std::vector<const MessageField*> holders;
    FindHolders(message, field, holders);
    if (holders.empty()) continue;
    const MessageField& holder = *holders[dice.Roll(holders.size())];
    if (*holder.Find(field.name) != field) return holder;
  }
  return std::nullopt;
}

bool FieldMutator::Borrow(MessageField& record, MessageField& field,
                          Dice& dice) const {
  const std::optional<MessageField> donor = Donor(field, dice);
  if (donor.has_value()) CopyFrom(*donor, record, field);
  return donor.has_value();
}

void FieldMutator::Adopt(const MessageField& from, MessageField& record,
                         Dice& dice) {
  for (MessageField& field : record.fields) {
    std::vector<const MessageField*> holders;
    FindHolders(from, field, holders);
    if (!holders.empty() && (field.name == "epoch" || !dice.OneIn(8))) {
      CopyFrom(*holders.front(), record, field);
      // Some parts of a nested record may still come from the outer one.
      if (dice.OneIn(2)) continue;
    }
    if (field.type == Type::kRecord) Adopt(from, field, dice);
  }
}

// Small steps get past most validation, so they come most often.
uint64_t FieldMutator::Nearby(const MessageField& number, Dice& dice) const {
  const uint64_t value = number.number;
  const uint64_t step = 1 + dice.Roll(nodes_);
  const uint64_t power = uint64_t{1}
                         << dice.Roll(std::min<size_t>(8 * number.width, 40));
  // A large number is a time, for which one nanosecond is no change.
  if (value >> 48 != 0 && !dice.OneIn(4)) {
    const uint64_t shift = uint64_t{1} << (28 + dice.Roll(10));
    return dice.OneIn(2) ? value + shift : value - shift;
  }
  return dice.OneOf<uint64_t>({value + 1, value + 1, value - 1, value + step,
                               value - step, step - 1, 0, value + power,
                               ~dice.Roll(2)});
}

void FieldMutator::MutateList(MessageField& list, const Key& key,
                              Dice& dice) const {
  enum Way : uint8_t {
    kErase,
    kTruncate,
    kRepeat,
    kFill,
    kSignAll,
    kAppendForeign,
    kWays
  };
  std::vector<MessageField>& elements = list.fields;
  const uint64_t way =
      elements.empty() ? uint64_t{kAppendForeign} : dice.Roll(kWays);
  const size_t at = dice.Roll(std::max<size_t>(elements.size(), 1));
  switch (way) {
    case kErase:
      elements.erase(elements.begin() + static_cast<ptrdiff_t>(at));
      return;
    case kTruncate:
      return elements.resize(at);
    case kRepeat:
      return elements.resize(elements.size() + 1 + dice.Roll(nodes_),
                             MessageField(elements[at]));
    case kFill:  // A quorum of one node.
      return elements.assign(elements.size(), MessageField(elements[at]));
    case kSignAll:
      for (MessageField& element : elements) {
        for (MessageField& field : element.fields) {
          if (field.type == Type::kSignature) SignAs(key, element, field, dice);
        }
      }
      return;
    default:
      if (const auto donor = Donor({.name = list.name}, dice)) {
        elements.push_back(donor->fields[dice.Roll(donor->fields.size())]);
      }
  }
}

void FieldMutator::MutateField(MessageField& record, MessageField& field,
                               const Key& key, Dice& dice) const {
  const bool borrows =
      field.type == Type::kDigest ? !dice.OneIn(4) : dice.OneIn(6);
  if (borrows && Borrow(record, field, dice)) return;
  switch (field.type) {
    case Type::kNumber:
      field.number = Nearby(field, dice);
      return;
    case Type::kSignature:
      if (field.bytes != key.signature && dice.OneIn(2))
        return SignAs(key, record, field, dice);
      [[fallthrough]];
    case Type::kDigest:
      if (dice.OneIn(2)) {
        ++field.bytes[0];
        return;
      }
      absl::c_fill(field.bytes, 0);
      if (MessageField* const number = record.Find(field.goes_with))
        number->number = 0;
      return;
    case Type::kBytes:
      return MutateBytes(field.bytes, dice);
    case Type::kList:
      if (field.fields.empty() || dice.OneIn(2))
        return MutateList(field, key, dice);
      [[fallthrough]];
    default:
      Mutate(field, key, dice);
  }
}

void FieldMutator::Mutate(MessageField& message, const Key& key,
                          Dice& dice) const {
  if (!message.fields.empty())
    MutateField(message, PickField(message, dice), key, dice);
}

}  // namespace distdb::sim
