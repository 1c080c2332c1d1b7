#include "messages/hcl/fill.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <limits>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>
#include <google/protobuf/struct.pb.h>

#include "messages/catalog/catalog.pb.h"
#include "messages/filter/go_text.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/go_compat/go_time.hpp"
#include "messages/hcl/field_names.hpp"
#include "messages/json/json_options.pb.h"
#include "messages/text/ascii.hpp"
#include "messages/text/error_list.hpp"
#include "messages/text/nearest_word.hpp"
#include "messages/text/utf8.hpp"

namespace troupe::messages::hcl {

namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Struct;

// Go's name of what stands in the file.
std::string_view go_kind(const value& from) {
  switch (from.is) {
    case kind::null:
      return "nil";
    case kind::boolean:
      return "bool";
    case kind::integer:
      return "int";
    case kind::number:
      return "float64";
    case kind::text:
      return "string";
    case kind::list:
      return "slice";
    case kind::object:
      return "map";
  }
  return "";
}

std::string_view go_kind(const FieldDescriptor& field) {
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_BOOL:
      return "bool";
    case FieldDescriptor::CPPTYPE_DOUBLE:
    case FieldDescriptor::CPPTYPE_FLOAT:
      return "float64";
    case FieldDescriptor::CPPTYPE_INT32:
    case FieldDescriptor::CPPTYPE_INT64:
      return field.options().GetExtension(notation) == DURATION ? "string" : "int";
    case FieldDescriptor::CPPTYPE_UINT32:
    case FieldDescriptor::CPPTYPE_UINT64:
      return "uint";
    default:
      return "string";
  }
}

void to_struct(const value& from, google::protobuf::Value& into) {
  switch (from.is) {
    case kind::null:
      into.set_null_value(google::protobuf::NULL_VALUE);
      return;
    case kind::boolean:
      into.set_bool_value(from.boolean);
      return;
    case kind::integer:
      into.set_number_value(static_cast<double>(from.integer));
      return;
    case kind::number:
      into.set_number_value(from.number);
      return;
    case kind::text:
      into.set_string_value(from.text);
      return;
    case kind::list:
      if (from.blocks && from.items.size() == 1)
        return to_struct(from.items.front(), into);
      into.mutable_list_value();
      for (const auto& item : from.items)
        to_struct(item, *into.mutable_list_value()->add_values());
      return;
    case kind::object:
      into.mutable_struct_value();
      for (const auto& [name, what] : from.members)
        to_struct(what, (*into.mutable_struct_value()->mutable_fields())[name]);
      return;
  }
}

// Every error repeats its path. Without these bounds, a long map key above many unknown keys makes
// a small request produce gigabytes of error text.
constexpr std::size_t path_key_bytes_max = 256;
constexpr std::size_t fill_errors_max = 1000;

std::string key_in_path(std::string_view key) {
  if (key.size() <= path_key_bytes_max)
    return std::string(key);
  return std::string(utf8_front(key, path_key_bytes_max)) + "...";
}

void add_fill_error(std::vector<std::string>& errors, std::string text) {
  if (errors.size() < fill_errors_max)
    errors.push_back(std::move(text));
  else if (errors.size() == fill_errors_max)
    errors.emplace_back("further errors are not shown");
}

std::string key_suggestion(const google::protobuf::Descriptor& type, std::string_view key) {
  if (key.size() > path_key_bytes_max)
    return {};
  std::vector<std::string_view> names;
  names.reserve(static_cast<std::size_t>(type.field_count()));
  for (int i = 0; i < type.field_count(); ++i)
    names.emplace_back(type.field(i)->name());
  const auto meant = nearest_word(folded(key), names);
  return meant.empty() ? "" : " (did you mean " + std::string(meant) + "?)";
}

bool is_number(const value& from) {
  return from.is == kind::integer || from.is == kind::number;
}

double number_of(const value& from) {
  return from.is == kind::integer ? static_cast<double>(from.integer) : from.number;
}

std::string weak_text(const value& from) {
  if (from.is == kind::boolean)
    return from.boolean ? "1" : "0";
  if (from.is == kind::integer)
    return std::to_string(from.integer);
  std::array<char, 400> digits{};  // the longest double without an exponent has 327
  char* const start = digits.data();
  return {start,
          std::to_chars(start, start + digits.size(), from.number, std::chars_format::fixed).ptr};
}

// A number, boolean or text as the Go type `wanted`. Empty text is zero.
result<value> weakly_converted(const value& from, std::string_view wanted) {
  value to;
  const auto store = [&to](kind is, auto& into, const auto& parsed) -> result<value> {
    if (!parsed)
      return parsed.error();
    to.is = is;
    into = *parsed;
    return to;
  };
  auto text = from.is == kind::text ? from.text : weak_text(from);
  if (wanted == "string")
    return store(kind::text, to.text, result<std::string>(text));
  if (text.empty())
    text = "0";
  if (wanted == "bool")
    return store(
        kind::boolean, to.boolean,
        is_number(from) ? result<bool>(number_of(from) != 0) : filter::go_parse_bool(text));
  if (wanted == "float64")
    return store(kind::number, to.number, filter::go_parse_float(text));
  return store(kind::integer, to.integer, filter::go_parse_int(text));
}

