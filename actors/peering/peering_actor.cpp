#include "actors/peering/peering_actor.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include <caf/actor_registry.hpp>
#include <sys/socket.h>

#include "actors/authorization/own_request.hpp"
#include "actors/cluster_view/leadership.hpp"
#include "actors/cluster_view/state_changes.hpp"
#include "actors/peering/peering_metrics.hpp"
#include "actors/peering/peering_service.hpp"
#include "actors/peering/requests.hpp"
#include "actors/rpc/patience.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/io_actor.hpp"
#include "actors/runtime/io_thread.hpp"
#include "actors/runtime/outside.hpp"
#include "messages/command.pb.h"
#include "storage/ca/tables.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/peering/tables.hpp"

namespace troupe::actors::peering {

namespace {

constexpr std::chrono::milliseconds tick_interval{100};
constexpr std::chrono::seconds metrics_interval{5};
// Of an establish request's time, to store the peering in.
constexpr std::chrono::seconds commit_margin{2};
// A new peering may wait for two reports, and its request should outlast them to name the cause.
constexpr std::chrono::milliseconds primary_timeout{4000};

class peering_state final : public io_actor<peering_actor> {
 public:
  peering_state(caf::actor_config& config, const node_context& node, peering_settings settings)
      : io_actor(config, node), settings_(std::move(settings)) {}

  const char* name() const override { return "peering"; }
  behavior_type make_behavior() override {
    start();
    return {
        // From routers.
        [this](m::PeeringTokenRequest& request) { return on_token(request); },
        [this](m::PeeringEstablishRequest& request) { return on_establish(request); },
        [this](const m::PeeringDeleteRequest& request) { return on_delete(request); },
        [this](m::PeeringList& list) { return on_list(list); },
        // From the node.
        [this](const caf::actor& router) { router_ = router; },
        // From the state machine.
        [this](const m::ChangeSet& change) { on_change(change); },
    };
  }

  void on_exit() override {
    if (settings_.claim)
      *settings_.claim = nullptr;
    running_.reset();
    metrics_.show({}, 0);
    settings_ = {};
    router_ = nullptr;
  }

 private:
  struct running {
    running(peering_state& self, boost::asio::io_context& io)
        : names(io),
          context{io,
                  names,
                  *self.node_.state,
                  self.settings_.self,
                  self.settings_.make_session,
                  self.node_.new_id,
                  std::bind_front(&peering_state::position, &self),
                  std::bind_front(&peering_state::propose, &self),
                  std::bind_front(&peering_state::catch_up, &self),
                  std::bind_front(&peering_state::find_namesakes, &self),
                  std::bind_front(&peering_state::claim_names, &self)},
          service(context) {}

    name_lookup names;
    peering_context context;
    peering_service service;
  };
  using changed_promise = caf::typed_response_promise<m::PeeringChanged>;

  void start() {
    running_ = std::make_unique<running>(*this, home().context());
    if (settings_.claim)
      *settings_.claim = std::bind_front(&peering_state::claim, this);
    send(node_.state_machine, subscription_to({storage::topics::peerings, storage::topics::ca_roots,
                                               storage::topics::service("consul")}));
    on_leader([this](const m::LeadershipChanged& change) { on_leader_change(change); });
    keep_ticking();
  }

  caf::typed_response_promise<m::PeeringTokenIssued> on_token(m::PeeringTokenRequest& request) {
    auto promise = make_response_promise<m::PeeringTokenIssued>();
    service().operations().generate_token(std::move(request),
                                          [promise](m::result<std::string> token) mutable {
                                            if (!token) {
                                              promise.deliver(to_caf(token.error()));
                                              return;
                                            }
                                            m::PeeringTokenIssued issued;
                                            issued.set_peering_token(*std::move(token));
                                            promise.deliver(std::move(issued));
                                          });
    return promise;
  }

  changed_promise on_establish(m::PeeringEstablishRequest& request) {
    auto promise = make_response_promise<m::PeeringChanged>();
    const auto timeout = patience_of(request, node_.hold_timeout);
    const auto deadline = steady_now() + std::max(timeout - commit_margin, timeout / 2);
    service().operations().establish(std::move(request), deadline, responding_to(promise));
    return promise;
  }

  changed_promise on_delete(const m::PeeringDeleteRequest& request) {
    auto promise = make_response_promise<m::PeeringChanged>();
    service().operations().remove(request.peer_name(), responding_to(promise));
    return promise;
  }

  m::PeeringList on_list(m::PeeringList& list) {
    service().describe(list);
    return std::move(list);
  }

  void on_leader_change(const m::LeadershipChanged& change) {
    service().on_leadership(change.is_leader(), change.term(), change.leader_id());
    metrics_at_ = {};
    keep_ticking();
  }

  // Topics come sorted.
  void on_change(const m::ChangeSet& change) {
    static const auto servers = storage::topics::service("consul");
    const auto touches = [&](const std::string& topic) {
      return change.everything() || std::ranges::binary_search(change.topics(), topic);
    };
    if (!touches(storage::topics::peerings) && !touches(storage::topics::ca_roots) &&
        !touches(servers))
      return;
    service().reload();
    metrics_at_ = {};
    keep_ticking();
  }

