#include "gateway/grpc/services/services_actor.hpp"

#include <chrono>

#include <caf/send.hpp>

#include "actors/acl/requests.hpp"
#include "actors/cluster_view/seen_state.hpp"
#include "actors/runtime/outside.hpp"
#include "messages/acl/built_in.hpp"

namespace troupe::gateway::grpc {

namespace {

// A revoked token's watch ends within this time, and gets no message meanwhile.
constexpr std::chrono::seconds watch_check_interval{1};

watch_feed::token_check named_token_check(const services_actor& self) {
  return [&self](const std::string& token) {
    return self.check_token(token, services_actor::token_rule::must_be_named);
  };
}

}  // namespace

services_actor::services_actor(caf::actor_config& config, const actors::node_context& node,
                               services_settings settings)
    : io_actor(config, node),
      roots(named_token_check(*this)),
      lan_servers(named_token_check(*this)),
      wan_servers(named_token_check(*this)),
      settings_(std::move(settings)) {
  if (node_.access)
    access_changes_ = node_.access->subscribe([this] { has_access_changed_ = true; });
}

caf::behavior services_actor::make_behavior() {
  // It gets only responses, but an actor without a handler would exit.
  return {[](const caf::unit_t&) {}};
}

void services_actor::on_exit() {
  access_changes_.reset();
  settings_.dns.reset();
  if (settings_.dns_actor)
    caf::anon_send_exit(std::exchange(settings_.dns_actor, nullptr),
                        caf::exit_reason::user_shutdown);
}

void services_actor::authenticate(const call_ptr& rpc, token_rule rule,
                                  std::function<void()> then) {
  messages::AclRightsQuery query;
  *query.mutable_context() = context_with(rpc->token);
  // For a token that it does not know, a server first catches up with the leader: a login may
  // have created it a moment ago.
  if (actors::identify(node_.access, query.context()))
    query.mutable_options()->set_consistency(messages::STALE);
  ask(std::move(query), [this, rpc, rule, then = std::move(then)](
                            const messages::result<messages::AclRights>& rights) {
    if (!rights && rights.error().code != messages::errc::forbidden)
      return rpc->finish(status_of(rights.error()));
    if (auto refusal = check_token(rpc->token, rule))
      return rpc->finish(*std::move(refusal));
    if (rpc->open != nullptr)
      then();
  });
}

std::optional<status> services_actor::check_token(const std::string& token, token_rule rule) const {
  if (!settings_.acl_enabled)
    return std::nullopt;
  if (const auto known = actors::identify(node_.access, context_with(token)); !known)
    return status{status_code::unauthenticated, known.error().detail};
  const bool is_anonymous = token.empty() || token == messages::acl::anonymous_secret;
  if (rule == token_rule::must_be_named && is_anonymous && settings_.acl_enforced)
    return status{status_code::unauthenticated,
                  "An ACL token must be provided (via the `x-consul-token` metadata field) to call "
                  "this endpoint"};
  return std::nullopt;
}

void services_actor::watch(watch_feed& feed, const call_ptr& rpc) {
  std::int64_t expires_ns = 0;
  if (node_.access) {
    if (const auto who = node_.access->find(context_with(rpc->token)))
      expires_ns = (*who)->expires_at_ns;
  }
  feed.add(rpc, expires_ns);
  tick_later();
}

void services_actor::tick_later() {
  tick_.fire_at_tick(watch_check_interval);
}

// A dataplane changes servers when this watch fails. That interrupts its DNS proxy, and no server
// may have a leader, so the interval doubles.
void services_actor::shed_if_outdated() {
  const auto age = node_.seen->age();
  if (age < shed_at_age_)
    shed_at_age_ = {};  // that outage has ended
  if (age < outdated_server_grace || age < 2 * shed_at_age_)
    return;
  shed_at_age_ = age;
  lan_servers.end_watches(outdated_server_status());
  wan_servers.end_watches(outdated_server_status());
}

void services_actor::check_watches() {
  shed_if_outdated();
  const bool has_changed = has_access_changed_.exchange(false);
  const auto now = actors::unix_now_ns();
  for (auto* feed : {&roots, &lan_servers, &wan_servers}) {
    if (feed->sweep(has_changed, now, [this](const std::string& token) { resolve_again(token); }))
      tick_later();
  }
}

// A secondary datacenter learns that a token is gone only by asking the primary.
void services_actor::resolve_again(const std::string& token) {
  if (!node_.access || !node_.access->needs_resolution(token) || !resolving_.insert(token).second)
    return;
  messages::AclRightsQuery query;
  *query.mutable_context() = context_with(token);
  query.mutable_context()->set_rate_exempt(true);
  ask(std::move(query), [this, token](const messages::result<messages::AclRights>& /*rights*/) {
    resolving_.erase(token);
    has_access_changed_ = true;
  });
}

messages::RequestContext context_with(const std::string& token) {
  messages::RequestContext context;
  if (!token.empty())
    context.set_token(token);
  return context;
}

std::optional<status> check_tenancy(const std::string& partition, const std::string& name_space) {
  const auto is_default = [](const std::string& name) { return name.empty() || name == "default"; };
  if (is_default(partition) && is_default(name_space))
    return std::nullopt;
  return status{status_code::invalid_argument,
                "only the partition and the namespace \"default\" exist"};
}

caf::actor start(const actors::node_context& node, services_settings settings,
                 method_table& methods) {
  const bool has_dns = settings.dns != nullptr;
  auto handle = node.own(node.system->spawn<services_actor>(node, std::move(settings)));
  auto& self = *static_cast<services_actor*>(caf::actor_cast<caf::abstract_actor*>(handle));
  for (const auto add :
       {add_acl_service, add_ca_service, add_dataplane_service, add_discovery_service})
    add(self, methods);
  if (has_dns)
    add_dns_service(self, methods);
  return handle;
}

}  // namespace troupe::gateway::grpc