class filler {
 public:
  explicit filler(findings* found) : found_(found) {}
  filler(unknown_keys unknown, findings* found)
      : is_weak_(true), unknown_keys_(unknown), found_(found) {}

  void object(const value& from, Message& into, const std::string& path) {
    const auto& type = *into.GetDescriptor();
    for (const auto& [key, what] : from.members) {
      auto below = path;
      below.append(path.empty() ? "" : ".").append(key);
      const auto* known = field_for(type, key);
      if (known == nullptr && is_tenancy_key(type, key)) {
        if (what.is != kind::null && (what.is != kind::text || !is_default_tenancy(what.text)))
          wrong(below, tenancy_error);
      } else if (known == nullptr) {
        unknown_key(type, key, below);
      } else if (what.is != kind::null) {
        track_field(into, *known, key, what);
        field(what, into, *known, below);
      }
    }
  }

  result<void> outcome() const {
    std::string text;
    if (!wrong_.empty()) {
      text = "decoding failed due to the following error(s):\n";
      for (const auto& each : wrong_)
        text += "\n" + each;
    } else if (!durations_.empty() || !unknown_.empty()) {
      text = error_list(unknown_.empty() ? durations_ : unknown_);
      if (!is_weak_)
        text.resize(text.find_last_not_of('\n') + 1);
    }
    if (text.empty())
      return {};
    return failure{errc::bad_request, text};
  }

 private:
  // A field of a message, and the key if it is a map.
  using slot = std::tuple<const Message*, const FieldDescriptor*, std::string_view>;

  void track(const slot& target, std::string_view key, const value& what) {
    if (found_ == nullptr)
      return;
    if (const auto* earlier = std::exchange(assigned_[target], &what))
      found_->add_repeat(key, *earlier, what);
  }

  void track_field(const Message& into, const FieldDescriptor& known, std::string_view key,
                   const value& what) {
    const bool is_struct = known.message_type() == Struct::descriptor();
    // Lists, maps and other messages are merged, so they lose nothing here.
    if (!known.is_repeated() && (is_struct || known.message_type() == nullptr))
      track({&into, &known, {}}, key, what);
    // These are decoded later, when their lines are no longer known.
    if (found_ != nullptr && is_struct &&
        (known.name() == "bootstrap" || known.name() == "ca_config"))
      found_->add_respelled_keys(what, 2);
  }

  void unknown_key(const google::protobuf::Descriptor& type, std::string_view key,
                   const std::string& path) {
    if (unknown_keys_ == unknown_keys::ignored)
      return;
    auto text = "invalid config key " + (is_weak_ ? go_quote(path) : path);
    if (is_weak_ && plain(key) == "namespace")
      text += ", namespaces are a consul enterprise feature";
    // Weak decoding serves the HTTP API, whose error texts are fixed.
    if (!is_weak_ && unknown_.size() < fill_errors_max)
      text += key_suggestion(type, key);
    add_fill_error(unknown_, std::move(text));
  }

  void field(const value& from, Message& into, const FieldDescriptor& known,
             const std::string& path) {
    if (known.is_map())
      return map(from, into, known, path);
    if (known.is_repeated())
      return list(from, into, known, path);
    const auto& reflection = *into.GetReflection();
    if (known.cpp_type() != FieldDescriptor::CPPTYPE_MESSAGE)
      return scalar(from, into, known, path);
    if (merges_blocks(from) && known.message_type() == Struct::descriptor())
      return message(merged_blocks(from, into, known), *reflection.MutableMessage(&into, &known),
                     path);
    if (const auto* only = one_object(from, path))
      message(*only, *reflection.MutableMessage(&into, &known), path);
  }

  // In a config entry, a map such as Meta or Config may be spread over several blocks.
  bool merges_blocks(const value& from) const {
    return is_weak_ && from.items.size() > 1 &&
           std::ranges::all_of(from.items,
                               [](const value& each) { return each.is == kind::object; });
  }

  value merged_blocks(const value& from, const Message& into, const FieldDescriptor& known) {
    std::map<std::string, const value*> last;
    for (const auto& block : from.items) {
      for (const auto& [key, what] : block.members) {
        track({&into, &known, key}, key, what);
        last[key] = &what;
      }
    }
    value merged;
    merged.is = kind::object;
    for (const auto& [key, what] : last)
      merged.members.push_back({key, *what});
    return merged;
  }

