#include "actors/mesh/mesh_proxy/redirected_connection.hpp"

#include <netinet/in.h>

#include "actors/mesh/mesh_proxy/upstream_connection.hpp"
#include "actors/net/client_hello.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::actors::mesh_proxy {

namespace {

// For each of these: the first bytes, a complete configuration, and an address outside the mesh.
constexpr std::chrono::seconds redirected_timeout{5};

// Empty: the client has dialed the listener itself.
std::string original_destination(int descriptor) {
  constexpr int so_original_dst = 80;  // its kernel header conflicts with those of the C library
  native_address original;
  if (::getsockopt(descriptor, IPPROTO_IP, so_original_dst, original.get(), &original.size) != 0 ||
      original.text() == local_address_of(descriptor))
    return {};
  return original.text();
}

}  // namespace

void redirected_connection::start(int descriptor) {
  peer_ = "_passthrough";
  move_to(state_.redirected);
  local_.adopt(descriptor, false);
  server_address_ = original_destination(descriptor);
  const auto original = parse_socket_address(server_address_);
  if (!original) {
    server_address_ = local_address_of(descriptor);
    return give_up("loop", "it was not redirected");
  }
  if (local_.is_broken())
    return give_up("descriptors", "cannot watch its socket: " + local_.error());
  if (router_.is_own_dial({client_address_, server_address_}))
    return give_up("loop", "it is the proxy's own; run the proxy as the user of -proxy-uid");
  original_ = *original;
  route();
}

void redirected_connection::on_new_routes() {
  if (kind_ != route_kind::passthrough)
    route();
  else if (!router_.routes().allows_passthrough())
    abort("denied", "MeshDestinationsOnly is set");
}

void redirected_connection::route() {
  const auto found = router_.routes().find(original_, inspected_name_);
  if (found.upstream >= 0)
    return hand_over(found);
  if (found.kind == route_kind::refused)
    return give_up("no_route", found.detail);
  if (std::exchange(kind_, found.kind) != found.kind)
    timer_.start(redirected_timeout);
  if (found.kind == route_kind::passthrough) {
    remote_.connect(original_);
    router_.note_dial(shared_from_this());
  }
  set_up();
}

void redirected_connection::set_up() {
  if (local_.is_broken())
    return abort("local_reset", local_.error());
  if (kind_ == route_kind::needs_server_name) {
    if (net::peek_client_hello(local_.descriptor(), hello_) == net::hello_status::incomplete)
      return;
    inspected_name_ = std::exchange(hello_, {}).server_name();
    route();
  } else if (remote_.is_connected()) {
    count_established(state_.metrics_of(direction::upstream, peer_));
    start_relay(state_.settings.inbound.idle_timeout);
  } else if (remote_.is_broken()) {
    give_up("connect", remote_.error());
  }
}

void redirected_connection::on_setup_timeout() {
  if (kind_ == route_kind::passthrough)
    return give_up("connect", "timeout");
  if (kind_ == route_kind::unknown)
    return give_up("no_route", "the agent could not look up whether it is in the mesh");
  inspected_name_.emplace();  // the server may speak first
  route();
}

void redirected_connection::hand_over(const transparent_route& found) {
  const auto upstream = router_.upstream_for(found, original_);
  peer_ = upstream->settings.name;
  if (const auto& why = upstream->settings.refusal; !why.empty())
    return give_up("refused", fmt::format("upstream {}: {}", messages::go_quote(peer_), why));
  const auto connection = std::make_shared<upstream_connection>(state_, upstream, client_);
  connection->isolate([&] { connection->start(local_.release()); });
  router_.note_dial(connection);
  is_handed_over_ = true;
  abort("closed");
}

void redirected_connection::give_up(std::string_view cause, const std::string& why) {
  if (router_.failure_lines.may_tell())
    state_.log(log_level::error,
               fmt::format("refused a connection to {}: {}", server_address_, why));
  local_.close();  // a reset this early would race with the application's connect()
  fail(cause, why);
}

}  // namespace troupe::actors::mesh_proxy
