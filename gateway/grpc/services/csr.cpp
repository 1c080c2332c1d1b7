#include "gateway/grpc/services/csr.hpp"

#include <memory>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

namespace troupe::gateway::grpc {

namespace {

// Empty: it asks for anything but one URI.
std::string only_uri_of(X509_REQ& request) {
  auto* extensions = X509_REQ_get_extensions(&request);
  auto* names = static_cast<GENERAL_NAMES*>(
      X509V3_get_d2i(extensions, NID_subject_alt_name, nullptr, nullptr));
  std::string uri;
  const auto* name = sk_GENERAL_NAME_num(names) == 1 ? sk_GENERAL_NAME_value(names, 0) : nullptr;
  if (name != nullptr && name->type == GEN_URI)
    uri.assign(reinterpret_cast<const char*>(ASN1_STRING_get0_data(name->d.ia5)),
               static_cast<std::size_t>(ASN1_STRING_length(name->d.ia5)));
  GENERAL_NAMES_free(names);
  sk_X509_EXTENSION_pop_free(extensions, X509_EXTENSION_free);
  return uri;
}

// OpenSSL's default would prompt on the terminal for a PEM block that claims to be encrypted.
int no_password(char* /*buffer*/, int /*size*/, int /*is_writing*/, void* /*unused*/) {
  return -1;
}

}  // namespace

messages::result<parsed_csr> parse_csr(std::string_view pem) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> text(
      BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), BIO_free);
  const std::unique_ptr<X509_REQ, decltype(&X509_REQ_free)> request(
      text ? PEM_read_bio_X509_REQ(text.get(), nullptr, no_password, nullptr) : nullptr,
      X509_REQ_free);
  const int size = request ? i2d_X509_REQ(request.get(), nullptr) : 0;
  parsed_csr parsed{{}, size > 0 ? only_uri_of(*request) : std::string()};
  ERR_clear_error();
  if (size <= 0)
    return messages::failure{messages::errc::bad_request,
                             "the CSR is not a PEM-encoded CERTIFICATE REQUEST"};
  if (parsed.uri.empty())
    return messages::failure{messages::errc::bad_request,
                             "the CSR must have one subject alternative name: a SPIFFE ID"};
  parsed.der.resize(static_cast<std::size_t>(size));
  auto* out = reinterpret_cast<unsigned char*>(parsed.der.data());
  i2d_X509_REQ(request.get(), &out);
  return parsed;
}

}  // namespace troupe::gateway::grpc
