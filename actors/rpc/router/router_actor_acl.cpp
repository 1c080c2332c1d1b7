// Part of router_state: the requests whose route or response depends on ACLs.
#include <algorithm>
#include <optional>
#include <utility>

#include <caf/result.hpp>

#include "actors/rpc/router/router_actor.hpp"
#include "actors/runtime/errors.hpp"
#include "messages/failure_text.hpp"
#include "storage/acl/node_trust.hpp"
#include "storage/acl/read_acl.hpp"
#include "storage/prepared_query/read_query.hpp"

namespace troupe::actors::router {

namespace {

// Returns nothing if the state cannot be read.
template <class Read>
auto read_state(const access_control& acl, Read read) {
  const auto txn = storage::read_transaction::open(*acl.state());
  return txn ? read(*txn) : std::nullopt;
}

void retain_tokens(m::AclTokens& list, bool local) {
  auto& tokens = *list.mutable_tokens();
  tokens.erase(std::remove_if(tokens.begin(), tokens.end(),
                              [&](const m::AclToken& token) { return token.local() != local; }),
               tokens.end());
}

}  // namespace

caf::result<m::CommandResult> router_state::apply_filtered(m::Propose& transaction) {
  const auto who = needs_.access->find(transaction.context());
  if (!who)
    return to_caf(who.error());
  auto response = make_response_promise<m::CommandResult>();
  request(needs_.session_keeper, caf::infinite, std::move(transaction))
      .then(
          [response, by = *who](m::CommandResult& outcome) mutable {
            filter_txn_results(*by, *outcome.mutable_txn());
            response.deliver(std::move(outcome));
          },
          [response](const caf::error& why) mutable { response.deliver(why); });
  return response;
}

// -- tokens that only the primary knows -------------------------------------------------

std::string router_state::unresolved_token(const std::string& secret) const {
  return needs_.access->needs_resolution(secret) ? secret : std::string();
}

std::string router_state::unresolved_token(const m::PreparedQueryExecute& request) const {
  if (auto own = unresolved_token(presented_token(request.context())); !own.empty())
    return own;
  if (request.has_definition())
    return unresolved_token(request.definition().token());
  const auto query = read_state(*needs_.access, [&](const auto& txn) {
    auto found = storage::find_query_by_id(txn, request.id_or_name());
    if (!found)
      found = storage::find_query_by_name(txn, request.id_or_name());
    return found ? found : storage::find_query_template(txn, request.id_or_name());
  });
  return query ? unresolved_token(query->token()) : std::string();
}

void router_state::resolve_first(const std::string& secret, caf::message content) {
  resolve_token(*this, needs_.resolution, needs_.primary_datacenter, secret,
                [this, response = make_response_promise(),
                 content = std::move(content)](bool resolved) mutable {
                  if (resolved)
                    handle_again(response, std::move(content));
                  else  // it may be a local token that this server has not applied yet
                    look_again(response, std::move(content));
                });
}

bool router_state::is_local_secret(const std::string& secret) const {
  const auto token = read_state(*needs_.access, [&](const auto& txn) {
    return storage::find_acl_token_by_secret(txn, secret);
  });
  return token && token->local();
}

caf::result<m::AclTokens> router_state::hand_on(m::AclTokenGet& request) {
  const auto& secret = request.context().token();
  if (!needs_.resolution.tokens || request.context().this_node() || is_local_secret(secret))
    return delegate(needs_.catalog, std::move(request));
  auto response = make_response_promise<m::AclTokens>();
  const auto fail = [response](const caf::error& why) mutable { response.deliver(why); };
  const auto on_primary = [response](m::AclTokens& found) mutable {
    retain_tokens(found, false);
    response.deliver(std::move(found));
  };
  request.mutable_context()->clear_question();
  request.mutable_context()->clear_takes_encoded();
  this->request(needs_.catalog, caf::infinite, request)
      .then(
          [=, this](m::AclTokens& found) mutable {
            if (found.tokens().empty() && !request.accessor_id().empty())
              return ask_primary(std::move(request), found.meta(), on_primary, fail);
            const auto resolved = needs_.resolution.tokens->find(request.context().token());
            if (found.tokens().empty() && resolved)
              found.MergeFrom(*resolved);
            response.deliver(std::move(found));
          },
          fail);
  return response;
}

// Without token replication the list consists of the primary's global tokens and the local ones.
caf::result<m::AclTokens> router_state::hand_on(m::AclTokensQuery& request) {
  if (!needs_.resolution.tokens || request.context().this_node() || replicates_tokens() ||
      is_local_secret(request.context().token()))
    return delegate(needs_.catalog, std::move(request));
  auto response = make_response_promise<m::AclTokens>();
  const auto fail = [response](const caf::error& why) mutable { response.deliver(why); };
  request.mutable_context()->clear_question();
  request.mutable_context()->clear_takes_encoded();
  this->request(needs_.catalog, caf::infinite, request)
      .then(
          [=, this](m::AclTokens& local) mutable {
            retain_tokens(local, true);
            ask_primary(
                std::move(request), local.meta(),
                [response, local](m::AclTokens& all) mutable {
                  retain_tokens(all, false);
                  all.mutable_tokens()->MergeFrom(local.tokens());
                  response.deliver(std::move(all));
                },
                fail);
          },
          fail);
  return response;
}

// The two datacenters' indexes are unrelated: the request has blocked locally, and keeps that
// index.
template <class Request, class Then, class Otherwise>
void router_state::ask_primary(Request query, const m::QueryMeta& local, Then then,
                               Otherwise otherwise) {
  query.mutable_context()->set_datacenter(needs_.primary_datacenter);
  query.mutable_context()->clear_ticket();
  query.mutable_options()->clear_min_index();
  request(caf::actor_cast<router_actor>(this), caf::infinite, std::move(query))
      .then(
          [local, then](m::AclTokens& found) mutable {
            *found.mutable_meta() = local;
            then(found);
          },
          std::move(otherwise));
}

bool router_state::replicates_tokens() const {
  const auto settings = read_state(*needs_.access, storage::find_node_trust);
  return needs_.token_replication.value_or(settings && settings->upgraded());
}

// -- nodes ------------------------------------------------------------------------------

caf::result<m::AclNodeTrust> router_state::hand_on(m::AclNodeTrustQuery& request) {
  request.set_configured(needs_.allow_tokenless_agents);
  return delegate(needs_.catalog, std::move(request));
}

// auto_encrypt issues a certificate to a caller with node:write on the name.
void router_state::authorize_enrollment(m::EnrollRequest& request) const {
  auto& terms = *request.mutable_terms();
  if (!needs_.access || !terms.anybody() || request.server() || !request.intro_token().empty())
    return;
  const auto& presented = request.context().other_node().certificate();
  if (presented.verified() && presented.node() == request.node())
    return;  // a renewal
  m::RequestContext context;
  context.set_agent_token(presented_token(request.context()));
  auto& agent = *context.mutable_other_node();
  agent.set_name(request.node());
  agent.set_datacenter(needs_.datacenter);
  const auto who = needs_.access->find(context);
  const auto allowed = who ? authorize(**who, resource::node, request.node(), access::write)
                           : m::result<void>(who.error());
  if (allowed)
    terms.set_acl_verified(is_named(**who) &&
                           (*who)->may.may(resource::node, request.node(), access::write));
  else
    terms.set_acl_denial(m::text_of(allowed.error()));
}

}  // namespace troupe::actors::router
