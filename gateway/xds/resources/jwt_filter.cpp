#include "gateway/xds/resources/jwt_filter.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "gateway/xds/resources/request_rules.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::xds {

namespace {

using token_verifiers = std::map<std::string, jwt_v3::JwtProvider>;

void set_token_locations(const m::JwtProvider& provider, jwt_v3::JwtProvider& into) {
  for (const auto& location : provider.locations()) {
    if (location.has_header()) {
      auto& header = *into.add_from_headers();
      header.set_name(location.header().name());
      header.set_value_prefix(location.header().value_prefix());
      into.set_forward(into.forward() || location.header().forward());
    } else if (location.has_query_param()) {
      into.add_from_params(location.query_param().name());
    } else {
      into.add_from_cookies(location.cookie().name());
    }
  }
}

m::result<jwt_v3::JwtProvider> token_verifier(const m::ProxyConfig& config, const std::string& name,
                                              resource_set& out) {
  const auto& all = config.jwt_providers();
  const auto provider =
      std::ranges::find(all, name, [](const auto& each) { return m::folded(each.name()); });
  if (provider == all.end())
    return m::failure{m::errc::not_found, "it does not exist or cannot be read"};
  jwt_v3::JwtProvider verifier;
  if (auto keys = set_key_set_source(*provider, verifier, out); !keys)
    return keys.error();
  verifier.set_issuer(provider->issuer());
  *verifier.mutable_audiences() = provider->audiences();
  verifier.set_clock_skew_seconds(static_cast<std::uint32_t>(provider->clock_skew_seconds()));
  set_token_locations(*provider, verifier);
  verifier.set_forward_payload_header(m::folded(provider->forwarding().header_name()));
  verifier.set_pad_forward_payload_header(provider->forwarding().pad_forward_payload_header());
  if (const auto size = provider->cache_config().size(); size > 0)
    verifier.mutable_jwt_cache_config()->set_jwt_cache_size(static_cast<std::uint32_t>(size));
  verifier.set_payload_in_metadata(claims_key(name));
  verifier.set_header_in_metadata(verified_key(name));
  return verifier;
}

// A provider removes the token that it accepts, and clears its forwarding header before it starts.
bool verifiers_interfere(const jwt_v3::JwtProvider& one, const jwt_v3::JwtProvider& other) {
  return one.issuer() == other.issuer() || one.issuer().empty() || other.issuer().empty() ||
         (!one.forward_payload_header().empty() &&
          one.forward_payload_header() == other.forward_payload_header());
}

// Tries the providers until one accepts a token, and passes in any case.
jwt_v3::JwtRequirement try_verifiers(const token_verifiers& verifiers,
                                     jwt_v3::JwtAuthentication& filter) {
  jwt_v3::JwtRequirement requirement;
  auto& any = *requirement.mutable_requires_any();
  for (const auto& [name, verifier] : verifiers) {
    (*filter.mutable_providers())[name] = verifier;
    any.add_requirements()->set_provider_name(name);
  }
  any.add_requirements()->mutable_allow_missing_or_failed();
  return requirement;
}

}  // namespace

jwt_v3::JwtAuthentication jwt_filter(const m::ProxyConfig& config,
                                     const m::config_entries::provider_names& names,
                                     resource_set& out) {
  token_verifiers verifiers;
  for (const auto& name : names) {
    if (auto verifier = token_verifier(config, name, out))
      verifiers.emplace(name, *std::move(verifier));
    else
      out.warn("jwt-provider " + name + " accepts no token: " + verifier.error().detail);
  }
  jwt_v3::JwtAuthentication filter;
  if (verifiers.empty())
    return filter;
  // Each is tried by name: on its own, allow_missing_or_failed picks one provider by the issuer.
  // Those that interfere leave the token in place, and a last step removes and forwards it.
  jwt_v3::JwtRequirementAndList steps;
  token_verifiers last_step;
  for (const auto& each : verifiers) {
    auto verifier = each.second;
    if (std::ranges::any_of(verifiers, [&](const auto& other) {
          return &other != &each && verifiers_interfere(each.second, other.second);
        })) {
      // Names are in lower case, so this one is free.
      last_step.emplace("Forward-" + each.first, verifier);
      verifier.set_forward(true);
    }
    *steps.add_requirements() = try_verifiers({{each.first, verifier}}, filter);
  }
  if (!last_step.empty())
    *steps.add_requirements() = try_verifiers(last_step, filter);
  auto& rule = *filter.add_rules();
  rule.mutable_match()->set_prefix("");
  if (steps.requirements_size() == 1)
    *rule.mutable_requirement() = steps.requirements(0);
  else
    *rule.mutable_requirement()->mutable_requires_all() = std::move(steps);
  return filter;
}

}  // namespace troupe::gateway::xds