  // The object itself, or the only one of a list; null if there is none, or too much.
  const value* one_object(const value& from, const std::string& path) {
    if (from.is == kind::object)
      return &from;
    if (from.is == kind::list && from.items.empty())
      return nullptr;
    if (from.is == kind::list && from.items.size() == 1 && from.items.front().is == kind::object)
      return &from.items.front();
    auto why = "expected a map or struct, got " + go_quote(go_kind(from));
    if (from.blocks && from.items.size() > 1)
      why += fmt::format(": only one block is allowed, but lines {} and {} have one",
                         from.items[0].where.line, from.items[1].where.line);
    wrong(path, why);
    return nullptr;
  }

  void message(const value& from, Message& into, const std::string& path) {
    if (into.GetDescriptor()->full_name() != Struct::descriptor()->full_name())
      return object(from, into, path);
    google::protobuf::Value whole;
    to_struct(from, whole);
    into.CopyFrom(whole.struct_value());
  }

  void list(const value& from, Message& into, const FieldDescriptor& known,
            const std::string& path) {
    // One object is a list of one, as one block is.
    if (from.is == kind::object && known.cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE)
      return message(from, *into.GetReflection()->AddMessage(&into, &known), path);
    if (is_weak_ && from.is != kind::list && known.cpp_type() != FieldDescriptor::CPPTYPE_MESSAGE)
      return scalar(from, into, known, path);
    if (from.is != kind::list)
      return wrong(path,
                   "source data must be an array or slice, got " + std::string(go_kind(from)));
    const auto& reflection = *into.GetReflection();
    for (std::size_t i = 0; i < from.items.size(); ++i) {
      const auto below = path + "[" + std::to_string(i) + "]";
      const auto& item = from.items[i];
      if (known.cpp_type() != FieldDescriptor::CPPTYPE_MESSAGE)
        scalar(item, into, known, below);
      else if (const auto* only = one_object(item, below))
        message(*only, *reflection.AddMessage(&into, &known), below);
    }
  }

  void map(const value& from, Message& into, const FieldDescriptor& known,
           const std::string& path) {
    if (from.is != kind::object && from.is != kind::list)
      return wrong(path, "expected type 'map[string]string', got unconvertible type '" +
                             std::string(go_kind(from)) + "'");
    // Each labelled block is one entry.
    if (merges_blocks(from) ||
        (from.is == kind::list && known.message_type()->map_value()->message_type() != nullptr)) {
      for (const auto& item : from.items)
        map(item, into, known, path);
      return;
    }
    const auto* whole = one_object(from, path);
    if (whole == nullptr)
      return;
    const auto* key_field = known.message_type()->map_key();
    const auto* value_field = known.message_type()->map_value();
    for (const auto& [key, what] : whole->members) {
      track({&into, &known, key}, key, what);
      auto& entry = *into.GetReflection()->AddMessage(&into, &known);
      entry.GetReflection()->SetString(&entry, key_field, key);
      auto below = path;
      below.append("[").append(key_in_path(key)).append("]");
      auto* values = value_field->message_type() == nullptr
                         ? nullptr
                         : entry.GetReflection()->MutableMessage(&entry, value_field);
      if (auto* texts = dynamic_cast<HeaderValues*>(values))
        list(what, *texts, *HeaderValues::descriptor()->field(0), below);
      else if (what.is != kind::null)
        field(what, entry, *value_field, below);
    }
  }

  void scalar(const value& from, Message& into, const FieldDescriptor& known,
              const std::string& path) {
    const bool number = is_number(from);
    if (from.is == kind::text && known.options().GetExtension(notation) == TIME)
      return put_time(from, into, known, path);
    if (from.is == kind::text && known.options().GetExtension(notation) == DURATION_NUMBER)
      return put_duration(from, into, known, path);
    if (number && known.options().GetExtension(notation) == DURATION)
      return put_nanoseconds(from, into, known, path);
    const auto wanted = go_kind(known);
    const bool fits = wanted == "string" ? from.is == kind::text
                      : wanted == "bool" ? from.is == kind::boolean
                                         : number;
    if (!fits && is_weak_ && known.options().GetExtension(notation) == PLAIN &&
        (number || from.is == kind::text || from.is == kind::boolean))
      return put_converted(from, into, known, path);
    if (!fits)
      return wrong(path, "expected type '" + std::string(wanted) + "', got unconvertible type '" +
                             std::string(go_kind(from)) + "'");
    if (number)
      return put_number(from, into, known, path);
    const auto& reflection = *into.GetReflection();
    if (from.is == kind::boolean)
      return reflection.SetBool(&into, &known, from.boolean);
    if (known.cpp_type() == FieldDescriptor::CPPTYPE_INT64)
      return put_duration(from, into, known, path);
    if (known.is_repeated())
      reflection.AddString(&into, &known, from.text);
    else
      reflection.SetString(&into, &known, from.text);
  }

