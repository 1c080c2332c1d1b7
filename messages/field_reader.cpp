#include "messages/field_reader.hpp"

#include "messages/ensure.hpp"

#ifndef GOOGLE_PROTOBUF_HAS_CEL_MAP_REFLECTION_FRIEND
#error "this Protobuf version does not support map lookup by reflection"
#endif

namespace google::protobuf::expr {

// Protobuf declares this friend for Google's CEL, which is not linked here, and never defines it.
// NOLINTNEXTLINE(readability-identifier-naming)
class CelMapReflectionFriend {
 public:
  static constexpr auto map = &Reflection::GetMapData;
  static constexpr auto begin = &Reflection::MapBegin;
  static constexpr auto size = &Reflection::MapSize;
  static bool find(const Reflection& type, const Message& in, const FieldDescriptor* field,
                   const MapKey& key, MapValueConstRef& value) {
    return type.LookupMapValue(in, field, key, &value);
  }
};

}  // namespace google::protobuf::expr

namespace troupe::messages {

using private_reflection = google::protobuf::expr::CelMapReflectionFriend;

field_reader::field_reader(const google::protobuf::FieldDescriptor& field) : field_(&field) {
  const auto* prototype =
      google::protobuf::MessageFactory::generated_factory()->GetPrototype(field.containing_type());
  ensure(prototype != nullptr);
  reflection_ = prototype->GetReflection();
  constexpr auto text_type = google::protobuf::FieldDescriptor::CPPTYPE_STRING;
  is_text_map_ = field.is_map() && field.message_type()->map_key()->cpp_type() == text_type &&
                 field.message_type()->map_value()->cpp_type() == text_type;
}

int field_reader::size(const message& in) const {
  return is_text_map_ ? static_cast<int>(texts_by_key(in).size())
                      : reflection_->FieldSize(in, field_);
}

const field_reader::text_map& field_reader::texts_by_key(const message& in) const {
  using map_field = google::protobuf::internal::TypeDefinedMapFieldBase<std::string, std::string>;
  return static_cast<const map_field*>((reflection_->*private_reflection::map)(in, field_))
      ->GetMap();
}

std::vector<std::pair<std::string, const field_reader::message*>> field_reader::children_by_key(
    const message& in) const {
  std::vector<std::pair<std::string, const message*>> all(
      (reflection_->*private_reflection::size)(in, field_));
  // The iterator's interface is not const, but these calls only read.
  auto entry = (reflection_->*private_reflection::begin)(const_cast<message*>(&in), field_);
  for (auto& each : all) {
    each = {entry.GetKey().GetStringValue(), &entry.GetValueRef().GetMessageValue()};
    ++entry;
  }
  return all;
}

bool field_reader::find(const message& in, const google::protobuf::MapKey& key,
                        google::protobuf::MapValueConstRef& value) const {
  return private_reflection::find(*reflection_, in, field_, key, value);
}

}  // namespace troupe::messages
