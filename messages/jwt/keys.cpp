#include "messages/jwt/keys.hpp"

#include <algorithm>
#include <array>

#include <openssl/err.h>
#include <openssl/pem.h>

#include "messages/jwt/json.hpp"
#include "messages/jwt/libjose.hpp"
#include "messages/limit_reached.hpp"
#include "messages/text/base64.hpp"

namespace troupe::messages::jwt {

namespace {

constexpr int rsa_bits_min = 2048;  // RFC 7518 section 3.3
constexpr std::size_t set_keys_max = 1024;

struct signature_algorithm {
  std::string_view name;
  int key_type;
  std::string_view curve = {};
};
// Never "none" or HMAC: a public key must not become a shared secret.
constexpr signature_algorithm supported[] = {{"RS256", EVP_PKEY_RSA},
                                             {"RS384", EVP_PKEY_RSA},
                                             {"RS512", EVP_PKEY_RSA},
                                             {"PS256", EVP_PKEY_RSA},
                                             {"PS384", EVP_PKEY_RSA},
                                             {"PS512", EVP_PKEY_RSA},
                                             {"ES256", EVP_PKEY_EC, "prime256v1"},
                                             {"ES384", EVP_PKEY_EC, "secp384r1"},
                                             {"ES512", EVP_PKEY_EC, "secp521r1"},
                                             {"EdDSA", EVP_PKEY_ED25519}};

owned<EVP_PKEY> key_in_pem(const std::string& pem) {
  const auto open = [&] {
    return owned<BIO>(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  };
  // OpenSSL would otherwise prompt on the terminal for an encrypted block.
  const auto no_password = [](char*, int, int, void*) { return -1; };
  if (owned<EVP_PKEY> key(PEM_read_bio_PUBKEY(open().get(), nullptr, no_password, nullptr)); key)
    return key;
  const std::unique_ptr<X509, decltype(&X509_free)> certificate(
      PEM_read_bio_X509(open().get(), nullptr, no_password, nullptr), X509_free);
  return owned<EVP_PKEY>(certificate ? X509_get_pubkey(certificate.get()) : nullptr);
}

owned<EVP_PKEY> key_in_jwk(const hcl::value& jwk) {
  const auto type = text_at(jwk, "kty");
  if (type == "OKP" && text_at(jwk, "crv") == "Ed25519") {
    const auto raw = from_base64url(text_at(jwk, "x"));
    if (!raw)
      return nullptr;
    return owned<EVP_PKEY>(EVP_PKEY_new_raw_public_key(
        EVP_PKEY_ED25519, nullptr, reinterpret_cast<const unsigned char*>(raw->data()),
        raw->size()));
  }
  if (type != "RSA" && type != "EC")
    return nullptr;
  const owned<json_t> json(
      json_pack("{s:s,s:s}", "kty", type.c_str(), "crv", text_at(jwk, "crv").c_str()));
  for (const auto* name : type == "RSA" ? std::array{"n", "e"} : std::array{"x", "y"}) {
    // Some providers pad their Base64, which libjose refuses.
    const auto number = from_base64url(text_at(jwk, name));
    if (!number || number->empty() || number->size() > OPENSSL_RSA_MAX_MODULUS_BITS / 8)
      return nullptr;
    json_object_set_new(json.get(), name, json_string(to_base64url(*number).c_str()));
  }
  return owned<EVP_PKEY>(jose_openssl_jwk_to_EVP_PKEY(silent_config().get(), json.get()));
}

bool is_for_signatures(const hcl::value& jwk) {
  const auto use = text_at(jwk, "use");
  const auto* operations = find(jwk, "key_ops");
  return (use.empty() || use == "sig") &&
         (operations == nullptr ||
          std::any_of(operations->items.begin(), operations->items.end(),
                      [](const auto& each) { return each.text == "verify"; }));
}

}  // namespace

bool is_supported_algorithm(std::string_view name) {
  return std::any_of(std::begin(supported), std::end(supported),
                     [&](const auto& each) { return each.name == name; });
}

std::vector<std::string_view> algorithms_of(const EVP_PKEY& key) {
  const int type = EVP_PKEY_get_base_id(&key);
  std::array<char, 64> curve{};
  if (type == EVP_PKEY_EC &&
      EVP_PKEY_get_group_name(&key, curve.data(), curve.size(), nullptr) != 1)
    return {};
  if (type == EVP_PKEY_RSA && EVP_PKEY_get_size(&key) * 8 < rsa_bits_min)
    return {};
  std::vector<std::string_view> names;
  for (const auto& each : supported) {
    if (each.key_type == type && each.curve == curve.data())
      names.push_back(each.name);
  }
  return names;
}

result<public_key> parse_public_key(const std::string& pem) {
  auto key = key_in_pem(pem);
  ERR_clear_error();
  if (!key)
    return failure{errc::failed, "not a public key or certificate in PEM"};
  if (algorithms_of(*key).empty())
    return failure{errc::failed, "not RSA of at least 2048 bits, P-256, P-384, P-521 or Ed25519"};
  return public_key{std::move(key)};
}

result<std::vector<public_key>> parse_key_set(const hcl::value& set) {
  const auto* listed = find(set, "keys");
  if (listed != nullptr && listed->items.size() > set_keys_max)
    limit_reached<"jwks_keys_max">();
  if (listed == nullptr || listed->is != hcl::kind::list || listed->items.size() > set_keys_max)
    return failure{errc::failed, "the JWKS must have a list \"keys\" of at most " +
                                     std::to_string(set_keys_max) + " keys"};
  std::vector<public_key> keys;
  for (const auto& jwk : listed->items) {
    if (auto key = key_in_jwk(jwk); key && is_for_signatures(jwk) && !algorithms_of(*key).empty())
      keys.push_back({std::move(key), text_at(jwk, "kid"), text_at(jwk, "alg")});
  }
  ERR_clear_error();
  return keys;
}

}  // namespace troupe::messages::jwt
