#include "actors/net/tls_verify.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <ctime>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "actors/net/host_name.hpp"
#include "actors/runtime/outside.hpp"
#include "messages/ca/parts.hpp"
#include "messages/network/ip_address.hpp"

namespace troupe::actors::net {

namespace {

namespace x509 = messages::certificates;

constexpr std::string_view verification_prefix = "tls: failed to verify certificate: x509: ";
constexpr std::size_t listed_names_max = 10;
// 112 bits: RSA keys of 2048 bits, and no SHA-1 signatures.
constexpr int certificate_security_level = 2;

// Owned by its SSL.
struct peer_check {
  std::string server_name;  // empty: any
  std::string error;
};

int peer_check_index() {
  static const int index = SSL_get_ex_new_index(
      0, nullptr, nullptr, nullptr, [](void*, void* check, CRYPTO_EX_DATA*, int, long, void*) {
        delete static_cast<peer_check*>(check);
      });
  return index;
}

peer_check& peer_check_of(SSL* connection) {
  auto* check = static_cast<peer_check*>(SSL_get_ex_data(connection, peer_check_index()));
  if (check == nullptr) {
    check = new peer_check;
    messages::ensure(SSL_set_ex_data(connection, peer_check_index(), check) == 1);
  }
  return *check;
}

SSL* connection_of(X509_STORE_CTX* chain) {
  return static_cast<SSL*>(X509_STORE_CTX_get_ex_data(chain, SSL_get_ex_data_X509_STORE_CTX_idx()));
}

std::string asn1_bytes(const ASN1_STRING* text) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)),
          static_cast<std::size_t>(ASN1_STRING_length(text))};
}

// -- names ---------------------------------------------------------------------

// `type`: GEN_DNS or GEN_IPADD.
std::vector<std::string> alternative_names(const X509* certificate, int type) {
  const std::unique_ptr<GENERAL_NAMES, x509::freed_by<GENERAL_NAMES_free>> all(
      static_cast<GENERAL_NAMES*>(
          X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> names;
  for (int i = 0; i < sk_GENERAL_NAME_num(all.get()); ++i) {
    if (const auto* name = sk_GENERAL_NAME_value(all.get(), i); name->type == type)
      names.push_back(asn1_bytes(type == GEN_DNS ? name->d.dNSName : name->d.iPAddress));
  }
  return names;
}

bool is_valid_for_host(const X509* certificate, const std::string& host) {
  const bool is_address = ip_address_bytes(host).has_value();
  return std::ranges::any_of(
      alternative_names(certificate, is_address ? GEN_IPADD : GEN_DNS), [&](const auto& san) {
        return is_address ? ip_address_matches(san, host) : dns_name_matches(san, host);
      });
}

// OpenSSL compares a wildcard with name constraints literally. A CA that may not sign
// server.dc1.consul could then sign *.dc1.consul.
bool excludes_wildcard(const X509* ca, const std::vector<std::string>& names) {
  const std::unique_ptr<NAME_CONSTRAINTS, x509::freed_by<NAME_CONSTRAINTS_free>> constraints(
      static_cast<NAME_CONSTRAINTS*>(X509_get_ext_d2i(ca, NID_name_constraints, nullptr, nullptr)));
  for (int i = 0; constraints && i < sk_GENERAL_SUBTREE_num(constraints->excludedSubtrees); ++i) {
    const auto* base = sk_GENERAL_SUBTREE_value(constraints->excludedSubtrees, i)->base;
    if (base->type == GEN_DNS && std::ranges::any_of(names, [&](const auto& san) {
          return dns_name_matches(san, asn1_bytes(base->d.dNSName));
        }))
      return true;
  }
  return false;
}

int check_peer_names(X509_STORE_CTX* chain, const std::string& server_name) {
  const auto* leaf = X509_STORE_CTX_get0_cert(chain);
  const auto names = alternative_names(leaf, GEN_DNS);
  const auto* verified = X509_STORE_CTX_get0_chain(chain);
  for (int i = 1; i < sk_X509_num(verified); ++i) {
    if (excludes_wildcard(sk_X509_value(verified, i), names))
      return X509_V_ERR_EXCLUDED_VIOLATION;
  }
  return server_name.empty() || is_valid_for_host(leaf, server_name) ? X509_V_OK
                                                                     : X509_V_ERR_HOSTNAME_MISMATCH;
}

// -- errors --------------------------------------------------------------------

// The peer chose the name, and it goes to a log.
std::string printable_name(std::string name, bool is_address) {
  if (is_address)
    return messages::ip_text(name);
  std::ranges::replace_if(
      name, [](char c) { return c < ' ' || c > '~'; }, '?');
  return name;
}

bool has_only_common_name(const X509* certificate, const std::string& host) {
  const auto* subject = X509_get_subject_name(certificate);
  const int at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  return at >= 0 && X509_get_ext_by_NID(certificate, NID_subject_alt_name, -1) < 0 &&
         dns_name_matches(asn1_bytes(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at))),
                          host);
}

