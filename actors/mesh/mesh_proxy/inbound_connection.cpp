#include "actors/mesh/mesh_proxy/inbound_connection.hpp"

#include "actors/runtime/outside.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/mesh/intention_rules.hpp"

namespace troupe::actors::mesh_proxy {

namespace {

std::string denial_reason(const messages::intentions::decision& decided) {
  if (decided.rule == nullptr)
    return "no intention allows it, and the default is deny";
  const auto source =
      messages::intentions::source_text(decided.rule->source_name(), decided.rule->source_peer());
  const auto rule = fmt::format("the intention {} => {}", source, decided.rule->destination_name());
  return rule + (decided.needs_l7 ? " has L7 rules, which need Envoy" : " denies it");
}

}  // namespace

void inbound_connection::start(int descriptor) {
  move_to(state_.handshaking);
  timer_.start(state_.settings.inbound.handshake_timeout);
  remote_.adopt(descriptor, false);
  if (remote_.is_broken())
    fail("descriptors", remote_.error());
}

void inbound_connection::set_up() {
  if (!refusal_cause_.empty())
    await_close();
  else if (source_)
    await_service();
  else
    shake_hands();
}

void inbound_connection::shake_hands() {
  if (!state_.accepts_inbound)
    return abort("refused", "the public listener is closed");
  // Before the handshake, so that the caller's proxy tries another instance.
  if (!tls_ && is_at_limit()) {
    auto& buffer = state_.loop->buffers.received;
    const auto read = remote_.read(buffer);
    has_tls_input_ = !buffer.take().empty();
    if (read == read_status::data)
      refuse_at_limit();
    else if (read != read_status::would_block)
      abort("closed");
    return;
  }
  std::string_view early_input;
  std::string error;
  const auto status = continue_handshake(early_input, error);
  if (has_declined_)
    return fail("local_connect", "the local service was unreachable a moment ago");
  if (status == tls_status::failed)
    return give_up_handshake("handshake", error);
  if (status == tls_status::needs_input)
    return;
  source_ = tls_->authenticate(*state_.server_tls);
  if (!source_)
    return give_up_handshake("handshake", tls_->error());
  peer_ = messages::intentions::source_text(source_->service, source_->peer);
  state_.metrics->count_handshake(direction::inbound, tls_->is_resumed());
  if (!authorize())
    return;
  if (is_at_limit())
    return refuse_at_limit();
  dial_service(early_input);
}

bool inbound_connection::declines_hello() {
  has_declined_ = tls_->peer_hint()->skips_unreachable && steady_now() < state_.unreachable_until;
  return has_declined_;
}

void inbound_connection::give_up_handshake(std::string_view cause, const std::string& why) {
  if (!refusal_cause_.empty())
    return fail(refusal_cause_, refusal_);
  if (!has_tls_input_)
    return abort("closed");
  if (state_.handshake_lines.may_tell())
    state_.log(log_level::warn,
               fmt::format("TLS handshake with {} failed: {}", client_address_, why));
  fail(cause, why);
}

bool inbound_connection::authorize() {
  const auto peer = state_.exported_to.find(source_->peer);
  const bool is_admitted =
      source_->peer.empty() || (peer != state_.exported_to.end() && source_->is_in(peer->second));
  const auto decided = messages::intentions::decide(state_.intentions, source_->service,
                                                    state_.default_allow, source_->peer);
  const bool is_allowed = is_admitted && decided.is_allowed;
  if (state_.audit)
    state_.audit->observe(*source_, is_allowed);
  if (is_allowed)
    return true;
  const auto reason =
      is_admitted ? denial_reason(decided) : "the service is no longer exported to that peer";
  if (state_.denial_lines.may_tell())
    state_.log(log_level::warn, fmt::format("denied a connection from {} at {}: {}",
                                            messages::go_quote(peer_), client_address_, reason));
  state_.metrics->count_denial(peer_);
  abort("denied", reason);
  return false;
}

bool inbound_connection::is_at_limit() const {
  const auto limit = state_.settings.inbound.connections_max;
  return limit != 0 && state_.inbound.size() >= limit;
}

void inbound_connection::refuse_at_limit() {
  const auto why = fmt::format("max_inbound_connections ({}) is reached",
                               state_.settings.inbound.connections_max);
  if (state_.limit_lines.may_tell())
    state_.log(log_level::warn, "refused a connection: " + why);
  turn_away("limit", why);
}

void inbound_connection::dial_service(std::string_view early_input) {
  const auto& settings = state_.settings.inbound;
  move_to(state_.inbound);
  count_established(state_.metrics_of(direction::inbound, peer_));
  tls_->offer_resumption();
  server_address_ = settings.local_service.text();
  if (settings.local_service.port == 0 && settings.local_service.path.empty())
    return fail_to_connect("the service has no port");
  timer_.start(settings.connect_timeout);
  local_.connect(settings.local_service);
  receive(early_input);
  await_service();
}

void inbound_connection::await_service() {
  remote_.flush();
  if (local_.is_connected()) {
    state_.unreachable_until = {};
    owes_status_ = tls_->peer_hint().has_value();
    start_relay(state_.settings.inbound.idle_timeout);
  } else if (local_.is_broken()) {
    fail_to_connect(local_.error());
  }
}

void inbound_connection::fail_to_connect(const std::string& why) {
  if (state_.local_lines.may_tell())
    state_.log(log_level::error,
               fmt::format("cannot connect to the local service at {}: {}", server_address_, why));
  state_.unreachable_until = steady_now() + unreachable_memory;
  turn_away("local_connect", why);
}

// The service has received nothing. The caller closes first, since a reset could lose the status.
void inbound_connection::turn_away(std::string_view cause, const std::string& why) {
  if (!source_ || !tls_->peer_hint())
    return fail(cause, why);
  refusal_cause_ = cause;
  refusal_ = why;
  local_.reset();
  move_to(state_.handshaking);
  timer_.start(state_.settings.inbound.handshake_timeout);
  encrypt_status(service_status::unreachable);
  send_tls_output();
  await_close();
}

void inbound_connection::await_close() {
  auto& buffer = state_.loop->buffers.received;
  remote_.flush();
  const auto read = remote_.read(buffer);
  buffer.take();
  if (read == read_status::data)
    remote_.yield();
  else if (read != read_status::would_block)
    fail(refusal_cause_, refusal_);
}

void inbound_connection::on_setup_timeout() {
  if (source_ && refusal_cause_.empty())
    fail_to_connect("timeout");
  else
    give_up_handshake("handshake_timeout", "timeout");
}

bool inbound_connection::on_end(std::string_view /*outcome*/) {
  return source_ || (has_tls_input_ && state_.settings.logs_failed_handshakes);
}

}  // namespace troupe::actors::mesh_proxy
