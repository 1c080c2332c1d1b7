// Envoy rejects a filter with an unusable provider, so all that can be checked is checked here.
#include "messages/config_entry/kinds/jwt_provider.hpp"

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <limits>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <re2/re2.h>

#include "messages/config_entry/kinds/setting_rules.hpp"
#include "messages/hcl/hcl.hpp"
#include "messages/jwt/keys.hpp"
#include "messages/text/ascii.hpp"
#include "messages/text/base64.hpp"

namespace troupe::messages::config_entries {

namespace {

constexpr std::int64_t default_clock_skew_seconds = 30;
constexpr std::int64_t millisecond_ns = 1'000'000;

bool is_exactly_one(std::initializer_list<bool> alternatives) {
  return std::ranges::count(alternatives, true) == 1;
}

// Each: why the entry is refused; empty: it is not.

std::string validate_provider_count(std::string_view field, std::int64_t value) {
  constexpr std::int64_t largest = std::numeric_limits<std::int32_t>::max();
  return value >= 0 && value <= largest ? std::string()
                                        : fmt::format("{} must be from 0 to {}", field, largest);
}

std::string validate_provider_duration(std::string_view field, std::int64_t ns) {
  constexpr std::int64_t year_ns = millisecond_ns * 1000 * 3600 * 24 * 365;
  return ns == 0 || (ns >= millisecond_ns && ns <= year_ns)
             ? std::string()
             : fmt::format("{} must be from 1ms to 8760h", field);
}

std::string validate_provider_header(std::string_view field, const std::string& name) {
  static const RE2 token("[-!#$%&'*+.^_`|~0-9A-Za-z]+");
  return RE2::FullMatch(name, token) ? std::string()
                                     : fmt::format("{} must be the name of an HTTP header", field);
}

// Envoy verifies with shared secrets too, which parse_key_set() skips.
bool has_shared_secret(const hcl::value& set) {
  const auto is_secret = [](const hcl::value& key) {
    return std::ranges::any_of(key.members, [](const hcl::member& each) {
      return each.name == "kty" && each.what.text == "oct";
    });
  };
  return std::ranges::any_of(set.members, [&](const hcl::member& each) {
    return each.name == "keys" && std::ranges::any_of(each.what.items, is_secret);
  });
}

std::string validate_local_keys(const LocalKeySet& local) {
  if (local.jwks().empty() == local.filename().empty())
    return "JSONWebKeySet.Local must have exactly one of JWKS and Filename";
  if (local.jwks().empty())
    return {};
  const auto text = decode_base64(local.jwks());
  if (!text)
    return "JSONWebKeySet.Local.JWKS must be a valid base64 encoded string";
  if (const auto set = hcl::parse_json(*text)) {
    const auto keys = jwt::parse_key_set(*set);
    if ((keys && !keys->empty()) || has_shared_secret(*set))
      return {};
  }
  return "JSONWebKeySet.Local.JWKS must be a JSON Web Key Set with a key that verifies signatures";
}

std::string validate_key_set_retries(const KeySetRetryPolicy& policy) {
  const auto& back_off = policy.retry_policy_back_off();
  const auto base = back_off.base_interval() == 0 ? key_set_retry_ns : back_off.base_interval();
  if (back_off.max_interval() != 0 && back_off.max_interval() < base)
    return "RetryPolicyBackOff.MaxInterval must be greater than or equal to BaseInterval";
  return settings::first_error(
      {validate_provider_count("RetryPolicy.NumRetries", policy.num_retries()),
       validate_provider_duration("RetryPolicyBackOff.BaseInterval", back_off.base_interval()),
       validate_provider_duration("RetryPolicyBackOff.MaxInterval", back_off.max_interval())});
}

std::string validate_key_set_tls(const RemoteKeySet& remote) {
  if (!remote.jwks_cluster().has_tls_certificates())
    return {};
  const auto& tls = remote.jwks_cluster().tls_certificates();
  if (!folded(remote.uri()).starts_with("https:"))
    return "TLSCertificates needs an https URI";
  if (tls.has_ca_certificate_provider_instance())
    return "TLSCertificates.CaCertificateProviderInstance is not supported, since Envoy would not "
           "verify the server: use TrustedCA";
  const auto& ca = tls.trusted_ca();
  if (!is_exactly_one({!ca.filename().empty(), !ca.environment_variable().empty(),
                       !ca.inline_string().empty(), !ca.inline_bytes().empty()}))
    return "TLSCertificates.TrustedCA must have exactly one of Filename, EnvironmentVariable, "
           "InlineString and InlineBytes";
  const auto& pem = ca.inline_string().empty() ? ca.inline_bytes() : ca.inline_string();
  if (!pem.empty() && pem.find("-----BEGIN CERTIFICATE-----") == std::string::npos)
    return "TLSCertificates.TrustedCA must hold a PEM certificate";
  return {};
}

std::string validate_remote_keys(const RemoteKeySet& remote) {
  static const RE2 url(
      R"((?i:https?)://(?:[-\w.]+|\[[0-9A-Fa-f:.]+\])(?::(\d{1,5}))?(?:[/?][!"$-~]*)?)");
  std::string port;
  if (!RE2::FullMatch(remote.uri(), url, &port) || (!port.empty() && std::stoi(port) > 65535))
    return "JSONWebKeySet.Remote.URI must be an http or https URL without credentials";
  const auto& cluster = remote.jwks_cluster();
  return settings::first_error(
      {validate_provider_count("RequestTimeoutMs", remote.request_timeout_ms()),
       validate_provider_duration("CacheDuration", remote.cache_duration()),
       validate_provider_duration("ConnectTimeout", cluster.connect_timeout()),
       settings::validate_one_of("DiscoveryType", cluster.discovery_type(),
                                 {"STRICT_DNS", "LOGICAL_DNS", "STATIC"}),
       validate_key_set_retries(remote.retry_policy()), validate_key_set_tls(remote)});
}