  void put_converted(const value& from, Message& into, const FieldDescriptor& known,
                     const std::string& path) {
    // As "1", it would never equal a boolean claim.
    if (from.is == kind::boolean && known.full_name() == "troupe.messages.JwtClaimCheck.value")
      return into.GetReflection()->SetString(&into, &known, from.boolean ? "true" : "false");
    const auto wanted = go_kind(known);
    if (const auto converted = weakly_converted(from, wanted))
      scalar(*converted, into, known, path);
    else
      wrong(path,
            "cannot parse value as '" + std::string(wanted) + "': " + converted.error().detail);
  }

  void put_time(const value& from, Message& into, const FieldDescriptor& known,
                const std::string& path) {
    if (const auto parsed = parse_go_time(from.text))
      into.GetReflection()->SetInt64(&into, &known, *parsed);
    else
      wrong(path, parsed.error().detail);
  }

  void put_duration(const value& from, Message& into, const FieldDescriptor& known,
                    const std::string& path) {
    const auto parsed = parse_go_duration(from.text);
    if (parsed)
      into.GetReflection()->SetInt64(&into, &known, parsed->count());
    else if (is_weak_)  // without the value
      wrong(path, parsed.error().detail.substr(0, parsed.error().detail.find(" \"")));
    else
      add_fill_error(durations_, path + ": invalid duration: " + go_quote(from.text) + ": " +
                                     parsed.error().detail);
  }

  // A number is nanoseconds, as in the HTTP API. One that is too small for any duration here was
  // meant as seconds, or as milliseconds: nobody knows. Consul accepts it in a config entry.
  void put_nanoseconds(const value& from, Message& into, const FieldDescriptor& known,
                       const std::string& path) {
    const double count = number_of(from);
    constexpr double millisecond = 1e6;
    const bool is_tiny = count != 0 && std::fabs(count) < millisecond;
    if (is_tiny && !is_weak_)
      return wrong(path, "is a duration and needs a unit, as in \"10s\"");
    if (is_tiny && found_ != nullptr)
      found_->warnings.push_back(
          fmt::format(R"(line {}: {} is {} nanoseconds; add a unit, as in "10s")", from.where.line,
                      path, count));
    put_number(from, into, known, path);
  }

  // A fraction is cut off, as Go does when it reads a JSON number into an int.
  void put_number(const value& from, Message& into, const FieldDescriptor& known,
                  const std::string& path) {
    const auto& reflection = *into.GetReflection();
    const double number = number_of(from);
    if (known.cpp_type() == FieldDescriptor::CPPTYPE_DOUBLE)
      return reflection.SetDouble(&into, &known, number);
    if (known.cpp_type() == FieldDescriptor::CPPTYPE_FLOAT) {
      if (!(std::fabs(number) <= std::numeric_limits<float>::max()))
        return wrong(path, "number is out of range");
      return reflection.SetFloat(&into, &known, static_cast<float>(number));
    }
    if (known.cpp_type() == FieldDescriptor::CPPTYPE_UINT32) {
      if (!(number >= 0 && number <= std::numeric_limits<std::uint32_t>::max()))
        return wrong(path, "number is out of range");
      const auto count = static_cast<std::uint32_t>(number);
      return known.is_repeated() ? reflection.AddUInt32(&into, &known, count)
                                 : reflection.SetUInt32(&into, &known, count);
    }
    const bool wide = known.cpp_type() == FieldDescriptor::CPPTYPE_INT64;
    const double limit = wide ? 9.2e18 : std::numeric_limits<std::int32_t>::max();
    if (!(std::fabs(number) <= limit))
      return wrong(path, "number is out of range");
    const std::int64_t whole =
        from.is == kind::integer ? from.integer : static_cast<std::int64_t>(number);
    if (wide)
      reflection.SetInt64(&into, &known, whole);
    else
      reflection.SetInt32(&into, &known, static_cast<std::int32_t>(whole));
  }

  void wrong(const std::string& path, const std::string& why) {
    add_fill_error(wrong_, "'" + path + "' " + why);
  }

  bool is_weak_ = false;
  unknown_keys unknown_keys_ = unknown_keys::refused;
  findings* found_;
  std::map<slot, const value*> assigned_;
  std::vector<std::string> wrong_;      // does not fit its field
  std::vector<std::string> unknown_;    // has no field
  std::vector<std::string> durations_;  // is no duration
};

}  // namespace

result<void> fill(const value& from, Message& into, findings* found) {
  filler work(found);
  work.object(from, into, "");
  return work.outcome();
}

result<void> fill_weakly(const value& from, Message& into, unknown_keys unknown, findings* found) {
  filler work(unknown, found);
  work.object(from, into, "");
  return work.outcome();
}

}  // namespace troupe::messages::hcl
