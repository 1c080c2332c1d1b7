// Parses, verifies and signs compact JWTs. Checking the claims is the caller's job.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "messages/hcl/value.hpp"
#include "messages/jwt/keys.hpp"
#include "messages/result.hpp"

namespace troupe::messages::jwt {

// Untrusted until is_signed_by() succeeds.
struct token {
  std::string algorithm;
  std::string key_id;
  hcl::value claims;
  std::string header;     // Base64, as it was signed
  std::string payload;    // Base64, as it was signed
  std::string signature;  // decoded
};

// Errors never quote the token.
result<token> parse(std::string_view text);

bool is_signed_by(const token& parsed, const std::vector<public_key>& keys);

// The claims, if one of the PEM keys signed the token.
result<hcl::value> verified_claims(std::string_view text, const std::vector<std::string>& keys);

// With an RSA or ECDSA key.
result<std::string> sign(EVP_PKEY& key, std::string_view claims_json);

}  // namespace troupe::messages::jwt
