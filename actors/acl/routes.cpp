// Registers the requests of ACLs, and defines what the router does with them.
#include <algorithm>
#include <memory>
#include <utility>

#include "actors/acl/acl_queries.hpp"
#include "actors/acl/all_refusals.hpp"
#include "actors/acl/commands.hpp"
#include "actors/acl/login_flow.hpp"
#include "actors/acl/requests.hpp"
#include "actors/rpc/request_types.hpp"
#include "actors/rpc/stored_rows.hpp"
#include "actors/runtime/errors.hpp"
#include "messages/acl/built_in.hpp"
#include "storage/acl/node_trust.hpp"

namespace troupe::actors {

namespace {

void retain_tokens(m::AclTokens& list, bool local) {
  auto& tokens = *list.mutable_tokens();
  tokens.erase(std::remove_if(tokens.begin(), tokens.end(),
                              [&](const m::AclToken& token) { return token.local() != local; }),
               tokens.end());
}

// The two datacenters' indexes are unrelated: the request has blocked locally, and keeps that
// index.
template <class Request, class Then, class Otherwise>
void ask_primary(router::router_state& router, Request query, const m::QueryMeta& local, Then then,
                 Otherwise otherwise) {
  query.mutable_context()->set_datacenter(router.needs().primary_datacenter);
  query.mutable_context()->clear_ticket();
  query.mutable_options()->clear_min_index();
  router.request(caf::actor_cast<router_actor>(&router), caf::infinite, std::move(query))
      .then(
          [local, then](m::AclTokens& found) mutable {
            *found.mutable_meta() = local;
            then(found);
          },
          std::move(otherwise));
}

m::result<bool> lists_tokens_locally(const router::router_state& router,
                                     const std::string& secret) {
  const auto& access = *router.own_node().access;
  const auto replicates = read_state(access, [&](const auto& txn) {
    const auto settings = storage::find_node_trust(txn);
    return router.needs().token_replication.value_or(settings && settings->upgraded());
  });
  return !replicates || *replicates ? replicates : is_local_secret(access, secret);
}

}  // namespace

m::result<void> rule<m::AclTokenGet>::permit(const m::AclTokenGet& request, const asking& who) {
  if (is_public(request) ||
      (request.accessor_id() == m::acl::shared_dns_accessor && !who.by.reads_node.empty()))
    return {};
  return authorize(who.by, resource::acl, {}, access::read);
}

agent_scope rule<m::AclTokenGet>::scope(const m::AclTokenGet& request,
                                        const m::OtherNode& /*agent*/) {
  return request.accessor_id() == m::acl::shared_dns_accessor ? agent_scope::own_node
                                                              : agent_scope::tokenless;
}

bool rule<m::AclTokenGet>::route(m::AclTokenGet& request, router::router_state& router) {
  const auto& given = router.needs();
  const auto& secret = request.context().token();
  if (!given.resolution.tokens || request.context().this_node() ||
      (request.context().has_other_node() && request.accessor_id() == m::acl::shared_dns_accessor))
    return false;
  const auto is_local = is_local_secret(*router.own_node().access, secret);
  if (is_local && *is_local)
    return false;
  auto response = router.make_response_promise<m::AclTokens>();
  if (!is_local) {
    response.deliver(to_caf(is_local.error()));
    return true;
  }
  const auto fail = [response](const caf::error& why) mutable { response.deliver(why); };
  const auto on_primary = [response](m::AclTokens& found) mutable {
    retain_tokens(found, false);
    response.deliver(std::move(found));
  };
  request.mutable_context()->clear_question();
  request.mutable_context()->clear_takes_encoded();
  router.request(given.state_reader, caf::infinite, request)
      .then(
          [=, &router](m::AclTokens& found) mutable {
            if (found.tokens().empty() && !request.accessor_id().empty())
              return ask_primary(router, std::move(request), found.meta(), on_primary, fail);
            const auto resolved = router.needs().resolution.tokens->find(request.context().token());
            if (found.tokens().empty() && resolved)
              found.MergeFrom(*resolved);
            response.deliver(std::move(found));
          },
          fail);
  return true;
}

// Without token replication the list consists of the primary's global tokens and the local ones.
bool rule<m::AclTokensQuery>::route(m::AclTokensQuery& request, router::router_state& router) {
  const auto& given = router.needs();
  if (!given.resolution.tokens || request.context().this_node())
    return false;
  const auto is_local = lists_tokens_locally(router, request.context().token());
  if (is_local && *is_local)
    return false;
  auto response = router.make_response_promise<m::AclTokens>();
  if (!is_local) {
    response.deliver(to_caf(is_local.error()));
    return true;
  }
  const auto fail = [response](const caf::error& why) mutable { response.deliver(why); };
  request.mutable_context()->clear_question();
  request.mutable_context()->clear_takes_encoded();
  router.request(given.state_reader, caf::infinite, request)
      .then(
          [=, &router](m::AclTokens& local) mutable {
            retain_tokens(local, true);
            ask_primary(
                router, std::move(request), local.meta(),
                [response, local](m::AclTokens& all) mutable {
                  retain_tokens(all, false);
                  all.mutable_tokens()->MergeFrom(local.tokens());
                  response.deliver(std::move(all));
                },
                fail);
          },
          fail);
  return true;
}

bool rule<m::AclLogin>::route(m::AclLogin& request, router::router_state& router) {
  const auto& given = router.needs();
  if (router.own_node().unix_now_ns)
    request.set_now_ns(router.own_node().unix_now_ns());
  request.clear_heard();  // only what this server hears itself counts
  auto promise = router.make_response_promise<m::AclLoggedIn>();
  std::make_shared<router::login>(router, router.keep_alive(), std::move(request), promise)
      ->start({.reader = given.state_reader,
               .ask_outside = given.ask_outside,
               .for_this_datacenter = !given.primary_datacenter.empty()});
  return true;
}

bool rule<m::AclRefusalsQuery>::route(m::AclRefusalsQuery& request, router::router_state& router) {
  const auto& given = router.needs();
  auto own = router.own_node().access ? router.own_node().access->refusals() : m::AclRefusals();
  if (request.of_this_server() || !given.others.ids) {
    router.response(std::move(own));
    return true;
  }
  auto promise = router.make_response_promise<m::AclRefusals>();
  request.set_of_this_server(true);
  router::gather_refusals(router, std::move(request), given.others, std::move(own), promise);
  return true;
}

bool rule<m::AclNodeTrustQuery>::route(m::AclNodeTrustQuery& request,
                                       router::router_state& router) {
  const auto& given = router.needs();
  request.set_configured(given.allow_tokenless_agents);
  return false;
}

early_response<m::AclReplication> rule<m::AclReplicationQuery>::settle(
    m::AclReplicationQuery& /*request*/, const router::settling& here) {
  return here.acl_replication ? here.acl_replication() : m::AclReplication();
}

template void add_request_types<acl_requests>(request_types& all);

}  // namespace troupe::actors
