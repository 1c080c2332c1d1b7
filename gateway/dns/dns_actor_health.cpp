#include "gateway/dns/dns_actor_health.hpp"

#include "actors/agent/condition_kinds.hpp"
#include "actors/rpc/knowledge.hpp"
#include "actors/telemetry/outcome_tracker.hpp"
#include "messages/failure_text.hpp"

namespace troupe::gateway::dns {

namespace {

constexpr const char* hidden_results = "..";  // no name

// By name, and under the empty name for all.
actors::outcome_tracker& lookup_outcomes() {
  static actors::outcome_tracker tracker;
  return tracker;
}

// It says nothing of local names, unless it keeps the DNS token from being resolved.
bool is_remote_fault(const messages::failure& why) {
  return (why.code == messages::errc::no_path || why.code == messages::errc::no_server) &&
         why.reason != messages::error_reason::acl_unavailable;
}

}  // namespace

void dns_health::on_rows(const asked_name& asked, bool is_empty, time_point now) {
  refused_token_.reset();
  if (!asked.name.empty())
    found_nothing_at_ = is_empty ? std::optional(now) : std::nullopt;
  if (!lookup_outcomes().has_failures())
    return;
  lookup_outcomes().on_success({}, now);
  lookup_outcomes().on_success(asked.name, now);
  if (!is_empty)
    lookup_outcomes().on_success(hidden_results, now);
}

void dns_health::on_hidden(time_point now) {
  lookup_outcomes().on_failure(
      hidden_results,
      {.kind = actors::condition_kinds::dns,
       .subject = "permissions",
       .title = "DNS on {node} finds no service",
       .cause = "Its token may not read the services that are looked up, or their nodes",
       .remedy = "dns_token"},
      now);
}

void dns_health::on_failure(const asked_name& asked, const messages::failure& why,
                            const dns_settings& settings, time_point now) {
  if (messages::effective_reason(why) == messages::error_reason::token_not_found)
    refused_token_ = settings.token();
  if (actors::is_conclusive(why))
    return;
  actors::condition failing{.kind = actors::condition_kinds::dns,
                            .title = "All DNS lookups on {node} fail",
                            .cause = messages::text_of(why),
                            .is_critical = true,
                            .caused_by = actors::server_outages()};
  if (!is_remote_fault(why))
    lookup_outcomes().on_failure({}, failing, now);
  if (asked.name.empty())
    return;
  failing.title = "Some DNS lookups on {node} keep failing";
  failing.is_critical = false;
  lookup_outcomes().on_failure(asked.name, std::move(failing), now);
}

void dns_health::review_token(const actors::access_rules& access, const dns_settings& settings,
                              time_point now) {
  // An agent whose DNS nobody uses needs no token.
  if (found_nothing_at_ && now - *found_nothing_at_ > std::chrono::hours{1})
    found_nothing_at_.reset();
  if (!access || (!refused_token_ && !found_nothing_at_))
    return token_conditions_.reset();
  messages::RequestContext context;
  context.set_token(settings.token());
  const auto who = access->find(context);
  const auto reads_any = [&](actors::resource of) {
    return (*who)->may.allow_any(of, actors::access::read);
  };
  std::vector<actors::condition> found;
  if (!who && refused_token_ == context.token())
    found.push_back({.kind = actors::condition_kinds::dns,
                     .subject = "token",
                     .title = "All DNS lookups on {node} fail",
                     .cause = "Its token has been deleted, has expired, or never existed",
                     .is_critical = true,
                     .remedy = "dns_token"});
  else if (who && !(reads_any(actors::resource::service) && reads_any(actors::resource::node)))
    found.push_back({.kind = actors::condition_kinds::dns,
                     .subject = "permissions",
                     .title = "DNS on {node} finds no service",
                     .cause = context.token().empty() ? "It has no token"
                                                      : "Its token lacks service:read or node:read",
                     .remedy = "dns_token"});
  token_conditions_ = actors::process_conditions().hold(std::move(found));
}

}  // namespace troupe::gateway::dns
