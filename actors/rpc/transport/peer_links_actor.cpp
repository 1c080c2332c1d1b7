#include "actors/rpc/transport/peer_links_actor.hpp"

#include <algorithm>
#include <functional>
#include <future>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>
#include <sys/resource.h>
#include <unistd.h>

#include "actors/rpc/transport/consul_peers.hpp"
#include "actors/rpc/transport/greeting.hpp"
#include "actors/rpc/transport/raft_front.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/raft.hpp"
#include "messages/limits/rpc.hpp"

namespace troupe::actors::link {

using messages::result;

namespace {

// Connections of this datacenter's servers that are accepted beyond the limit: Raft needs them.
constexpr std::size_t reserved_for_servers = 2 * messages::limits::raft_servers_max;

// The rest is for the Raft log, the HTTP API and gossip, which must not fail because of agents.
std::size_t descriptors_for_links() {
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  return files.rlim_cur - std::min<rlim_t>(files.rlim_cur / 4, 2048);
}

// The datacenter's authority signs for services, too.
bool is_service(const net::peer_identity& peer) {
  return std::ranges::any_of(peer.names, [](const std::string& name) {
    return name.starts_with("spiffe://") && name.find("/svc/") != std::string::npos;
  });
}

// Even without verify_server_hostname, such a certificate never makes a server.
bool is_enrolled_client(const net::peer_identity& peer) {
  return std::ranges::any_of(peer.names, [](const std::string& name) {
    return name.starts_with("spiffe://") && name.find("/agent/client/") != std::string::npos;
  });
}

}  // namespace

peer_links::peer_links(caf::actor_config& config, const node_context& node, peer_links_needs needs)
    : io_actor(config, node), needs_(std::move(needs)) {
  needs_.own.set_protocol(link_protocol);
  needs_.own.set_oldest_protocol(link_protocol_oldest);
  needs_.own.set_process(needs_.own.node_id() + "/" + std::to_string(::getpid()) + "/" +
                         std::to_string(node.random_seed()));
}

peer_links::behavior_type peer_links::make_behavior() {
  set_exit_handler([this](const caf::exit_msg& why) { end(why.reason); });
  set_down_handler([this](const caf::down_msg&) {
    if (--children_ == 0 && closed_)
      quit(end_reason_);
  });
  return {
      [this](const m::KnownServers& known) { on_known_servers(known); },
      [this](const m::DrainLinks&) { return on_drain(); },
      [this](const m::LinkStatusQuery&) { return statuses(); },
  };
}

result<std::optional<std::uint16_t>> peer_links::open() {
  const bool listens = !needs_.listen.address.empty();
  if (listens || needs_.own.server())
    counts_ = std::make_shared<served_counts>(*node_.metrics);
  greeter_needs greeting;
  for (std::size_t i = 0; needs_.reserves_last_router && i + 1 < needs_.routers.size(); ++i)
    greeting.handshake_threads.push_back(&needs_.routers[i].home->context());
  make_porters();
  descriptors_ = descriptors_for_links();
  if (!listens)
    return std::optional<std::uint16_t>();
  greeting.judge = [this](const m::LinkGreeting& said, const net::peer_identity& peer) {
    return judge(said, peer);
  };
  if (const auto callers = needs_.options.consul_callers) {
    greeting.admit_consul = std::bind_front(&peer_links::admit_consul, this);
    greeting.on_consul_rejected = [callers](const std::string& address, const std::string& why) {
      callers->reject(address, why, steady_now());
    };
  }
  greeting.on_connected = [this](connected made) { on_connected(std::move(made)); };
  greeting.on_refused = [this] { ++inbound_refused_; };
  greeting.greeting_timeout = needs_.options.greeting_timeout;
  greeting.make_stream = needs_.options.accepted_stream;
  greeting.is_server = [this](const std::string& address) {
    return server_addresses_.contains(address);
  };
  greeting.room = [this] { return descriptors_ - std::min(descriptors_, inbound_.size()); };
  greeter_ = std::make_unique<greeter>(home().context(), std::move(greeting));
  auto port = greeter_->open(needs_.listen);
  if (!port)
    return port.error();
  return std::optional(*port);
}

void peer_links::make_porters() {
  for (auto& one : std::exchange(needs_.routers, {})) {
    link_porter_needs needs;
    needs.options = needs_.options;
    needs.limits = needs_.limits;
    needs.counts = counts_;
    needs.on_end = [this, &thread = home(),
                    keep = caf::strong_actor_ptr(ctrl())](inbound_number number) {
      thread.post([this, keep, number] { forget(number); });
    };
    porter made;
    auto context = node_.on(*one.home);
    context.router = std::move(one.router);
    made.actor = system().spawn<link_porter>(context, std::move(needs));
    made.direct = static_cast<link_porter*>(caf::actor_cast<caf::abstract_actor*>(made.actor));
    monitor(made.actor);
    ++children_;
    porters_.push_back(std::move(made));
  }
}

m::DrainProgress peer_links::on_drain() {
  is_draining_ = true;
  const auto drained =
      std::ranges::count_if(porters_, [](const porter& one) { return one.direct->drain(); });
  m::DrainProgress progress;
  progress.set_done(inbound_.empty() || drained == std::ssize(porters_));
  return progress;
}

// Ends once its links and porters have ended: their threads may stop after that.
void peer_links::end(const caf::error& why) {
  if (std::exchange(closed_, true))
    return;
  end_reason_ = why;
  greeter_.reset();
  needs_.directory->replace({});
  for (auto& [id, one] : links_)
    end_link(one);
  links_.clear();
  inbound_.clear();
  for (const auto& one : std::exchange(porters_, {}))
    send_exit(one.actor, why);
  if (children_ == 0)
    quit(why);
}

void peer_links::end_link(const linked& one) {
  for (const auto& link : one.links) {
    link.direct->close();
    send_exit(link.actor, caf::exit_reason::user_shutdown);
  }
  send_exit(one.raft_front, caf::exit_reason::user_shutdown);
}

void peer_links::on_exit() {
  needs_.directory = nullptr;
}

// -- which servers there are ---------------------------------------------------------------

void peer_links::on_known_servers(const m::KnownServers& known) {
  if (closed_)
    return;
  known_[known.source()] = known;
  update_links();
}

void peer_links::update_links() {
  std::map<messages::server_id, m::KnownServer> wanted;
  for (const auto& [source, known] : known_)
    for (const auto& server : known.servers())
      if (server.id() != needs_.own.node_id() &&
          wanted.size() < messages::limits::link_known_servers_max)
        wanted.try_emplace({server.id()}, server);
  if (wanted.size() == messages::limits::link_known_servers_max)
    messages::limit_reached<"link_known_servers_max">();
  std::erase_if(links_, [&](const auto& one) {
    if (wanted.contains(one.first))
      return false;
    end_link(one.second);
    return true;
  });
  server_links shown;
  server_addresses_.clear();
  for (const auto& [id, server] : wanted) {
    server_addresses_.insert(server.address());
    auto [found, added] = links_.try_emplace(id);
    if (added)
      found->second = make_link(server);
    for (const auto& link : found->second.links)
      link.direct->move_to(server);
    shown[id] = {server, caf::actor_cast<router_actor>(found->second.links.front().actor),
                 found->second.raft_front};
  }
  needs_.directory->replace(std::move(shown));
}

peer_links::linked peer_links::make_link(const m::KnownServer& server) {
  linked made;
  made.links.push_back(spawn_link(server, ""));
  if (needs_.own.server())
    made.links.push_back(spawn_link(server, raft_suffix));
  made.raft_front =
      caf::actor_cast<distant_raft_peer_actor>(spawn_raft_front(node_, made.links.back().actor));
  monitor(made.raft_front);
  ++children_;
  return made;
}

spawned_connection peer_links::spawn_link(const m::KnownServer& server,
                                          std::string_view process_suffix) {
  peer_link_needs link;
  link.options = needs_.options;
  // Nothing repeats a dropped cancellation, and all blocking queries may be canceled at once.
  if (process_suffix != raft_suffix)
    link.options.one_way.queued_max = link.options.window.blocking_max;
  link.server = server;
  link.own = needs_.own;
  link.own.mutable_process()->append(process_suffix);
  link.own_address = needs_.dial_from;
  // This actor outlives its links, on the same thread.
  link.has_troupe_server = [this, datacenter = server.datacenter()] {
    return std::ranges::any_of(links_, [&](const auto& one) {
      const auto& other = *one.second.links.front().direct;
      const auto known = other.status().server();
      return known.datacenter() == datacenter && !other.is_unreachable() && !known.runs_consul();
    });
  };
  auto made = needs_.connect(node_, std::move(link));
  monitor(made.actor);
  ++children_;
  return made;
}

m::LinkStatuses peer_links::statuses() const {
  m::LinkStatuses all;
  for (const auto& [id, one] : links_)
    *all.add_links() = one.links.front().direct->status();
  all.set_inbound(inbound_.size());
  all.set_inbound_accepted(inbound_accepted_);
  all.set_inbound_refused(inbound_refused_);
  return all;
}

// -- connections of other nodes -----------------------------------------------------------

const char* peer_links::credentials_error(const m::LinkGreeting& greeting,
                                          const net::peer_identity& peer) const {
  const auto& options = needs_.options;
  if (greeting.enrolls())
    return nullptr;
  if (options.wants_certificate && !peer.has_certificate)
    return "no client certificate was presented, and verify_incoming is set";
  if (options.wants_certificate && is_service(peer))
    return "a service's leaf certificate cannot be used as an agent certificate";
  if (options.is_revoked &&
      options.is_revoked(identity_of(greeting, peer.names, options.certificates)))
    return "this node has been revoked; see `troupe acl node list-revoked`";
  return nullptr;
}

m::LinkVerdict peer_links::judge(const m::LinkGreeting& greeting,
                                 const net::peer_identity& peer) const {
  m::LinkVerdict verdict;
  *verdict.mutable_from() = needs_.own;
  if (greeting.node_id() == needs_.own.node_id())
    verdict.set_uptime_ms((steady_now() - started_) / std::chrono::milliseconds{1});
  const auto counted = inbound_by_address_.find(counted_as(greeting, peer.address));
  const auto from_there = counted == inbound_by_address_.end() ? 0 : counted->second;
  if (closed_ || porters_.empty() || (is_draining_ && !is_raft_peer(greeting)))
    verdict.set_reason("this node is shutting down");
  else if (common_protocol(greeting, needs_.own) == 0)
    verdict.set_reason("the peer uses RPC protocol version " + std::to_string(greeting.protocol()) +
                       ", but this node supports versions " + std::to_string(link_protocol_oldest) +
                       " to " + std::to_string(link_protocol));
  else if (greeting.node_id() == needs_.own.node_id())
    verdict.set_reason("the peer has the same node ID as this node");
  else if (greeting.enrolls() && !(needs_.options.enrolls_others && peer.is_sealed))
    verdict.set_reason("this agent does not issue certificates");
  else if (const auto* why = credentials_error(greeting, peer))
    verdict.set_reason(why);
  else if (greeting.server() && !greeting.enrolls() &&
           (is_enrolled_client(peer) ||
            (needs_.options.proves_server && !needs_.options.proves_server(greeting, peer)))) {
    verdict.set_reason("the certificate is not valid for a server of datacenter " +
                       greeting.datacenter());
    if (false_servers_told_.may_tell())
      log::warn("rpc: rejected connection from {} claiming to be server {}: {}", peer.text(),
                m::go_quote(greeting.node()), verdict.reason());
  } else if (!has_room_for(greeting)) {
    messages::limit_reached<"link_inbound_max">();
    verdict.set_reason("too many connections");
  } else if (from_there >= needs_.options.inbound_per_address_max) {
    messages::limit_reached<"link_inbound_per_address_max">();
    verdict.set_reason("too many connections");
  } else {
    verdict.set_accepted(true);
  }
  return verdict;
}

// The greeting names no server and no datacenter, so that only a request's token grants anything.
std::optional<m::LinkGreeting> peer_links::admit_consul(const net::peer_identity& peer,
                                                        consul_connection_type type) const {
  m::LinkGreeting greeting;
  greeting.set_protocol(link_protocol);
  greeting.set_node("consul@" + peer.address);
  greeting.set_process("consul/" + std::to_string(last_inbound_.value));
  // Where no certificates are issued, a caller that may connect anyway is told so by its call.
  const bool wants_certificate = type == consul_connection_type::auto_encrypt;
  greeting.set_enrolls(wants_certificate && needs_.options.enrolls_others);
  const auto why = judge(greeting, peer).reason();
  if (const auto* lasting = credentials_error(greeting, peer))
    needs_.options.consul_callers->reject(peer.address, lasting, steady_now());
  if (why.empty())
    return greeting;
  log_rejected_consul_peer(peer.text(), why);
  return std::nullopt;
}

bool peer_links::is_raft_peer(const m::LinkGreeting& greeting) const {
  return greeting.server() && !greeting.enrolls() &&
         greeting.datacenter() == needs_.own.datacenter();
}

// Raft connections have a count of their own, so that other RPC from the same address cannot keep
// them out.
std::string peer_links::counted_as(const m::LinkGreeting& greeting,
                                   const std::string& address) const {
  const bool carries_raft = is_raft_peer(greeting) && greeting.process().ends_with(raft_suffix);
  return carries_raft ? address + std::string(raft_suffix) : address;
}

bool peer_links::has_room_for(const m::LinkGreeting& greeting) const {
  const auto reserve = is_raft_peer(greeting) ? reserved_for_servers : 0;
  if (inbound_.size() < descriptors_ + reserve)
    return inbound_.size() < needs_.options.inbound_max + reserve;
  if (descriptors_told_.may_tell())
    log::warn("rpc: refusing connections at {}: raise the limit of open files (ulimit -n)",
              inbound_.size());
  return false;
}

void peer_links::forget(inbound_number number) {
  const auto ended = inbound_.extract(number);
  if (!ended)
    return;
  const auto& one = ended.mapped();
  if (--inbound_by_address_.at(one.counted_as) == 0)
    inbound_by_address_.erase(one.counted_as);
  if (const auto newest = inbound_by_process_.find(one.process);
      newest != inbound_by_process_.end() && newest->second == number)
    inbound_by_process_.erase(newest);
}

// A node has one link to this one and connects only if it believes to have no connection: an older
// one of the same process is dead.
void peer_links::on_connected(connected&& made) {
  if (closed_)
    return;
  if (const auto older = inbound_by_process_.find(made.peer.process());
      older != inbound_by_process_.end())
    inbound_.at(older->second).by->hang_up(older->second);
  const inbound_number number{++last_inbound_.value};
  inbound_by_process_[made.peer.process()] = number;
  const auto address = counted_as(made.peer, made.stream->peer().address);
  ++inbound_by_address_[address];
  const auto shared = porters_.size() - (needs_.reserves_last_router ? 1 : 0);
  const bool is_reserved = is_raft_peer(made.peer) && needs_.reserves_last_router;
  auto* by = porters_[is_reserved ? shared : number.value % shared].direct;
  ++inbound_accepted_;
  counts_->connections.add();
  inbound_[number] = {address, made.peer.process(), by};
  const auto back = links_.find({made.peer.node_id()});
  by->serve(number, std::move(made));
  if (back != links_.end()) {
    for (const auto& link : back->second.links)
      link.direct->end_backoff();
  }
}

result<node_links> start(const node_context& node, peer_links_needs needs) {
  node_links made;
  made.actor = node.own(node.system->spawn<peer_links>(node, std::move(needs)));
  auto* direct = static_cast<peer_links*>(caf::actor_cast<caf::abstract_actor*>(made.actor));
  // The listener's state belongs to the thread.
  std::promise<result<std::optional<std::uint16_t>>> opened;
  node.thread->post([&] { opened.set_value(direct->open()); });
  auto port = opened.get_future().get();
  if (!port) {
    caf::anon_send_exit(made.actor, caf::exit_reason::user_shutdown);
    return port.error();
  }
  made.port = *port;
  return made;
}

}  // namespace troupe::actors::link
