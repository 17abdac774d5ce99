#include "sim/observe/message_fields.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/payload_layout.h"
#include "core/protocol/signer.h"
#include "core/store/batch.h"
#include "sim/observe/byte_cursor.h"
#include "sim/observe/json_fields.h"

namespace distdb::sim {
namespace {

using Type = MessageField::Type;

class Decoder final : public PayloadLayout {
 public:
  Decoder(absl::string_view bytes, MessageField* into)
      : cursor_{bytes}, into_(into) {}

  bool ok() const { return cursor_.is_whole; }

  uint64_t Number(Name name, size_t width) override {
    return Add(Type::kNumber, name, width).number = cursor_.TakeNumber(width);
  }
  void Digest(Name name, Name number) override {
    AddFixed(Type::kDigest, name, number, sizeof(distdb::Digest::bytes));
  }
  void Signature(Name name, Name number) override {
    AddFixed(Type::kSignature, name, number, sizeof(distdb::Signature::bytes));
  }
  void Bytes(Name name, size_t width) override {
    Add(Type::kBytes, name, width).bytes = std::string(TakeSized(width));
  }
  void List(Name name, size_t width, Fields fields) override {
    const uint64_t count = cursor_.TakeNumber(width);
    Within(Add(Type::kList, name, width), [&] {
      for (uint64_t i = 0;
           cursor_.is_whole &&
           (width == kToEnd ? !cursor_.bytes.empty() : i < count);
           ++i) {
        Record(name, fields);
      }
    });
  }
  void Record(Name name, Fields fields) override {
    Within(Add(Type::kRecord, name, 0), fields);
  }
  void SizedRecord(Name name, size_t width, Fields fields) override {
    Fill(Add(Type::kRecord, name, width), TakeSized(width), fields);
  }
  void RecordBefore(size_t trailer, Name name, Fields fields) override {
    Fill(Add(Type::kRecord, name, 0),
         cursor_.Take(cursor_.bytes.size() - trailer), fields);
  }
  void TrailingSize(size_t width) override {
    Add(Type::kTrailingSize, {}, width);
    cursor_.Take(width);
  }
  absl::string_view rest() const override { return cursor_.bytes; }

 private:
  absl::string_view TakeSized(size_t width) {
    return cursor_.Take(width == kToEnd ? cursor_.bytes.size()
                                        : cursor_.TakeNumber(width));
  }
  MessageField& Add(Type type, Name name, size_t width) {
    return into_->fields.emplace_back(MessageField{type, name, width});
  }
  void AddFixed(Type type, Name name, Name number, size_t size) {
    MessageField& field = Add(type, name, 0);
    field.goes_with = number;
    field.bytes = std::string(cursor_.Take(size));
    field.bytes.resize(size);
  }
  void Within(MessageField& parent, Fields fields) {
    MessageField* const outer = std::exchange(into_, &parent);
    fields();
    into_ = outer;
  }
  void Fill(MessageField& record, absl::string_view bytes, Fields fields) {
    const absl::string_view after = std::exchange(cursor_.bytes, bytes);
    Within(record, [&] {
      fields();
      if (!cursor_.bytes.empty()) Bytes(kUnknownBytes, kToEnd);
    });
    cursor_.bytes = after;
  }

