#include "messages/jwt/jwt.hpp"

#include <algorithm>

#include <openssl/err.h>

#include "messages/jwt/json.hpp"
#include "messages/jwt/libjose.hpp"
#include "messages/limit_reached.hpp"
#include "messages/text/base64.hpp"

namespace troupe::messages::jwt {

namespace {

constexpr std::size_t token_bytes_max = std::size_t{128} * 1024;

result<hcl::value> decode_part(const std::string& name, std::string_view encoded) {
  const auto text = from_base64url(encoded);
  if (!text)
    return failure{errc::failed, "the " + name + " is not Base64"};
  auto object = parse_object(*text);
  if (!object)
    return failure{errc::failed, "the " + name + " is " + object.error().detail};
  return object;
}

// libjose has no EdDSA. Its JWS signature is OpenSSL's, with no conversion (RFC 8037).
bool verify_ed25519(const token& parsed, EVP_PKEY* key) {
  const auto input = parsed.header + "." + parsed.payload;
  const owned<EVP_MD_CTX> context(EVP_MD_CTX_new());
  return context && EVP_DigestVerifyInit(context.get(), nullptr, nullptr, nullptr, key) == 1 &&
         EVP_DigestVerify(context.get(),
                          reinterpret_cast<const unsigned char*>(parsed.signature.data()),
                          parsed.signature.size(),
                          reinterpret_cast<const unsigned char*>(input.data()), input.size()) == 1;
}

bool verify(const token& parsed, const public_key& with) {
  const auto fitting = algorithms_of(*with.key);
  if (std::find(fitting.begin(), fitting.end(), parsed.algorithm) == fitting.end() ||
      (!with.algorithm.empty() && with.algorithm != parsed.algorithm) ||
      (!with.id.empty() && !parsed.key_id.empty() && with.id != parsed.key_id))
    return false;
  if (parsed.signature.empty() ||
      parsed.signature.size() > static_cast<std::size_t>(EVP_PKEY_get_size(with.key.get())))
    return false;
  if (parsed.algorithm == "EdDSA")
    return verify_ed25519(parsed, with.key.get());
  const auto config = silent_config();
  const owned<json_t> jwk(jose_openssl_jwk_from_EVP_PKEY(config.get(), with.key.get()));
  const owned<json_t> jws(json_pack("{s:s,s:s,s:s}", "protected", parsed.header.c_str(), "payload",
                                    parsed.payload.c_str(), "signature",
                                    to_base64url(parsed.signature).c_str()));
  return jwk && jws && jose_jws_ver(config.get(), jws.get(), nullptr, jwk.get(), true);
}

}  // namespace

result<token> parse(std::string_view text) {
  if (text.size() > token_bytes_max) {
    limit_reached<"jwt_bytes_max">();
    return failure{errc::failed, "the token exceeds " + std::to_string(token_bytes_max) + " bytes"};
  }
  if (std::count(text.begin(), text.end(), '.') != 2)
    return failure{errc::failed, "compact JWS format must have three parts"};
  // Tokens are often read from files.
  constexpr std::string_view space = " \t\r\n";
  text.remove_prefix(text.find_first_not_of(space));
  text = text.substr(0, text.find_last_not_of(space) + 1);
  const auto first = text.find('.');
  const auto second = text.rfind('.');
  token parsed;
  parsed.header = text.substr(0, first);
  parsed.payload = text.substr(first + 1, second - first - 1);
  const auto header = decode_part("header", parsed.header);
  if (!header)
    return header.error();
  if (find(*header, "crit") != nullptr)
    return failure{errc::failed, "critical header extensions (crit) are not supported"};
  auto claims = decode_part("payload", parsed.payload);
  if (!claims)
    return claims.error();
  auto signature = from_base64url(text.substr(second + 1));
  if (!signature)
    return failure{errc::failed, "the signature is not Base64"};
  parsed.algorithm = text_at(*header, "alg");
  parsed.key_id = text_at(*header, "kid");
  parsed.claims = *std::move(claims);
  parsed.signature = *std::move(signature);
  return parsed;
}

bool is_signed_by(const token& parsed, const std::vector<public_key>& keys) {
  const bool valid =
      std::any_of(keys.begin(), keys.end(), [&](const auto& key) { return verify(parsed, key); });
  ERR_clear_error();  // TLS connections on this thread read the same queue
  return valid;
}

result<hcl::value> verified_claims(std::string_view text, const std::vector<std::string>& keys) {
  auto parsed = parse(text);
  if (!parsed)
    return parsed.error();
  for (const auto& pem : keys) {
    if (const auto key = parse_public_key(pem); key && is_signed_by(*parsed, {*key}))
      return std::move(parsed->claims);
  }
  return failure{errc::failed, "the token's signature is invalid"};
}

result<std::string> sign(EVP_PKEY& key, std::string_view claims_json) {
  const auto fitting = algorithms_of(key);
  if (fitting.empty() || fitting.front() == "EdDSA")
    return failure{
        errc::failed,
        "the key must be RSA of at least 2048 bits, or ECDSA with P-256, P-384 or P-521"};
  const auto payload = to_base64url(claims_json);
  const auto config = silent_config();
  const owned<json_t> jwk(jose_openssl_jwk_from_EVP_PKEY(config.get(), &key));
  const owned<json_t> jws(json_pack("{s:s}", "payload", payload.c_str()));
  const owned<json_t> parameters(json_pack("{s:{s:s,s:s}}", "protected", "alg",
                                           std::string(fitting.front()).c_str(), "typ", "JWT"));
  const char* header = nullptr;
  const char* signature = nullptr;
  const bool done =
      jwk && jws && parameters &&
      jose_jws_sig(config.get(), jws.get(), parameters.get(), jwk.get()) &&
      json_unpack(jws.get(), "{s:s,s:s}", "protected", &header, "signature", &signature) == 0;
  ERR_clear_error();
  if (!done)
    return failure{errc::failed, "libjose could not sign with it"};
  return std::string(header) + "." + payload + "." + signature;
}

}  // namespace troupe::messages::jwt
