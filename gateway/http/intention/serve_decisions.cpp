#include "gateway/http/intention/serve_decisions.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "actors/mesh/ca/requests.hpp"
#include "actors/runtime/errors.hpp"
#include "gateway/http/audit/record.hpp"
#include "gateway/http/gateway.hpp"
#include "gateway/http/intention/authorization.hpp"
#include "gateway/http/intention/intention.hpp"
#include "messages/ca/connect.pb.h"
#include "messages/error_reason.hpp"
#include "messages/json/json_writer.hpp"
#include "messages/peering/peer_trust.pb.h"
#include "messages/text/ascii.hpp"

namespace troupe::gateway {

namespace {

m::IntentionDefault default_intention(const gateway& self) {
  const auto& policy = self.options().default_intention_policy;
  const auto& acls = self.own_node().access;
  m::IntentionDefault found;
  found.set_allowed(policy.empty() ? self.default_allow() : policy == "allow");
  if (!policy.empty())
    found.set_setting("default_intention_policy");
  else if (acls && acls->enabled())
    found.set_setting("acl.default_policy");
  return found;
}

// On its first start, a client agent has yet to learn whether its servers deny by default.
bool is_default_unknown(const gateway& self) {
  const auto& acls = self.own_node().access;
  return self.options().default_intention_policy.empty() && acls && !acls->enabled() &&
         acls->needs_resolution({});
}

api_response unknown_default_response() {
  return render_failure(
      {m::errc::no_leader, "No known Consul servers have sent their default ACL policy yet"});
}

// One authorize request on its way through the request cache: first the trust domain, for another
// one the peers that the service is exported to, then the intentions. An error ends it; the default
// policy never stands in for unknown intentions.
class authorize_flow : public std::enable_shared_from_this<authorize_flow> {
 public:
  authorize_flow(gateway& self, exchange& what, std::string service, client_identity client)
      : self_(self),
        caller_(caller_of(what.request)),
        service_(std::move(service)),
        client_(std::move(client)),
        ticket_(self.wait(what, 2 * self.options().rpc_hold_timeout + answer_margin)) {}

  void read_roots() {
    self_.request(source(), caf::infinite, m::CaRootsQuery())
        .then([flow = shared_from_this()](const m::CaRoots& roots) { flow->on_roots(roots); },
              [flow = shared_from_this()](const caf::error& why) {
                flow->respond(render_failure(actors::from_caf(why)));
              });
  }

 private:
  const caf::actor& source() const {
    return self_.actor_for(has_cache(self_) ? target::cache : target::router);
  }

  void on_roots(const m::CaRoots& roots) {
    trust_domain_ = roots.trust_domain();
    if (trust_domain_.empty())
      return respond(text_response(500, "CA has not finished initializing"));
    if (is_clients_domain(trust_domain_))
      return read_intentions();
    m::PeerTrustQuery query;
    *query.mutable_context() = caller_;
    query.set_exported_service(service_);
    self_.request(source(), caf::infinite, std::move(query))
        .then([flow = shared_from_this()](const m::PeerTrustBundles& all) { flow->on_peers(all); },
              [flow = shared_from_this()](const caf::error& why) {
                flow->on_match_failure(actors::from_caf(why));
              });
  }

  bool is_clients_domain(const std::string& domain) const {
    return m::folded(domain) == m::folded(client_.trust_domain);
  }

  void on_peers(const m::PeerTrustBundles& all) {
    for (const auto& bundle : all.bundles()) {
      if (is_clients_domain(bundle.trust_domain()) &&
          (!bundle.datacenter_only() || bundle.datacenter() == client_.datacenter)) {
        trust_domain_ = bundle.trust_domain();
        peer_ = bundle.peer();
      }
    }
    read_intentions();
  }

  void read_intentions() {
    m::IntentionMatchQuery query;
    *query.mutable_context() = caller_;
    query.add_names(service_);
    self_.request(source(), caf::infinite, std::move(query))
        .then([flow =
                   shared_from_this()](const m::IntentionMatches& found) { flow->on_match(found); },
              [flow = shared_from_this()](const caf::error& why) {
                flow->on_match_failure(actors::from_caf(why));
              });
  }

  void on_match(const m::IntentionMatches& found) {
    if (found.matches_size() != 1)
      return respond(text_response(500, "Internal error loading matches"));
    decide(found.matches(0), found.meta());
  }

  // No intention or peering can be written while a server that does not know the query is in the
  // cluster.
  void on_match_failure(const m::failure& why) {
    if (why.code == m::errc::unknown_request && why.reason == m::error_reason::none)
      decide({}, {});
    else
      respond(render_failure(why));
  }

  void decide(const m::IntentionList& matching, const m::QueryMeta& meta) {
    auto* what = self_.take(ticket_);
    if (what == nullptr)
      return;
    if (is_default_unknown(self_))
      return self_.respond(*what, unknown_default_response());
    const auto decided = authorize_client(client_, trust_domain_, matching,
                                          default_intention(self_).allowed(), peer_);
    api_response response;
    response.content_type = json_type;
    m::json_writer out(response.body, what->request.pretty);
    out.begin_object().key("Authorized").boolean(decided.is_authorized);
    out.key("Reason").text(decided.reason).end_object();
    add_cache_headers(response, meta);
    self_.respond(*what, std::move(response));
  }

  void respond(api_response response) {
    if (auto* what = self_.take(ticket_))
      self_.respond(*what, std::move(response));
  }

  gateway& self_;
  m::RequestContext caller_;
  std::string service_;
  client_identity client_;
  std::uint64_t ticket_;
  std::string trust_domain_;  // that the client must be in
  std::string peer_;          // whose it is; empty: this cluster's
};

}  // namespace

void serve_authorize(gateway& self, exchange& what) {
  m::ConnectAuthorization asked;
  if (auto read = decode_body(what.request, asked, {.ignore_unknown = true}); !read)
    return self.respond(what, render_failure(read.error()));
  if (asked.target().empty())
    return self.respond(what, text_response(400, "Target service must be specified"));
  const auto client = parse_client_identity(asked.client_cert_uri());
  if (!client)
    return self.respond(what, render_failure(client.error()));
  if (what.audit)
    what.audit->note_request(asked);
  self.when_allowed(
      what, actors::resource::service, asked.target(), actors::access::write,
      [&self, service = asked.target(), identity = *client](exchange& allowed) {
        std::make_shared<authorize_flow>(self, allowed, service, identity)->read_roots();
      });
}

void serve_intention_check(gateway& self, exchange& what) {
  auto query = intention_check::parse(what.request);
  if (!query)
    return self.respond(what, render_failure(query.error()));
  const auto caller = caller_of(what.request);
  const auto limit = note_patience(*query, what, self.options());
  const auto ticket = wait_for_answer(self, what, target::router, *query, limit);
  if (ticket == 0)
    return;
  // A client agent learns the default policy with the first token that it resolves.
  self.when_known(caller, [&self, ticket, request = *std::move(query)]() mutable {
    if (is_default_unknown(self)) {
      if (auto* waiting = self.take(ticket))
        self.respond(*waiting, unknown_default_response());
      return;
    }
    *request.mutable_by_default() = default_intention(self);
    ask(self, ticket, target::router, request, renderer_of<intention_check>);
  });
}

}  // namespace troupe::gateway
