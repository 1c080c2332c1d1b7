// One method on one path: its handler and its description. The router reads the first, and
// `troupe help -format=routes` prints the second for the OpenAPI generator and the tests.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string_view>

#include "gateway/http/api_request.hpp"
#include "gateway/http/route_traits.hpp"

namespace troupe::gateway {

class exchange;
class gateway;

using route_handler = void (*)(gateway& self, exchange& what);

// The OpenAPI tags, in the order of the reference.
enum class section : std::uint8_t {
  kv,
  sessions,
  catalog,
  health,
  agent_services,
  agent_checks,
  agent,
  events,
  coordinates,
  prepared_queries,
  acl,
  config_entries,
  intentions,
  service_mesh,
  operator_,
  peering,
  internal,
  not_available,
};

struct other_status {
  int code = 0;  // 0: none
  std::string_view meaning = {};
  std::string_view type = {};  // besides text
};

// A type is a Protobuf message, a defined schema, string, integer, boolean, object or base64. T[]
// is an array, T{} a map, T? may be null, and A|B is either. Lists are separated by spaces.
struct operation_description {
  std::string_view summary = {};
  std::string_view description = {};
  std::string_view acl = {};    // the required permission, such as "operator:write" or "none"
  std::string_view query = {};  // defined parameters; @name is a group, and name! is required
  // For a write that a misspelled ?dry-run or ?before would make destructive.
  bool refuses_other_parameters = false;
  std::string_view body = {};  // a type or a media type
  std::string_view optional_body = {};
  std::string_view response = {};  // the same; several if the request can choose
  std::string_view returns = {};
  std::string_view headers = {};
  std::array<other_status, 3> statuses = {};
  bool is_listed = true;  // false: only a case of another operation
};

// Not defined: an operation that reaches one does not compile.
void an_operation_that_writes_must_declare_its_traits();
void an_operation_begins_with_a_method_and_a_path();
void an_operation_needs_a_summary_and_an_acl();

// Of "GET /path".
consteval http_method method_in(std::string_view request) {
  if (request.starts_with("GET /"))
    return http_method::get;
  if (request.starts_with("PUT /"))
    return http_method::put;
  if (request.starts_with("POST /"))
    return http_method::post;
  if (!request.starts_with("DELETE /"))
    an_operation_begins_with_a_method_and_a_path();
  return http_method::delete_;
}

struct operation {
  consteval operation(section its_section, std::string_view request, route_handler handler,
                      const route_traits& its_traits, const operation_description& described)
      : in(its_section),
        method(method_in(request)),
        path(request.substr(request.find('/'))),
        run(handler),
        traits(&its_traits),
        about(described) {
    if (about.is_listed && in != section::not_available &&
        (about.summary.empty() || about.acl.empty()))
      an_operation_needs_a_summary_and_an_acl();
  }
  // A GET may take the traits of the other methods on its path.
  consteval operation(section its_section, std::string_view request, route_handler handler,
                      const operation_description& described)
      : operation(its_section, request, handler, plain_route, described) {
    traits = nullptr;
    if (method != http_method::get)
      an_operation_that_writes_must_declare_its_traits();
  }

  // What the router matches. If it ends in a slash: every path that starts with it.
  constexpr std::string_view pattern() const { return path.substr(0, path.find('{')); }

  section in;
  http_method method;
  std::string_view path;  // "/v1/kv/{key}". Those with one method and pattern have one handler.
  route_handler run;
  const route_traits* traits;
  operation_description about;
};

// Something that descriptions refer to by name.
struct api_definition {
  std::string_view kind;
  std::string_view name;
  std::string_view value;
  std::string_view detail;
};

// `type` may also be "flag", which counts by its presence, or "enum A B". name/variant is another
// meaning of the same name.
consteval api_definition define_parameter(std::string_view name, std::string_view type,
                                          std::string_view about) {
  return {"parameters", name, type, about};
}
consteval api_definition define_group(std::string_view name, std::string_view query,
                                      std::string_view headers = {}) {
  return {"groups", name, query, headers};
}
consteval api_definition define_header(std::string_view name, std::string_view about) {
  return {"headers", name, {}, about};
}
// A body that is not one message: "Field:type" for each field, and "+Other" for all of Other's.
consteval api_definition define_schema(std::string_view name, std::string_view fields) {
  return {"schemas", name, fields, {}};
}
// The fields that tell the objects of an A|B apart.
consteval api_definition define_required(std::string_view schema, std::string_view fields) {
  return {"required", schema, fields, {}};
}
// For a field that Consul's documentation does not cover.
consteval api_definition define_field(std::string_view schema, std::string_view field,
                                      std::string_view about) {
  return {"fields", schema, field, about};
}

// What a feature's routes.cpp returns.
struct route_table {
  std::span<const operation> operations;
  std::span<const api_definition> definitions = {};
};

}  // namespace troupe::gateway
