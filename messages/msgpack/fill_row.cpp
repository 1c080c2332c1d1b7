#include "messages/msgpack/fill_row.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <limits>
#include <optional>
#include <string_view>

#include <google/protobuf/struct.pb.h>

#include "messages/catalog/catalog.pb.h"
#include "messages/consul/versions.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/json/json_options.pb.h"
#include "messages/json/utc_offset.hpp"
#include "messages/text/utf8.hpp"

namespace troupe::messages::msgpack {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

namespace {

// Becomes text only for an error.
struct field_path {
  const field_path* parent = nullptr;
  std::string_view key;

  std::string text() const {
    const auto above = parent == nullptr ? std::string() : parent->text();
    return above + (above.empty() ? "" : ".") + std::string(key);
  }
};

messages::failure wrong_type(const field_path& path) {
  return {messages::errc::failed,
          "unexpected value of " + (path.key.empty() ? "the record" : path.text())};
}

std::uint64_t big_endian(std::string_view bytes) {
  std::uint64_t number = 0;
  for (const char each : bytes)
    number = number << 8U | static_cast<unsigned char>(each);
  return number;
}

void fill_any(const value& from, google::protobuf::Value& into);

void fill_struct(const value& from, google::protobuf::Struct& into) {
  for (std::size_t i = 0; i < from.keys.size(); ++i)
    fill_any(from.items[i], (*into.mutable_fields())[messages::to_valid_utf8(from.keys[i])]);
}

void fill_any(const value& from, google::protobuf::Value& into) {
  switch (from.is) {
    case value::kind::nil:
      return into.set_null_value(google::protobuf::NULL_VALUE);
    case value::kind::boolean:
      return into.set_bool_value(from.bits != 0);
    case value::kind::bytes:
      return into.set_string_value(messages::to_valid_utf8(from.bytes));
    case value::kind::map:
      return fill_struct(from, *into.mutable_struct_value());
    case value::kind::array:
      into.mutable_list_value();
      for (const auto& item : from.items)
        fill_any(item, *into.mutable_list_value()->add_values());
      return;
    default:
      return into.set_number_value(from.as_double());
  }
}

// In a free-form Config, a number may be a float or text.
std::optional<double> real_of(const value& from) {
  if (from.is < value::kind::bytes)
    return from.as_double();
  double number = 0;
  const auto* end = from.bytes.data() + from.bytes.size();
  const auto parsed = std::from_chars(from.bytes.data(), end, number);
  return parsed.ec == std::errc() && parsed.ptr == end ? std::optional(number) : std::nullopt;
}

// Only Go's own binary form has one, in minutes. -1 stands for UTC.
int utc_offset_of(const value& time) {
  if (time.bytes.size() != 15 && time.bytes.size() != 16)
    return 0;
  const auto minutes = static_cast<std::int16_t>(big_endian(time.bytes.substr(13, 2)));
  return minutes == -1 ? 0 : minutes;
}

std::optional<std::uint64_t> integer_of(const value& from, const FieldDescriptor& field) {
  const auto notation = field.options().GetExtension(messages::notation);
  if (notation == messages::TIME) {
    const auto time = unix_ns_of(from);
    return time ? std::optional<std::uint64_t>(*time) : std::nullopt;
  }
  if (from.is < value::kind::real)
    return from.bits;
  if (from.is == value::kind::bytes && notation != messages::PLAIN) {
    const auto parsed = messages::parse_go_duration(from.bytes.empty() ? "0" : from.bytes);
    return parsed ? std::optional<std::uint64_t>(parsed->count()) : std::nullopt;
  }
  const auto real = real_of(from);
  constexpr double exact_up_to = 9e18;
  if (!real || !(std::abs(*real) < exact_up_to))
    return std::nullopt;
  return static_cast<std::int64_t>(*real);
}

template <class Number>
using setter = void (google::protobuf::Reflection::*)(Message*, const FieldDescriptor*,
                                                      Number) const;

template <class Number, class From>
bool store(const std::optional<From>& number, Message& into, const FieldDescriptor& field,
           setter<Number> set, setter<Number> add) {
  if (number)
    (into.GetReflection()->*(field.is_repeated() ? add : set))(&into, &field,
                                                               static_cast<Number>(*number));
  return number.has_value();
}

bool set_scalar(const value& from, Message& into, const FieldDescriptor& field) {
  using of = google::protobuf::Reflection;
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_STRING: {
      if (from.is != value::kind::bytes && from.is != value::kind::nil)
        return false;
      auto text = field.type() == FieldDescriptor::TYPE_BYTES ? from.bytes
                                                              : messages::to_valid_utf8(from.bytes);
      if (field.is_repeated())
        into.GetReflection()->AddString(&into, &field, std::move(text));
      else
        into.GetReflection()->SetString(&into, &field, std::move(text));
      return true;
    }
    case FieldDescriptor::CPPTYPE_BOOL:
      return store(integer_of(from, field), into, field, &of::SetBool, &of::AddBool);
    case FieldDescriptor::CPPTYPE_INT32:
      return store(integer_of(from, field), into, field, &of::SetInt32, &of::AddInt32);
    case FieldDescriptor::CPPTYPE_UINT32:
      return store(integer_of(from, field), into, field, &of::SetUInt32, &of::AddUInt32);
    case FieldDescriptor::CPPTYPE_INT64:
      if (field.options().GetExtension(messages::notation) == messages::TIME)
        set_utc_offset(into, utc_offset_field(field), utc_offset_of(from));
      return store(integer_of(from, field), into, field, &of::SetInt64, &of::AddInt64);
    case FieldDescriptor::CPPTYPE_UINT64:
      return store(integer_of(from, field), into, field, &of::SetUInt64, &of::AddUInt64);
    case FieldDescriptor::CPPTYPE_FLOAT:
      return store(real_of(from), into, field, &of::SetFloat, &of::AddFloat);
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return store(real_of(from), into, field, &of::SetDouble, &of::AddDouble);
    default:
      return false;
  }
}

// The keys of a free-form Config are as the operator wrote them, so also in snake case.
const FieldDescriptor* field_named(const google::protobuf::Descriptor& type,
                                   const std::string& key) {
  for (int i = 0; i < type.field_count(); ++i) {
    const auto* field = type.field(i);
    if ((field->json_name() == key || field->name() == key) &&
        !field->options().GetExtension(messages::internal))
      return field;
  }
  return nullptr;
}

bool is_tenancy(const std::string& key) {
  return key.ends_with("Namespace") || key.ends_with("Partition");
}

// A map with empty values is not an unset struct, nor is a struct that holds one.
bool is_unset(const value& from, const FieldDescriptor& field) {
  const auto* type = field.message_type();
  if (from.is != value::kind::map)
    return from.is_zero();
  if (type == nullptr || field.is_map() || type == google::protobuf::Struct::descriptor())
    return from.items.empty();
  for (std::size_t i = 0; i < from.keys.size(); ++i) {
    const auto& item = from.items[i];
    const auto* inner = item.is == value::kind::map ? field_named(*type, from.keys[i]) : nullptr;
    if (inner != nullptr ? !is_unset(item, *inner) : !item.is_zero())
      return false;
  }
  return true;
}

class row_filler {
 public:
  fill_options options;
  fill_outcome outcome;

