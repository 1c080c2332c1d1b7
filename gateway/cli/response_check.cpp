#include "gateway/cli/response_check.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <fnmatch.h>

#include "gateway/ui/page.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/limits.hpp"
#include "messages/text/ascii.hpp"
#include "messages/text/base64.hpp"

namespace troupe::gateway::cli {

namespace {

namespace json = boost::json;
using messages::errc;
using messages::failure;
using messages::result;

// Null if there is none, so that calls can be chained.
template <class... Names>
const json::value& member_at(const json::value& of, std::string_view name, Names... deeper) {
  static const json::value none;
  const auto* found = of.is_object() ? of.get_object().if_contains(name) : nullptr;
  if constexpr (sizeof...(deeper) > 0)
    return found != nullptr ? member_at(*found, deeper...) : none;
  else
    return found != nullptr ? *found : none;
}

const json::value& api_description() {
  static const json::value description = [] {
    auto all = json::parse(*ui::find_reference("openapi.json"));
    // Consul returns these with the types that their author used. Commands only print them.
    for (const char* name : {"CaSettings", "HealthCheckDefinition"})
      all.at("components").at("schemas").at(name).as_object().erase("properties");
    return all;
  }();
  return description;
}

// The description of a 200 response, from the most specific route that matches.
const json::value* described_response(const std::string& method, const std::string& path) {
  const json::value* best = nullptr;
  std::size_t best_size = 0;
  for (const auto& route : member_at(api_description(), "paths").as_object()) {
    const auto& described = member_at(route.value(), method, "responses", "200");
    if (described.is_null())
      continue;
    std::string pattern(route.key());
    for (auto at = pattern.find('{'); at != std::string::npos; at = pattern.find('{'))
      pattern.replace(at, pattern.find('}') + 1 - at, "*");
    if (pattern.size() > best_size && ::fnmatch(pattern.c_str(), path.c_str(), 0) == 0) {
      best = &described;
      best_size = pattern.size();
    }
  }
  return best;
}

const char* schema_type_of(const json::value& value) {
  if (value.is_number())
    return value.is_double() ? "number" : "integer";
  if (value.is_structured())
    return value.is_array() ? "array" : "object";
  if (value.is_null())
    return "null";
  return value.is_bool() ? "boolean" : "string";
}

bool has_schema_type(const json::value& value, const json::value& type) {
  if (const auto* any = type.if_array())
    return std::ranges::any_of(*any,
                               [&](const auto& each) { return has_schema_type(value, each); });
  const auto* name = type.if_string();
  return name == nullptr || *name == schema_type_of(value) ||
         (*name == "number" && value.is_number());
}

// Such as `[0]["Port"] has the type ...`; empty if the value fits. A row is the whole body, or an
// element of it: what a command prints or acts on, and so may not be blank.
std::string schema_mismatch(const json::value& value, const json::value& schema, bool is_row);

std::string fields_mismatch(const json::object& fields, const json::value& schema, bool is_row) {
  const auto& known = member_at(schema, "properties");
  const auto& others = member_at(schema, "additionalProperties");
  bool is_recognized = !is_row || known.is_null();
  for (const auto& field : fields) {
    const auto& own = member_at(known, field.key());
    is_recognized = is_recognized || !own.is_null();
    if (const auto why = schema_mismatch(field.value(), own.is_null() ? others : own, false);
        !why.empty())
      return fmt::format("[{}]{}", messages::go_quote(std::string_view(field.key())), why);
  }
  return is_recognized ? "" : " has none of the expected fields";
}

std::string schema_mismatch(const json::value& value, const json::value& schema, bool is_row) {
  // Go writes an empty list or map as null.
  if (schema.is_null() ||
      (value.is_null() && (!is_row || !member_at(schema, "items").is_null() ||
                           !member_at(schema, "additionalProperties").is_null())))
    return {};
  const auto* reference = member_at(schema, "$ref").if_string();
  if (const auto* kind = member_at(value, "Kind").if_string();
      kind != nullptr && reference == nullptr)
    reference = member_at(schema, "discriminator", "mapping", std::string_view(*kind)).if_string();
  if (reference != nullptr) {
    const std::string_view name = reference->subview(reference->rfind('/') + 1);
    return schema_mismatch(value, member_at(api_description(), "components", "schemas", name),
                           is_row);
  }
  const auto fits = [&](const json::value& each) {
    return schema_mismatch(value, each, is_row).empty();
  };
  for (const char* keyword : {"anyOf", "oneOf"}) {
    if (const auto* any = member_at(schema, keyword).if_array())
      return std::ranges::any_of(*any, fits) ? "" : schema_mismatch(value, any->front(), is_row);
  }
  if (const auto& type = member_at(schema, "type"); !has_schema_type(value, type))
    return fmt::format(" has the type \"{}\" instead of {}", schema_type_of(value),
                       json::serialize(type));
  if (value.is_string() && !member_at(schema, "contentEncoding").is_null() &&
      !messages::decode_base64(std::string_view(value.get_string())))
    return " is not Base64";
  if (value.is_object())
    return fields_mismatch(value.get_object(), schema, is_row);
  for (std::size_t i = 0; value.is_array() && i < value.get_array().size(); ++i) {
    if (const auto why = schema_mismatch(value.get_array()[i], member_at(schema, "items"), is_row);
        !why.empty())
      return fmt::format("[{}]{}", i, why);
  }
  return {};
}

json::value schema_of_example(const json::value& example) {
  json::object schema;
  schema["type"] = schema_type_of(example);
  if (example.is_array())
    schema["items"] = schema_of_example(example.at(0));
  if (const auto* fields = example.if_object()) {
    json::object known;
    for (const auto& field : *fields)
      (field.key() == "*" ? schema["additionalProperties"] : known[field.key()]) =
          schema_of_example(field.value());
    schema["properties"] = std::move(known);
  }
  return schema;
}

result<json::value> parse_with_schema(std::string_view text, const json::value& schema,
                                      bool is_row) {
  auto parsed = parse_json(text);
  if (const auto why = parsed ? schema_mismatch(*parsed, schema, is_row) : ""; !why.empty())
    return failure{errc::io, "the body" + why};
  return parsed;
}

}  // namespace

result<json::value> parse_json(std::string_view text) {
  json::parse_options options;
  // A response wraps what a request may hold.
  options.max_depth = 2 * messages::limits::json_depth_max;
  json::error_code error;
  auto parsed = json::parse(text, error, {}, options);
  if (!error)
    return parsed;
  const auto start = text.find_first_not_of(" \t\r\n");
  if (start == std::string_view::npos)
    return failure{errc::io, "the body is empty"};
  return failure{errc::io, text[start] == '<' ? "the body is HTML or XML"
                                              : "the body is not valid JSON: " + error.message()};
}

result<json::value> parse_response(std::string_view method, std::string_view target,
                                   std::string_view body) {
  const auto* described =
      described_response(messages::folded(method), std::string(target.substr(0, target.find('?'))));
  if (described == nullptr)
    return parse_json(body);
  if (const auto& content = member_at(*described, "content"); !content.is_null())
    return parse_with_schema(body, member_at(content, "application/json", "schema"), true);
  auto parsed = parse_json(body.empty() ? "null" : body);
  if (parsed && !parsed->is_null() && *parsed != json::value(true))
    return failure{errc::io, "the body should be empty"};
  return parsed;
}

result<json::object> parse_object(std::string_view text, std::string_view example) {
  auto parsed = parse_with_schema(text, schema_of_example(json::parse(example)), false);
  if (!parsed)
    return parsed.error();
  if (parsed->is_null())
    return failure{errc::io, "the body is null"};
  return std::move(parsed->get_object());
}

}  // namespace troupe::gateway::cli
