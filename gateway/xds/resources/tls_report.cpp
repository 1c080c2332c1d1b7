#include "gateway/xds/resources/tls_report.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "messages/ca/parts.hpp"

namespace troupe::gateway::xds {

namespace {

// The names of the versions sort as the versions do.
constexpr std::string_view tls_1_2 = "TLSv1_2";
constexpr std::string_view tls_1_3 = "TLSv1_3";

std::string_view version_or(const std::string& wanted, std::string_view automatic) {
  return wanted.starts_with("TLSv") ? std::string_view(wanted) : automatic;
}

// Without a list, Envoy offers those with ECDHE and without CBC.
bool offers_suite(const m::MeshDirectionalTls& side, const std::string& suite) {
  if (side.cipher_suites().empty())
    return suite.starts_with("TLS_ECDHE_") && suite.find("_CBC_") == std::string::npos;
  return std::ranges::find(side.cipher_suites(), suite) != side.cipher_suites().end();
}

// Up to TLS 1.2, a suite names the type of the server's key. Empty: one fits, or it is not known.
std::string key_mismatch(const m::MeshDirectionalTls& side, const m::LeafCertificate& leaf) {
  if (side.cipher_suites().empty())
    return {};
  const auto certificate = m::certificates::read_certificate(leaf.cert_pem());
  const auto* key = certificate ? X509_get0_pubkey(certificate->get()) : nullptr;
  if (key == nullptr)
    return {};
  const std::string_view needed = EVP_PKEY_get_base_id(key) == EVP_PKEY_RSA ? "_RSA_" : "_ECDSA_";
  if (std::ranges::any_of(side.cipher_suites(), [needed](const std::string& suite) {
        return suite.find(needed) != std::string::npos;
      }))
    return {};
  return fmt::format("CipherSuites has no suite with {}, which the certificate's key needs",
                     needed);
}

std::string mesh_tls_conflict(const m::MeshDirectionalTls& incoming,
                              const m::MeshDirectionalTls& outgoing,
                              const m::LeafCertificate& leaf) {
  const auto lowest = std::max(version_or(incoming.tls_min_version(), tls_1_2),
                               version_or(outgoing.tls_min_version(), tls_1_2));
  // As a client, Envoy stops at 1.2 unless dial_with_mtls() raises its maximum.
  const auto highest =
      std::min(version_or(incoming.tls_max_version(), tls_1_3),
               version_or(outgoing.tls_max_version(), lowest == tls_1_3 ? tls_1_3 : tls_1_2));
  if (lowest > highest)
    return fmt::format("TLS.Incoming and TLS.Outgoing need at least {} and at most {}", lowest,
                       highest);
  if (highest == tls_1_3 || (incoming.cipher_suites().empty() && outgoing.cipher_suites().empty()))
    return {};
  m::MeshDirectionalTls common;
  for (const auto& suite :
       (incoming.cipher_suites().empty() ? outgoing : incoming).cipher_suites()) {
    if (offers_suite(incoming, suite) && offers_suite(outgoing, suite))
      common.add_cipher_suites(suite);
  }
  if (common.cipher_suites().empty())
    return "TLS.Incoming and TLS.Outgoing have no cipher suite in common";
  const auto mismatch = key_mismatch(common, leaf);
  return mismatch.empty() ? mismatch : mismatch + ", that both TLS.Incoming and TLS.Outgoing allow";
}

}  // namespace

void report_mesh_tls(const m::ProxyConfig& config, resource_set& out) {
  const auto& tls = config.mesh().tls();
  const auto& leaf = config.has_leaf() || config.terminated().empty() ? config.leaf()
                                                                      : config.terminated(0).leaf();
  if (const auto why = mesh_tls_conflict(tls.incoming(), tls.outgoing(), leaf); !why.empty())
    out.warn(
        fmt::format("{} between Envoy proxies: in the mesh config entry, {}", no_handshake, why));
}

void report_listener_tls(const std::string& listener, const m::MeshDirectionalTls& wanted,
                         const m::LeafCertificate& leaf, resource_set& out) {
  if (version_or(wanted.tls_max_version(), tls_1_3) == tls_1_3)
    return;
  if (const auto why = key_mismatch(wanted, leaf); !why.empty())
    out.warn(fmt::format("{} on {}: {}", no_handshake, listener, why));
}

}  // namespace troupe::gateway::xds
