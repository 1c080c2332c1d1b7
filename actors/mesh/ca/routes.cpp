// Registers the requests of the CA and of node enrollment, and defines what the router does with
// them.
#include <memory>
#include <utility>

#include "actors/mesh/ca/authority_configuration.hpp"
#include "actors/mesh/ca/authority_queries.hpp"
#include "actors/mesh/ca/enrollment_flow.hpp"
#include "actors/mesh/ca/enrollment_queries.hpp"
#include "actors/mesh/ca/leaf_core.hpp"
#include "actors/mesh/ca/requests.hpp"
#include "actors/rpc/request_types.hpp"
#include "messages/ca/ingress_names.hpp"
#include "messages/ca/leaf.hpp"
#include "messages/failure_text.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::actors {

namespace {

template <class Response>
early_response<Response> no_authority(const router::settling& here) {
  if (here.connect_enabled)
    return std::nullopt;
  return m::failure{m::errc::failed, "Connect must be enabled in order to use this endpoint"};
}

// This CA may sign nodes too, so a gateway must not get a name of theirs.
m::result<void> refuse_node_names(const m::CaSign& request, const router::settling& here) {
  const auto names = m::certificates::ingress_names_of(request.request());
  if (names.empty())
    return {};
  std::vector<std::string> domains{"consul"};
  if (here.enrollment)
    domains.push_back(here.enrollment().domain());
  auto datacenters = here.datacenters ? here.datacenters() : std::vector<std::string>();
  datacenters.push_back(here.datacenter);
  for (const auto& name : names) {
    if (m::certificates::is_node_name(name, domains, datacenters))
      return m::failure{m::errc::bad_request,
                        "the name " + m::go_quote(name) + " is reserved for agent identities"};
  }
  return {};
}

// auto_encrypt issues a certificate to a caller with node:write on the name.
void authorize_enrollment(m::EnrollRequest& request, const node_context& given) {
  auto& terms = *request.mutable_terms();
  if (!given.access || !terms.anybody() || request.server() || !request.intro_token().empty())
    return;
  const auto& presented = request.context().other_node().certificate();
  if (presented.verified() && presented.node() == request.node())
    return;  // a renewal
  m::RequestContext context;
  context.set_agent_token(presented_token(request.context()));
  auto& agent = *context.mutable_other_node();
  agent.set_name(request.node());
  agent.set_datacenter(given.datacenter);
  const auto who = given.access->find(context);
  const auto allowed = who ? authorize(**who, resource::node, request.node(), access::write)
                           : m::result<void>(who.error());
  if (allowed)
    terms.set_acl_verified(is_named(**who) &&
                           (*who)->may.may(resource::node, request.node(), access::write));
  else
    terms.set_acl_denial(m::text_of(allowed.error()));
}

}  // namespace

early_response<m::CaRoots> rule<m::CaRootsQuery>::settle(m::CaRootsQuery& /*request*/,
                                                         const router::settling& here) {
  return no_authority<answer>(here);
}

early_response<m::CaConfigurations> rule<m::CaConfigurationQuery>::settle(
    m::CaConfigurationQuery& /*request*/, const router::settling& here) {
  return no_authority<answer>(here);
}

early_response<m::CaConfigured> rule<m::CaConfigure>::settle(m::CaConfigure& request,
                                                             const router::settling& here) {
  request.set_now_ns(here.unix_now_ns ? here.unix_now_ns() : 0);
  return no_authority<answer>(here);
}

early_response<m::CaSigned> rule<m::CaSign>::settle(m::CaSign& request,
                                                    const router::settling& here) {
  if (auto valid = leaves::check_service_name(request.service()); !valid)
    return valid.error();
  if (auto valid = refuse_node_names(request, here); !valid)
    return valid.error();
  request.set_now_ns(here.unix_now_ns ? here.unix_now_ns() : 0);
  request.set_datacenter(here.datacenter);
  return no_authority<answer>(here);
}

early_response<m::CaSignedAuthority> rule<m::CaSignAuthority>::settle(
    m::CaSignAuthority& request, const router::settling& here) {
  request.set_now_ns(here.unix_now_ns ? here.unix_now_ns() : 0);
  return no_authority<answer>(here);
}

early_response<m::Enrolled> rule<m::EnrollRequest>::settle(m::EnrollRequest& request,
                                                           const router::settling& here) {
  if (!here.enrollment)
    return m::failure{m::errc::forbidden, "this agent does not issue certificates"};
  request.set_now_ns(here.unix_now_ns ? here.unix_now_ns() : 0);
  *request.mutable_terms() = here.enrollment();
  return no_authority<answer>(here);
}

early_response<m::JoinToken> rule<m::JoinTokenRequest>::settle(m::JoinTokenRequest& request,
                                                               const router::settling& here) {
  if (!here.enrollment)
    return m::failure{m::errc::failed,
                      "cannot enroll nodes with a join token: this server's certificate was not "
                      "issued by the datacenter's CA (see `troupe secure`)"};
  request.set_now_ns(here.unix_now_ns ? here.unix_now_ns() : 0);
  *request.mutable_terms() = here.enrollment();
  return no_authority<answer>(here);
}

bool rule<m::CaConfigure>::route(m::CaConfigure& request, router::router_state& router) {
  const auto& given = router.needs();
  request.set_datacenter(router.own_node().datacenter);
  const auto& datacenters = given.others.expected_datacenters;
  request.set_is_federated(datacenters && datacenters().size() > 1);
  auto promise = router.make_response_promise<m::CaConfigured>();
  router::configure_authority(router, given.state_reader, std::move(request), promise);
  return true;
}

bool rule<m::EnrollRequest>::route(m::EnrollRequest& request, router::router_state& router) {
  const auto& given = router.needs();
  authorize_enrollment(request, router.own_node());
  auto promise = router.make_response_promise<m::Enrolled>();
  request.clear_heard();  // only what this server hears itself counts
  std::make_shared<router::enrollment>(router, router.keep_alive(), std::move(request), promise)
      ->start(given.state_reader, given.ask_outside);
  return true;
}

template void add_request_types<ca_requests>(request_types& all);

}  // namespace troupe::actors
