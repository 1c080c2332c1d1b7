#include "messages/ca/authority.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <span>
#include <string_view>

#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/rand.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include "messages/ca/parts.hpp"
#include "messages/ensure.hpp"

namespace troupe::messages::certificates {

namespace {

constexpr int serial_bits = 32;  // readers of the API take the number for a 53-bit one

bool set_name(X509* certificate, const std::string& common_name) {
  auto* name = X509_get_subject_name(certificate);
  const auto* text = reinterpret_cast<const unsigned char*>(common_name.c_str());
  return X509_NAME_add_entry_by_NID(name, NID_commonName, MBSTRING_UTF8, text, -1, -1, 0) == 1 &&
         X509_set_issuer_name(certificate, name) == 1;
}

// The authority key id copies the subject key id, so it comes after it.
bool set_extensions(X509* certificate, const std::string& cluster_id,
                    std::span<const unsigned char> id) {
  return add_extension(certificate, NID_key_usage,
                       "critical,digitalSignature,keyCertSign,cRLSign") &&
         add_extension(certificate, NID_basic_constraints, "critical,CA:TRUE") &&
         add_subject_key_id(certificate, id) &&
         add_extension(certificate, NID_authority_key_identifier, "keyid:always") &&
         add_extension(certificate, NID_subject_alt_name, "URI:spiffe://" + cluster_id + ".consul");
}

std::string common_name(const root_options& options) {
  return "pri-" + options.name_part + ".consul.ca." + options.cluster_id.substr(0, 8) + ".consul";
}

result<certificate_ptr> self_signed(const root_options& options, EVP_PKEY* key,
                                    std::span<const unsigned char> id) {
  certificate_ptr certificate(X509_new());
  auto* x = certificate.get();
  const bool made =
      x != nullptr && X509_set_version(x, 2) == 1 && set_serial(x, options.serial_number) &&
      set_name(x, common_name(options)) &&
      set_times(x, options.not_before_unix_s, options.not_before_unix_s + options.valid_s) &&
      X509_set_pubkey(x, key) == 1 && set_extensions(x, options.cluster_id, id) &&
      sign_certificate(x, key);
  if (!made)
    return openssl_failure("creating a root certificate");
  return certificate;
}

result<std::string> certificate_id(X509* certificate) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  if (X509_digest(certificate, EVP_sha1(), digest.data(), &size) != 1)
    return openssl_failure("hashing a root certificate");
  return hex(std::span(digest).first(size), ":");
}

std::string uuid(std::span<const unsigned char, 16> bytes) {
  const auto text = hex(bytes, "");
  return text.substr(0, 8) + "-" + text.substr(8, 4) + "-" + text.substr(12, 4) + "-" +
         text.substr(16, 4) + "-" + text.substr(20);
}

// As the API shows it; without its key.
result<CaRootSet> described(X509* certificate, EVP_PKEY* key, const std::string& cluster_id) {
  const auto* given_id = X509_get0_subject_key_id(certificate);
  const auto own_id = key_id(key);
  auto fingerprint = certificate_id(certificate);
  auto pem = certificate_pem(certificate);
  if (!own_id || !fingerprint || !pem)
    return !own_id ? own_id.error() : !fingerprint ? fingerprint.error() : pem.error();
  std::uint64_t serial_number = 0;
  ASN1_INTEGER_get_uint64(&serial_number, X509_get0_serialNumber(certificate));
  CaRootSet made;
  made.set_cluster_id(cluster_id);
  auto& root = *made.mutable_root();
  root.set_id(*std::move(fingerprint));
  root.set_name("Consul CA Primary Cert");
  root.set_serial_number(serial_number);
  root.set_signing_key_id(given_id == nullptr
                              ? hex(*own_id, ":")
                              : hex({ASN1_STRING_get0_data(given_id),
                                     static_cast<std::size_t>(ASN1_STRING_length(given_id))},
                                    ":"));
  root.set_external_trust_domain(cluster_id);
  root.set_not_before(unix_s(X509_get0_notBefore(certificate)) * ns_a_second);
  root.set_not_after(unix_s(X509_get0_notAfter(certificate)) * ns_a_second);
  root.set_root_cert(*std::move(pem));
  root.set_active(true);
  root.set_private_key_type(EVP_PKEY_get_base_id(key) == EVP_PKEY_RSA ? "rsa" : "ec");
  root.set_private_key_bits(EVP_PKEY_get_bits(key));
  return made;
}

result<key_ptr> new_key(const std::string& type, int bits) {
  if (type == "ec") {
    const auto curve = "P-" + std::to_string(bits);
    if (key_ptr key(EVP_EC_gen(curve.c_str())); key != nullptr)
      return key;
  } else if (type == "rsa") {
    if (key_ptr key(EVP_RSA_gen(static_cast<unsigned>(bits))); key != nullptr)
      return key;
  }
  return openssl_failure("generating a private key");
}

result<void> check_key_type(EVP_PKEY* key) {
  const auto type = EVP_PKEY_get_base_id(key);
  if (type == EVP_PKEY_RSA || type == EVP_PKEY_EC)
    return {};
  const auto* name = EVP_PKEY_get0_type_name(key);
  return failure{errc::failed, std::string("the private key must be RSA or ECDSA, not ") +
                                   (name == nullptr ? "of an unknown type" : name)};
}

// The bundle in canonical PEM, without any private key or text that stood between.
result<std::string> checked_bundle(const std::string& pem, std::int64_t now_unix_s) {
  const auto all = read_certificates(pem);
  if (!all)
    return failure{errc::failed, "RootCert: " + all.error().detail};
  std::string bundle;
  for (const auto& each : *all) {
    const auto begins = unix_s(X509_get0_notBefore(each.get()));
    const auto ends = unix_s(X509_get0_notAfter(each.get()));
    if (ends <= now_unix_s)
      return failure{errc::failed, "RootCert: a certificate expired at " + utc_text(ends)};
    if (begins > now_unix_s + clock_slack_s)
      return failure{errc::failed,
                     "RootCert: a certificate is not valid before " + utc_text(begins)};
    auto text = certificate_pem(each.get());
    if (!text)
      return text.error();
    bundle += *text;
  }
  return bundle;
}

result<key_ptr> key_for(const root_options& options) {
  if (options.private_key.empty())
    return new_key(options.key_type, options.key_bits);
  auto key = read_key(options.private_key);
  if (key == nullptr)
    return failure{errc::failed, "PrivateKey is not an unencrypted private key in PEM"};
  if (auto usable = check_key_type(key.get()); !usable)
    return usable.error();
  return key;
}

}  // namespace

