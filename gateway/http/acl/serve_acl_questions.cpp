#include "gateway/http/acl/serve_acl_questions.hpp"

#include "actors/rpc/results/digest.hpp"
#include "gateway/http/acl/acl_questions.hpp"
#include "gateway/http/gateway.hpp"
#include "gateway/http/serve.hpp"

namespace troupe::gateway {

namespace {

// Null for any other token.
actors::caller_ptr recovery_caller(gateway& self, const api_request& http) {
  const auto& tokens = self.options().tokens;
  const auto& rules = self.own_node().access;
  const auto context = context_of(http);
  if (!tokens || !rules || !rules->enabled() || context.token().empty())
    return nullptr;
  // Comparing digests keeps the secret out of the response time.
  if (actors::sha256_digest_of(context.token()) !=
      actors::sha256_digest_of(tokens->get(actors::agent_token::agent_recovery)))
    return nullptr;
  const auto found = rules->find(context);
  return found ? *found : nullptr;
}

template <class Endpoint, auto response_for>
void serve_acl_question(gateway& self, exchange& what) {
  const auto recovery = recovery_caller(self, what.request);
  if (!recovery)
    return serve_acl<Endpoint>(self, what);
  const auto parsed = Endpoint::parse(what.request);
  self.respond(what,
               parsed ? response_for(recovery->may, what.request) : render_failure(parsed.error()));
}

}  // namespace

void serve_acl_authorize(gateway& self, exchange& what) {
  serve_acl_question<acl_authorize, acl_authorize_response>(self, what);
}

void serve_acl_why(gateway& self, exchange& what) {
  serve_acl_question<acl_why, acl_why_response>(self, what);
}

}  // namespace troupe::gateway