  result<void> fill(const value& from, Message& into, const field_path& path) {
    const auto& type = *into.GetDescriptor();
    if (from.is == value::kind::nil)
      return {};
    if (&type == messages::HeaderValues::descriptor())
      return set_field(from, into, *type.field(0), path);
    if (from.is != value::kind::map)
      return wrong_type(path);
    if (&type == google::protobuf::Struct::descriptor()) {
      fill_struct(from, static_cast<google::protobuf::Struct&>(into));
      return {};
    }
    for (std::size_t i = 0; i < from.keys.size(); ++i) {
      if (auto set = set_member(from.keys[i], from.items[i], into, path); !set)
        return set;
    }
    return {};
  }

 private:
  result<void> set_member(const std::string& key, const value& member, Message& into,
                          const field_path& parent) {
    if (member.is == value::kind::nil)
      return {};
    if (!options.keeps_derived &&
        (key == "Hash" || consul_versions::is_derived(into.GetDescriptor()->name(), key)))
      return {};
    if (is_tenancy(key) && !member.bytes.empty() && member.bytes != "default")
      outcome.is_enterprise = true;
    const field_path path{&parent, key};
    if (const auto* field = field_named(*into.GetDescriptor(), key))
      return set_field(member, into, *field, path);
    if (!member.is_zero() && !is_tenancy(key))
      outcome.unknown_fields.push_back(path.text());
    return {};
  }

