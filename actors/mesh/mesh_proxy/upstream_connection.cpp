#include "actors/mesh/mesh_proxy/upstream_connection.hpp"

#include "actors/runtime/outside.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::actors::mesh_proxy {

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
  if (!plan_.targets.empty())
    destination_ = upstream_->endpoints.service_of(plan_.targets.front());
  dial_next();
}

void upstream_connection::dial_next() {
  if (!state_.client_tls)
    return give_up("refused", "the TLS configuration is unusable");
  while ((endpoint_ = upstream_->endpoints.next(plan_, steady_now()))) {
    peer_trust_domain_ = endpoint_->peer_trust_domain;
    peer_name_ = endpoint_->peer_name;
    destination_ = upstream_->endpoints.service_of(endpoint_->target);
    repeats_left_ = endpoint_->is_gateway ? balancer::attempts_per_target - 1 : 0;
    if (!authorize() || dial())
      return;
    note_failure(false);
  }
  if (last_error_.empty())
    give_up("no_endpoint", upstream_->settings.problem.empty() ? "no healthy instance"
                                                               : upstream_->settings.problem);
  else
    give_up("connect",
            fmt::format("{} attempts failed, the last to {}", failed_attempts_, last_error_));
}

// False: it has failed at once.
bool upstream_connection::dial() {
  server_address_ = endpoint_->address.text();
  remote_.connect(endpoint_->address);
  if (remote_.is_broken()) {
    end_attempt(remote_.error());
    return false;
  }
  hint_.timeout = upstream_->settings.connect_timeout;
  if (hint_.timeout.count() <= 0)
    hint_.timeout = std::chrono::ceil<std::chrono::milliseconds>(endpoint_->connect_timeout);
  if (hint_.timeout.count() <= 0)
    hint_.timeout = default_connect_timeout;
  // Not in the last attempt, which thus finds a service that has just come back.
  hint_.skips_unreachable = repeats_left_ > 0 && steady_now() < upstream_->unreachable_until;
  timer_.start(hint_.timeout);
  return true;
}

bool upstream_connection::authorize() {
  if (!peer_trust_domain_ || state_.imported_from.contains({peer_name_, *peer_trust_domain_}))
    return true;
  abort("denied", "its peering was deleted, or is no longer watched");
  return false;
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
                            endpoint_->peer_trust_domain, hint_};
    tls_.emplace(state_.client_tls, state_.loop->buffers.ciphertext, &expected);
    const bool has_failed = tls_->handshake(early_input) == tls_status::failed;
    send_tls_output();
    if (has_failed)
      return retry(tls_->error());
  }
  std::string error;
  const auto status = continue_handshake(early_input, error);
  if (status == tls_status::needs_input)
    return;
  if (status == tls_status::failed || !tls_->authenticate(*state_.client_tls))
    return retry(error.empty() ? tls_->error() : error);
  state_.metrics->count_handshake(direction::upstream, tls_->is_resumed());
  if (!std::exchange(has_relayed_, true))
    count_established(upstream_->metrics);
  begin_stream();
  if (!early_input.empty())
    receive(early_input);
  start_relay(upstream_->settings.idle_timeout);
  // The handshake's last flight, unless it has left together with the first request.
  send_tls_output();
}

void upstream_connection::on_service_status(service_status status) {
  if (status == service_status::reached) {
    upstream_->endpoints.restore(*endpoint_);
    endpoint_.reset();
    plan_ = {};
    return;
  }
  upstream_->unreachable_until = steady_now() + unreachable_memory;
  hint_.skips_unreachable = repeats_left_ > 0;
  tls_.reset();  // its session stays resumable
  retry("its sidecar cannot pass the connection to the service");
}

// A gateway is not to blame for one instance, and may lead to another.
void upstream_connection::retry(const std::string& why) {
  const bool repeats = hint_.skips_unreachable && remote_.is_connected();
  end_attempt(why);
  if (repeats) {
    --repeats_left_;
    if (dial())
      return;
  }
  note_failure(false);
  dial_next();
}

void upstream_connection::on_setup_timeout() {
  end_attempt("timeout");
  note_failure(true);
  dial_next();
}

void upstream_connection::note_failure(bool has_timed_out) {
  upstream_->endpoints.note_failure(*endpoint_, steady_now(), has_timed_out,
                                    upstream_->settings.ejection);
}

void upstream_connection::end_attempt(const std::string& why) {
  ++failed_attempts_;
  last_error_ = server_address_ + (tls_ ? ": TLS handshake: " : ": ") + why;
  if (upstream_->attempt_lines.may_tell())
    state_.log(log_level::warn, fmt::format("upstream {}: cannot connect to {}",
                                            messages::go_quote(peer_), last_error_));
  state_.metrics->count_failed_attempt(direction::upstream, peer_);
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
  // Before any stream has begun, a reset would race with the application's connect().
  if (!has_relayed_)
    local_.close();
  fail(cause, why);
}

bool upstream_connection::on_end(std::string_view outcome) {
  --upstream_->connections;
  // In TLS 1.3 a client's handshake is over before the server has judged it.
  if (outcome == "remote_reset" && received_bytes_ == 0) {
    state_.metrics->count_failure(direction::upstream, peer_, "reset");
    has_failed_ = true;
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
