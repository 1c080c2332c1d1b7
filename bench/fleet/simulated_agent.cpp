#include "bench/fleet/simulated_agent.hpp"

#include <algorithm>
#include <utility>

#include <google/protobuf/io/coded_stream.h>

#include "actors/agent/registry/anti_entropy_core.hpp"
#include "actors/rpc/hold_timeout.hpp"
#include "actors/rpc/patience.hpp"
#include "actors/rpc/results/checks_digest.hpp"
#include "actors/rpc/router/server_fault.hpp"
#include "actors/rpc/transport/greeting.hpp"
#include "bench/fleet/mock_pool.hpp"
#include "messages/acl/acl.pb.h"
#include "messages/catalog/coordinate.pb.h"
#include "messages/command.pb.h"
#include "messages/limits.hpp"
#include "messages/limits/coordinates.hpp"
#include "messages/limits/registry.hpp"
#include "messages/proposal.pb.h"
#include "messages/version.hpp"

namespace troupe::bench {

namespace m = messages;
namespace link = actors::link;
using namespace std::chrono_literals;
using actors::router::retry_schedule;
using m::errc;
using std::chrono::steady_clock;

namespace {

actors::router::other_servers servers_of(const fleet& all) {
  actors::router::other_servers known;
  known.find = [](const std::string&) { return std::optional(actors::router_actor()); };
  known.ids = [&all] {
    return std::vector{all.servers[0].id, all.servers[1].id, all.servers[2].id};
  };
  return known;
}

// The first field of every response. Parsing the rows would take the servers' CPU.
m::QueryMeta meta_of(const std::string& response) {
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(response.data()),
                                            static_cast<int>(response.size()));
  constexpr std::uint32_t first_field = 0x0a;
  std::uint32_t size = 0;
  std::string bytes;
  m::QueryMeta meta;
  m::ensure(in.ReadTag() == first_field && in.ReadVarint32(&size) &&
            in.ReadString(&bytes, static_cast<int>(size)) && meta.ParseFromString(bytes));
  return meta;
}

bool may_be_repeated(errc why, bool is_read) {
  return why == errc::not_leader || why == errc::no_leader || why == errc::not_sent ||
         (is_read && (why == errc::maybe_done || why == errc::timed_out));
}

template <class Request>
Request as_agent(const std::string& token) {
  Request request;
  request.mutable_context()->set_this_node(true);
  request.mutable_context()->set_agent_token(token);
  return request;
}

}  // namespace

struct simulated_agent::forwarded {
  std::unique_ptr<google::protobuf::Message> content;
  m::RequestContext* context = nullptr;
  m::ReadOptions* options = nullptr;  // null: a write
  retry_schedule schedule;
  server_link::response_handler done;
  watch* of = nullptr;
};

simulated_agent::simulated_agent(fleet& all, int number)
    : all_(all),
      number_(number),
      node_(identity_of_host(number).name),
      servers_(servers_of(all), nullptr, true, all.random()) {}

m::RegisterRequest simulated_agent::own_node() const {
  const auto host = identity_of_host(number_);
  m::RegisterRequest node;
  node.set_datacenter("dc1");
  node.set_id(host.id);
  node.set_node(host.name);
  node.set_address(host.address);
  // As in its gossip tags, or the leader would correct every node.
  (*node.mutable_node_meta())["consul-version"] = m::consul_version;
  return node;
}

// -- routing, as router/forwarded_request does it ----------------------------------------

server_link& simulated_agent::link_to(const std::string& id) {
  auto* server = std::ranges::find(all_.servers, id, &fleet::server::id);
  auto& made = links_.at(static_cast<std::size_t>(server - all_.servers.data()));
  if (made)
    return *made;
  const auto node = own_node();
  link::dial_plan plan;
  plan.to = {"127.0.0.1", server->port};
  plan.from_address = node.address();
  plan.make_stream = all_.tls;
  plan.own.set_protocol(link::link_protocol);
  plan.own.set_oldest_protocol(link::link_protocol_oldest);
  plan.own.set_node_id(node.id());
  plan.own.set_node(node_);
  plan.own.set_datacenter("dc1");
  plan.own.set_process(node.id());
  const auto timing = link::scaled_for_pool({}, static_cast<std::size_t>(all_.size.pool));
  return made.emplace(all_.io, std::move(plan), link::link_core(timing, all_.random),
                      server->counts);
}

template <class Request>
void simulated_agent::forward(Request request, server_link::response_handler done, watch* of) {
  auto content = std::make_unique<Request>(std::move(request));
  auto* context = content->mutable_context();
  context->set_patience_ms(actors::patience_of(*content, actors::default_hold_timeout).count());
  m::ReadOptions* options = nullptr;
  if constexpr (actors::has_read_options<Request>)
    options = content->mutable_options();
  const retry_schedule schedule(steady_clock::now(), actors::default_hold_timeout,
                                options != nullptr ? *options : m::ReadOptions());
  send(std::make_shared<forwarded>(
      forwarded{std::move(content), context, options, schedule, std::move(done), of}));
}