std::string host_mismatch_text(const X509* certificate, const std::string& host) {
  if (has_only_common_name(certificate, host))
    return "certificate relies on legacy Common Name field, use SANs instead";
  const bool is_address = ip_address_bytes(host).has_value();
  auto names = alternative_names(certificate, is_address ? GEN_IPADD : GEN_DNS);
  if (names.empty() && is_address)
    return "cannot validate certificate for " + host + " because it doesn't contain any IP SANs";
  if (names.empty())
    return "certificate is not valid for any names, but wanted to match " + host;
  if (names.size() > listed_names_max)
    return fmt::format("certificate is valid for {} names, but none matched {}", names.size(),
                       host);
  for (auto& name : names)
    name = printable_name(name, is_address);
  return fmt::format("certificate is valid for {}, not {}", fmt::join(names, ", "), host);
}

std::string validity_text(X509_STORE_CTX* chain, bool is_expired) {
  const auto* certificate = X509_STORE_CTX_get_current_cert(chain);
  const auto limit =
      x509::unix_s(is_expired ? X509_get0_notAfter(certificate) : X509_get0_notBefore(certificate));
  return fmt::format(
      "certificate has expired or is not yet valid: current time {:%FT%TZ} is {} {:%FT%TZ}{}",
      fmt::gmtime(std::time_t{unix_now_ns() / x509::ns_a_second}), is_expired ? "after" : "before",
      fmt::gmtime(std::time_t{limit}),
      X509_STORE_CTX_get_error_depth(chain) > 0 ? " (a CA certificate in the chain)" : "");
}

std::string rejection_text(X509_STORE_CTX* chain, const std::string& server_name) {
  const int code = X509_STORE_CTX_get_error(chain);
  if (code == X509_V_ERR_HOSTNAME_MISMATCH)
    return std::string(verification_prefix) +
           host_mismatch_text(X509_STORE_CTX_get0_cert(chain), server_name);
  if (code == X509_V_ERR_CERT_HAS_EXPIRED || code == X509_V_ERR_CERT_NOT_YET_VALID)
    return std::string(verification_prefix) +
           validity_text(chain, code == X509_V_ERR_CERT_HAS_EXPIRED);
  return verification_summary(code);
}

// -- the chain -----------------------------------------------------------------

// Go decides by the extended key usage alone, and accepts anyExtendedKeyUsage. Whether an issuer
// is a CA is a separate check with its own error.
int accept_go_key_usage(int is_ok, X509_STORE_CTX* chain) {
  if (is_ok == 1 || X509_STORE_CTX_get_error(chain) != X509_V_ERR_INVALID_PURPOSE)
    return is_ok;
  const std::uint32_t needed =
      SSL_is_server(connection_of(chain)) == 1 ? XKU_SSL_CLIENT : XKU_SSL_SERVER;
  const auto allowed = X509_get_extended_key_usage(X509_STORE_CTX_get_current_cert(chain));
  if ((allowed & (needed | XKU_ANYEKU)) == 0)
    return 0;
  X509_STORE_CTX_set_error(chain, X509_V_OK);
  return 1;
}

bool is_within_validity(const X509* certificate) {
  return X509_cmp_timeframe(nullptr, X509_get0_notBefore(certificate),
                            X509_get0_notAfter(certificate)) == 0;
}