  result<void> set_field(const value& from, Message& into, const FieldDescriptor& field,
                         const field_path& path) {
    if (options.skips_empty_structs && from.is == value::kind::map && is_unset(from, field))
      return {};
    if (!field.is_repeated())
      return set_one(from, into, field, path);
    if (from.is != (field.is_map() ? value::kind::map : value::kind::array))
      return wrong_type(path);
    for (std::size_t i = 0; i < from.items.size(); ++i) {
      auto set = field.is_map() ? add_pair(from.keys[i], from.items[i],
                                           *into.GetReflection()->AddMessage(&into, &field), path)
                                : set_one(from.items[i], into, field, path);
      if (!set)
        return set;
    }
    return {};
  }

  result<void> add_pair(const std::string& key, const value& from, Message& pair,
                        const field_path& path) {
    const auto& type = *pair.GetDescriptor();
    pair.GetReflection()->SetString(&pair, type.map_key(), messages::to_valid_utf8(key));
    return set_one(from, pair, *type.map_value(), path);
  }

  result<void> set_one(const value& from, Message& into, const FieldDescriptor& field,
                       const field_path& path) {
    if (field.cpp_type() != FieldDescriptor::CPPTYPE_MESSAGE)
      return set_scalar(from, into, field) ? result<void>() : wrong_type(path);
    const auto& reflection = *into.GetReflection();
    return fill(from,
                field.is_repeated() ? *reflection.AddMessage(&into, &field)
                                    : *reflection.MutableMessage(&into, &field),
                path);
  }
};

}  // namespace

result<fill_outcome> fill_row(const value& from, Message& into, fill_options options) {
  row_filler filler;
  filler.options = options;
  if (auto filled = filler.fill(from, into, {}); !filled)
    return filled.error();
  return std::move(filler.outcome);
}

// Go's own binary form (15 or 16 bytes), or one of MessagePack's three timestamps.
result<std::int64_t> unix_ns_of(const value& time) {
  constexpr std::int64_t year_1_unix_s = -62'135'596'800;
  constexpr std::int64_t ns_per_s = 1'000'000'000;
  constexpr auto last_s = (std::numeric_limits<std::int64_t>::max() / ns_per_s) - 5;
  if (time.is == value::kind::nil)
    return 0;
  const std::string_view bytes = time.bytes;
  std::uint64_t seconds = 0;
  std::uint64_t nanoseconds = 0;
  if (bytes.size() == 15 || bytes.size() == 16) {
    seconds = big_endian(bytes.substr(1, 8)) + year_1_unix_s;
    nanoseconds = big_endian(bytes.substr(9, 4));
  } else if (bytes.size() == 12) {
    nanoseconds = big_endian(bytes.substr(0, 4));
    seconds = big_endian(bytes.substr(4));
  } else if (bytes.size() == 4 || bytes.size() == 8) {
    nanoseconds = big_endian(bytes) >> 34U;
    seconds = big_endian(bytes) & ((std::uint64_t{1} << 34U) - 1);
  } else {
    return wrong_type({.key = "a time"});
  }
  const auto unix_s = static_cast<std::int64_t>(seconds);
  if (unix_s == year_1_unix_s)
    return 0;
  // Never 0, which would turn an expiration time into none.
  return (std::clamp<std::int64_t>(unix_s, 1, last_s) * ns_per_s) +
         static_cast<std::int64_t>(nanoseconds);
}

}  // namespace troupe::messages::msgpack
