// What authorizes the requests that an agent makes on behalf of one service or check.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <utility>

namespace troupe::actors {

// What a definition without a token uses. Agent tokens are read for each request, as they change.
enum class token_fallback : std::uint8_t {
  default_token,  // registered through the API: never the node's identity
  configuration,  // config_file_service_registration if it is set, else as `node`
  node,           // the agent token and the node's identity, then the default token
};

struct sync_credential {
  std::string token = {};
  token_fallback fallback = token_fallback::default_token;

  auto operator<=>(const sync_credential&) const = default;
};

// Equal tokens give equal credentials, wherever their definitions came from.
inline sync_credential make_credential(std::string token, token_fallback fallback) {
  if (token.empty())
    return {.fallback = fallback};
  return {.token = std::move(token)};
}

}  // namespace troupe::actors
