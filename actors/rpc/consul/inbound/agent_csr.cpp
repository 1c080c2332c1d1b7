#include "actors/rpc/consul/inbound/agent_csr.hpp"

#include <array>
#include <memory>
#include <vector>

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/pem.h>

#include "actors/authorization/node_certificate.hpp"
#include "messages/ca/parts.hpp"

namespace troupe::actors::consul {

namespace {

std::string asn1_bytes(const ASN1_STRING* from) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(from)),
          static_cast<std::size_t>(ASN1_STRING_length(from))};
}

// Empty: it is no IP address.
std::string ip_address_text(const std::string& bytes) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (bytes.size() == sizeof(in_addr) || bytes.size() == sizeof(in6_addr))
    ::inet_ntop(bytes.size() == sizeof(in_addr) ? AF_INET : AF_INET6, bytes.data(), text.data(),
                text.size());
  return text.data();
}

// Returns the URIs. Every certificate has the loopback names anyway.
std::vector<std::string> add_requested_names(X509_REQ* csr, messages::EnrollRequest& into) {
  auto* extensions = X509_REQ_get_extensions(csr);
  const std::unique_ptr<GENERAL_NAMES, messages::certificates::freed_by<GENERAL_NAMES_free>> names(
      static_cast<GENERAL_NAMES*>(
          X509V3_get_d2i(extensions, NID_subject_alt_name, nullptr, nullptr)));
  sk_X509_EXTENSION_pop_free(extensions, X509_EXTENSION_free);
  std::vector<std::string> uris;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const auto& name = *sk_GENERAL_NAME_value(names.get(), i);
    const auto address = name.type == GEN_IPADD ? ip_address_text(asn1_bytes(name.d.ip)) : "";
    if (name.type == GEN_URI)
      uris.push_back(asn1_bytes(name.d.ia5));
    else if (name.type == GEN_DNS && asn1_bytes(name.d.ia5) != "localhost")
      into.add_names(asn1_bytes(name.d.ia5));
    else if (!address.empty() && address != "127.0.0.1" && address != "::1")
      into.add_addresses(address);
  }
  return uris;
}

}  // namespace

messages::result<messages::EnrollRequest> read_agent_csr(const std::string& pem,
                                                         const std::string& datacenter) {
  namespace ca = messages::certificates;
  const ca::bio_ptr text(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  // With a passphrase given, OpenSSL does not prompt for one.
  std::array<char, 1> passphrase{};
  const ca::request_ptr csr(PEM_read_bio_X509_REQ(text.get(), nullptr, nullptr, passphrase.data()));
  const int size = csr == nullptr ? 0 : i2d_X509_REQ(csr.get(), nullptr);
  ERR_clear_error();
  if (size <= 0)
    return messages::failure{messages::errc::bad_request, "the CSR is not valid PEM"};
  messages::EnrollRequest request;
  request.mutable_request()->resize(static_cast<std::size_t>(size));
  auto* der = reinterpret_cast<unsigned char*>(request.mutable_request()->data());
  i2d_X509_REQ(csr.get(), &der);
  const auto uris = add_requested_names(csr.get(), request);
  if (const auto identity = node_certificate_of(uris, {datacenter, {}, true}))
    request.set_node(identity->node());
  return request;
}

}  // namespace troupe::actors::consul