void simulated_agent::send(const std::shared_ptr<forwarded>& request) {
  const auto now = steady_clock::now();
  request->schedule.on_sent(now);
  const auto next = *servers_.find(request->options == nullptr, true, now);
  request->context->set_to_leader(next.to_the_leader);
  link_to(next.id).request(*request->content,
                           [this, request, by = next.id](m::result<std::string> response) {
                             if (is_stopped_)
                               return;
                             if (response)
                               request->done(std::move(response));
                             else
                               on_refused(request, by, response.error());
                           });
}

void simulated_agent::on_refused(const std::shared_ptr<forwarded>& request, const std::string& by,
                                 const m::failure& why) {
  const auto now = steady_clock::now();
  if (request->of != nullptr) {
    set_confirmed(*request->of, false);
    request->of->is_probe = true;
    request->options->set_wait_ms(1);  // the router first checks that it is the same cluster
    request->context->set_may_omit_rows(true);
  }
  if (why.code == errc::not_leader && servers_.learned_leader(why.detail))
    return send(request);
  if (why.code != errc::not_leader && actors::router::is_server_fault(why))
    servers_.failed(by);
  using since = retry_schedule::since;
  const auto pause =
      request->schedule.on_failed(now, why.code == errc::no_leader ? since::sent : since::now);
  if (pause && may_be_repeated(why.code, request->options != nullptr))
    return retry_after(*pause, [this, request] { send(request); });
  ++(why.code == errc::too_many_requests || why.code == errc::unavailable ? all_.shed
                                                                          : all_.failed);
  all_.last_failure = "error " + std::to_string(static_cast<int>(why.code)) + " " + why.detail;
  request->done(why);
}

void simulated_agent::retry_after(std::chrono::nanoseconds pause, std::function<void()> work) {
  const auto drawn = pause + pause * static_cast<int>(all_.random() % 1000) / 1000;
  auto timer = std::make_shared<boost::asio::steady_timer>(all_.io, drawn);
  timer->async_wait([this, timer, work = std::move(work)](const boost::system::error_code&) {
    if (!is_stopped_)
      work();
  });
}

void simulated_agent::drop_connections() {
  for (auto& each : links_) {
    if (each)
      each->drop();
  }
}

void simulated_agent::stop() {
  is_stopped_ = true;
  for (auto& each : links_) {
    if (each)
      each->close();
  }
  for (auto& each : watches_)
    set_confirmed(each, true);
  watches_.clear();
}

// -- anti-entropy ------------------------------------------------------------------------

template <class Request>
void simulated_agent::sync_step(Request request, success_handler then) {
  forward(std::move(request), [this, then = std::move(then)](m::result<std::string> response) {
    if (response)
      return then(*response);
    retry_after(std::min<std::chrono::nanoseconds>(500ms * (1 << std::min(sync_failures_++, 8)),
                                                   m::limits::anti_entropy_retry_max),
                [this] { sync(); });
  });
}

void simulated_agent::sync() {
  auto checks = as_agent<m::NodeChecksQuery>(all_.token);
  checks.set_node(node_);
  sync_step(std::move(checks), [this](const std::string&) {
    auto services = as_agent<m::NodeServicesQuery>(all_.token);
    services.set_node(node_);
    sync_step(std::move(services), [this](const std::string&) {
      // With ACLs the node goes first and alone, and everything is sent once after the start.
      auto node = as_agent<m::Propose>(all_.token);
      *node.mutable_command()->mutable_register_() = own_node();
      sync_step(std::move(node), [this](const std::string&) { register_instances(); });
    });
  });
}

void simulated_agent::sync_and_watch() {
  watches_after_sync_ = true;
  sync();
}

void simulated_agent::register_instances() {
  const auto node = own_node();
  auto proposal = as_agent<m::Propose>(all_.token);
  proposal.mutable_context()->set_token_only(true);
  for (int i = 0; i < all_.size.instances; ++i) {
    const auto instance = number_ * all_.size.instances + i;
    auto& request = *proposal.mutable_command()->mutable_registrations()->add_requests();
    request = node;
    request.set_skip_node_update(true);
    auto& service = *request.mutable_service();
    service.set_service(all_.size.service_of(instance));
    service.set_id(service.service() + "-" + std::to_string(instance));
    service.set_port(80);
    service.add_tags(i == 0 ? node_ : "blue");
    service.add_tags("v1");
    (*service.mutable_meta())["version"] = "1";
    service.mutable_weights()->set_passing(1);
    service.mutable_weights()->set_warning(1);
    auto& check = *request.add_checks();
    check.set_node(node_);
    check.set_check_id("service:" + service.id());
    check.set_name("http");
    check.set_status("passing");
    check.set_output("HTTP GET http://" + request.address() + "/: 200 OK");
    check.set_service_id(service.id());
    check.set_service_name(service.service());
  }
  sync_step(std::move(proposal), [this](const std::string& response) {
    m::CommandResult outcome;
    m::ensure(outcome.ParseFromString(response) && outcome.error().empty() &&
              outcome.refusals().empty());
    on_synced();
  });
}

