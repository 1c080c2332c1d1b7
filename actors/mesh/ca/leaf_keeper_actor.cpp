#include "actors/mesh/ca/leaf_keeper_actor.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <random>
#include <utility>

#include <caf/actor_clock.hpp>

#include "actors/authorization/access_changes.hpp"
#include "actors/authorization/authorize.hpp"
#include "actors/authorization/own_request.hpp"
#include "actors/mesh/ca/leaf_core.hpp"
#include "actors/mesh/ca/node_csr.hpp"
#include "actors/rpc/follower.hpp"
#include "actors/rpc/query_time.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/cancelled.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/ca/ingress_leaf.pb.h"
#include "messages/ca/leaf.hpp"
#include "messages/error_reason.hpp"
#include "messages/failure_text.hpp"
#include "messages/limits.hpp"

namespace troupe::actors::leaves {

namespace {

constexpr auto sign_margin = std::chrono::seconds{3};
constexpr std::chrono::seconds date_check_interval{5};
// In the core this node stands among its services, by the name that none has.
const std::string this_node;
constexpr std::uint64_t own_question = 0;
constexpr backoff own_backoff{std::chrono::seconds{1}, std::chrono::seconds{48}, 25};

m::OwnCredentials authorities_of(const m::CaRoots& all) {
  m::OwnCredentials credentials;
  for (const auto& root : all.roots())
    credentials.add_authorities(root.root_cert());
  return credentials;
}

// No longer than its lifetime, even if this clock is behind.
nanoseconds valid_for(const m::LeafCertificate& leaf) {
  return nanoseconds{leaf.valid_before() - std::max(unix_now_ns(), leaf.valid_after())};
}

// Only proxy_configs asks for an ingress gateway's certificate.
using full_leaf_keeper =
    leaf_keeper_actor::extend<caf::replies_to<m::IngressLeafQuery>::with<m::LeafCertificate>>;

class leaf_keeper_state : public actor_state<full_leaf_keeper> {
 public:
  static constexpr const char* name = "leaf_keeper";

  using actor_state::actor_state;

  full_leaf_keeper::behavior_type start(leaf_keeper_settings settings) {
    settings_ = std::move(settings);
    jitter_.seed(static_cast<std::minstd_rand::result_type>(node_.random_seed()));
    dates_due_ = now() + date_check_interval;
    if (settings_.own)
      own_due_ = now();
    go_on();
    access_changes_ = on_access_change(*self_, [this] { on_tick(); });
    return {
        // From the gateway.
        [this](const m::LeafQuery& query) { return on_query(query, {}); },
        [this](const m::CancelQuery& cancel) { on_cancel(cancel.ticket()); },
        // From proxy_configs.
        [this](const m::IngressLeafQuery& query) {
          return on_query(query, {query.names().begin(), query.names().end()});
        },
    };
  }

 private:
  using promise = caf::typed_response_promise<m::LeafCertificate>;

  template <class Query>
  caf::result<m::LeafCertificate> on_query(const Query& query, std::vector<std::string> names) {
    if (auto valid = check_service_name(query.service()); !valid)
      return to_caf(valid.error());
    const auto& context = query.context();
    if (auto may =
            authorize(node_.access, context, resource::service, query.service(), access::write);
        !may)
      return to_caf(may.error());
    const auto id = ++last_id_;
    auto answer = self_->make_response_promise<m::LeafCertificate>();
    promises_.emplace(id, answer);
    const auto& options = query.options();
    core_.ask(
        {.id = id,
         .service = query.service(),
         .token = node_.access ? context.token() : std::string(),
         .min_index = options.min_index(),
         .ticket = context.ticket(),
         .deadline = now() + until_expiry(node_.access, context,
                                          with_jitter(query_time(options.wait_ms()), jitter_)),
         .names = std::move(names)},
        now());
    go_on();
    return answer;
  }

  void on_cancel(std::uint64_t ticket) {
    if (const auto id = core_.cancel(ticket))
      deliver(*id, cancelled());
  }

  void on_tick() {
    core_.reauthorize([this](const order& which) { return still_allowed(which); });
    if (dates_due_ <= now()) {
      dates_due_ = now() + date_check_interval;
      if (const auto count = core_.check_dates(node_.unix_now_ns(), now()); count > 0)
        log::warn(
            "connect.ca: replacing certificates that are not valid at this time; check the clocks "
            "of this agent and the servers: count={}",
            count);
    }
    core_.on_time(now());
    go_on();
  }

  messages::result<void> still_allowed(const order& which) const {
    if (which.service == this_node)
      return {};
    m::RequestContext context;
    context.set_token(which.token);
    return authorize(node_.access, context, resource::service, which.service, access::write);
  }

  // What the core wants done.
  void go_on() {
    if (own_due_ <= now())
      ask_for_own(0);
    for (auto& [id, leaf] : core_.take_answers())
      deliver(id, std::move(leaf));
    for (const auto& wanted : core_.take_orders())
      have_signed(wanted);
    auto next = std::min(core_.next_deadline(), own_due_);
    if (!core_.is_empty())
      next = std::min(next, dates_due_);
    if (settings_.keep || !core_.is_empty()) {
      if (roots_.due() <= now())
        ask_for_roots();
      next = std::min(next, roots_.due());
    }
    tick_.fire_by(next);
  }

  // Waits for the next one as long as the node lives.
  void ask_for_own(std::uint64_t after) {
    own_due_ = time_point::max();
    core_.ask({.id = own_question, .service = this_node, .token = {}, .min_index = after}, now());
  }