  ByteCursor cursor_;
  MessageField* into_;
};

std::string LittleEndian(uint64_t number, size_t width) {
  std::string bytes(width, 0);
  for (char& byte : bytes)
    byte = static_cast<char>(std::exchange(number, number >> 8));
  return bytes;
}

void Encode(absl::Span<const MessageField> fields, std::string& out) {
  size_t size = 0;
  for (const MessageField& field : fields) {
    const size_t at = out.size();
    out.append(field.width, 0).append(field.bytes);
    Encode(field.fields, out);
    if (field.type != Type::kTrailingSize) size = out.size() - at - field.width;
    const uint64_t prefix = field.type == Type::kNumber ? field.number
                            : field.type == Type::kList ? field.fields.size()
                                                        : size;
    out.replace(at, field.width, LittleEndian(prefix, field.width));
  }
}

// All but the payload.
MessageField HeaderOf(const Message& message) {
  const InstanceId& id = message.instance;
  MessageField root;
  root.fields.reserve(12);
  root.fields.push_back({Type::kNumber, "epoch", 4, id.epoch.value()});
  root.fields.push_back({Type::kNumber, "origin", 4, id.origin.value()});
  root.fields.push_back({Type::kNumber, "seq", 8, id.seq.value()});
  for (const NumberField& field : NumbersOf(message.kind)) {
    root.fields.push_back(
        {Type::kNumber, field.name, field.bytes, field.Read(message.digest)});
  }
  if (NumbersOf(message.kind).size() == 0 && FillsDigest(message.kind)) {
    const auto& bytes = message.digest.bytes;
    root.fields.push_back({.type = Type::kDigest,
                           .name = "digest",
                           .bytes = std::string(bytes.begin(), bytes.end())});
  }
  return root;
}

// Returns whether the payload has all of its fields.
bool AddPayload(const Message& message, MessageField& root) {
  if (!CarriesPayload(message.kind)) return true;
  Decoder decoder(message.payload.bytes(), &root);
  if (const auto layout = RowOfKind(message.kind).layout) {
    layout(message, decoder);
  } else {
    decoder.Record("batch", [&] { BatchLayout(decoder); });
  }
  decoder.Bytes(kUnknownBytes, PayloadLayout::kToEnd);
  return decoder.ok();
}

std::string Named(absl::Span<const MessageField> fields);

std::string ValueOf(const MessageField& field) {
  constexpr size_t kShownBytes = 24;
  constexpr size_t kShownElements = 8;
  switch (field.type) {
    case Type::kDigest:
    case Type::kSignature:
      return absl::BytesToHexString(field.bytes.substr(0, 3));
    case Type::kBytes:
      if (field.bytes.size() > kShownBytes)
        return absl::StrCat("(", field.bytes.size(), " bytes)");
      return absl::StrCat("\"", absl::CHexEscape(field.bytes), "\"");
    case Type::kList: {
      std::vector<std::string> shown;
      for (const MessageField& element :
           absl::MakeConstSpan(field.fields).subspan(0, kShownElements)) {
        shown.push_back(
            ValueOf(element.fields.size() == 1 ? element.fields[0] : element));
      }
      const size_t more = field.fields.size() - shown.size();
      if (more > 0) shown.push_back(absl::StrCat("and ", more, " more"));
      return absl::StrCat("[", absl::StrJoin(shown, " "), "]");
    }
    case Type::kRecord:
      if (!field.bytes.empty()) return field.bytes;  // JSON's null, say.
      return absl::StrCat("{", Named(field.fields), "}");
    default:
      return absl::StrCat(field.number);
  }
}

std::string Named(absl::Span<const MessageField> fields) {
  std::vector<std::string> parts;
  for (const MessageField& field : fields) {
    if (field.name.empty() ||
        (field.name == kUnknownBytes && field.bytes.empty()))
      continue;
    parts.push_back(absl::StrCat(field.name, "=", ValueOf(field)));
  }
  return absl::StrJoin(parts, " ");
}

void Compare(const std::string& path, const MessageField& before,
             const MessageField& after, std::vector<std::string>& changes) {
  if (before == after) return;
  const bool has_same_shape =
      !before.fields.empty() && absl::c_equal(before.fields, after.fields,
                                              [](const auto& a, const auto& b) {
                                                return a.name == b.name;
                                              });
  if (!has_same_shape) {
    changes.push_back(absl::StrCat(path, path.empty() ? "" : ": ",
                                   ValueOf(before), " → ", ValueOf(after)));
    return;
  }
  for (size_t i = 0; i < before.fields.size(); ++i) {
    Compare(before.type == Type::kList
                ? absl::StrCat(path, "[", i, "]")
                : absl::StrCat(path, path.empty() ? "" : ".",
                               before.fields[i].name),
            before.fields[i], after.fields[i], changes);
  }
}

}  // namespace

const MessageField* MessageField::Find(absl::string_view field) const {
  const auto found = absl::c_find_if(
      fields, [&](const MessageField& each) { return each.name == field; });
  return field.empty() || found == fields.end() ? nullptr : &*found;
}

MessageField* MessageField::Find(absl::string_view field) {
  return const_cast<MessageField*>(std::as_const(*this).Find(field));
}

MessageField FieldsOfMessage(const Message& message) {
  if (CarriesJson(message.kind)) return FieldsOfJson(message);
  MessageField root = HeaderOf(message);
  if (AddPayload(message, root)) return root;
  root = HeaderOf(message);
  Decoder(message.payload.bytes(), &root)
      .Bytes(kUnknownBytes, PayloadLayout::kToEnd);
  return root;
}

MessageField BlankFields(MessageKind kind) {
  const Message blank{.kind = kind};
  MessageField root = HeaderOf(blank);
  AddPayload(blank, root);
  return root;
}

Message MessageOfFields(MessageKind kind, const MessageField& fields) {
  if (CarriesJson(kind)) return JsonOfFields(kind, fields);
  size_t next = 0;
  const auto number = [&] { return fields.fields[next++].number; };
  Message message{
      .kind = kind,
      .instance = {Epoch(static_cast<uint32_t>(number())),
                   NodeId(static_cast<uint32_t>(number())), Seq(number())}};
  for (const NumberField& field : NumbersOf(kind))
    field.Write(number(), message.digest);
  if (NumbersOf(kind).size() == 0 && FillsDigest(kind)) {
    absl::c_copy(fields.fields[next++].bytes, message.digest.bytes.begin());
  }
  if (!CarriesPayload(kind)) return message;
  std::string payload;
  Encode(absl::MakeConstSpan(fields.fields).subspan(next), payload);
  message.payload = Payload(std::move(payload));
  return message;
}

std::string DescribePayloadFields(const Message& message) {
  const MessageField root = FieldsOfMessage(message);
  return Named(absl::MakeConstSpan(root.fields)
                   .subspan(HeaderOf(message).fields.size()));
}

std::string DescribeChanges(const Message& before, const Message& after) {
  std::vector<std::string> changes;
  Compare("", FieldsOfMessage(before), FieldsOfMessage(after), changes);
  return absl::StrJoin(changes, ", ");
}

}  // namespace distdb::sim
