#include "messages/ca/leaf.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "messages/ca/authority.hpp"
#include "messages/ca/ingress_names.hpp"
#include "messages/ca/parts.hpp"

namespace troupe::messages::certificates {

namespace {

using names_ptr = std::unique_ptr<GENERAL_NAMES, freed_by<GENERAL_NAMES_free>>;

bool add_name(GENERAL_NAMES* names, int kind, ASN1_STRING* value, std::string_view bytes) {
  auto* name = GENERAL_NAME_new();
  if (name == nullptr || value == nullptr ||
      ASN1_STRING_set(value, bytes.data(), static_cast<int>(bytes.size())) != 1) {
    GENERAL_NAME_free(name);
    ASN1_STRING_free(value);
    return false;
  }
  GENERAL_NAME_set0_value(name, kind, value);
  return sk_GENERAL_NAME_push(names, name) > 0;
}

bool add_address(GENERAL_NAMES* names, const std::string& text) {
  auto* address = a2i_IPADDRESS(text.c_str());
  if (address == nullptr)
    return true;
  const bool added = add_name(names, GEN_IPADD, ASN1_OCTET_STRING_new(),
                              {reinterpret_cast<const char*>(ASN1_STRING_get0_data(address)),
                               static_cast<std::size_t>(ASN1_STRING_length(address))});
  ASN1_OCTET_STRING_free(address);
  return added;
}

// Not by a text that OpenSSL takes apart: the URI holds what somebody called a service.
names_ptr names_in(const leaf_terms& terms) {
  names_ptr names(GENERAL_NAMES_new());
  if (names == nullptr ||
      (!terms.uri.empty() && !add_name(names.get(), GEN_URI, ASN1_IA5STRING_new(), terms.uri)))
    return nullptr;
  for (const auto& uri : terms.more_uris) {
    if (!add_name(names.get(), GEN_URI, ASN1_IA5STRING_new(), uri))
      return nullptr;
  }
  for (const auto& name : terms.names) {
    if (!add_name(names.get(), GEN_DNS, ASN1_IA5STRING_new(), name))
      return nullptr;
  }
  for (const auto& address : terms.addresses) {
    if (!add_address(names.get(), address))
      return nullptr;
  }
  return names;
}

bool add_names(X509* certificate, const leaf_terms& terms) {
  const auto names = names_in(terms);
  // Critical, for there is no subject beside it.
  return names != nullptr &&
         X509_add1_ext_i2d(certificate, NID_subject_alt_name, names.get(), 1, 0) == 1;
}

bool request_names(X509_REQ* request, const leaf_terms& wanted) {
  if (wanted.uri.empty() && wanted.names.empty())
    return true;
  const auto names = names_in(wanted);
  STACK_OF(X509_EXTENSION)* extensions = nullptr;
  const bool done = names != nullptr &&
                    X509V3_add1_i2d(&extensions, NID_subject_alt_name, names.get(), 0, 0) == 1 &&
                    X509_REQ_add_extensions(request, extensions) == 1;
  sk_X509_EXTENSION_pop_free(extensions, X509_EXTENSION_free);
  return done;
}

// `type`: GEN_DNS or GEN_URI.
std::vector<std::string> names_of_type(const STACK_OF(X509_EXTENSION) * extensions, int type) {
  const names_ptr names(static_cast<GENERAL_NAMES*>(
      X509V3_get_d2i(extensions, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> found;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    if (const auto* name = sk_GENERAL_NAME_value(names.get(), i); name->type == type)
      found.emplace_back(reinterpret_cast<const char*>(ASN1_STRING_get0_data(name->d.ia5)),
                         static_cast<std::size_t>(ASN1_STRING_length(name->d.ia5)));
  }
  return found;
}

std::vector<std::string> certificate_names(const std::string& pem, int type) {
  const auto certificate = read_certificate(pem);
  if (!certificate)
    return {};
  return names_of_type(X509_get0_extensions(certificate->get()), type);
}

// Parsing the PEM takes longer than signing, so each thread keeps the CA that it used last.
result<const authority_parts*> open_signer(const CaRoot& root) {
  struct parsed_signer {
    std::string certificate;
    std::string key;
    authority_parts parts;
  };
  thread_local parsed_signer last;
  const auto& certificate = signing_certificate(root);
  if (last.parts.key == nullptr || last.certificate != certificate ||
      last.key != root.private_key()) {
    auto opened = open_authority(certificate, root.private_key());
    if (!opened)
      return opened.error();
    last = {certificate, root.private_key(), *std::move(opened)};
  }
  return &last.parts;
}

std::string serial_text(std::uint64_t number) {
  std::array<unsigned char, sizeof number> bytes{};
  for (auto byte = bytes.rbegin(); byte != bytes.rend(); ++byte, number >>= 8U)
    *byte = static_cast<unsigned char>(number);
  return hex(bytes, ":");
}

}  // namespace

result<leaf_request> make_leaf_request(const std::string& kept_key,
                                       const std::vector<std::string>& names,
                                       const std::string& uri,
                                       const std::vector<std::string>& addresses,
                                       const std::string& common_name) {
  ERR_clear_error();
  const auto key = kept_key.empty() ? key_ptr(EVP_EC_gen("P-256")) : read_key(kept_key);
  const request_ptr asked(X509_REQ_new());
  if (key == nullptr || asked == nullptr || X509_REQ_set_pubkey(asked.get(), key.get()) != 1 ||
      !request_names(asked.get(), {uri, names, addresses}) ||
      (!common_name.empty() &&
       X509_NAME_add_entry_by_NID(
           X509_REQ_get_subject_name(asked.get()), NID_commonName, MBSTRING_UTF8,
           reinterpret_cast<const unsigned char*>(common_name.c_str()), -1, -1, 0) != 1) ||
      X509_REQ_sign(asked.get(), key.get(), EVP_sha256()) <= 0)
    return openssl_failure("creating a CSR");
  auto pem = key_pem(key.get());
  if (!pem)
    return pem.error();
  unsigned char* der = nullptr;
  const int size = i2d_X509_REQ(asked.get(), &der);
  if (size <= 0)
    return openssl_failure("creating a CSR");
  leaf_request made{*std::move(pem),
                    {reinterpret_cast<char*>(der), static_cast<std::size_t>(size)}};
  OPENSSL_free(der);
  return made;
}

std::vector<std::string> ingress_names_of(const std::string& request) {
  if (request.find(ingress_wildcard) == std::string::npos)  // far cheaper than decoding
    return {};
  const auto* bytes = reinterpret_cast<const unsigned char*>(request.data());
  const request_ptr asked(d2i_X509_REQ(nullptr, &bytes, static_cast<long>(request.size())));
  if (asked == nullptr)
    return {};
  auto* extensions = X509_REQ_get_extensions(asked.get());
  auto names = names_of_type(extensions, GEN_DNS);
  sk_X509_EXTENSION_pop_free(extensions, X509_EXTENSION_free);
  return names;
}

std::string key_of_request(const std::string& request) {
  const auto* bytes = reinterpret_cast<const unsigned char*>(request.data());
  const request_ptr asked(d2i_X509_REQ(nullptr, &bytes, static_cast<long>(request.size())));
  auto* key = asked == nullptr ? nullptr : X509_REQ_get0_pubkey(asked.get());
  const auto id = key == nullptr ? result<std::array<unsigned char, 32>>(failure{}) : key_id(key);
  return id ? std::string(id->begin(), id->end()) : std::string();
}

result<LeafCertificate> sign_leaf(const CaRoot& root, const std::string& request,
                                  const leaf_terms& terms) {
  ERR_clear_error();
  const auto signer = open_signer(root);
  if (!signer)
    return signer.error();
  const auto* by = *signer;
  if (auto valid = check_unexpired(*by, terms.now_unix_s); !valid)
    return valid.error();
  const auto asked = read_request(request);
  if (!asked)
    return asked.error();
  auto* key = X509_REQ_get0_pubkey(asked->get());
  const auto serial = random_serial();
  const auto id = key_id(key);
  if (!serial || !id)
    return serial ? id.error() : serial.error();
  const auto from = terms.now_unix_s - terms.clock_slack_s;
  const certificate_ptr made(X509_new());
  auto* x = made.get();
  auto* issuer = by->certificate.get();
  const auto until = std::min(terms.now_unix_s + terms.valid_s, unix_s(X509_get0_notAfter(issuer)));
  const bool done =
      x != nullptr && X509_set_version(x, 2) == 1 && set_serial(x, *serial) &&
      X509_set_issuer_name(x, X509_get_subject_name(issuer)) == 1 && set_times(x, from, until) &&
      X509_set_pubkey(x, key) == 1 &&
      add_extension(x, NID_key_usage,
                    "critical,digitalSignature,keyEncipherment,dataEncipherment,keyAgreement") &&
      add_extension(x, NID_ext_key_usage,
                    terms.server_only ? "serverAuth" : "clientAuth,serverAuth") &&
      add_extension(x, NID_basic_constraints, "critical,CA:FALSE") && add_subject_key_id(x, *id) &&
      add_extension(x, NID_authority_key_identifier, "keyid", issuer) && add_names(x, terms) &&
      sign_certificate(x, by->key.get());
  if (!done)
    return openssl_failure("signing a certificate");
  auto pem = certificate_pem(x);
  if (!pem)
    return pem.error();
  for (const auto& link : root.intermediate_certs())
    *pem += link;
  LeafCertificate leaf;
  leaf.set_serial_number(serial_text(*serial));
  leaf.set_cert_pem(*std::move(pem));
  leaf.set_service_uri(terms.uri);
  leaf.set_valid_after(from * ns_a_second);
  leaf.set_valid_before(until * ns_a_second);
  return leaf;
}

std::vector<std::string> uris_of(const std::string& pem) {
  return certificate_names(pem, GEN_URI);
}

std::vector<std::string> dns_names_of(const std::string& pem) {
  return certificate_names(pem, GEN_DNS);
}

}  // namespace troupe::messages::certificates
