#include "actors/mesh/mesh_proxy/gateway_connection.hpp"

#include <algorithm>

#include "actors/runtime/outside.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/limit_reached.hpp"

namespace troupe::actors::mesh_proxy {

void gateway_connection::start(int descriptor) {
  move_to(state_.handshaking);
  timer_.start(state_.settings.inbound.handshake_timeout);
  remote_.adopt(descriptor, false);
  if (remote_.is_broken())
    fail("descriptors", remote_.error());
}

void gateway_connection::set_up() {
  if (endpoint_)
    await_response();
  else
    read_hello();
}

void gateway_connection::read_hello() {
  if (!state_.accepts_inbound)
    return abort("refused", "the listeners are closed");
  auto& buffer = state_.loop->buffers.received;
  const auto read = remote_.read(buffer);
  if (read == read_status::would_block)
    return;
  if (read != read_status::data)
    return give_up_handshake("handshake",
                             remote_.is_broken() ? remote_.error() : "closed by the client");
  has_tls_input_ = true;
  const auto status = hello_->feed(buffer.take());
  if (status == net::hello_status::incomplete)
    return remote_.yield();
  if (status == net::hello_status::complete)
    return route();
  if (status == net::hello_status::too_large)
    messages::limit_reached<"client_hello_bytes_max">();
  give_up_handshake("handshake", std::string(hello_->error()));
}

void gateway_connection::give_up_handshake(std::string_view cause, const std::string& why) {
  if (!has_tls_input_)
    return abort("closed");
  if (state_.handshake_lines.may_tell())
    state_.log(log_level::warn,
               fmt::format("cannot route the connection from {}: {}", client_address_, why));
  fail(cause, why);
}

void gateway_connection::route() {
  auto& gateway = state_.gateway;
  server_name_ = hello_->server_name();
  const auto* found = gateway.routes.find(server_name_);
  if (found == nullptr)
    return give_up_handshake("no_route", server_name_.empty()
                                             ? "the ClientHello has no server name"
                                             : "no route for " + messages::go_quote(server_name_));
  peer_ = found->sni();
  if (const auto limit = state_.settings.inbound.connections_max;
      limit != 0 && state_.outbound.size() >= limit)
    return give_up("limit", fmt::format("max_inbound_connections ({}) is reached", limit));
  // Its random part makes each ClientHello unique. A loop would take all descriptors.
  const auto hash = std::hash<std::string>()(hello_->received());
  if (!gateway.dialing.insert(hash).second)
    return give_up("loop", "the route leads back to this gateway; check the WAN addresses");
  hello_hash_ = hash;
  routed_at_ = steady_now();
  move_to(state_.outbound);
  plan_ = gateway.endpoints.plan(found->splits());
  dial_next();
}

void gateway_connection::dial_next() {
  auto& gateway = state_.gateway;
  while ((endpoint_ = gateway.endpoints.next(plan_, steady_now()))) {
    target_ = endpoint_->target;
    if (++gateway.connections[*target_] > gateway.connections_max && gateway.connections_max > 0)
      return give_up("limit",
                     fmt::format("Limits.MaxConnections ({}) is reached", gateway.connections_max));
    server_address_ = endpoint_->address.text();
    local_.connect(endpoint_->address);
    local_.write(hello_->received());
    if (!local_.is_broken())
      return timer_.start(attempt_timeout());
    note_failed_attempt(local_.error());
  }
  if (last_error_.empty())
    give_up("no_endpoint", "no healthy instance");
  else
    give_up("connect",
            fmt::format("{} attempts failed, the last to {}", plan_.tried.size(), last_error_));
}

std::chrono::nanoseconds gateway_connection::attempt_timeout() {
  using std::chrono::nanoseconds;
  const auto of_resolver = endpoint_->connect_timeout;
  const auto own = of_resolver.count() > 0 ? of_resolver : state_.settings.inbound.connect_timeout;
  is_hurried_ = false;
  if (!state_.gateway.endpoints.has_alternative(plan_))
    return own;
  const auto within = [&, elapsed = steady_now() - routed_at_](nanoseconds of_caller) {
    return std::min(own, nested_timeout(of_caller, elapsed, endpoint_->is_gateway));
  };
  const auto usual =
      within(of_resolver.count() > 0 ? own : std::max<nanoseconds>(own, default_connect_timeout));
  const auto hinted = retry_hint::decode(hello_->extension(retry_extension)).timeout;
  const auto timeout = hinted.count() > 0 ? within(hinted) : usual;
  is_hurried_ = timeout < usual;
  return timeout;
}

bool gateway_connection::authorize() {
  if (!state_.gateway.routes.is_withdrawn(server_name_))
    return true;
  abort("denied", "its export or peering was deleted");
  return false;
}

// A full sidecar, or a gateway without an instance, accepts and closes. So only a response counts.
void gateway_connection::await_response() {
  if (remote_.is_broken())
    return abort("remote_reset", remote_.error());
  local_.flush();
  auto& buffer = state_.loop->buffers.received;
  const auto read = local_.read(buffer);
  if (read == read_status::would_block)
    return;
  if (read != read_status::data)
    return retry(local_.is_broken() ? local_.error() : "closed without a response");
  state_.gateway.endpoints.restore(*endpoint_);
  stop_dialing();
  count_established(state_.metrics_of(direction::gateway, peer_));
  count_received(hello_->received().size());
  hello_.reset();
  send(buffer.take());
  start_relay(state_.settings.inbound.idle_timeout);
}

void gateway_connection::on_setup_timeout() {
  if (endpoint_)
    retry("timeout", true);
  else
    give_up_handshake("handshake_timeout", "timeout");
}

// A client that has given up is noticed only here, so that the endpoint is ejected all the same.
void gateway_connection::retry(const std::string& why, bool has_timed_out) {
  note_failed_attempt(why, has_timed_out);
  auto& buffer = state_.loop->buffers.received;
  const auto read = remote_.read(buffer);
  hello_->feed(buffer.take());
  if (read == read_status::end || read == read_status::failed)
    return give_up("connect", "the client left after the attempt to " + last_error_);
  dial_next();
}

void gateway_connection::note_failed_attempt(const std::string& why, bool has_timed_out) {
  last_error_ = server_address_ + ": " + why;
  if (state_.gateway.attempt_lines.may_tell())
    state_.log(log_level::warn, fmt::format("server name {}: cannot connect to {}",
                                            messages::go_quote(server_name_), last_error_));
  state_.metrics->count_failed_attempt(direction::gateway, peer_);
  // The hint is not authenticated, so it must not eject an endpoint for other clients.
  if (!has_timed_out || !is_hurried_)
    state_.gateway.endpoints.note_failure(*endpoint_, steady_now(), has_timed_out);
  local_.close();
  leave_target();
}

void gateway_connection::give_up(std::string_view cause, const std::string& why) {
  if (state_.gateway.failure_lines.may_tell())
    state_.log(log_level::error,
               fmt::format("server name {}: refused a connection from {}: {}",
                           messages::go_quote(server_name_), client_address_, why));
  fail(cause, why);
}

void gateway_connection::stop_dialing() {
  if (hello_hash_)
    state_.gateway.dialing.erase(*hello_hash_);
  hello_hash_.reset();
  endpoint_.reset();
  plan_ = {};
}

void gateway_connection::leave_target() {
  if (target_ && --state_.gateway.connections[*target_] == 0)
    state_.gateway.connections.erase(*target_);
  target_.reset();
}

bool gateway_connection::on_end(std::string_view /*outcome*/) {
  leave_target();
  stop_dialing();
  return !peer_.empty() || (has_tls_input_ && state_.settings.logs_failed_handshakes);
}

}  // namespace troupe::actors::mesh_proxy
