// The typed form of an auth method's Config. Nothing else reads the raw keys.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "messages/auth/config_reader.hpp"
#include "messages/jwt/keys.hpp"
#include "messages/result.hpp"

namespace troupe::messages::auth {

enum class key_source { static_keys, jwks, discovery };

// From a claim's name or JSON Pointer to the name that binding rules use.
using claim_mappings = std::map<std::string, std::string>;

struct oidc_client {
  std::string id;
  std::string secret;  // empty: a public client
  std::vector<std::string> scopes;
  std::vector<std::string> acr_values;
  std::vector<std::string> redirect_uris;
  bool uses_pkce = true;
};

struct jwt_config {
  std::optional<oidc_client> oidc;  // exactly for the type oidc
  key_source source = key_source::static_keys;
  std::vector<jwt::public_key> keys;
  std::string url;                      // of the JWKS or the OIDC issuer
  std::string ca_cert;                  // empty: the system's roots
  std::vector<std::string> algorithms;  // empty: any that fits the key
  std::string issuer;                   // empty: any
  std::vector<std::string> audiences;
  claim_mappings values;
  claim_mappings lists;
  // Defaults are applied; never negative.
  std::chrono::nanoseconds expiration_leeway{};
  std::chrono::nanoseconds not_before_leeway{};
  std::chrono::nanoseconds clock_skew_leeway{};
};

struct kubernetes_config {
  std::string url;
  std::string ca_cert;
  std::string reviewer_token;
};

using method_config = std::variant<jwt_config, kubernetes_config>;

// For a write or the agent's configuration: fails on any problem.
result<method_config> decode_new_config(std::string_view type,
                                        const google::protobuf::Struct& config);
// For a stored method, which an earlier release may not have validated: fails on fatal problems.
result<method_config> decode_stored_config(std::string_view type,
                                           const google::protobuf::Struct& config);

config_problems problems_of(std::string_view type, const google::protobuf::Struct& config);

}  // namespace troupe::messages::auth
