#include "messages/ca/join_token.hpp"

#include <array>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>

#include "messages/ca/authority.hpp"
#include "messages/ca/parts.hpp"
#include "messages/ensure.hpp"
#include "messages/json/json_writer.hpp"
#include "messages/jwt/jwt.hpp"

namespace troupe::messages::certificates {

namespace {

constexpr std::string_view issuer = "troupe";
// Releases up to 0.10.0 would ignore a limit on services, and take a federation token for an
// ordinary one. Another issuer makes them refuse the token.
constexpr std::string_view limited_issuer = "troupe/2";

std::string claims_of(const join_token& said) {
  std::string text;
  json_writer out(text, false);
  out.begin_object().key("iss").text(said.services || said.federation ? limited_issuer : issuer);
  out.key("jti").text(said.id);
  out.key("dc").text(said.datacenter).key("domain").text(said.domain);
  out.key("srv").boolean(said.for_servers).key("uses").number(std::uint64_t{said.uses});
  out.key("exp").number(said.ends_unix_s).key("ca").text(said.authority).key("at").begin_array();
  for (const auto& server : said.servers)
    out.text(server);
  out.end_array();
  if (said.issued_unix_ms != 0)
    out.key("iat_ms").number(said.issued_unix_ms);
  if (said.services) {
    out.key("svc").begin_array();
    for (const auto& service : *said.services)
      out.text(service);
    out.end_array();
  }
  if (said.federation) {
    out.key("fed").begin_object().key("primary").text(said.federation->primary);
    out.key("acl").text(said.federation->replication_accessor_id);
    out.key("new").boolean(said.federation->creates_datacenter).end_object();
  }
  out.end_object();
  return text;
}

std::vector<std::string> claim_strings(const hcl::value& list) {
  std::vector<std::string> strings;
  strings.reserve(list.items.size());
  for (const auto& each : list.items)
    strings.push_back(each.text);
  return strings;
}

federation_grant grant_of(const hcl::value& claim) {
  federation_grant grant;
  for (const auto& [name, what] : claim.members) {
    if (name == "primary")
      grant.primary = what.text;
    else if (name == "acl")
      grant.replication_accessor_id = what.text;
    else if (name == "new")
      grant.creates_datacenter = what.boolean;
  }
  return grant;
}

failure no_join_token(const std::string& why) {
  return {errc::forbidden, "invalid join token: " + why};
}

}  // namespace

result<std::string> sign_join_token(const CaRoot& root, join_token said) {
  ERR_clear_error();
  const auto by = open_authority(signing_certificate(root), root.private_key());
  if (!by)
    return by.error();
  auto authority = fingerprint(root.root_cert());
  if (!authority)
    return authority.error();
  said.authority = *std::move(authority);
  auto token = jwt::sign(*by->key, claims_of(said));
  if (!token)
    return failure{errc::failed,
                   "cannot sign a join token with the CA key: " + token.error().detail};
  return token;
}

result<join_token> read_join_token(std::string_view token) {
  const auto parsed = jwt::parse(token);
  return parsed ? join_token_of(parsed->claims) : no_join_token(parsed.error().detail);
}

result<join_token> join_token_of(const hcl::value& claims) {
  join_token said;
  bool is_ours = false;
  for (const auto& [name, what] : claims.members) {
    if (name == "iss")
      is_ours = what.text == issuer || what.text == limited_issuer;
    else if (name == "jti")
      said.id = what.text;
    else if (name == "dc")
      said.datacenter = what.text;
    else if (name == "domain")
      said.domain = what.text;
    else if (name == "srv")
      said.for_servers = what.boolean;
    else if (name == "uses")
      said.uses = static_cast<std::uint32_t>(what.integer);
    else if (name == "exp")
      said.ends_unix_s = what.integer;
    else if (name == "iat_ms")
      said.issued_unix_ms = what.integer;
    else if (name == "ca")
      said.authority = what.text;
    else if (name == "at")
      said.servers = claim_strings(what);
    else if (name == "svc")
      said.services = claim_strings(what);
    else if (name == "fed")
      said.federation = grant_of(what);
  }
  if (!is_ours || said.id.empty() || said.datacenter.empty() || said.authority.empty())
    return no_join_token("unknown issuer");
  return said;
}

std::string random_id() {
  std::array<unsigned char, 16> bytes{};
  ensure(RAND_bytes(bytes.data(), static_cast<int>(bytes.size())) == 1);
  return hex(bytes, "");
}

result<std::string> public_key(const CaRoot& root) {
  const auto certificate = read_certificate(signing_certificate(root));
  const bio_ptr memory(BIO_new(BIO_s_mem()));
  if (!certificate || memory == nullptr ||
      PEM_write_bio_PUBKEY(memory.get(), X509_get0_pubkey(certificate->get())) != 1)
    return openssl_failure("reading a root certificate");
  char* data = nullptr;
  const auto size = BIO_get_mem_data(memory.get(), &data);
  return std::string(data, static_cast<std::size_t>(size));
}

result<std::string> fingerprint(const std::string& certificate_pem) {
  const auto certificate = read_certificate(certificate_pem);
  if (!certificate)
    return certificate.error();
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  if (X509_digest(certificate->get(), EVP_sha256(), digest.data(), &size) != 1)
    return openssl_failure("hashing a certificate");
  return hex(std::span(digest).first(size), "");
}

}  // namespace troupe::messages::certificates
