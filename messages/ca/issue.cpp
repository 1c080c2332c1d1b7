#include "messages/ca/issue.hpp"

#include <openssl/ec.h>
#include <openssl/err.h>

#include "messages/ca/lifecycle.hpp"
#include "messages/ca/parts.hpp"

namespace troupe::messages::certificates {

namespace {

bool set_subject(X509* certificate, const std::string& common_name) {
  return X509_NAME_add_entry_by_NID(
             X509_get_subject_name(certificate), NID_commonName, MBSTRING_UTF8,
             reinterpret_cast<const unsigned char*>(common_name.c_str()), -1, -1, 0) == 1;
}

struct drafted {
  key_ptr key;
  certificate_ptr certificate;
};

// All that both kinds have.
result<drafted> draft(const std::string& common_name, std::int64_t from, std::int64_t days) {
  ERR_clear_error();
  drafted made{key_ptr(EVP_EC_gen("P-256")), certificate_ptr(X509_new())};
  if (made.key == nullptr || made.certificate == nullptr)
    return openssl_failure("generating a private key");
  const auto serial = random_serial();
  const auto id = key_id(made.key.get());
  if (!serial || !id)
    return serial ? id.error() : serial.error();
  auto* x = made.certificate.get();
  if (X509_set_version(x, 2) != 1 || !set_serial(x, *serial) || !set_subject(x, common_name) ||
      !set_times(x, from, from + days * seconds_a_day) || X509_set_pubkey(x, made.key.get()) != 1 ||
      !add_subject_key_id(x, *id))
    return openssl_failure("creating a certificate");
  return made;
}

result<issued> to_pem(const drafted& made) {
  auto certificate = certificate_pem(made.certificate.get());
  auto key = key_pem(made.key.get());
  if (!certificate || !key)
    return certificate ? key.error() : certificate.error();
  return issued{*std::move(certificate), *std::move(key)};
}

std::string joined(std::string_view before, const std::vector<std::string>& all) {
  std::string text;
  for (const auto& each : all)
    text += (text.empty() ? "" : ",") + std::string(before) + each;
  return text;
}

// They become parts of a text that OpenSSL takes apart again.
result<void> check_names(const std::vector<std::string>& all) {
  for (const auto& each : all) {
    if (each.empty() || each.find_first_of(",;=\n\r") != std::string::npos)
      return failure{errc::bad_request, "\"" + each + "\" is not a valid DNS name or IP address"};
  }
  return {};
}

}  // namespace

result<issued> make_authority(const authority_request& wanted) {
  if (auto good = check_names(wanted.only_names); !good)
    return good.error();
  auto made = draft(wanted.common_name, wanted.not_before_unix_s, wanted.days);
  if (!made)
    return made.error();
  auto* x = made->certificate.get();
  bool done = X509_set_issuer_name(x, X509_get_subject_name(x)) == 1 &&
              add_extension(x, NID_key_usage, "critical,digitalSignature,keyCertSign,cRLSign") &&
              add_extension(x, NID_basic_constraints, "critical,CA:TRUE") &&
              add_extension(x, NID_authority_key_identifier, "keyid:always");
  if (done && !wanted.cluster_id.empty())
    done = add_extension(x, NID_subject_alt_name, "URI:spiffe://" + wanted.cluster_id + ".consul");
  if (done && !wanted.only_names.empty())
    done = add_extension(x, NID_name_constraints,
                         "critical," + joined("permitted;DNS:", wanted.only_names));
  if (!done || X509_sign(x, made->key.get(), EVP_sha256()) == 0)
    return openssl_failure("creating a CA");
  return to_pem(*made);
}

result<issued> sign_certificate(const issued& authority, const certificate_request& wanted) {
  for (const auto* all : {&wanted.names, &wanted.addresses}) {
    if (auto good = check_names(*all); !good)
      return good.error();
  }
  ERR_clear_error();
  const auto opened = open_authority(authority.certificate, authority.key);
  if (!opened)
    return opened.error();
  const auto& by = opened->certificate;
  auto made = draft(wanted.common_name, wanted.not_before_unix_s, wanted.days);
  if (!made)
    return made.error();
  auto* x = made->certificate.get();
  auto names = joined("DNS:", wanted.names);
  if (const auto addresses = joined("IP:", wanted.addresses); !addresses.empty())
    names += "," + addresses;
  const bool done = X509_set_issuer_name(x, X509_get_subject_name(by.get())) == 1 &&
                    add_extension(x, NID_key_usage, "critical,digitalSignature,keyEncipherment") &&
                    add_extension(x, NID_ext_key_usage,
                                  wanted.for_servers ? "serverAuth,clientAuth" : "clientAuth") &&
                    add_extension(x, NID_basic_constraints, "critical,CA:FALSE") &&
                    add_extension(x, NID_authority_key_identifier, "keyid:always", by.get()) &&
                    add_extension(x, NID_subject_alt_name, names) &&
                    X509_sign(x, opened->key.get(), EVP_sha256()) > 0;
  return done ? to_pem(*made) : openssl_failure("signing a certificate");
}

}  // namespace troupe::messages::certificates
