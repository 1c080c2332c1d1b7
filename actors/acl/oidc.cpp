#include "actors/acl/oidc.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <vector>

#include <fmt/format.h>
#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>
#include <re2/re2.h>

#include "actors/system/http_text.hpp"
#include "messages/ensure.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/jwt/json.hpp"
#include "messages/text/base64.hpp"
#include "messages/text/utf8.hpp"

namespace troupe::actors::reads {

namespace {

using messages::errc;
using messages::failure;
using messages::result;

constexpr std::chrono::minutes oidc_login_lifetime{10};
constexpr std::size_t oidc_state_bytes_max = 2048;  // it is part of two URLs

using sha256_bytes = std::array<unsigned char, SHA256_DIGEST_LENGTH>;

const unsigned char* unsigned_bytes(const std::string& text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

std::string digest_text(const sha256_bytes& digest) {
  return messages::to_base64url({reinterpret_cast<const char*>(digest.data()), digest.size()});
}

// Leaves out an empty value.
void add_parameter(std::string& query, std::string_view name, std::string_view value) {
  if (!value.empty())
    query += fmt::format("{}{}={}", query.empty() ? "" : "&", name, percent_encoded(value));
}

bool lists_text(const messages::hcl::value* list, const std::string& text) {
  return list != nullptr && std::ranges::count(list->items, text, &messages::hcl::value::text) > 0;
}

}  // namespace

result<oidc_login> oidc_login::open(const messages::AclAuthMethod& method,
                                    const messages::auth::jwt_config& config,
                                    const messages::AclLogin& login) {
  if (!config.oidc || method.state_key().empty())
    return failure{errc::failed, "the auth method was imported, and must be updated once"};
  if (login.oidc().client_nonce().empty())
    return failure{errc::bad_request,
                   "ClientNonce is required: a random text that only this client knows"};
  oidc_login made(method, config, *config.oidc, login);
  if (const auto valid = login.oidc().is_callback() ? made.resume() : made.begin(); !valid)
    return valid.error();
  return made;
}

result<void> oidc_login::begin() {
  const auto& uri = login_->oidc().redirect_uri();
  if (std::ranges::count(client_->redirect_uris, uri) == 0)
    return failure{errc::bad_request,
                   fmt::format("the redirect URI {} is not among the AllowedRedirectURIs of the "
                               "auth method {}",
                               messages::go_quote(uri), messages::go_quote(method_->name()))};
  state_.set_redirect_uri(uri);
  state_.set_begun_ns(login_->now_ns());
  *state_.mutable_meta() = login_->meta();
  payload_ = messages::to_base64url(state_.SerializeAsString());
  if (payload_.size() > oidc_state_bytes_max)
    return failure{errc::bad_request, "Meta and RedirectURI together may have about 1,500 bytes"};
  return {};
}

result<void> oidc_login::resume() {
  const auto& given = login_->oidc().state();
  payload_ = given.substr(0, given.find('.'));
  const auto expected = payload_ + "." + derive("state");
  const auto bytes = messages::from_base64url(payload_);
  if (given.size() != expected.size() ||
      CRYPTO_memcmp(given.data(), expected.data(), given.size()) != 0 || !bytes ||
      !state_.ParseFromString(*bytes))
    return failure{errc::forbidden,
                   "the login's state is not valid: another client has begun it, or the auth "
                   "method has been updated since. Log in again"};
  if (std::chrono::nanoseconds(login_->now_ns() - state_.begun_ns()) > oidc_login_lifetime)
    return failure{errc::forbidden, "the login has taken more than 10 minutes. Log in again"};
  if (login_->oidc().code().empty())
    return failure{errc::bad_request, "Code is required"};
  return {};
}

// Only the last part can contain a dot, so no two inputs are the same text.
std::string oidc_login::derive(const std::string& purpose) const {
  const auto text = purpose + "." + payload_ + "." + login_->oidc().client_nonce();
  const auto& key = method_->state_key();
  sha256_bytes digest{};
  messages::ensure(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
                        unsigned_bytes(text), text.size(), digest.data(), nullptr) != nullptr);
  return digest_text(digest);
}

// A browser opens the first of these, so it must not be a javascript: URL.
result<std::string> oidc_login::endpoint(const messages::hcl::value& provider,
                                         const std::string& name) const {
  auto url = messages::jwt::text_at(provider, name);
  const bool needs_tls = folded(config_->url).starts_with("https:");
  if (!RE2::FullMatch(url, needs_tls ? "https://[[:graph:]]+" : "https?://[[:graph:]]+"))
    return failure{errc::failed, fmt::format("the OIDC provider's {} is missing, or no {} URL",
                                             name, needs_tls ? "HTTPS" : "HTTP")};
  return url;
}

result<std::string> oidc_login::auth_url(const messages::hcl::value& provider) const {
  const auto url = endpoint(provider, "authorization_endpoint");
  if (!url)
    return url.error();
  auto scopes = client_->scopes;
  std::erase(scopes, "openid");
  scopes.insert(scopes.begin(), "openid");
  std::string query;
  add_parameter(query, "client_id", client_->id);
  add_parameter(query, "response_type", "code");
  add_parameter(query, "redirect_uri", state_.redirect_uri());
  add_parameter(query, "scope", fmt::format("{}", fmt::join(scopes, " ")));
  add_parameter(query, "acr_values", fmt::format("{}", fmt::join(client_->acr_values, " ")));
  add_parameter(query, "state", payload_ + "." + derive("state"));
  add_parameter(query, "nonce", derive("nonce"));
  if (client_->uses_pkce) {
    const auto verifier = derive("verifier");
    sha256_bytes challenge{};
    SHA256(unsigned_bytes(verifier), verifier.size(), challenge.data());
    add_parameter(query, "code_challenge", digest_text(challenge));
    add_parameter(query, "code_challenge_method", "S256");
  }
  return *url + (url->find('?') == std::string::npos ? "?" : "&") + query;
}

result<messages::AclOutsideRequest> oidc_login::code_exchange(
    const messages::hcl::value& provider) const {
  const auto url = endpoint(provider, "token_endpoint");
  if (!url)
    return url.error();
  messages::AclOutsideRequest request;
  request.set_method("POST");
  request.set_url(*url);
  request.set_ca_cert(config_->ca_cert);
  request.set_is_form(true);
  auto& body = *request.mutable_body();
  add_parameter(body, "grant_type", "authorization_code");
  add_parameter(body, "code", login_->oidc().code());
  add_parameter(body, "redirect_uri", state_.redirect_uri());
  add_parameter(body, "code_verifier", client_->uses_pkce ? derive("verifier") : "");
  const auto* methods = messages::jwt::find(provider, "token_endpoint_auth_methods_supported");
  if (client_->secret.empty() ||
      (methods != nullptr && !lists_text(methods, "client_secret_basic"))) {
    add_parameter(body, "client_id", client_->id);
    add_parameter(body, "client_secret", client_->secret);
  } else {
    request.set_authorization("Basic ");
    messages::append_base64(*request.mutable_authorization(),
                            percent_encoded(client_->id) + ":" + percent_encoded(client_->secret));
  }
  return request;
}

result<messages::AclOutsideRequest> oidc_login::user_info_request(
    const messages::hcl::value& provider, const std::string& access_token) const {
  const auto url = endpoint(provider, "userinfo_endpoint");
  if (!url)
    return url.error();
  if (!RE2::FullMatch(access_token, "[[:graph:]]+"))
    return failure{errc::failed, "the OIDC provider has sent no valid access token"};
  messages::AclOutsideRequest request;
  request.set_method("GET");
  request.set_url(*url);
  request.set_ca_cert(config_->ca_cert);
  request.set_authorization("Bearer " + access_token);
  return request;
}

bool oidc_login::lacks_claims(const messages::hcl::value& claims) const {
  const auto is_absent = [&](const auto& each) {
    return messages::jwt::find(claims, each.first) == nullptr;
  };
  return person_in(claims).empty() || std::ranges::any_of(config_->values, is_absent) ||
         std::ranges::any_of(config_->lists, is_absent);
}

result<void> oidc_login::check_id_token(const messages::hcl::value& claims) const {
  using messages::jwt::find;
  using messages::jwt::text_at;
  const auto refuse = [](const std::string& why) {
    return failure{errc::forbidden, "the ID token " + why};
  };
  if (text_at(claims, "sub").empty() || find(claims, "exp") == nullptr)
    return refuse("lacks the claim sub or exp");
  const auto party = text_at(claims, "azp");
  if ((text_at(claims, "aud") != client_->id && !lists_text(find(claims, "aud"), client_->id)) ||
      (!party.empty() && party != client_->id))
    return refuse("is for another client than OIDCClientID");
  if (text_at(claims, "nonce") != derive("nonce"))
    return refuse("has the nonce of another login");
  const auto& levels = client_->acr_values;
  if (!levels.empty() && std::ranges::count(levels, text_at(claims, "acr")) == 0)
    return refuse("has no claim acr among OIDCACRValues");
  return {};
}

// The token was issued a moment ago, so its time is the provider's.
std::string oidc_login::clock_skew_text(const messages::hcl::value& claims) const {
  using seconds = std::chrono::duration<double>;
  const auto* issued = messages::jwt::find(claims, "iat");
  const auto now = seconds(std::chrono::nanoseconds(login_->now_ns())).count();
  const auto skew = issued == nullptr ? 0 : now - issued->number;
  if (std::abs(skew) <= seconds(config_->clock_skew_leeway).count())
    return {};
  return fmt::format(": the leader's clock is {:.0f} s {} the provider's", std::abs(skew),
                     skew > 0 ? "ahead of" : "behind");
}

std::string person_in(const messages::hcl::value& claims) {
  constexpr std::size_t bytes_max = 128;
  const auto* verified = messages::jwt::find(claims, "email_verified");
  const bool trusts_email = verified == nullptr || verified->boolean || verified->text == "true";
  for (const std::string name : {"email", "preferred_username", "name"}) {
    if (const auto text = messages::jwt::text_at(claims, name);
        !text.empty() && (trusts_email || name != "email"))
      return std::string(messages::utf8_front(text, bytes_max));
  }
  return {};
}

}  // namespace troupe::actors::reads
