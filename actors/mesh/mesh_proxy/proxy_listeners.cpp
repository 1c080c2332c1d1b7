#include "actors/mesh/mesh_proxy/proxy_listeners.hpp"

#include <algorithm>

#include <sys/resource.h>
#include <unistd.h>

#include "actors/mesh/mesh_proxy/exposed_connection.hpp"
#include "actors/mesh/mesh_proxy/gateway_connection.hpp"
#include "actors/mesh/mesh_proxy/inbound_connection.hpp"
#include "actors/mesh/mesh_proxy/redirected_connection.hpp"
#include "actors/mesh/mesh_proxy/upstream_connection.hpp"
#include "actors/runtime/outside.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/limit_reached.hpp"

namespace troupe::actors::mesh_proxy {

namespace {

constexpr std::size_t pending_handshakes_max = 1'024;
constexpr rlim_t reserved_descriptors = 48;

// A connection takes two descriptors.
std::size_t connections_by_descriptors() {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  const auto reserve = std::min(reserved_descriptors, limit.rlim_cur / 2);
  return (limit.rlim_cur - reserve) / 2;
}

void reset_descriptor(int descriptor) {
  const linger at_once{.l_onoff = 1, .l_linger = 0};
  ::setsockopt(descriptor, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
  ::close(descriptor);
}

// Starts a Connection for each accepted socket.
template <class Connection, class... Arguments>
socket_listener::accepted starter_of(proxy_state& state, const Arguments&... arguments) {
  return [&state, arguments...](int descriptor, const native_address& client) {
    const auto connection = std::make_shared<Connection>(state, arguments..., client);
    connection->isolate([&] { connection->start(descriptor); });
  };
}

}  // namespace

proxy_listeners::proxy_listeners(proxy_state& state, transparent_router& router,
                                 const sidecar_options& options)
    : state_(state),
      router_(router),
      options_(options),
      connections_max_(connections_by_descriptors()) {}

void proxy_listeners::apply(const messages::ProxyConfig& config, const std::string& server_refusal,
                            const std::string& client_refusal) {
  refusals_.clear();
  entry_list wanted;
  add_public(server_refusal, wanted);
  add_upstreams(config, client_refusal, wanted);
  if (options_.is_transparent)
    add_transparent(config, wanted);
  if (is_outbound_only_)
    std::erase_if(wanted, [](const entry& each) { return each.way != direction::upstream; });
  open_only(std::move(wanted));
}

void proxy_listeners::add_public(const std::string& tls_refusal, entry_list& wanted) {
  const auto& inbound = state_.settings.inbound;
  const bool is_gateway = state_.settings.is_gateway;
  const auto& refusal = inbound.refusal.empty() ? tls_refusal : inbound.refusal;
  if ((!inbound.binds.empty() || is_gateway) && !refusal.empty())
    refusals_.push_back("the public listener stays closed: " + refusal);
  state_.accepts_inbound = !inbound.binds.empty() && refusal.empty();
  if (!state_.accepts_inbound)
    return;
  for (const auto& bind : inbound.binds)
    wanted.push_back({"the public listener", bind,
                      is_gateway ? direction::gateway : direction::inbound,
                      is_gateway ? starter_of<gateway_connection>(state_)
                                 : starter_of<inbound_connection>(state_)});
}

void proxy_listeners::add_upstreams(const messages::ProxyConfig& config,
                                    const std::string& tls_refusal, entry_list& wanted) {
  auto before = std::exchange(state_.upstreams, {});
  for (const auto& each : state_.settings.upstreams) {
    const auto label = "upstream " + messages::go_quote(each.name);
    const auto address = each.bind.text();
    auto why = each.refusal.empty() ? tls_refusal : each.refusal;
    if (why.empty() && state_.upstreams.contains(address))
      why = "another upstream binds to " + address;
    if (!why.empty()) {
      refusals_.push_back(label + " stays closed: " + why);
      continue;
    }
    auto& upstream = state_.upstreams[address] = before[address];
    if (!upstream || upstream->settings.name != each.name)
      upstream = std::make_shared<upstream_state>(
          state_.metrics->of_peer(direction::upstream, each.name), random_seed());
    upstream->settings = each;
    upstream->endpoints.update(config.upstreams(each.index));
    wanted.push_back({label, each.bind, direction::upstream,
                      starter_of<upstream_connection>(state_, upstream), each.name});
  }
}

void proxy_listeners::add_transparent(const messages::ProxyConfig& config, entry_list& wanted) {
  auto& settings = state_.settings;
  if (!settings.outbound.refusal.empty())
    return refusals_.push_back("the outbound listener stays closed: " + settings.outbound.refusal);
  wanted.push_back({"the outbound listener", settings.outbound.bind, direction::upstream,
                    starter_of<redirected_connection>(state_, std::ref(router_))});
  for (const auto& each : read_exposed_paths(config, settings.inbound, settings.warnings))
    wanted.push_back({"the exposed path " + messages::go_quote(each.path), each.bind,
                      direction::inbound, starter_of<exposed_connection>(state_, each)});
}

// Closes first, since another listener may take over the address.
void proxy_listeners::open_only(entry_list wanted) {
  const auto find_in = [](entry_list& list, const entry& like) {
    return std::ranges::find_if(list, [&like](const entry& each) {
      return each.bind == like.bind && each.label == like.label;
    });
  };
  std::erase_if(open_, [&](const entry& each) { return find_in(wanted, each) == wanted.end(); });
  for (auto& each : wanted) {
    if (const auto kept = find_in(open_, each); kept != open_.end()) {
      kept->start = std::move(each.start);
      continue;
    }
    auto& added = open_.emplace_back(std::move(each));
    added.socket = std::make_unique<socket_listener>(
        *state_.loop, added.bind, state_.label() + ' ' + added.label,
        std::bind_front(&proxy_listeners::accept, this, std::cref(added)), options_.inherit);
  }
}

void proxy_listeners::accept(const entry& on, int descriptor, const native_address& client) {
  if (has_room(on.way))
    return on.start(descriptor, client);
  state_.metrics->count_failure(on.way, on.peer, "descriptors");
  if (on.way == direction::upstream)
    ::close(descriptor);
  else
    reset_descriptor(descriptor);
}

// Unauthenticated connections give way, oldest first: they cannot lock anybody out.
bool proxy_listeners::has_room(direction way) {
  const auto is_full = [this] { return state_.loop->connections >= connections_max_; };
  const bool has_too_many =
      way != direction::upstream && state_.handshaking.size() >= pending_handshakes_max;
  if (has_too_many)
    messages::limit_reached<"pending_handshakes_max">();
  if ((has_too_many || is_full()) && !state_.handshaking.empty()) {
    const auto oldest = state_.handshaking.front();
    oldest->give_up_handshake("handshake_evicted", "too many pending handshakes");
  }
  if (!is_full())
    return true;
  if (state_.limit_lines.may_tell())
    state_.log(log_level::error,
               fmt::format("refused a connection: the open file limit allows only {} connections",
                           connections_max_));
  return false;
}

void proxy_listeners::accept_backlog() {
  for (const auto& each : open_)
    each.socket->accept_backlog();
}

bool proxy_listeners::keep_only_outbound() {
  is_outbound_only_ = true;
  std::erase_if(open_, [](const entry& each) { return each.way != direction::upstream; });
  return !open_.empty();
}

void proxy_listeners::close() {
  open_.clear();
  state_.upstreams.clear();
  router_.forget_upstreams();
}

std::map<std::string, int> proxy_listeners::descriptors() const {
  std::map<std::string, int> all;
  for (const auto& each : open_) {
    if (each.socket->descriptor() >= 0 && each.bind.path.empty())
      all.emplace(each.bind.text(), each.socket->descriptor());
  }
  return all;
}

std::string proxy_listeners::problem() const {
  if (!refusals_.empty())
    return refusals_.front();
  for (const auto& each : open_) {
    if (!each.socket->problem().empty())
      return each.label + ": " + each.socket->problem();
  }
  return {};
}

}  // namespace troupe::actors::mesh_proxy
