// No error here quotes a value: it may be a private key.
#include "messages/config_entry/kinds/certificates.hpp"

#include <algorithm>
#include <array>
#include <string_view>

#include <openssl/err.h>

#include "messages/ca/parts.hpp"
#include "messages/config_entry/kinds/setting_rules.hpp"

namespace troupe::messages::config_entries {

namespace {

// Envoy rejects any other.
bool is_usable_listener_key(EVP_PKEY* key) {
  constexpr int rsa_bits_min = 2048;
  if (EVP_PKEY_get_base_id(key) == EVP_PKEY_RSA)
    return EVP_PKEY_get_bits(key) >= rsa_bits_min;
  std::array<char, 64> name{};
  if (EVP_PKEY_get_base_id(key) != EVP_PKEY_EC ||
      EVP_PKEY_get_group_name(key, name.data(), name.size(), nullptr) != 1)
    return false;
  const std::string_view curve = name.data();
  return curve == "prime256v1" || curve == "secp384r1" || curve == "secp521r1";
}

std::string validate_key_pair(const InlineCertificate& entry) {
  if (entry.certificate().find("PRIVATE KEY-----") != std::string::npos)
    return "Certificate contains a private key, which belongs in PrivateKey only";
  const auto chain = certificates::read_certificates(entry.certificate());
  if (!chain)
    return "failed to parse certificate PEM: " + chain.error().detail;
  const auto key = certificates::read_key(entry.private_key());
  if (key == nullptr)
    return "failed to parse private key PEM: it must be an unencrypted key";
  if (!is_usable_listener_key(key.get()))
    return "key length must be at least 2048 bits for RSA; ECDSA needs P-256, P-384 or P-521";
  if (X509_check_private_key(chain->front().get(), key.get()) != 1)
    return "private key does not match the first certificate";
  return {};
}

std::string validate_certificate_path(const std::string& field, const std::string& path) {
  if (path.empty())
    return field + " is required";
  if (path.find("-----BEGIN") != std::string::npos || path.ends_with('/') ||
      std::ranges::any_of(path, [](unsigned char c) { return c < ' '; }))
    return field + " must be the path of a file on the gateway's host";
  return {};
}

}  // namespace

std::string kind_traits<InlineCertificate>::validate(const InlineCertificate& entry) {
  if (entry.name().empty())
    return "Name is required";
  auto why = validate_key_pair(entry);
  ERR_clear_error();
  return why;
}

std::string kind_traits<FileSystemCertificate>::validate(const FileSystemCertificate& entry) {
  if (entry.name().empty())
    return "Name is required";
  return settings::first_error({validate_certificate_path("Certificate", entry.certificate()),
                                validate_certificate_path("PrivateKey", entry.private_key())});
}

}  // namespace troupe::messages::config_entries
