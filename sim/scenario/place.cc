#include "sim/scenario/place.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "google/protobuf/descriptor.h"

namespace distdb::sim {
namespace {

using google::protobuf::FieldDescriptor;

// Lines and columns come from 0, people count from 1.
absl::Status ErrorAt(const std::string& file, int line, int column,
                     absl::string_view what) {
  return absl::InvalidArgumentError(
      absl::StrCat(file, ":", line + 1, ":", column + 1, ": ", what));
}

}  // namespace

const FieldDescriptor* Place::Field(const std::string& name) const {
  const FieldDescriptor* field =
      message_->GetDescriptor()->FindFieldByName(name);
  DISTDB_CHECK(field != nullptr, "the schema has the fields that are read");
  return field;
}

bool Place::Knows(const std::string& field) const {
  return message_->GetDescriptor()->FindFieldByName(field) != nullptr;
}

bool Place::Has(const std::string& field) const {
  return message_->GetReflection()->HasField(*message_, Field(field));
}

int Place::Count(const std::string& field) const {
  return message_->GetReflection()->FieldSize(*message_, Field(field));
}

std::string Place::Text(const std::string& field, int index) const {
  const google::protobuf::Reflection* reflection = message_->GetReflection();
  if (index < 0) return reflection->GetString(*message_, Field(field));
  return reflection->GetRepeatedString(*message_, Field(field), index);
}

int64_t Place::Number(const std::string& name) const {
  const FieldDescriptor* field = Field(name);
  const google::protobuf::Reflection* reflection = message_->GetReflection();
  switch (field->cpp_type()) {
    case FieldDescriptor::CPPTYPE_BOOL:
      return reflection->GetBool(*message_, field) ? 1 : 0;
    case FieldDescriptor::CPPTYPE_UINT32:
      return reflection->GetUInt32(*message_, field);
    default:
      return static_cast<int64_t>(reflection->GetUInt64(*message_, field));
  }
}

Place Place::Child(const std::string& name, int index) const {
  const FieldDescriptor* field = Field(name);
  const google::protobuf::Reflection* reflection = message_->GetReflection();
  const google::protobuf::Message& message =
      index < 0 ? reflection->GetMessage(*message_, field)
                : reflection->GetRepeatedMessage(*message_, field, index);
  Place child(file_, &message, nullptr);
  child.line_ = line_;
  child.column_ = column_;
  if (tree_ == nullptr) return child;
  child.tree_ = tree_->GetTreeForNested(field, index);
  const auto location = tree_->GetLocation(field, index);
  if (location.line >= 0) {
    child.line_ = location.line;
    child.column_ = location.column;
  }
  return child;
}

absl::Status Place::Error(const std::string& name, int index,
                          absl::string_view what) const {
  if (tree_ != nullptr) {
    // The elements of a list [a, b] share one place: that of the first.
    const FieldDescriptor* field = Field(name);
    if (field->is_repeated()) index = std::max(index, 0);
    for (int i = index; i >= (field->is_repeated() ? 0 : -1); --i) {
      const auto location = tree_->GetLocation(field, i);
      if (location.line >= 0) {
        return ErrorAt(*file_, location.line, location.column, what);
      }
    }
  }
  return ErrorAt(*file_, line_, column_, what);
}

}  // namespace distdb::sim