std::string validate_token_location(const JwtLocation& location) {
  if (!is_exactly_one({location.has_header(), location.has_query_param(), location.has_cookie()}))
    return " must have exactly one of Header, QueryParam and Cookie";
  if (location.has_header()) {
    if (std::ranges::any_of(location.header().value_prefix(),
                            [](unsigned char c) { return c < ' '; }))
      return ".Header.ValuePrefix must not contain control characters";
    return validate_provider_header(".Header.Name", location.header().name());
  }
  if (location.has_cookie())
    return location.cookie().name().empty() ? ".Cookie.Name is required" : "";
  return location.query_param().name().empty() ? ".QueryParam.Name is required" : "";
}

}  // namespace

void kind_traits<JwtProvider>::normalize(JwtProvider& entry) {
  if (entry.clock_skew_seconds() == 0)
    entry.set_clock_skew_seconds(default_clock_skew_seconds);
}

void decode_inline_bytes(JwtProvider& entry) {
  const auto& ca = entry.json_web_key_set().remote().jwks_cluster().tls_certificates().trusted_ca();
  if (auto pem = decode_base64(ca.inline_bytes()); pem && !pem->empty()) {
    auto& cluster = *entry.mutable_json_web_key_set()->mutable_remote()->mutable_jwks_cluster();
    cluster.mutable_tls_certificates()->mutable_trusted_ca()->set_inline_bytes(*std::move(pem));
  }
}

std::string kind_traits<JwtProvider>::validate(const JwtProvider& entry) {
  if (entry.name().empty())
    return "Name is required";
  if (!entry.has_json_web_key_set())
    return "JSONWebKeySet is required";
  const auto& keys = entry.json_web_key_set();
  if (keys.has_local() == keys.has_remote())
    return "JSONWebKeySet must have exactly one of Local and Remote";
  for (int i = 0; i < entry.locations_size(); ++i) {
    if (const auto why = validate_token_location(entry.locations(i)); !why.empty())
      return fmt::format("Locations[{}]{}", i, why);
  }
  return settings::first_error(
      {keys.has_local() ? validate_local_keys(keys.local()) : validate_remote_keys(keys.remote()),
       entry.has_forwarding()
           ? validate_provider_header("Forwarding.HeaderName", entry.forwarding().header_name())
           : std::string(),
       validate_provider_count("ClockSkewSeconds", entry.clock_skew_seconds()),
       validate_provider_count("CacheConfig.Size", entry.cache_config().size())});
}

}  // namespace troupe::messages::config_entries
