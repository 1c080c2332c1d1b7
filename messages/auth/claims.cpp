#include "messages/auth/claims.hpp"

#include <algorithm>
#include <cmath>
#include <optional>
#include <span>

#include "messages/json/json_writer.hpp"
#include "messages/jwt/json.hpp"

namespace troupe::messages::auth {

namespace {

failure bad_claims(const std::string& why) {
  return {errc::failed, "error validating claims: " + why};
}

double in_seconds(std::chrono::nanoseconds time) {
  return std::chrono::duration<double>(time).count();
}

// A scalar stands for a list of one.
std::span<const hcl::value> as_list(const hcl::value* claim) {
  if (claim == nullptr)
    return {};
  if (claim->is == hcl::kind::list)
    return claim->items;
  return {claim, 1};
}

result<void> check_times(const hcl::value& claims, const jwt_config& config, double now) {
  for (const std::string name : {"iat", "nbf", "exp"}) {
    const auto* time = jwt::find(claims, name);
    if (time != nullptr && time->is != hcl::kind::integer && time->is != hcl::kind::number)
      return bad_claims("the " + name + " claim is not a number");
  }
  const auto* issued = jwt::find(claims, "iat");
  const auto* not_before = jwt::find(claims, "nbf");
  const auto* expires = jwt::find(claims, "exp");
  if (!issued && !not_before && !expires)
    return bad_claims(
        "no issue time (iat), not before (nbf), or expiration time (exp) claims in token");
  double start = std::max(issued ? issued->number : 0, not_before ? not_before->number : 0);
  const double end = expires ? expires->number : start + in_seconds(config.expiration_leeway);
  if (!issued && !not_before && config.source != key_source::discovery)
    start = end - in_seconds(config.not_before_leeway);
  const double skew = in_seconds(config.clock_skew_leeway);
  if (now > end + skew)
    return bad_claims("validation failed, token is expired (exp)");
  if (issued && now < issued->number - skew)
    return bad_claims("validation failed, token issued in the future (iat)");
  if (now < start - skew)
    return bad_claims("validation failed, token not valid yet (nbf)");
  return {};
}

result<void> check_audience(const hcl::value& claims, const jwt_config& config) {
  const auto named = as_list(jwt::find(claims, "aud"));
  const auto& bound = config.audiences;
  if (bound.empty()) {
    // Every OIDC token has an audience, and Consul accepts any if none is bound.
    if (named.empty() || config.source == key_source::discovery)
      return {};
    return bad_claims("audience claim found in JWT but no audiences are bound");
  }
  for (const auto& each : named) {
    if (each.is == hcl::kind::text &&
        std::find(bound.begin(), bound.end(), each.text) != bound.end())
      return {};
  }
  return bad_claims("aud claim does not match any bound audience");
}

result<std::string> claim_text(const hcl::value& claim, const std::string& path) {
  constexpr double exact_max = 0x1p53;
  if (claim.is == hcl::kind::text)
    return claim.text;
  if (claim.is == hcl::kind::boolean)
    return std::string(claim.boolean ? "true" : "false");
  if (claim.is == hcl::kind::integer)
    return std::to_string(claim.integer);
  if (claim.is != hcl::kind::number || std::abs(claim.number) >= exact_max)
    return failure{errc::failed, "error converting claim '" + path +
                                     "' to string: not a string, a boolean or an exact number"};
  std::string number;
  json_writer(number, false).number(claim.number);
  return number;
}

}  // namespace

result<AclIdentity> map_claims(const hcl::value& claims, const jwt_config& config) {
  AclIdentity identity;
  for (const auto& [path, name] : config.values) {
    const auto* claim = jwt::find(claims, path);
    if (claim == nullptr)
      continue;
    auto text = claim_text(*claim, path);
    if (!text)
      return text.error();
    (*identity.mutable_value())[name] = *std::move(text);
  }
  for (const auto& [path, name] : config.lists) {
    const auto* claim = jwt::find(claims, path);
    if (claim == nullptr)
      continue;
    auto& list = (*identity.mutable_list())[name];
    for (const auto& each : as_list(claim)) {
      auto text = claim_text(each, path);
      if (!text)
        return text.error();
      if (!text->empty())
        list.add_values(*std::move(text));
    }
  }
  return identity;
}

result<AclIdentity> identity_from_claims(const hcl::value& claims, const jwt_config& config,
                                         const std::string& discovered_issuer,
                                         std::int64_t now_ns) {
  if (auto valid = check_times(claims, config, in_seconds(std::chrono::nanoseconds(now_ns)));
      !valid)
    return valid.error();
  for (const auto& issuer : {config.issuer, discovered_issuer}) {
    if (!issuer.empty() && jwt::text_at(claims, "iss") != issuer)
      return bad_claims("validation failed, invalid issuer claim (iss)");
  }
  if (auto valid = check_audience(claims, config); !valid)
    return valid.error();
  return map_claims(claims, config);
}

}  // namespace troupe::messages::auth
