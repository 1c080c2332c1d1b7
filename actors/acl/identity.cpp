#include "actors/acl/identity.hpp"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/acl/oidc.hpp"
#include "messages/auth/claims.hpp"
#include "messages/catalog/timeline.hpp"
#include "messages/json/json_writer.hpp"
#include "messages/jwt/json.hpp"
#include "messages/jwt/jwt.hpp"

namespace troupe::actors::reads {

namespace m = messages;
using m::errc;
using m::failure;
using m::result;

namespace {

using m::auth::key_source;
using m::jwt::text_at;

identified ask(std::string method, std::string url, std::string ca_cert) {
  identified next;
  next.to_ask.emplace();
  next.to_ask->set_method(std::move(method));
  next.to_ask->set_url(std::move(url));
  next.to_ask->set_ca_cert(std::move(ca_cert));
  return next;
}

std::string without_end(std::string url) {
  while (url.ends_with('/'))
    url.pop_back();
  return url;
}

result<m::hcl::value> json_of(const m::AclOutsideAnswer& response, const std::string& server) {
  constexpr std::size_t message_bytes_max = 1024;
  if (!response.error().empty())
    return failure{errc::failed, server + ": " + response.error()};
  auto body = m::jwt::parse_object(response.body());
  if (response.status() / 100 == 2)
    return body;
  auto why = server + " responded with status " + std::to_string(response.status());
  // A Kubernetes Status names the permission that the reviewer lacks.
  if (body && text_at(*body, "kind") == "Status") {
    if (const auto message = text_at(*body, "message"); message.size() <= message_bytes_max)
      why += ": " + message;
  }
  for (const auto* name : {"error", "error_description"}) {  // of OAuth
    if (const auto text = body ? text_at(*body, name) : "";
        !text.empty() && text.size() <= message_bytes_max)
      why += ": " + m::in_one_line(text);
  }
  return failure{errc::failed, std::move(why)};
}

// -- JSON Web Tokens ---------------------------------------------------------------------

failure unknown_signer() {
  return {
      errc::failed,
      "error verifying token signature: no known key successfully validated the token signature"};
}

result<identified> identify_by_claims(const m::jwt::token& token, const m::auth::jwt_config& config,
                                      const std::string& issuer, const m::AclLogin& login) {
  auto identity = m::auth::identity_from_claims(token.claims, config, issuer, login.now_ns());
  if (!identity)
    return identity.error();
  identified found;
  found.who = *std::move(identity);
  return found;
}

identified fetch_document(const m::auth::jwt_config& config, const std::string& url, bool refresh) {
  auto next = ask("GET", url, config.ca_cert);
  next.to_ask->set_cacheable(true);
  next.to_ask->set_refresh(refresh);
  return next;
}

identified discover(const m::auth::jwt_config& config) {
  return fetch_document(config, without_end(config.url) + "/.well-known/openid-configuration",
                        false);
}

result<m::hcl::value> discovered(const m::auth::jwt_config& config, const m::AclLogin& login) {
  auto provider = json_of(login.heard(0), "the OIDC provider");
  if (provider && without_end(text_at(*provider, "issuer")) != without_end(config.url))
    return failure{errc::failed, "the OIDC provider's issuer differs from OIDCDiscoveryURL"};
  return provider;
}

// The responses come in this order: discovery (if configured), so many `others`, the key set, the
// refreshed key set.
result<identified> identify_by_remote_keys(const m::jwt::token& token,
                                           const m::auth::jwt_config& config,
                                           const m::AclLogin& login, int others) {
  const auto fetch = [&](const std::string& document, bool refresh) {
    return fetch_document(config, document, refresh);
  };
  auto url = config.url;
  std::string issuer;
  int key_sets = login.heard_size() - others;
  if (config.source == key_source::discovery) {
    if (login.heard().empty())
      return discover(config);
    const auto provider = discovered(config, login);
    if (!provider)
      return provider.error();
    issuer = text_at(*provider, "issuer");
    url = text_at(*provider, "jwks_uri");
    --key_sets;
  }
  if (key_sets == 0)
    return fetch(url, false);
  const auto set = json_of(*login.heard().rbegin(), "the JWKS server");
  if (!set)
    return set.error();
  const auto keys = m::jwt::parse_key_set(*set);
  if (keys && m::jwt::is_signed_by(token, *keys))
    return identify_by_claims(token, config, issuer, login);
  // Not only for an unknown kid: some providers send none, or reuse it for a new key.
  if (key_sets == 1)
    return fetch(url, true);
  return keys ? unknown_signer() : keys.error();
}

result<identified> verify_jwt(const m::jwt::token& token, const m::auth::jwt_config& config,
                              const m::AclLogin& login, int other_responses) {
  const auto& allowed = config.algorithms;
  if (!m::jwt::is_supported_algorithm(token.algorithm) ||
      (!allowed.empty() &&
       std::find(allowed.begin(), allowed.end(), token.algorithm) == allowed.end()))
    return failure{errc::failed,
                   "error verifying token signature: token signed with unexpected algorithm"};
  if (config.source != key_source::static_keys)
    return identify_by_remote_keys(token, config, login, other_responses);
  if (!m::jwt::is_signed_by(token, config.keys))
    return unknown_signer();
  return identify_by_claims(token, config, "", login);
}

result<identified> identify_with(const m::auth::jwt_config& config, const m::AclLogin& login) {
  const auto token = m::jwt::parse(login.bearer_token());
  if (!token)
    return failure{errc::failed, "error parsing token: go-jose/go-jose: " + token.error().detail};
  return verify_jwt(*token, config, login, 0);
}

// -- OIDC --------------------------------------------------------------------------------

result<identified> send_next(result<m::AclOutsideRequest> request) {
  if (!request)
    return request.error();
  identified next;
  next.to_ask = *std::move(request);
  return next;
}

// A claim that could not be read must not pass for an absent one, which satisfies `not in`.
result<void> add_user_info(const m::AclOutsideAnswer& response, const std::string& subject,
                           const m::auth::jwt_config& config, identified& found) {
  const auto info = json_of(response, "the OIDC provider's user info endpoint");
  if (info && text_at(*info, "sub") != subject)
    return failure{errc::forbidden, "the OIDC provider's user info is about another subject"};
  const auto more = info ? m::auth::map_claims(*info, config) : info.error();
  if (!more)
    return more.error();
  found.who.mutable_value()->insert(more->value().begin(), more->value().end());
  found.who.mutable_list()->insert(more->list().begin(), more->list().end());
  if (found.person.empty())
    found.person = person_in(*info);
  return {};
}

// After discovery, the responses are: the tokens, the user info if it is needed, and the key sets.
result<identified> finish_oidc(const oidc_login& flow, const m::hcl::value& provider,
                               const m::auth::jwt_config& config, const m::AclLogin& login) {
  if (login.heard_size() == 1)
    return send_next(flow.code_exchange(provider));
  const auto tokens = json_of(login.heard(1), "the OIDC provider's token endpoint");
  if (!tokens)
    return tokens.error();
  const auto token = m::jwt::parse(text_at(*tokens, "id_token"));
  if (!token)
    return failure{errc::failed, "the OIDC provider's ID token: " + token.error().detail};
  if (const auto valid = flow.check_id_token(token->claims); !valid)
    return valid.error();
  const bool needs_info =
      flow.lacks_claims(token->claims) && !text_at(provider, "userinfo_endpoint").empty();
  if (needs_info && login.heard_size() == 2)
    return send_next(flow.user_info_request(provider, text_at(*tokens, "access_token")));
  auto found = verify_jwt(*token, config, login, needs_info ? 2 : 1);
  if (!found)
    return failure{errc::failed, found.error().detail + flow.clock_skew_text(token->claims)};
  if (found->to_ask)
    return found;
  const auto subject = text_at(token->claims, "sub");
  found->person = person_in(token->claims);
  if (const auto added =
          needs_info ? add_user_info(login.heard(2), subject, config, *found) : result<void>();
      !added)
    return added.error();
  found->person = m::in_one_line(found->person.empty() ? subject : found->person);
  found->meta = flow.state().meta();
  return found;
}

result<identified> identify_by_oidc(const m::AclAuthMethod& method,
                                    const m::auth::jwt_config& config, const m::AclLogin& login) {
  const auto flow = oidc_login::open(method, config, login);
  if (!flow)
    return flow.error();
  if (login.heard().empty())
    return discover(config);
  const auto provider = discovered(config, login);
  if (!provider)
    return provider.error();
  if (login.oidc().is_callback())
    return finish_oidc(*flow, *provider, config, login);
  auto url = flow->auth_url(*provider);
  if (!url)
    return url.error();
  identified begun;
  begun.auth_url = *std::move(url);
  return begun;
}

// -- Kubernetes --------------------------------------------------------------------------

// The API server judges the token, and then says what the service is called.
result<identified> identify_with(const m::auth::kubernetes_config& config,
                                 const m::AclLogin& login) {
  const auto ask_server = [&](std::string method, const std::string& path) {
    auto next = ask(std::move(method), without_end(config.url) + path, config.ca_cert);
    next.to_ask->set_authorization("Bearer " + config.reviewer_token);
    return next;
  };
  const std::string who = "lookup failed: the Kubernetes API server";
  if (login.heard().empty()) {
    auto review = ask_server("POST", "/apis/authentication.k8s.io/v1/tokenreviews");
    m::json_writer out(*review.to_ask->mutable_body(), false);
    out.begin_object().key("apiVersion").text("authentication.k8s.io/v1");
    out.key("kind").text("TokenReview").key("spec").begin_object();
    out.key("token").text(login.bearer_token()).end_object().end_object();
    return review;
  }
  const auto review = json_of(login.heard(0), who);
  if (!review)
    return review.error();
  if (const auto error = text_at(*review, "/status/error"); !error.empty())
    return failure{errc::forbidden, "lookup failed: " + error};
  const auto* is_theirs = m::jwt::find(*review, "/status/authenticated");
  if (is_theirs == nullptr || !is_theirs->boolean)
    return failure{errc::forbidden, "lookup failed: service account jwt not valid"};
  constexpr std::string_view before = "system:serviceaccount:";
  const auto user = text_at(*review, "/status/user/username");
  const auto split = user.find(':', before.size());
  if (!user.starts_with(before) || split == std::string::npos)
    return failure{errc::forbidden, "lookup failed: unexpected username format"};
  identified identity;
  auto& account = *identity.who.mutable_serviceaccount();
  account.set_namespace_(user.substr(before.size(), split - before.size()));
  account.set_name(user.substr(split + 1));
  account.set_uid(text_at(*review, "/status/user/uid"));
  if (login.heard_size() < 2)
    return ask_server(
        "GET", "/api/v1/namespaces/" + account.namespace_() + "/serviceaccounts/" + account.name());
  const auto described = json_of(login.heard(1), who);
  if (!described)
    return described.error();
  const auto service =
      text_at(*described, "/metadata/annotations/consul.hashicorp.com~1service-name");
  if (!service.empty())
    account.set_name(service);
  return identity;
}

}  // namespace

result<identified> identify(const m::AclAuthMethod& method, const m::AclLogin& login) {
  auto config = m::auth::decode_stored_config(method.type(), method.config());
  if (!config)
    return failure{errc::failed,
                   "the auth method's Config must be updated: " + config.error().detail};
  // As a bearer token, an ID token could be replayed.
  if (login.has_oidc() != (method.type() == "oidc"))
    return failure{
        errc::bad_request,
        "the auth method has the type " + method.type() +
            (login.has_oidc() ? ", not oidc"
                              : ": log in with `troupe login -type=oidc`, or the web UI")};
  auto found =
      login.has_oidc()
          ? identify_by_oidc(method, std::get<m::auth::jwt_config>(*config), login)
          : std::visit([&](const auto& typed) { return identify_with(typed, login); }, *config);
  if (!found)
    return found;
  if (found->to_ask)
    found->to_ask->set_cache_version(method.modify_index());
  found->config = *std::move(config);
  return found;
}

}  // namespace troupe::actors::reads
