// Public keys that verify JWTs, from PEM or from a JWKS (RFC 7517).
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <openssl/types.h>

#include "messages/hcl/value.hpp"
#include "messages/result.hpp"

namespace troupe::messages::jwt {

struct public_key {
  std::shared_ptr<EVP_PKEY> key;
  std::string id = {};         // kid
  std::string algorithm = {};  // empty: any that fits the key
};

bool is_supported_algorithm(std::string_view name);
// The algorithms that fit the key, the usual one first. Empty for an unsupported key.
std::vector<std::string_view> algorithms_of(const EVP_PKEY& key);

// A public key or a certificate.
result<public_key> parse_public_key(const std::string& pem);

// Skips keys that are unsupported or not meant for signatures, as RFC 7517 section 5 asks.
result<std::vector<public_key>> parse_key_set(const hcl::value& set);

}  // namespace troupe::messages::jwt
