#include "messages/extensions/authz_rules.hpp"

#include <algorithm>
#include <cstdint>

#include <fmt/format.h>
#include <re2/re2.h>

#include "messages/config_entry/kinds/setting_rules.hpp"
#include "messages/hcl/field_names.hpp"

namespace troupe::messages::extensions {

namespace {

using config_entries::settings::first_error;
using config_entries::settings::validate_one_of;
using google::protobuf::RepeatedPtrField;

std::string validate_target(const AuthzArguments::Target& target) {
  constexpr std::int64_t longest_timeout_ns = 3'600'000'000'000;
  const auto& service = target.service();
  if (service.name().empty() == target.uri().empty())
    return "Target needs either Service.Name or URI";
  if (service.name() == "*")
    return "Target.Service.Name cannot be a wildcard";
  if (!hcl::is_default_tenancy(service.namespace_()) ||
      !hcl::is_default_tenancy(service.partition()))
    return "Target.Service: Namespace and Partition require Consul Enterprise";
  if (!target.uri().empty() && parse_target_uri(target.uri()).port == 0)
    return "Target.URI must be localhost:PORT, 127.0.0.1:PORT or [::1]:PORT";
  if (target.timeout() < 0 || target.timeout() > longest_timeout_ns)
    return "Target.Timeout must be between 0 and 1h";
  return {};
}

std::string validate_headers(const char* field,
                             const RepeatedPtrField<AuthzArguments::Header>& headers) {
  constexpr std::size_t largest_header = 16384;  // Envoy's bound
  for (const auto& header : headers) {
    if (header.key().size() + header.value().size() > largest_header)
      return fmt::format("{}: a header exceeds {} bytes", field, largest_header);
    HeaderModifiers change;
    (*change.mutable_set())[header.key()] = header.value();
    if (auto why = config_entries::settings::validate_modifiers(field, change); !why.empty())
      return why;
  }
  return {};
}

std::string validate_matchers(const char* field,
                              const RepeatedPtrField<AuthzArguments::Matcher>& matchers) {
  for (const auto& each : matchers) {
    const auto unset = {each.exact().empty(), each.prefix().empty(), each.suffix().empty(),
                        each.contains().empty(), each.safe_regex().empty()};
    if (std::ranges::count(unset, false) != 1)
      return fmt::format("{}: each needs one of Exact, Prefix, Suffix, Contains and SafeRegex",
                         field);
    if (const re2::RE2 regex(each.safe_regex(), re2::RE2::Quiet); !regex.ok())
      return fmt::format("{}: invalid SafeRegex: {}", field, regex.error());
  }
  return {};
}

bool is_url_text(const std::string& text) {
  return std::ranges::all_of(text, [](char c) { return c > ' ' && c < '\x7f'; });
}

std::string validate_http_service(const AuthzArguments::HttpService& http) {
  if (const auto& path = http.path_prefix();
      !path.empty() && !(path.starts_with('/') && is_url_text(path)))
    return "PathPrefix must be a path that starts with /";
  const auto& response = http.authorization_response();
  return first_error(
      {validate_headers("HeadersToAdd", http.authorization_request().headers_to_add()),
       validate_matchers("AllowedHeaders", http.authorization_request().allowed_headers()),
       validate_matchers("AllowedUpstreamHeaders", response.allowed_upstream_headers()),
       validate_matchers("AllowedUpstreamHeadersToAppend",
                         response.allowed_upstream_headers_to_append()),
       validate_matchers("AllowedClientHeaders", response.allowed_client_headers()),
       validate_matchers("AllowedClientHeadersOnSuccess",
                         response.allowed_client_headers_on_success()),
       validate_matchers("DynamicMetadataFromHeaders", response.dynamic_metadata_from_headers())});
}

// Envoy takes only the codes of its StatusCode enum.
bool is_known_error_status(int status) {
  static const re2::RE2 known("40[0-9]|41[0-7]|42[1-4689]|431|50[0-8]|51[01]");
  return re2::RE2::FullMatch(std::to_string(status), known);
}

}  // namespace

std::string validate_authz(const AuthzArguments& arguments) {
  const auto& config = arguments.config();
  if (config.has_grpc_service() == config.has_http_service())
    return "Config needs either GrpcService or HttpService";
  if (config.status_on_error() != 0 && !is_known_error_status(config.status_on_error()))
    return "StatusOnError must be a standard 4xx or 5xx status";
  if (config.has_with_request_body() && config.with_request_body().max_request_bytes() == 0)
    return "WithRequestBody needs MaxRequestBytes";
  if (!is_url_text(config.grpc_service().authority()))
    return "GrpcService.Authority must be a host name";
  return first_error(
      {validate_one_of("InsertOptions.Location", arguments.insert_options().location(),
                       {"First", "BeforeLast", "BeforeFirstMatch", "AfterFirstMatch",
                        "BeforeLastMatch", "AfterLastMatch"}),
       validate_target(authz_target(arguments)),
       validate_headers("InitialMetadata", config.grpc_service().initial_metadata()),
       validate_http_service(config.http_service())});
}

const AuthzArguments::Target& authz_target(const AuthzArguments& arguments) {
  const auto& config = arguments.config();
  return config.has_grpc_service() ? config.grpc_service().target()
                                   : config.http_service().target();
}

const ProxyUpstream* authz_upstream(const ProxyConfig& config, const std::string& service) {
  const auto found = std::ranges::find(config.upstreams(), service, &ProxyUpstream::name);
  return found == config.upstreams().end() ? nullptr : &*found;
}

loopback_target parse_target_uri(const std::string& uri) {
  static const re2::RE2 local(
      R"((?:http://|grpc://)?(?:localhost|127\.0\.0\.1|(::1|\[::1\])):(\d{1,5}))");
  std::string v6;
  int port = 0;
  if (!re2::RE2::FullMatch(uri, local, &v6, &port) || port > UINT16_MAX)
    return {};
  return {v6.empty() ? "127.0.0.1" : "::1", port};
}

}  // namespace troupe::messages::extensions