  bool claim(net::connected_socket& socket, const net::first_bytes& first) {
    const bool is_relayed = first.first == relay_marker;
    if (!is_relayed && !is_peering_server_name(first.server_name))
      return false;
    char marker = 0;
    if (!is_relayed || ::recv(socket.descriptor(), &marker, 1, 0) == 1)
      service().accept(std::move(socket), is_relayed);
    keep_ticking();
    return true;
  }

  static done_handler responding_to(changed_promise promise) {
    return [promise = std::move(promise)](const m::result<void>& done) mutable {
      if (done)
        promise.deliver(m::PeeringChanged());
      else
        promise.deliver(to_caf(done.error()));
    };
  }

  m::PeerPosition position() const {
    const auto facts = node_.leads->facts();
    return encode_position({node_.leads->history(), facts.claim, facts.log});
  }

  // The raft_peer limits how long these two wait.
  void propose(m::PeeringWrite write, const done_handler& handler) {
    auto proposal = as_this_node<m::Propose>();
    *proposal.mutable_command()->mutable_peering() = std::move(write);
    request(node_.raft_peer, caf::infinite, std::move(proposal))
        .then(
            [this, handler](const m::CommandResult& outcome) {
              // The state may be ahead of its change notification.
              service().reload();
              resume(handler, outcome.error().empty()
                                  ? m::result<void>()
                                  : m::failure{m::errc::failed, outcome.error()});
            },
            [this, handler](const caf::error& why) { resume(handler, from_caf(why)); });
  }

  void catch_up(const done_handler& handler) {
    request(node_.raft_peer, caf::infinite, m::ReadIndexQuery())
        .then([this, handler](const m::ReadIndexReply& /*reached*/) { resume(handler, {}); },
              [this, handler](const caf::error& why) { resume(handler, from_caf(why)); });
  }

  void find_namesakes(const m::PeerNameReport& report, const namesakes_handler& handler) {
    m::PeerNamesQuery query;
    *query.mutable_names() = report;
    ask_primary<m::PeerNamesakes>(std::move(query), handler);
  }

  void claim_names(const m::PeerNameReport& report, const done_handler& handler) {
    m::Propose proposal;
    auto& write = *proposal.mutable_command()->mutable_peering();
    write.set_verb(m::PeeringWrite::CLAIM_NAMES);
    *write.mutable_names() = report;
    ask_primary<m::CommandResult>(std::move(proposal), [handler](const auto& done) {
      handler(done ? m::result<void>() : done.error());
    });
  }

  template <class Response, class Request>
  void ask_primary(Request message,
                   const std::function<void(const m::result<Response>&)>& handler) {
    if (!router_)
      return handler(m::failure{m::errc::unavailable, "this server is starting"});
    auto& context = *message.mutable_context();
    context.set_this_node(true);
    context.set_patience_ms(primary_timeout.count());
    if (settings_.self.is_secondary) {
      context.set_datacenter(settings_.primary_datacenter);
      context.set_agent_token(settings_.replication_token());
    }
    const auto respond = [this, handler](const m::result<Response>& outcome) {
      handler(outcome);
      keep_ticking();
    };
    request(router_, caf::infinite, std::move(message))
        .then([respond](const Response& response) { respond(response); },
              [respond](const caf::error& why) { respond(from_caf(why)); });
  }

  void resume(const done_handler& handler, const m::result<void>& outcome) {
    handler(outcome);
    keep_ticking();
  }

  // A server without peerings does not wake up.
  void keep_ticking() {
    if (!service().is_idle() || !metrics_.is_empty())
      tick_.fire_at_tick(tick_interval);
  }

  void on_tick() {
    service().advance();
    refresh_metrics();
    keep_ticking();
  }

  // The reader counts a large export on a worker thread.
  void refresh_metrics() {
    if (!service().leads())
      return metrics_.show({}, 0);
    if (steady_now() < metrics_at_)
      return;
    metrics_at_ = steady_now() + metrics_interval;
    auto query = as_this_node<m::PeeringsQuery>();
    query.mutable_options()->set_consistency(m::STALE);
    request(settings_.reader, caf::infinite, std::move(query))
        .then(
            [this](m::PeeringList& list) {
              service().describe(list);
              metrics_.show(list, node_.unix_now_ns());
              keep_ticking();
            },
            [this](const caf::error& /*why*/) { metrics_.show({}, 0); });
  }

  peering_service& service() { return running_->service; }

  peering_settings settings_;
  caf::actor router_;
  std::unique_ptr<running> running_;  // null: it has exited
  peering_metrics metrics_;
  link_time metrics_at_ = {};
  timer tick_{*this, [this] { on_tick(); }};
};

}  // namespace

peering_actor start(const node_context& node, peering_settings settings) {
  const bool is_enabled = settings.claim != nullptr;
  const auto actor = node.system->spawn<peering_state>(node, std::move(settings));
  // The routers take a missing handler for peering.enabled = false.
  return is_enabled ? node.serve<answerer::peering>(actor) : node.own(actor);
}

}  // namespace troupe::actors::peering