// Go tries every chain, OpenSSL only the first. An expired intermediate in ca_file must not hide
// the renewed one that the peer sends.
int find_trusted_issuer(X509** issuer, X509_STORE_CTX* chain, X509* subject) {
  const int found = X509_STORE_CTX_get1_issuer(issuer, chain, subject);
  if (found != 1 || is_within_validity(*issuer))
    return found;
  const auto* sent = X509_STORE_CTX_get0_untrusted(chain);
  for (int i = 0; i < sk_X509_num(sent); ++i) {
    auto* other = sk_X509_value(sent, i);
    if (is_within_validity(other) && X509_check_issued(other, subject) == X509_V_OK) {
      X509_free(*issuer);
      *issuer = nullptr;
      return 0;
    }
  }
  return found;
}

std::string sha256_fingerprint(const X509* certificate) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  X509_digest(certificate, EVP_sha256(), digest.data(), &size);
  return x509::hex(std::span(digest).first(size), "");
}

// The pinned CA is the only trust anchor, and the peer has to send it.
bool verify_with_pinned_ca(X509_STORE_CTX* chain, const std::string& fingerprint) {
  const auto* sent = X509_STORE_CTX_get0_untrusted(chain);
  for (int i = 0; i < sk_X509_num(sent); ++i) {
    auto* certificate = sk_X509_value(sent, i);
    if (sha256_fingerprint(certificate) != fingerprint)
      continue;
    auto* trusted = sk_X509_new_null();
    sk_X509_push(trusted, certificate);
    X509_STORE_CTX_set0_trusted_stack(chain, trusted);
    const bool is_valid = X509_verify_cert(chain) == 1;
    sk_X509_free(trusted);
    return is_valid;
  }
  X509_STORE_CTX_set_error(chain, X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY);
  return false;
}

int verify_peer_chain(X509_STORE_CTX* chain, void* pinned_ca) {
  auto* connection = connection_of(chain);
  if (SSL_get_verify_mode(connection) == SSL_VERIFY_NONE) {
    // The handshake goes on, and the certificate does not count as verified.
    X509_STORE_CTX_set_error(chain, X509_V_ERR_APPLICATION_VERIFICATION);
    return 0;
  }
  auto* rules = X509_STORE_CTX_get0_param(chain);
  X509_VERIFY_PARAM_set_flags(rules, X509_V_FLAG_PARTIAL_CHAIN);
  X509_VERIFY_PARAM_set_hostflags(rules, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
  X509_VERIFY_PARAM_set_auth_level(
      rules, std::max(X509_VERIFY_PARAM_get_auth_level(rules), certificate_security_level));
  X509_STORE_CTX_set_verify_cb(chain, accept_go_key_usage);
  auto& check = peer_check_of(connection);
  const auto& fingerprint = *static_cast<const std::string*>(pinned_ca);
  if (fingerprint.empty() ? X509_verify_cert(chain) == 1
                          : verify_with_pinned_ca(chain, fingerprint)) {
    const int code = check_peer_names(chain, check.server_name);
    X509_STORE_CTX_set_error(chain, code);
    if (code == X509_V_OK)
      return 1;
  }
  check.error = rejection_text(chain, check.server_name);
  return 0;
}

}  // namespace

void install_verification(SSL_CTX* context, const std::string& pinned_ca) {
  SSL_CTX_set_cert_verify_callback(context, verify_peer_chain,
                                   const_cast<std::string*>(&pinned_ca));
  X509_STORE_set_get_issuer(SSL_CTX_get_cert_store(context), find_trusted_issuer);
}

bool expect_server_name(SSL* connection, const std::string& name) {
  peer_check_of(connection).server_name = name;
  // RFC 6066, section 3: no address and no trailing dot.
  const auto indicated = name.substr(0, name.find_last_not_of('.') + 1);
  return ip_address_bytes(name) || SSL_set_tlsext_host_name(connection, indicated.c_str()) == 1;
}

std::string verification_error(const SSL* connection) {
  const auto* check = static_cast<peer_check*>(SSL_get_ex_data(connection, peer_check_index()));
  return check == nullptr ? std::string() : check->error;
}

std::string verification_summary(int code) {
  std::string text(verification_prefix);
  switch (code) {
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
      return text + "certificate signed by unknown authority";
    case X509_V_ERR_INVALID_PURPOSE:
      return text + "certificate specifies an incompatible key usage";
    case X509_V_ERR_PERMITTED_VIOLATION:
    case X509_V_ERR_EXCLUDED_VIOLATION:
      return text + "a root or intermediate certificate is not authorized to sign for this name";
    default:
      return text + X509_verify_cert_error_string(code);
  }
}

}  // namespace troupe::actors::net