  void deliver(std::uint64_t id, messages::result<m::LeafCertificate> leaf) {
    if (id == own_question) {
      if (leaf) {
        own_failures_.on_success();
        return ask_for_own(leaf->modify_index());
      }
      own_due_ = now() + own_backoff.delay(own_failures_, "Renewing the TLS certificate",
                                           leaf.error(), jitter_());
      return;
    }
    auto waiting = promises_.extract(id);
    if (!waiting)
      return;
    if (leaf)
      waiting.mapped().deliver(*std::move(leaf));
    else
      waiting.mapped().deliver(to_caf(leaf.error()));
  }

  void have_signed(const order& wanted, const std::string& uri = {}) {
    auto made = wanted.service == this_node
                    ? make_node_csr(*settings_.own, node_.datacenter)
                    : messages::certificates::make_leaf_request({}, wanted.names, uri);
    if (!made)
      return refused(wanted, made.error());
    if (wanted.service == this_node)
      return enroll(*std::move(made));
    m::CaSign sign;
    sign.mutable_context()->set_token(wanted.token);
    sign.set_service(wanted.service);
    sign.set_request(std::move(made->request));
    self_->request(node_.waiting_router, node_.timeout_after_hold(sign_margin), std::move(sign))
        .then(
            [this, wanted, uri, key = std::move(made->key)](m::CaSigned& done) {
              // Consul's servers need the identity in the CSR.
              if (done.refused_with() != 0 && uri.empty() && !done.leaf().service_uri().empty())
                return have_signed(wanted, done.leaf().service_uri());
              if (done.refused_with() != 0)
                return refused(wanted,
                               {static_cast<messages::errc>(done.refused_with()), done.why()});
              if (auto allowed = still_allowed(wanted); !allowed)
                return refused(wanted, allowed.error());
              auto& leaf = *done.mutable_leaf();
              if (!wanted.names.empty() &&
                  messages::certificates::dns_names_of(leaf.cert_pem()).empty())
                return refused(wanted, {messages::errc::unknown_request,
                                        "servers up to 0.10.0 issue no DNS names; upgrade them"});
              leaf.set_private_key_pem(key);
              leaf.set_modify_index(done.meta().index());
              const auto valid = valid_for(leaf);
              core_.on_signed(wanted, std::move(leaf), done.root_id(), valid, now());
              go_on();
            },
            [this, wanted](const caf::error& why) { refused(wanted, from_caf(why)); });
  }

  void enroll(messages::certificates::leaf_request own) {
    auto request = as_this_node(*settings_.own);
    request.set_request(std::move(own.request));
    self_->request(node_.waiting_router, node_.timeout_after_hold(sign_margin), std::move(request))
        .then(
            [this, key = std::move(own.key)](m::Enrolled& made) {
              m::LeafCertificate leaf;
              leaf.set_valid_after(made.valid_after());
              leaf.set_valid_before(made.valid_before());
              leaf.set_modify_index(made.meta().index());
              m::OwnCredentials credentials;
              credentials.set_certificate(key + made.certificate());
              credentials.mutable_authorities()->Swap(made.mutable_authorities());
              settings_.keep(std::move(credentials));
              const auto valid = valid_for(leaf);
              core_.on_signed({this_node, {}}, std::move(leaf), made.root_id(), valid, now());
              go_on();
            },
            [this](const caf::error& why) {
              refused({this_node, {}}, from_caf(why));
            });
  }

  void refused(const order& wanted, const messages::failure& why) {
    const auto cause = messages::text_of(why);
    const bool is_own = wanted.service == this_node;
    const bool is_locked_out = is_own && (why.reason == m::error_reason::certificate_unverified ||
                                          why.reason == m::error_reason::handshake_failed);
    log::warn("connect.ca: failed to obtain a certificate for {}: {}{}",
              is_own ? "this node" : "service " + wanted.service, cause,
              is_locked_out ? "; if it missed CA rotations, enroll this node again: see "
                              "recovery.md#a-node-that-is-locked-out in the manual"
                            : "");
    if (is_own)
      report_failed_renewal();
    core_.on_refused(wanted, why, now());
    go_on();
  }

  void report_failed_renewal() const {
    m::OwnCredentials none;
    none.set_renewal_failed(true);
    settings_.keep(std::move(none));
  }

  void ask_for_roots() {
    auto query = as_this_node<m::CaRootsQuery>();
    roots_.start(query);
    self_->request(node_.waiting_router, caf::infinite, std::move(query))
        .then(
            [this](const m::CaRoots& all) {
              roots_.on_response(position_of(all.meta()));
              core_.on_roots(all);
              if (settings_.keep)
                settings_.keep(authorities_of(all));
              go_on();
            },
            [this](const caf::error& why) {
              if (settings_.own && !settings_.own->server() &&
                  from_caf(why).reason == m::error_reason::handshake_failed)
                report_failed_renewal();  // the next renewal may be days away
              roots_.on_failure(from_caf(why), now());
              go_on();
            });
  }

  leaf_keeper_settings settings_;
  leaf_core core_{node_.random_seed()};
  std::map<std::uint64_t, promise> promises_;
  std::uint64_t last_id_ = 0;
  follower<> roots_{{.task = "Watching the CA roots"}};
  time_point own_due_ = time_point::max();
  time_point dates_due_;
  failure_streak own_failures_{*node_.conditions};
  std::minstd_rand jitter_;
  timer tick_{*self_, [this] { on_tick(); }};
  access_control::subscription access_changes_;
};

}  // namespace

leaf_keeper_actor start(const node_context& node, leaf_keeper_settings settings) {
  return node.own(spawn_state<leaf_keeper_state>(node, std::move(settings)));
}

}  // namespace troupe::actors::leaves
