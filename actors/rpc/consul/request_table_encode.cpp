// Writes a message as the Go struct of the same field names.
#include <array>

#include <boost/endian/conversion.hpp>
#include <google/protobuf/struct.pb.h>

#include "actors/rpc/consul/request_table.hpp"
#include "messages/catalog/catalog.pb.h"
#include "messages/json/json_options.pb.h"
#include "messages/json/utc_offset.hpp"

namespace troupe::actors::consul {

// A version, seconds since year 1, nanoseconds, and the offset in minutes, or -1 for UTC.
std::string go_time_bytes(std::int64_t unix_ns, int utc_offset) {
  constexpr std::int64_t ns_per_s = 1'000'000'000;
  constexpr std::int64_t unix_epoch_s = 62'135'596'800;
  std::array<unsigned char, 15> bytes{1};
  const auto rest = (unix_ns % ns_per_s + ns_per_s) % ns_per_s;
  boost::endian::store_big_s64(&bytes[1], (unix_ns - rest) / ns_per_s + unix_epoch_s);
  boost::endian::store_big_s32(&bytes[9], static_cast<std::int32_t>(rest));
  boost::endian::store_big_s16(&bytes[13],
                               static_cast<std::int16_t>(utc_offset == 0 ? -1 : utc_offset));
  return {bytes.begin(), bytes.end()};
}

namespace {

// It stands for its only set field.
bool is_wrapper(const Descriptor& type) {
  return type.file() == google::protobuf::Struct::descriptor()->file() ||
         &type == messages::HeaderValues::descriptor();
}

}  // namespace

bool has_content(const Message& from, const FieldDescriptor& field) {
  return field.is_repeated() || field.message_type() == nullptr ||
         from.GetReflection()->GetMessage(from, &field).ByteSizeLong() > 0;
}

messages::result<value> request_table::encode(const Message& from, const extra_field_policy& extras,
                                              versions::release version) const {
  const auto& type = *from.GetDescriptor();
  std::vector<const FieldDescriptor*> fields;
  from.GetReflection()->ListFields(from, &fields);
  if (is_wrapper(type))
    return encode(from, fields.empty() ? *type.field(0) : *fields.front(), extras, version);
  auto made = object();
  for (const auto* field : fields) {
    if (const auto needed = versions::since(*field); needed > version) {
      if (field->options().GetExtension(messages::internal) || !has_content(from, *field))
        continue;
      if (!extras)
        return unsupported("the field " + field->json_name(), needed, version);
      if (extras(*field) == extra_field::drop)
        continue;
    }
    auto member = encode(from, *field, extras, version);
    if (!member)
      return member;
    if (!extras && !member->bytes.empty()) {
      if (const auto needed = versions::since_value(*field, member->bytes); needed > version)
        return unsupported("the " + field->json_name() + " " + member->bytes, needed, version);
    }
    made.keys.push_back(field->json_name());
    made.items.push_back(*std::move(member));
  }
  return made;
}

messages::result<value> request_table::encode(const Message& from, const FieldDescriptor& field,
                                              const extra_field_policy& extras,
                                              versions::release version) const {
  if (!field.is_repeated())
    return encode_item(from, field, -1, extras, version);
  value made;
  made.is = field.is_map() ? value::kind::map : value::kind::array;
  const auto& reflection = *from.GetReflection();
  for (int i = 0; i < reflection.FieldSize(from, &field); ++i) {
    const auto* pair = field.is_map() ? &reflection.GetRepeatedMessage(from, &field, i) : nullptr;
    auto item = pair == nullptr
                    ? encode_item(from, field, i, extras, version)
                    : encode(*pair, *field.message_type()->map_value(), extras, version);
    if (!item)
      return item;
    if (pair != nullptr)
      made.keys.push_back(pair->GetReflection()->GetString(*pair, field.message_type()->map_key()));
    made.items.push_back(*std::move(item));
  }
  return made;
}

// `index` is -1 for a field that is not repeated.
messages::result<value> request_table::encode_item(const Message& from,
                                                   const FieldDescriptor& field, int index,
                                                   const extra_field_policy& extras,
                                                   versions::release version) const {
  using of = google::protobuf::Reflection;
  const auto& reflection = *from.GetReflection();
  const auto get = [&](auto single, auto repeated) -> value {
    return literal(index < 0 ? (reflection.*single)(from, &field)
                             : (reflection.*repeated)(from, &field, index));
  };
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_MESSAGE:
      return encode(index < 0 ? reflection.GetMessage(from, &field)
                              : reflection.GetRepeatedMessage(from, &field, index),
                    extras, version);
    case FieldDescriptor::CPPTYPE_STRING:
      return get(&of::GetString, &of::GetRepeatedString);
    case FieldDescriptor::CPPTYPE_BOOL:
      return get(&of::GetBool, &of::GetRepeatedBool);
    case FieldDescriptor::CPPTYPE_INT32:
      return get(&of::GetInt32, &of::GetRepeatedInt32);
    case FieldDescriptor::CPPTYPE_UINT32:
      return get(&of::GetUInt32, &of::GetRepeatedUInt32);
    case FieldDescriptor::CPPTYPE_UINT64:
      return get(&of::GetUInt64, &of::GetRepeatedUInt64);
    case FieldDescriptor::CPPTYPE_FLOAT:
      return get(&of::GetFloat, &of::GetRepeatedFloat);
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return get(&of::GetDouble, &of::GetRepeatedDouble);
    case FieldDescriptor::CPPTYPE_INT64:
      if (field.options().GetExtension(messages::notation) == messages::TIME)
        return value(literal(
            go_time_bytes(reflection.GetInt64(from, &field),
                          messages::utc_offset_in(from, messages::utc_offset_field(field)))));
      return get(&of::GetInt64, &of::GetRepeatedInt64);
    case FieldDescriptor::CPPTYPE_ENUM:
      break;
  }
  if (field.enum_type() == google::protobuf::NullValue_descriptor())
    return value();
  return unsupported("the field " + field.json_name());
}

}  // namespace troupe::actors::consul
