// The gateway's resolution of tokens, for what this agent authorizes itself.
#include <utility>

#include "actors/acl/requests.hpp"
#include "actors/authorization/token_relay.hpp"
#include "actors/rpc/admission/heaviest_callers.hpp"
#include "actors/rpc/hold_timeout.hpp"
#include "gateway/http/gateway.hpp"
#include "gateway/http/read_options.hpp"
#include "messages/limits.hpp"

namespace troupe::gateway {

namespace {

// The server's access control, if it needs a current server's check of this token; otherwise null.
actors::token_relay* lagging_access(const actors::access_rules& rules,
                                    const messages::RequestContext& asked) {
  auto* own = dynamic_cast<actors::token_relay*>(rules.get());
  return own != nullptr && own->needs_relay(asked) ? own : nullptr;
}

}  // namespace

bool gateway::default_allow() const {
  if (node_.access && node_.access->wants_to_be_told())
    return node_.access->default_allow();
  return options_.acl_default_policy == "allow";
}

bool gateway::knows(const messages::RequestContext& asked) const {
  const auto& rules = node_.access;
  return !rules ||
         (!rules->needs_resolution(asked.token()) && lagging_access(rules, asked) == nullptr &&
          (rules->wants_to_be_told() || rules->find(asked)));
}

void gateway::when_known(const messages::RequestContext& asked, const std::function<void()>& then) {
  if (knows(asked) || !needs_.cache)
    return then();
  messages::AclRightsQuery query;
  query.mutable_context()->set_token(asked.token());
  query.mutable_context()->set_rate_exempt(true);  // no rate limit may delay a revocation
  // A server catches up with the leader or the primary datacenter on the way to the response.
  const bool is_client = node_.access->wants_to_be_told();
  if (is_client)
    query.mutable_options()->mutable_cache()->set_must_revalidate(true);
  auto* lagging = lagging_access(node_.access, asked);
  if (lagging != nullptr)
    query.mutable_options()->set_consistency(messages::STALE);
  // A lagging server's metrics are needed most when no other server responds.
  const auto& resolver = actor_for(is_client ? target::cache : target::router);
  (lagging != nullptr ? request(resolver, std::chrono::seconds{2}, std::move(query))
                      : request(resolver, caf::infinite, std::move(query)))
      .then(
          [then, lagging, secret = asked.token()](const messages::AclRights& rights) {
            if (lagging != nullptr)
              lagging->on_relayed(secret, rights);
            then();
          },
          [then](const caf::error&) { then(); });
}

// A client stops following tokens that nobody looks up, and a secondary datacenter's server only
// learns of a change by asking the primary again.
void gateway::resolve_open_requests() {
  if (!node_.access || !node_.access->enabled())
    return;
  for (const auto& waits : waiters_) {
    if (waits.what == nullptr || !waits.what->may_block || waits.what->asked == target::router)
      continue;
    const auto asked = caller_of(waits.what->request);
    if (node_.access->needs_resolution(asked.token()) && resolving_.insert(asked.token()).second)
      when_known(asked, [this, secret = asked.token()] { resolving_.erase(secret); });
  }
}

// A client agent forwards most requests without resolving their tokens, so it could not name them.
void gateway::measure_callers() {
  actors::admission::measure_heaviest_callers(node_.access);
  if (!node_.access || !node_.access->enabled())
    return;
  for (const auto& secret : actors::admission::heavy_tokens()) {
    messages::RequestContext asked;
    asked.set_token(secret);
    if (!knows(asked) && resolving_.insert(secret).second)
      when_known(asked, [this, secret] { resolving_.erase(secret); });
  }
}

void gateway::when_allowed(exchange& what, actors::resource of, const std::string& name,
                           actors::access wanted, std::function<void(exchange&)> then) {
  const auto asked = caller_of(what.request);
  const auto ticket = wait(what, node_.timeout_after_hold(answer_margin));
  when_known(asked, [this, asked, ticket, of, name, wanted, then = std::move(then)] {
    auto* waiting = take(ticket);
    if (waiting == nullptr)
      return;
    const auto allowed = actors::authorize(node_.access, asked, of, name, wanted);
    if (allowed)
      isolate(*waiting, [&] { then(*waiting); });
    else
      respond(*waiting, render_failure(allowed.error()));
  });
}

}  // namespace troupe::gateway
