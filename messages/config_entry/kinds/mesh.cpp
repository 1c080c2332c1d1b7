#include "messages/config_entry/kinds/mesh.hpp"

#include <algorithm>
#include <span>
#include <string_view>

#include <fmt/format.h>

namespace troupe::messages::config_entries {

namespace {

// Ascending, after TLS_AUTO.
constexpr std::string_view mesh_tls_versions[] = {"TLS_AUTO", "TLSv1_0", "TLSv1_1", "TLSv1_2",
                                                  "TLSv1_3"};
constexpr std::string_view envoy_cipher_suites[] = {"TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
                                                    "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
                                                    "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
                                                    "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
                                                    "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA",
                                                    "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA",
                                                    "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
                                                    "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
                                                    "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA",
                                                    "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA",
                                                    "TLS_RSA_WITH_AES_128_GCM_SHA256",
                                                    "TLS_RSA_WITH_AES_128_CBC_SHA",
                                                    "TLS_RSA_WITH_AES_256_GCM_SHA384",
                                                    "TLS_RSA_WITH_AES_256_CBC_SHA"};
constexpr std::string_view escaped_slash_actions[] = {
    "IMPLEMENTATION_SPECIFIC_DEFAULT", "KEEP_UNCHANGED", "REJECT_REQUEST", "UNESCAPE_AND_REDIRECT",
    "UNESCAPE_AND_FORWARD"};
constexpr std::string_view underscore_actions[] = {"ALLOW", "REJECT_REQUEST", "DROP_HEADER"};

bool is_listed(std::string_view text, std::span<const std::string_view> all) {
  return std::ranges::find(all, text) != all.end();
}

// Each: why the entry is refused; empty: it is not.

std::string validate_choice(std::string_view what, const std::string& chosen,
                            std::span<const std::string_view> all) {
  if (chosen.empty() || is_listed(chosen, all))
    return {};
  return fmt::format("no matching {} found for {}, please specify one of [{}]", what, chosen,
                     fmt::join(all, ", "));
}

}  // namespace

std::string validate_tls_settings(const MeshDirectionalTls& tls) {
  const auto& min = tls.tls_min_version();
  const auto& max = tls.tls_max_version();
  for (const auto* version : {&min, &max}) {
    if (auto why = validate_choice("TLS version", *version, mesh_tls_versions); !why.empty())
      return why;
  }
  if (min.starts_with("TLSv") && max.starts_with("TLSv") && max < min)
    return fmt::format(
        "configuring max version {} less than the configured min version {} is invalid", max, min);
  if (!tls.cipher_suites().empty() && min == "TLSv1_3")
    return "configuring CipherSuites is only applicable to connections negotiated with TLS 1.2 or "
           "earlier, TLSMinVersion is set to " +
           min;
  std::vector<std::string_view> unknown;
  for (const auto& suite : tls.cipher_suites()) {
    if (!is_listed(suite, envoy_cipher_suites))
      unknown.emplace_back(suite);
  }
  if (unknown.empty())
    return {};
  return fmt::format("no matching Envoy TLS cipher suite found for {}", fmt::join(unknown, ","));
}

std::string kind_traits<MeshEntry>::validate(const MeshEntry& entry) {
  if (entry.peering().peer_through_mesh_gateways())
    return "Peering.PeerThroughMeshGateways is not supported: servers connect to their peers' "
           "servers directly. Remove it, and if needed generate peering tokens with the address "
           "of a TCP load balancer (ServerExternalAddresses)";
  if (const auto why = validate_tls_settings(entry.tls().incoming()); !why.empty())
    return "error in incoming TLS configuration: " + why;
  if (const auto why = validate_tls_settings(entry.tls().outgoing()); !why.empty())
    return "error in outgoing TLS configuration: " + why;
  const auto& http = entry.http().incoming().request_normalization();
  auto why = validate_choice("PathWithEscapedSlashesAction",
                             http.path_with_escaped_slashes_action(), escaped_slash_actions);
  if (why.empty())
    why = validate_choice("HeadersWithUnderscoresAction", http.headers_with_underscores_action(),
                          underscore_actions);
  return why.empty() ? why : "error in incoming HTTP configuration: " + why;
}

}  // namespace troupe::messages::config_entries
