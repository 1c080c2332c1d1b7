#include "gateway/xds/resources/key_set_fallback.hpp"

#include <map>
#include <vector>

#include "gateway/xds/resources/key_set_source.hpp"
#include "gateway/xds/resources/suspects.hpp"

namespace troupe::gateway::xds {

namespace {

// Envoy rejects an empty set, and without the provider a caller could forge its forwarding header.
// The point of P-256 with x = 5 was not derived from a private key, so nobody has one.
constexpr const char* unusable_key_set =
    R"({"keys":[{"kty":"EC","crv":"P-256","x":"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAU",)"
    R"("y":"RZJDuapYGAb-kTvOmYF63hHKUDxk2aPFM0FcCDJI-8w"}]})";

}  // namespace

std::optional<std::string> key_set_fallback(const std::string& extension, std::size_t attempt) {
  envoy::config::core::v3::TypedExtensionConfig parsed;
  jwt_v3::JwtAuthentication filter;
  if (!parsed.ParseFromString(extension) || !parsed.typed_config().UnpackTo(&filter))
    return std::nullopt;
  // Files, the likely cause, sort first by their field number.
  std::map<std::string, std::vector<jwt_v3::JwtProvider*>> by_source;
  for (auto& [name, provider] : *filter.mutable_providers()) {
    if (provider.has_local_jwks())
      by_source[serialized(provider.local_jwks())].push_back(&provider);
  }
  const auto disabled = suspects_to_disable(by_source.size(), attempt);
  if (disabled.empty())
    return std::nullopt;
  for (std::size_t at = 0; const auto& [source, providers] : by_source) {
    if (!disabled[at++])
      continue;
    for (auto* provider : providers)
      provider->mutable_local_jwks()->set_inline_string(unusable_key_set);
  }
  pack(filter, *parsed.mutable_typed_config());
  return serialized(parsed);
}

}  // namespace troupe::gateway::xds