result<CaRootSet> make_root(const root_options& options) {
  ERR_clear_error();
  const auto key = key_for(options);
  if (!key)
    return key.error();
  const auto id = key_id(key->get());
  if (!id)
    return id.error();
  const auto certificate = self_signed(options, key->get(), *id);
  if (!certificate)
    return certificate.error();
  auto private_pem = key_pem(key->get());
  if (!private_pem)
    return private_pem.error();
  auto made = described(certificate->get(), key->get(), options.cluster_id);
  if (made)
    made->mutable_root()->set_private_key(*std::move(private_pem));
  return made;
}

result<CaRootSet> first_root(const CaSettings& wished, const std::string& cluster_id,
                             std::int64_t now_unix_s) {
  auto options = random_root_options(now_unix_s);
  if (!cluster_id.empty())
    options.cluster_id = cluster_id;
  if (!wished.private_key().empty() && !wished.root_cert().empty())
    return take_root(wished.root_cert(), wished.private_key(), options.cluster_id, now_unix_s);
  options.private_key = wished.private_key();
  if (wished.root_cert_ttl() > 0)
    options.valid_s = wished.root_cert_ttl() / ns_a_second;
  if (!wished.private_key_type().empty())
    options.key_type = wished.private_key_type();
  if (wished.private_key_bits() != 0)
    options.key_bits = wished.private_key_bits();
  else if (options.key_type == "rsa")
    options.key_bits = 2048;
  return make_root(options);
}

result<CaRootSet> take_root(const std::string& certificate, const std::string& key,
                            const std::string& cluster_id, std::int64_t now_unix_s) {
  const auto opened = open_authority(certificate, key);
  if (!opened)
    return failure{errc::failed, opened.error().detail};
  auto* x = opened->certificate.get();
  if (X509_check_ca(x) != 1)
    return failure{errc::failed, "the root certificate is not a CA certificate"};
  if (auto usable = check_key_type(opened->key.get()); !usable)
    return usable.error();
  auto bundle = checked_bundle(certificate, now_unix_s);
  if (!bundle)
    return bundle.error();
  auto made = described(x, opened->key.get(), cluster_id);
  if (!made)
    return made;
  made->mutable_root()->set_root_cert(*std::move(bundle));
  made->mutable_root()->set_private_key(key);
  return made;
}

result<std::string> cross_sign(const CaRoot& next, const CaRoot& before, std::int64_t now_unix_s) {
  const auto by = open_authority(signing_certificate(before), before.private_key());
  const auto whom = read_certificate(next.root_cert());
  if (!by || !whom)
    return by ? whom.error() : by.error();
  const auto serial = random_serial();
  if (!serial)
    return serial.error();
  const auto ends = std::min(before.not_after(), next.not_after()) / ns_a_second;
  const certificate_ptr made(X509_new());
  auto* x = made.get();
  auto* from = whom->get();
  const auto* id = X509_get0_subject_key_id(from);
  const bool done =
      x != nullptr && X509_set_version(x, 2) == 1 && set_serial(x, *serial) &&
      X509_set_subject_name(x, X509_get_subject_name(from)) == 1 &&
      X509_set_issuer_name(x, X509_get_subject_name(by->certificate.get())) == 1 &&
      set_times(x, now_unix_s - clock_slack_of_nodes_s, ends) &&
      X509_set_pubkey(x, X509_get0_pubkey(from)) == 1 &&
      add_extension(x, NID_key_usage, "critical,digitalSignature,keyCertSign,cRLSign") &&
      add_extension(x, NID_basic_constraints, "critical,CA:TRUE") &&
      (id == nullptr || X509_add1_ext_i2d(x, NID_subject_key_identifier,
                                          const_cast<ASN1_OCTET_STRING*>(id), 0, 0) == 1) &&
      add_extension(x, NID_authority_key_identifier, "keyid", by->certificate.get()) &&
      sign_certificate(x, by->key.get());
  return done ? certificate_pem(x) : openssl_failure("cross-signing the new root");
}

root_options random_root_options(std::int64_t unix_s) {
  std::array<unsigned char, 16 + serial_bits / 8 + 4> bytes{};
  ensure(RAND_bytes(bytes.data(), static_cast<int>(bytes.size())) == 1);
  bytes[6] = static_cast<unsigned char>((bytes[6] & 0x0f) | 0x40);  // RFC 4122: version 4
  bytes[8] = static_cast<unsigned char>((bytes[8] & 0x3f) | 0x80);
  const auto all = std::span(bytes);
  root_options options;
  options.cluster_id = uuid(all.first<16>());
  options.not_before_unix_s = unix_s - clock_slack_of_nodes_s;
  for (const auto byte : all.subspan<16, serial_bits / 8>())
    options.serial_number = options.serial_number << 8 | byte;
  options.serial_number |= 1;
  options.name_part = hex(all.last<4>(), "");
  return options;
}

}  // namespace troupe::messages::certificates
