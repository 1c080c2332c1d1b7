#include "messages/auth/method_config.hpp"

#include <algorithm>
#include <set>

#include <openssl/err.h>
#include <re2/re2.h>

#include "messages/ca/parts.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/jwt/json.hpp"

namespace troupe::messages::auth {

using namespace std::chrono_literals;
using google::protobuf::Struct;

namespace {

class method_decoder {
 public:
  method_decoder(const Struct& config, config_problems& problems)
      : reader_(config, problems), problems_(problems) {}

  method_config decode(std::string_view type) {
    if (type != "jwt" && type != "kubernetes" && type != "oidc")
      problems_.fatal.push_back("unknown Type " + go_quote(type));
    auto config = type == "kubernetes" ? method_config(read_kubernetes())
                                       : method_config(read_jwt(type == "oidc"));
    reader_.report_unread_keys();
    return config;
  }

 private:
  // Consul's Go client writes the keys of both types, with empty values for the other one.
  oidc_client read_oidc_client(bool is_wanted) {
    oidc_client client{
        reader_.text("OIDCClientID"),        reader_.text("OIDCClientSecret"),
        reader_.list("OIDCScopes"),          reader_.list("OIDCACRValues"),
        reader_.list("AllowedRedirectURIs"), reader_.flag("OIDCClientUsePKCE", true)};
    reader_.flag("VerboseOIDCLogging", false);  // tokens and claims are never logged
    if (!reader_.map("OIDCClientAssertion").empty())
      problems_.fatal.emplace_back("OIDCClientAssertion is not supported; use OIDCClientSecret");
    if (!is_wanted && (!client.id.empty() || !client.secret.empty() || !client.scopes.empty() ||
                       !client.acr_values.empty() || !client.redirect_uris.empty()))
      problems_.fatal.emplace_back(
          "OIDCClientID, OIDCClientSecret, OIDCScopes, OIDCACRValues and AllowedRedirectURIs need "
          "the type \"oidc\"");
    if (is_wanted && (client.id.empty() || client.redirect_uris.empty()))
      problems_.fatal.emplace_back(
          "'OIDCClientID' and 'AllowedRedirectURIs' must be set for type \"oidc\"");
    for (const auto& each : client.redirect_uris)
      check_url("AllowedRedirectURIs", each.empty() ? " " : each);
    return client;
  }

  jwt_config read_jwt(bool is_oidc) {
    jwt_config config;
    const int sources = read_static_keys(config) +
                        read_remote_keys(key_source::jwks, "JWKS", config) +
                        read_remote_keys(key_source::discovery, "OIDCDiscovery", config);
    if (auto client = read_oidc_client(is_oidc); is_oidc)
      config.oidc = std::move(client);
    if (is_oidc && (sources != 1 || config.source != key_source::discovery))
      problems_.fatal.emplace_back(
          "'OIDCDiscoveryURL', and no other source of keys, must be set for type \"oidc\"");
    else if (is_oidc && config.url.ends_with("/.well-known/openid-configuration"))
      problems_.fatal.emplace_back(
          "OIDCDiscoveryURL must be the issuer's URL, without /.well-known/openid-configuration");
    else if (sources != 1)
      problems_.fatal.emplace_back(
          "exactly one of 'JWTValidationPubKeys', 'JWKSURL', or 'OIDCDiscoveryURL' must be set for "
          "type \"jwt\"");
    config.algorithms = reader_.list("JWTSupportedAlgs");
    for (const auto& name : config.algorithms) {
      if (!jwt::is_supported_algorithm(name))
        problems_.harmless.push_back("Invalid supported algorithm: " + go_quote(name));
    }
    if (config.algorithms.empty() && config.source == key_source::discovery)
      config.algorithms.emplace_back("RS256");
    config.issuer = reader_.text("BoundIssuer");
    config.audiences = reader_.list("BoundAudiences");
    config.values = read_mappings("ClaimMappings");
    config.lists = read_mappings("ListClaimMappings");
    config.expiration_leeway = read_leeway("ExpirationLeeway", 150s);
    config.not_before_leeway = read_leeway("NotBeforeLeeway", 150s);
    config.clock_skew_leeway = read_leeway("ClockSkewLeeway", 60s);
    return config;
  }

