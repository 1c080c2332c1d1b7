#include "messages/config_entry/kinds/api_gateway.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string_view>

#include <fmt/format.h>

#include "messages/config_entry/kinds/certificates.hpp"
#include "messages/config_entry/kinds/mesh.hpp"
#include "messages/config_entry/kinds/setting_rules.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::messages::config_entries {

namespace {

bool is_listener_name_character(char c) {
  return is_alphanumeric(c) || c == '-' || c == '_';
}

std::string validate_listener_tls(const ApiGatewayTls& tls) {
  for (const auto& certificate : tls.certificates()) {
    if (certificate.name().empty())
      return "certificate reference must have a name";
    if (auto why = settings::validate_one_of(
            "certificate Kind", certificate.kind(),
            {kind_traits<InlineCertificate>::name, kind_traits<FileSystemCertificate>::name});
        !why.empty())
      return why;
  }
  const auto wanted = tls_settings_of(tls);
  if (tls.certificates().empty() && wanted.ByteSizeLong() > 0)
    return "TLS versions and cipher suites need TLS.Certificates: the listener would be plaintext";
  return validate_tls_settings(wanted);
}

std::string validate_api_listener(const ApiGatewayListener& listener) {
  constexpr std::int64_t port_max = 65535;
  constexpr std::uint32_t envoy_headers_kb_max = 8192;
  if (listener.port() < 1 || listener.port() > port_max)
    return fmt::format("port {} is not between 1 and {}", listener.port(), port_max);
  if (listener.protocol() != "tcp" && listener.protocol() != "http")
    return fmt::format("unsupported listener protocol {}, must be one of 'tcp', or 'http'",
                       go_quote(listener.protocol()));
  if (listener.protocol() == "tcp") {
    if (!listener.hostname().empty())
      return "hostname specification is not supported when using TCP";
    if (!listener.override().jwt().providers().empty() ||
        !listener.default_().jwt().providers().empty())
      return "a JWT requirement needs the protocol http";
    if (listener.has_max_request_headers_kb())
      return "MaxRequestHeadersKB needs the protocol http";
  }
  if (listener.has_max_request_headers_kb() &&
      (listener.max_request_headers_kb() == 0 ||
       listener.max_request_headers_kb() > envoy_headers_kb_max))
    return fmt::format("MaxRequestHeadersKB must be between 1 and {}", envoy_headers_kb_max);
  const bool is_any_host = listener.hostname().empty() || listener.hostname() == "*";
  return settings::first_error({is_any_host ? "" : validate_gateway_host(listener.hostname()),
                                validate_listener_tls(listener.tls()),
                                validate_gateway_jwt(listener.override().jwt()),
                                validate_gateway_jwt(listener.default_().jwt())});
}

}  // namespace

MeshDirectionalTls tls_settings_of(const ApiGatewayTls& tls) {
  MeshDirectionalTls settings;
  settings.set_tls_min_version(tls.min_version());
  settings.set_tls_max_version(tls.max_version());
  *settings.mutable_cipher_suites() = tls.cipher_suites();
  return settings;
}

std::string validate_gateway_host(const std::string& host) {
  constexpr std::size_t name_bytes_max = 253;
  constexpr std::size_t label_bytes_max = 63;
  std::string_view rest = host;
  if (rest.starts_with("*."))
    rest.remove_prefix(2);
  if (rest.find('*') != std::string_view::npos)
    return "host " + go_quote(host) +
           " is not valid, a wildcard specifier is only allowed as the left-most label";
  for (;;) {
    const auto label = rest.substr(0, rest.find('.'));
    if (host.size() > name_bytes_max || label.empty() || label.size() > label_bytes_max ||
        !std::ranges::all_of(label, is_listener_name_character))
      return "host " + go_quote(host) + " must be a valid DNS hostname, without a port";
    if (label.size() == rest.size())
      return {};
    rest.remove_prefix(label.size() + 1);
  }
}

std::string validate_gateway_jwt(const JwtRequirement& jwt) {
  for (const auto& provider : jwt.providers()) {
    if (provider.name().empty())
      return "JWT provider name is required";
    for (const auto& claim : provider.verify_claims()) {
      if (claim.path().empty() || std::ranges::count(claim.path(), std::string()) > 0)
        return "a claim of JWT provider " + go_quote(provider.name()) + " has an empty Path";
    }
  }
  return {};
}

void kind_traits<ApiGateway>::normalize(ApiGateway& entry) {
  entry.clear_status();
  for (auto& listener : *entry.mutable_listeners()) {
    listener.set_protocol(listener.protocol().empty() ? "tcp" : folded(listener.protocol()));
    for (auto& certificate : *listener.mutable_tls()->mutable_certificates()) {
      if (certificate.kind().empty())
        certificate.set_kind(kind_traits<InlineCertificate>::name);
    }
  }
}

std::string kind_traits<ApiGateway>::validate(const ApiGateway& entry) {
  if (entry.name().empty())
    return "Name is required";
  if (entry.listeners().empty())
    return "api gateway must have at least one listener";
  std::set<std::string> names;
  std::set<std::int64_t> ports;
  for (const auto& listener : entry.listeners()) {
    const auto& own = listener.name();
    if (own.empty() || !std::ranges::all_of(own, is_listener_name_character))
      return "listener name " + go_quote(own) +
             " is invalid, must be at least 1 character and contain only letters, numbers, "
             "dashes or underscores";
    if (!names.insert(own).second)
      return "found multiple listeners with the name " + go_quote(own);
    if (const auto why = validate_api_listener(listener); !why.empty())
      return fmt::format("listener {}: {}", go_quote(own), why);
    if (!ports.insert(listener.port()).second)
      return fmt::format("port {} declared on two listeners", listener.port());
  }
  return {};
}

}  // namespace troupe::messages::config_entries
