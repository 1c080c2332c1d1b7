#include "actors/mesh/mesh_proxy/certificate_facts.hpp"

#include <ctime>

#include <openssl/err.h>
#include <openssl/x509v3.h>

namespace troupe::actors::mesh_proxy {

std::string fingerprint_of(const X509* certificate) {
  std::string digest(fingerprint_bytes, '\0');
  X509_digest(certificate, EVP_sha256(), reinterpret_cast<unsigned char*>(digest.data()), nullptr);
  return digest;
}

std::int64_t expiry_unix_s(const X509* certificate) {
  std::tm time{};
  return ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &time) == 1 ? ::timegm(&time) : 0;
}

std::vector<std::string> uri_names_of(const X509* certificate) {
  std::vector<std::string> uris;
  auto* names = static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
  for (int at = 0; at < sk_GENERAL_NAME_num(names); ++at) {
    if (const auto* name = sk_GENERAL_NAME_value(names, at); name->type == GEN_URI) {
      const auto* uri = name->d.uniformResourceIdentifier;
      uris.emplace_back(reinterpret_cast<const char*>(ASN1_STRING_get0_data(uri)),
                        ASN1_STRING_length(uri));
    }
  }
  GENERAL_NAMES_free(names);
  return uris;
}

std::string take_openssl_error() {
  const char* reason = ERR_reason_error_string(ERR_peek_error());
  ERR_clear_error();
  return reason == nullptr ? "malformed data" : reason;
}

}  // namespace troupe::actors::mesh_proxy