// Its checks, and the token resolver's queries for the ACL settings and for one token.
void simulated_agent::on_synced() {
  auto checks = as_agent<m::NodeChecksQuery>(all_.token);
  checks.set_node(node_);
  add_watch(std::move(checks));
  watches_.back().is_anti_entropy = true;
  for (const auto& secret : {std::string(), all_.token}) {
    m::AclRightsQuery rights;
    rights.mutable_context()->set_token(secret);
    rights.mutable_context()->set_ticket(all_.random());
    rights.mutable_options()->set_consistency(m::STALE);
    rights.mutable_options()->mutable_cache()->set_use(true);
    add_watch(std::move(rights));
  }
  ++all_.registered;
  if (watches_after_sync_)
    watch_services();
  schedule_coordinate();
}

// At coordinate_sender's interval.
void simulated_agent::schedule_coordinate() {
  const std::chrono::milliseconds by_rate(1000 * all_.size.pool /
                                          m::limits::coordinate_sends_per_second);
  const auto send_update = [this] {
    schedule_coordinate();
    const auto seconds = [this] { return static_cast<double>(all_.random() % 10'000) / 1e7; };
    auto update = as_agent<m::UpdateCoordinate>(all_.token);
    update.mutable_entry()->set_node(node_);
    auto& coordinate = *update.mutable_entry()->mutable_coord();
    for (int dimension = 0; dimension < 8; ++dimension)
      coordinate.add_vec(seconds());
    coordinate.set_error(0.2);
    coordinate.set_height(seconds());
    forward(std::move(update), [](const m::result<std::string>&) {});
  };
  retry_after(std::max<std::chrono::nanoseconds>(by_rate, m::limits::coordinate_send_interval_min),
              send_update);
}

// -- blocking queries --------------------------------------------------------------------

void simulated_agent::watch_services() {
  for (int i = 0; i < all_.size.watches; ++i) {
    m::ServiceHealthQuery query;
    query.mutable_context()->set_token(all_.token);
    query.mutable_context()->set_ticket(all_.random());
    query.mutable_context()->set_takes_encoded(true);
    query.mutable_selection()->set_service(all_.service_to_watch(i));
    add_watch(std::move(query), i == 0);
  }
}

template <class Request>
void simulated_agent::add_watch(Request request, bool is_popular) {
  auto& added = watches_.emplace_back();
  ++all_.unconfirmed_watches;
  added.ask = [this, request = std::move(request), is_popular](watch& self) {
    self.asked = steady_clock::now();
    auto next = request;
    next.mutable_options()->set_min_index(self.index);
    if (!self.is_confirmed)
      next.mutable_options()->set_wait_ms(1);
    next.mutable_context()->set_may_omit_rows(self.is_resumed && self.delta_base.empty());
    if (next.context().takes_encoded())
      next.mutable_context()->mutable_delta()->set_base(self.delta_base);
    if constexpr (requires { next.known_checks(); })
      next.set_known_checks(self.known_checks);
    const auto on_response = [this, &self, is_popular](m::result<std::string> response) {
      if (response)
        on_watched(self, *response, is_popular);
      else
        retry_after(1s, [&self] { self.ask(self); });
    };
    forward(std::move(next), on_response, &self);
  };
  added.ask(added);
}

void simulated_agent::on_watched(watch& which, const std::string& response, bool is_popular) {
  const auto meta = meta_of(response);
  const auto before = std::exchange(which.index, meta.index());
  which.is_resumed = std::exchange(which.is_probe, false) && which.index <= before;
  if (meta.rows_omitted() && !which.is_resumed) {
    set_confirmed(which, false);  // the wait is over, and the router fetches the rows
    return which.ask(which);
  }
  if (m::HealthChecks checks; which.is_anti_entropy && !which.is_resumed) {
    m::ensure(checks.ParseFromString(response));
    which.known_checks = actors::digest_of_checks(checks);
  }
  if (const auto& list = meta.encoded(); !which.is_resumed && list.digest() != which.delta_base)
    which.delta_base = list.list_field() != 0 ? list.digest() : std::string();
  if (is_popular)
    all_.on_popular_response(before, which.index);
  set_confirmed(which, true);
  // As anti_entropy_core slows a watch that keeps returning at once.
  const actors::anti_entropy_options brake;
  const bool was_short = steady_clock::now() - which.asked < brake.watch_pause;
  which.short_waits = was_short ? which.short_waits + 1 : 0;
  if (!which.is_anti_entropy || which.short_waits <= brake.prompt_watches_max)
    return which.ask(which);
  retry_after(
      brake.watch_pause * actors::anti_entropy_scale(static_cast<std::size_t>(all_.size.pool)),
      [&which] { which.ask(which); });
}

void simulated_agent::set_confirmed(watch& which, bool is_confirmed) {
  if (std::exchange(which.is_confirmed, is_confirmed) != is_confirmed)
    all_.unconfirmed_watches += is_confirmed ? -1 : 1;
}

}  // namespace troupe::bench
