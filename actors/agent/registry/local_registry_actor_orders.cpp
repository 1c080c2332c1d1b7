// What this agent has others do, and what it is told by them: see orders.hpp.
#include <algorithm>
#include <utility>

#include "actors/agent/registry/local_registry_actor_state.hpp"
#include "actors/catalog/requests.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/catalog/check_ids.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::actors {

namespace {

using m::errc;
using m::failure;

m::RequestContext in_the_name_of(const m::RequestContext& asked) {
  m::RequestContext context;
  context.set_datacenter(asked.datacenter());
  if (asked.caller_case() == m::RequestContext::kToken)
    context.set_token(asked.token());
  return context;
}

failure no_agent(const std::string& node) {
  return {errc::not_found, "No agent found for node " + m::go_quote(node)};
}

// A service's token need not be able to read the node: then the server decides on the order alone.
std::string node_with_agent(const m::HealthChecks& checks, const std::string& named) {
  if (checks.checks().empty() && checks.meta().filtered())
    return named;
  const auto found =
      std::ranges::find(checks.checks(), m::serf_health_id,
                        [](const m::HealthCheck& check) { return check.check_id(); });
  return found == checks.checks().end() ? std::string() : found->node();
}

}  // namespace

bool local_registry_state::is_elsewhere(const m::RequestContext& asked,
                                        const std::string& node) const {
  const auto& datacenter = asked.datacenter();
  return !node.empty() && (m::folded(node) != m::folded(settings_.node.node()) ||
                           (!datacenter.empty() && datacenter != settings_.node.datacenter()));
}

caf::result<m::Done> local_registry_state::give_order(const m::RequestContext& asked,
                                                      const std::string& node, agent_order given) {
  m::NodeChecksQuery query;
  *query.mutable_context() = in_the_name_of(asked);
  query.set_node(node);
  auto promise = self_->make_response_promise<m::Done>();
  const auto failed = [promise](const caf::error& why) mutable { promise.deliver(why); };
  self_->request(node_.waiting_router, node_.timeout_after_hold(catalog_margin), std::move(query))
      .then(
          [this, promise, failed, given = std::move(given), node,
           context = in_the_name_of(asked)](const m::HealthChecks& checks) mutable {
            const auto found = node_with_agent(checks, node);
            if (found.empty()) {
              promise.deliver(to_caf(no_agent(node)));
              return;
            }
            m::Propose proposal;
            *proposal.mutable_context() = context;
            auto& wanted = *proposal.mutable_command()->mutable_register_();
            wanted.set_node(found);
            wanted.set_skip_node_update(true);
            *wanted.add_checks() = check_of(given, found);
            self_
                ->request(node_.waiting_router, node_.timeout_after_hold(catalog_margin),
                          std::move(proposal))
                .then(
                    [promise](const m::CommandResult& outcome) mutable {
                      if (outcome.error().empty())
                        promise.deliver(m::Done{});
                      else
                        promise.deliver(to_caf({errc::not_found, outcome.error()}));
                    },
                    failed);
          },
          failed);
  return promise;
}

void local_registry_state::carry_out_orders(const m::HealthChecks& catalog) {
  for (const auto& given : orders_.take_new(catalog)) {
    const auto* service =
        given.service_id.empty() ? nullptr : state_->find_service(given.service_id);
    // Of a service that is gone the next comparison takes it away.
    if (!given.service_id.empty() && service == nullptr)
      continue;
    // The servers authorized the order for the catalog's row, which another service may have taken.
    if (service != nullptr && given.service_name != service->service()) {
      log::warn(
          "agent: ignoring a remote request that was authorized for another service: service={} "
          "authorized={}",
          given.service_id, given.service_name);
      continue;
    }
    if (given.what == agent_order::deed::remove_service) {
      log::info("agent: Deregistered service at the request of another node: service={}",
                given.service_id);
      drop_service(given.service_id);
      continue;
    }
    const auto credential = state_->credential_of(given.service_id);
    const bool enable = given.what == agent_order::deed::begin_maintenance;
    if (auto kept = set_maintenance(service, enable, given.reason, credential); !kept)
      log::warn(
          "agent: failed to apply a maintenance request from another node: service={} error={}",
          given.service_id, kept.error().detail);
  }
}

}  // namespace troupe::actors
