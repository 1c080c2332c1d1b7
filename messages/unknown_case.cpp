#include "messages/unknown_case.hpp"

#include <set>
#include <unordered_map>
#include <vector>

namespace troupe::messages {

namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

bool is_own_type(const Descriptor* type) {
  return type != nullptr && type->file()->package() == "troupe.messages";
}

bool reaches_oneof(const Descriptor* type, std::set<const Descriptor*>& seen) {
  if (!is_own_type(type) || !seen.insert(type).second)
    return false;
  bool reaches = type->real_oneof_decl_count() > 0;
  for (int i = 0; i < type->field_count() && !reaches; ++i)
    reaches = reaches_oneof(type->field(i)->message_type(), seen);
  return reaches;
}

// Cached, so that the many commands without a nested oneof are not walked.
const std::vector<const FieldDescriptor*>& fields_with_oneofs(const Descriptor* type) {
  thread_local std::unordered_map<const Descriptor*, std::vector<const FieldDescriptor*>> known;
  const auto [found, is_new] = known.try_emplace(type);
  for (int i = 0; is_new && i < type->field_count(); ++i) {
    std::set<const Descriptor*> seen;
    if (reaches_oneof(type->field(i)->message_type(), seen))
      found->second.push_back(type->field(i));
  }
  return found->second;
}

}  // namespace

bool has_unknown_case(const google::protobuf::Message& message) {
  const auto* type = message.GetDescriptor();
  if (!is_own_type(type))
    return false;
  const auto& reflection = *message.GetReflection();
  for (int i = 0; i < type->real_oneof_decl_count(); ++i) {
    if (!reflection.HasOneof(message, type->oneof_decl(i)) &&
        !reflection.GetUnknownFields(message).empty())
      return true;
  }
  for (const auto* field : fields_with_oneofs(type)) {
    if (!field->is_repeated() && reflection.HasField(message, field) &&
        has_unknown_case(reflection.GetMessage(message, field)))
      return true;
    for (int i = 0; field->is_repeated() && i < reflection.FieldSize(message, field); ++i) {
      if (has_unknown_case(reflection.GetRepeatedMessage(message, field, i)))
        return true;
    }
  }
  return false;
}

}  // namespace troupe::messages
