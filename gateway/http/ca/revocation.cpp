#include "gateway/http/ca/revocation.hpp"

#include <string>
#include <utility>
#include <vector>

#include "actors/mesh/ca/requests.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/telemetry/log.hpp"
#include "gateway/http/gateway.hpp"
#include "messages/ca/join_token.hpp"
#include "messages/ca/revocation.pb.h"
#include "messages/command.pb.h"
#include "messages/jwt/jwt.hpp"

namespace troupe::gateway {

namespace {

struct shown_join_token {
  std::string text;
  m::certificates::join_token claims;  // not verified

  // Only the datacenter that issued a token accepts it.
  const std::string& issuer() const {
    return claims.federation ? claims.federation->primary : claims.datacenter;
  }
};

m::result<shown_join_token> join_token_in(const api_request& http) {
  m::JoinTokenRevokeBody body;
  if (auto read = decode_body(http, body); !read)
    return read.error();
  auto claims = m::certificates::read_join_token(body.token());
  if (!claims)
    return m::failure{m::errc::bad_request, "Token is not a join token"};
  return shown_join_token{body.token(), *std::move(claims)};
}

bool is_signed_by_a_root(const std::string& token, const m::CaRoots& roots) {
  std::vector<std::string> keys;
  for (const auto& root : roots.roots()) {
    if (auto key = m::certificates::public_key(root))
      keys.push_back(*std::move(key));
  }
  return m::jwt::verified_claims(token, keys).has_value();
}

struct revoke_join_token : endpoint<m::Propose> {
  static m::result<message> parse(api_request& http) {
    auto request = write_request<m::Propose>(http);
    if (!request)
      return request;
    const auto token = join_token_in(http);
    if (!token)
      return token.error();
    request->mutable_context()->set_datacenter(token->issuer());
    auto& command = *request->mutable_command()->mutable_join_token_revoke();
    command.set_token_id(token->claims.id);
    command.set_authority(token->claims.authority);
    return request;
  }
  static api_response render(reply& answer, const api_request& http) {
    if (!answer.error().empty())
      return text_response(400, answer.error());
    if (const auto token = join_token_in(http))
      actors::log::info("agent: join token revoked: id={}", token->claims.id);
    return json_text_response("true");
  }
};

// A mistyped token may name another ID. Revoking that would leave the real token valid.
void verify_and_revoke(gateway& self, exchange& what) {
  const auto token = join_token_in(what.request);
  if (!token)
    return self.respond(what, render_failure(token.error()));
  m::CaRootsQuery query;
  query.mutable_context()->set_datacenter(token->issuer());
  const auto ticket = self.wait(what, note_patience(query, what, self.options()));
  self.request(self.own_node().router, caf::infinite, std::move(query))
      .then(
          [&self, ticket, text = token->text](const m::CaRoots& roots) {
            auto* waiting = self.take(ticket);
            if (waiting == nullptr)
              return;
            if (is_signed_by_a_root(text, roots))
              return serve<revoke_join_token>(self, *waiting);
            self.respond(
                *waiting,
                text_response(
                    400, "the join token is mistyped, or was not issued by this cluster's CA"));
          },
          [&self, ticket](const caf::error& why) {
            self.on_failure(ticket, actors::from_caf(why), renderer_of<revoke_join_token>);
          });
}

}  // namespace

void serve_join_token_revoke(gateway& self, exchange& what) {
  self.when_allowed(what, actors::resource::acl, {}, actors::access::write,
                    [&self](exchange& allowed) { verify_and_revoke(self, allowed); });
}

}  // namespace troupe::gateway