  bool read_static_keys(jwt_config& config) {
    const auto given = reader_.list("JWTValidationPubKeys");
    for (std::size_t i = 0; i < given.size(); ++i) {
      if (auto key = jwt::parse_public_key(given[i]))
        config.keys.push_back(*std::move(key));
      else
        problems_.harmless.push_back("error parsing public key JWTValidationPubKeys[" +
                                     std::to_string(i) + "]: " + key.error().detail);
    }
    return !given.empty();
  }

  bool read_remote_keys(key_source source, const std::string& prefix, jwt_config& config) {
    auto url = reader_.text(prefix + "URL");
    auto ca_cert = reader_.text(prefix + "CACert");
    if (url.empty()) {
      // The CA may have been meant for the other URL, which would now trust the system's roots.
      if (!ca_cert.empty())
        (config.keys.empty() ? problems_.fatal : problems_.harmless)
            .push_back("'" + prefix + "CACert' should not be set unless '" + prefix +
                       "URL' is set");
      return false;
    }
    check_url(prefix + "URL", url);
    check_ca(prefix + "CACert", ca_cert);
    config.source = source;
    config.url = std::move(url);
    config.ca_cert = std::move(ca_cert);
    return true;
  }

  claim_mappings read_mappings(const std::string& key) {
    auto mappings = reader_.map(key);
    std::set<std::string> names;
    for (const auto& [claim, name] : mappings) {
      if (!jwt::is_valid_path(claim))
        problems_.fatal.push_back(key + ": " + go_quote(claim) +
                                  " is not a claim name or JSON Pointer");
      if (!names.insert(name).second)
        problems_.fatal.push_back(key + " contains multiple mappings for key " + go_quote(name));
    }
    return mappings;
  }

  std::chrono::nanoseconds read_leeway(const std::string& key, std::chrono::nanoseconds fallback) {
    const auto given = reader_.duration(key);
    return given == 0ns ? fallback : std::max(given, 0ns);
  }

  kubernetes_config read_kubernetes() {
    kubernetes_config config{required("Host"), required("CACert"), required("ServiceAccountJWT")};
    if (!config.url.empty() && config.url.find("://") == std::string::npos)
      config.url.insert(0, "https://");
    check_url("Host", config.url);
    check_ca("CACert", config.ca_cert);
    // It goes into an HTTP header.
    if (!RE2::FullMatch(config.reviewer_token, "[[:graph:]]*"))
      problems_.fatal.emplace_back("Config.ServiceAccountJWT is not a valid bearer token");
    return config;
  }

  std::string required(const std::string& key) {
    auto given = reader_.text(key);
    given.erase(given.find_last_not_of(" \t\r\n") + 1);
    if (given.empty())
      problems_.fatal.push_back("Config." + key + " is required");
    return given;
  }

  void check_url(const std::string& key, const std::string& url) {
    static const RE2 form(
        R"((?i)https?://([^/?#\s]*@)?(\[[^\]\s]+\]|[^/?#:@\[\s]+)(:\d{0,5})?([/?#][^[:cntrl:]]*)?)");
    if (!url.empty() && !RE2::FullMatch(url, form))
      problems_.fatal.push_back("error checking " + key + ": not an http or https URL");
  }

  // Harmless because no TLS connection succeeds with it.
  void check_ca(const std::string& key, const std::string& pem) {
    if (!pem.empty() && !certificates::read_certificate(pem))
      problems_.harmless.push_back("error checking " + key + ": not a certificate in PEM");
    ERR_clear_error();
  }

  config_reader reader_;
  config_problems& problems_;
};

result<method_config> unless_any(const std::vector<std::string>& problems, method_config config) {
  constexpr std::size_t shown_max = 8;
  if (problems.empty())
    return config;
  auto text = problems.front();
  for (std::size_t i = 1; i < std::min(problems.size(), shown_max); ++i)
    text += "; " + problems[i];
  return failure{errc::failed, std::move(text)};
}

}  // namespace

result<method_config> decode_new_config(std::string_view type, const Struct& config) {
  config_problems problems;
  auto decoded = method_decoder(config, problems).decode(type);
  return unless_any(problems.fatal.empty() ? problems.harmless : problems.fatal,
                    std::move(decoded));
}

result<method_config> decode_stored_config(std::string_view type, const Struct& config) {
  config_problems problems;
  auto decoded = method_decoder(config, problems).decode(type);
  return unless_any(problems.fatal, std::move(decoded));
}

config_problems problems_of(std::string_view type, const Struct& config) {
  config_problems problems;
  method_decoder(config, problems).decode(type);
  return problems;
}

}  // namespace troupe::messages::auth
