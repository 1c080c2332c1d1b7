#include "messages/ca/intermediate.hpp"

#include <algorithm>
#include <span>

#include "messages/ca/authority.hpp"
#include "messages/ca/parts.hpp"

namespace troupe::messages::certificates {

namespace {

bool name_subject(X509* certificate, const std::string& common_name) {
  const auto* text = reinterpret_cast<const unsigned char*>(common_name.c_str());
  return X509_NAME_add_entry_by_NID(X509_get_subject_name(certificate), NID_commonName,
                                    MBSTRING_UTF8, text, -1, -1, 0) == 1;
}

result<std::string> certificate_for(X509_REQ* asked, const authority_parts& by,
                                    std::int64_t now_unix_s, std::int64_t valid_s) {
  auto* key = X509_REQ_get0_pubkey(asked);
  const auto serial = random_serial();
  const auto id = key_id(key);
  if (!serial || !id)
    return serial ? id.error() : serial.error();
  auto* issuer = by.certificate.get();
  const auto until = std::min(now_unix_s + valid_s, unix_s(X509_get0_notAfter(issuer)));
  const certificate_ptr made(X509_new());
  auto* x = made.get();
  const bool done =
      x != nullptr && X509_set_version(x, 2) == 1 && set_serial(x, *serial) &&
      name_subject(x, "sec-" + hex(std::span(*id).first(4), "") + ".consul.ca") &&
      X509_set_issuer_name(x, X509_get_subject_name(issuer)) == 1 &&
      set_times(x, now_unix_s - clock_slack_of_nodes_s, until) && X509_set_pubkey(x, key) == 1 &&
      add_extension(x, NID_key_usage, "critical,digitalSignature,keyCertSign,cRLSign") &&
      add_extension(x, NID_basic_constraints, "critical,CA:TRUE,pathlen:0") &&
      add_subject_key_id(x, *id) &&
      add_extension(x, NID_authority_key_identifier, "keyid", issuer) &&
      sign_certificate(x, by.key.get());
  return done ? certificate_pem(x)
              : openssl_failure("signing a secondary datacenter's intermediate CA");
}

}  // namespace

result<CaRootSet> sign_authority(const CaRootSet& root, const std::string& request,
                                 std::int64_t now_unix_s, std::int64_t valid_s) {
  if (!root.root().signing_cert().empty())
    return failure{
        errc::failed,
        "this datacenter has an intermediate CA: send the request to the primary datacenter"};
  const auto by = open_authority(root.root().root_cert(), root.root().private_key());
  const auto asked = read_request(request);
  if (!by || !asked)
    return by ? asked.error() : by.error();
  if (auto valid = check_unexpired(*by, now_unix_s); !valid)
    return valid.error();
  if (X509_get_pathlen(by->certificate.get()) == 0)
    return failure{errc::failed,
                   "the primary datacenter's CA certificate has the path length 0, so it cannot "
                   "sign an intermediate CA: have it issued with at least 1"};
  auto made = certificate_for(asked->get(), *by, now_unix_s, valid_s);
  if (!made)
    return made.error();
  auto given = root;
  given.mutable_root()->clear_private_key();
  // Behind it stands what links the root to earlier ones.
  given.mutable_root()->clear_intermediate_certs();
  given.mutable_root()->add_intermediate_certs(*made);
  for (const auto& link : root.root().intermediate_certs())
    given.mutable_root()->add_intermediate_certs(link);
  given.mutable_root()->set_signing_cert(*std::move(made));
  return given;
}

result<CaRootSet> take_authority(CaRootSet given, const std::string& key) {
  auto& root = *given.mutable_root();
  const auto opened = open_authority(root.signing_cert(), key);
  if (!opened)
    return opened.error();
  auto* own = opened->key.get();
  const auto id = key_id(own);
  if (!id)
    return id.error();
  root.set_signing_key_id(hex(*id, ":"));
  root.set_private_key_type(EVP_PKEY_get_base_id(own) == EVP_PKEY_RSA ? "rsa" : "ec");
  root.set_private_key_bits(EVP_PKEY_get_bits(own));
  root.set_private_key(key);
  return given;
}

bool is_good_for_long(const CaRoot& root, std::int64_t now_unix_s) {
  const auto certificate = read_certificate(root.signing_cert());
  if (!certificate)
    return false;
  // When it was made: it is good for earlier clocks, too.
  const auto from = unix_s(X509_get0_notBefore(certificate->get())) + clock_slack_of_nodes_s;
  const auto until = unix_s(X509_get0_notAfter(certificate->get()));
  return now_unix_s >= from - clock_slack_of_nodes_s && now_unix_s < from + (until - from) / 2;
}

}  // namespace troupe::messages::certificates
