#include "actors/mesh_proxy/upstream_connection.hpp"

#include "actors/runtime/outside.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::actors::mesh_proxy {

namespace {

constexpr std::chrono::seconds default_connect_timeout{5};

}  // namespace

void upstream_connection::start(int descriptor) {
  const auto& settings = upstream_->settings;
  peer_ = settings.name;
  move_to(state_.outbound);
  ++upstream_->connections;
  local_.adopt(descriptor, !settings.bind.path.empty());
  if (local_.is_broken())
    return give_up("descriptors", "cannot watch its socket: " + local_.error());
  if (settings.connections_max != 0 && upstream_->connections > settings.connections_max)
    return give_up("limit",
                   fmt::format("limits.max_connections ({}) is reached", settings.connections_max));
  plan_ = upstream_->endpoints.plan();
  dial_next();
}

void upstream_connection::dial_next() {
  if (!state_.client_tls)
    return give_up("refused", "the TLS configuration is unusable");
  while ((endpoint_ = upstream_->endpoints.next(plan_, steady_now()))) {
    server_address_ = endpoint_->address.text();
    remote_.connect(endpoint_->address);
    if (remote_.is_broken()) {
      note_failed_attempt(remote_.error());
      continue;
    }
    std::chrono::nanoseconds timeout = upstream_->settings.connect_timeout;
    if (timeout.count() <= 0)
      timeout = endpoint_->connect_timeout;
    timer_.start(timeout.count() > 0 ? timeout : default_connect_timeout);
    return;
  }
  if (last_error_.empty())
    give_up("no_endpoint", upstream_->settings.problem.empty() ? "no healthy instance"
                                                               : upstream_->settings.problem);
  else
    give_up("connect",
            fmt::format("{} attempts failed, the last to {}", plan_.tried.size(), last_error_));
}

void upstream_connection::set_up() {
  if (local_.is_broken())
    return abort("local_reset", local_.error());
  if (!remote_.is_connected() && !remote_.is_broken())
    return;
  if (!state_.client_tls)
    return give_up("refused", "the TLS configuration is unusable");
  std::string_view early_input;
  if (!tls_ && remote_.is_connected()) {
    const tls_peer expected{server_address_, endpoint_->sni, endpoint_->spiffe_ids,
                            endpoint_->peer_trust_domain};
    tls_.emplace(state_.client_tls, state_.loop->buffers.ciphertext, &expected);
    const bool has_failed = tls_->handshake(early_input) == tls_status::failed;
    send_tls_output();
    if (has_failed) {
      note_failed_attempt(tls_->error());
      return dial_next();
    }
  }
  std::string error;
  const auto status = continue_handshake(early_input, error);
  if (status == tls_status::needs_input)
    return;
  if (status == tls_status::failed || !tls_->authenticate(*state_.client_tls)) {
    note_failed_attempt(error.empty() ? tls_->error() : error);
    return dial_next();
  }
  upstream_->endpoints.restore(*endpoint_);
  endpoint_.reset();
  plan_ = {};
  state_.metrics->count_handshake(direction::upstream, tls_->is_resumed());
  count_established(upstream_->metrics);
  if (!early_input.empty())
    receive(early_input);
  start_relay(upstream_->settings.idle_timeout);
  // The handshake's last flight, unless it has left together with the first request.
  send_tls_output();
}

void upstream_connection::on_setup_timeout() {
  note_failed_attempt("timeout");
  dial_next();
}

void upstream_connection::note_failed_attempt(std::string why) {
  last_error_ = server_address_ + (tls_ ? ": TLS handshake: " : ": ") + std::move(why);
  if (upstream_->attempt_lines.may_tell())
    state_.log(log_level::warn, fmt::format("upstream {}: cannot connect to {}",
                                            messages::go_quote(peer_), last_error_));
  state_.metrics->count_failed_attempt(direction::upstream, peer_);
  upstream_->endpoints.eject(*endpoint_, steady_now());
  if (tls_)
    tls_->forget_session();
  tls_.reset();
  state_.loop->buffers.ciphertext.take();
  remote_.close();
}

void upstream_connection::give_up(std::string_view cause, const std::string& why) {
  if (upstream_->failure_lines.may_tell())
    state_.log(log_level::error, fmt::format("upstream {}: refused a connection: {}",
                                             messages::go_quote(peer_), why));
  // No stream has begun, and a reset this early would race with the application's connect().
  local_.close();
  fail(cause, why);
}

bool upstream_connection::on_end(std::string_view outcome) {
  --upstream_->connections;
  // In TLS 1.3 a client's handshake is over before the server has judged it.
  if (outcome == "remote_reset" && received_bytes_ == 0) {
    state_.metrics->count_failure(direction::upstream, peer_, "reset");
    const auto& alert = tls_->error();
    if (upstream_->failure_lines.may_tell())
      state_.log(
          log_level::warn,
          fmt::format("upstream {}: {} reset the connection without a response: {}",
                      messages::go_quote(peer_), server_address_,
                      alert.empty() ? "an intention may deny it, or the service is down" : alert));
  }
  return true;
}

}  // namespace troupe::actors::mesh_proxy
