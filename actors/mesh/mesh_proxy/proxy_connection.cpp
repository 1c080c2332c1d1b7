#include "actors/mesh/mesh_proxy/proxy_connection.hpp"

#include "actors/runtime/outside.hpp"

namespace troupe::actors::mesh_proxy {

namespace {

constexpr int reads_per_turn = 4;
// The status "reached" leaves with the first response, which saves a packet. It leaves alone after
// this long or this much input, well before the caller stops reading to bound its copy.
constexpr std::chrono::milliseconds status_delay{50};
constexpr std::size_t status_due_bytes = 8'192;
constexpr std::size_t unconfirmed_pause_bytes = read_bytes_max / 2;
constexpr int delivery_checks_per_timeout = 6;
// Only a peer that provokes TLS alerts and reads none gets beyond one read's worth.
constexpr std::size_t pending_tls_bytes_max = 4 * read_bytes_max;
constexpr std::chrono::milliseconds wind_down_poll{20};
constexpr std::chrono::seconds wind_down_stall_max{10};

}  // namespace

proxy_connection::proxy_connection(proxy_state& state, direction way, const native_address& client)
    : state_(state),
      local_(*state.loop, [this] { isolate([this] { on_change(); }); }),
      remote_(*state.loop, [this] { isolate([this] { on_change(); }); }),
      timer_(*state.loop, [this] { isolate([this] { on_timer(); }); }),
      client_address_(client.text()),
      delivery_timer_(*state.loop, [this] { isolate([this] { check_delivery(); }); }),
      way_(way),
      started_(steady_now()) {}

void proxy_connection::move_to(connection_list& list) {
  if (list_ == nullptr) {
    place_ = list.insert(list.end(), shared_from_this());
    ++state_.loop->connections;
  } else {
    list.splice(list.end(), *list_, place_);
  }
  list_ = &list;
}

void proxy_connection::on_exception() {
  // Or the next connection would send these bytes.
  auto& shared = state_.loop->buffers;
  for (auto* buffer : {&shared.received, &shared.plaintext, &shared.ciphertext})
    buffer->take();
  if (list_ != nullptr)
    abort("internal_error");
}

void proxy_connection::on_change() {
  if (is_relaying_)
    relay();
  else
    set_up();
}

void proxy_connection::on_timer() {
  if (!is_relaying_)
    return on_setup_timeout();
  if (is_winding_down_)
    return relay();
  confirm_service();
  send_tls_output();
  if (idle_timeout_.count() == 0)
    return;
  const auto left = last_progress_ + idle_timeout_ - steady_now();
  if (left > std::chrono::nanoseconds::zero())
    timer_.start(left);
  else
    abort("idle_timeout");
}

void proxy_connection::check_delivery() {
  const auto timeout = state_.settings.unacknowledged_timeout;
  if (!is_relaying_ || timeout.count() == 0)
    return;
  const bool is_local_done = local_.check_delivery(timeout);
  if (!remote_.check_delivery(timeout) || !is_local_done)
    relay();
}

tls_status proxy_connection::continue_handshake(std::string_view& early_input, std::string& error) {
  auto& buffer = state_.loop->buffers.received;
  remote_.flush();
  const auto read = remote_.read(buffer);
  if (read == read_status::would_block)
    return tls_status::needs_input;
  if (read != read_status::data) {
    error = remote_.is_broken() ? remote_.error() : "closed by the peer";
    return tls_status::failed;
  }
  has_tls_input_ = true;
  early_input = buffer.take();
  if (!tls_)
    tls_.emplace(state_.server_tls, state_.loop->buffers.ciphertext);
  const bool had_hint = tls_->peer_hint().has_value();
  const auto status = tls_->handshake(early_input);
  if (!had_hint && tls_->peer_hint() && declines_hello()) {
    state_.loop->buffers.ciphertext.take();
    return tls_status::failed;
  }
  if (status == tls_status::done)
    return status;
  send_tls_output();
  remote_.yield();
  error = tls_->error();
  return status;
}

void proxy_connection::send_tls_output() {
  remote_.write(state_.loop->buffers.ciphertext.take());
}

void proxy_connection::begin_stream() {
  if (!unconfirmed_.empty() && !tls_->encrypt(unconfirmed_))
    from_remote_ = flow::truncated;
  if (from_local_ == flow::ended)
    tls_->send_close_notify();
  if (!unconfirmed_.empty() || from_local_ == flow::ended)
    send_tls_output();
  awaits_status_ = true;
  if (!tls_->peer_hint())
    take_status(service_status::reached);
}

void proxy_connection::take_status(service_status status) {
  awaits_status_ = false;
  if (status == service_status::reached) {
    std::string().swap(unconfirmed_);
    on_service_status(status);
  } else {
    from_remote_ = status == service_status::unreachable ? flow::refused : flow::truncated;
  }
}

void proxy_connection::encrypt_status(service_status status) {
  const auto byte = static_cast<char>(status);
  if (!tls_->encrypt({&byte, 1}))
    from_remote_ = flow::truncated;
}

void proxy_connection::confirm_service() {
  if (std::exchange(owes_status_, false))
    encrypt_status(service_status::reached);
}

void proxy_connection::receive(std::string_view ciphertext) {
  if (!tls_) {
    local_.write(ciphertext);
    return count_received(ciphertext.size());
  }
  auto& buffer = state_.loop->buffers.plaintext;
  const auto status = tls_->decrypt(ciphertext, buffer);
  send_tls_output();
  auto plaintext = buffer.take();
  if (awaits_status_ && !plaintext.empty()) {
    take_status(static_cast<service_status>(plaintext.front()));
    plaintext.remove_prefix(1);
    if (from_remote_ != flow::open)
      return;
  }
  local_.write(plaintext);
  if (!plaintext.empty())
    count_received(plaintext.size());
  if (status == tls_status::done)
    from_remote_ = flow::ended;
  else if (status == tls_status::failed || remote_.pending_bytes() > pending_tls_bytes_max)
    from_remote_ = flow::truncated;
}

void proxy_connection::send(std::string_view plaintext) {
  sent_bytes_ += plaintext.size();
  metrics_->sent_bytes.add(static_cast<double>(plaintext.size()));
  if (awaits_status_)
    unconfirmed_.append(plaintext);
  if (!tls_)
    remote_.write(plaintext);
  else if (!tls_->encrypt(plaintext))
    from_remote_ = flow::truncated;
}

void proxy_connection::count_received(std::size_t bytes) {
  received_bytes_ += bytes;
  metrics_->received_bytes.add(static_cast<double>(bytes));
}

void proxy_connection::count_established(const peer_metrics& metrics) {
  metrics_.emplace(metrics);
  metrics.connections.add();
  metrics.active.add(1);
}

void proxy_connection::start_relay(std::chrono::milliseconds idle_timeout) {
  is_relaying_ = true;
  idle_timeout_ = idle_timeout;
  last_progress_ = steady_now();
  timer_.cancel();
  if (owes_status_)
    timer_.start(status_delay);
  else if (idle_timeout_.count() > 0)
    timer_.start(idle_timeout_);
  relay();
}

void proxy_connection::relay() {
  const auto progress = [this] {
    return received_bytes_ + sent_bytes_ - local_.pending_bytes() - remote_.pending_bytes();
  };
  const auto before = progress();
  local_.flush();
  remote_.flush();
  relay_to_local();
  if (from_remote_ == flow::refused) {
    from_remote_ = flow::open;
    is_relaying_ = is_winding_down_ = false;
    return on_service_status(service_status::unreachable);
  }
  if (owes_status_ && received_bytes_ >= status_due_bytes) {
    confirm_service();
    send_tls_output();
  }
  relay_to_remote();
  if (const std::chrono::nanoseconds timeout = state_.settings.unacknowledged_timeout;
      !delivery_timer_.is_running() && timeout.count() > 0)
    delivery_timer_.start(timeout / delivery_checks_per_timeout);
  if (idle_timeout_.count() > 0 && !is_winding_down_ && progress() != before)
    last_progress_ = steady_now();
  finish_if_over();
}

// Both read only while their receiver has taken everything: that is the back-pressure.
void proxy_connection::relay_to_local() {
  auto& buffer = state_.loop->buffers.received;
  for (int reads = 0; from_remote_ == flow::open && from_local_ != flow::truncated &&
                      local_.pending_bytes() == 0 && !local_.is_broken();
       ++reads) {
    if (reads == reads_per_turn)
      return remote_.yield();
    const auto read = remote_.read(buffer);
    if (read == read_status::would_block)
      return;
    if (read == read_status::data)
      receive(buffer.take());
    else if (read == read_status::end && !tls_)
      from_remote_ = flow::ended;
    else
      from_remote_ = flow::truncated;  // a clean end is a close_notify
  }
}

void proxy_connection::relay_to_remote() {
  auto& buffer = state_.loop->buffers.received;
  for (int reads = 0; from_local_ == flow::open && from_remote_ != flow::truncated &&
                      remote_.pending_bytes() == 0 && !remote_.is_broken() &&
                      unconfirmed_.size() < unconfirmed_pause_bytes;
       ++reads) {
    if (reads == reads_per_turn)
      return local_.yield();
    const auto read = local_.read(buffer);
    if (read == read_status::would_block)
      return;
    confirm_service();
    if (read == read_status::data) {
      send(buffer.take());
    } else if (read == read_status::end) {
      from_local_ = flow::ended;
      if (tls_)
        tls_->send_close_notify();
    } else {
      from_local_ = flow::truncated;
    }
    send_tls_output();
  }
}

void proxy_connection::finish_if_over() {
  if (from_local_ == flow::ended && from_remote_ == flow::ended && local_.pending_bytes() == 0 &&
      remote_.pending_bytes() == 0) {
    local_.close();
    remote_.close();
    return end("closed", {});
  }
  if (from_remote_ == flow::ended)
    local_.shut_down();
  if (from_local_ == flow::ended && !tls_)
    remote_.shut_down();
  if (from_local_ == flow::truncated || from_remote_ == flow::truncated || local_.is_broken() ||
      remote_.is_broken())
    wind_down();
}

// One side has failed. The other gets all that the failed side sent before, and then a reset.
void proxy_connection::wind_down() {
  const bool local_failed = from_local_ == flow::truncated || local_.is_broken();
  const bool remote_failed = from_remote_ == flow::truncated || remote_.is_broken();
  const auto undelivered = (local_failed ? remote_ : local_).undelivered_bytes();
  const auto delivered = received_bytes_ + sent_bytes_ - undelivered;
  const bool has_more = (local_failed ? from_local_ : from_remote_) == flow::open;
  const auto now = steady_now();
  const bool has_begun = std::exchange(is_winding_down_, true);
  if (std::exchange(delivered_, delivered) != delivered || !has_begun)
    last_progress_ = now;
  if (local_failed != remote_failed && (has_more || undelivered > 0) &&
      now - last_progress_ < wind_down_stall_max)
    return timer_.start(wind_down_poll);
  if (!remote_failed)
    return abort("local_reset", local_.error());
  if (tls_ && !tls_->error().empty())
    return abort("remote_reset", tls_->error());
  abort("remote_reset", remote_.is_broken() ? remote_.error() : "closed without close_notify");
}

void proxy_connection::abort(std::string_view outcome, std::string_view detail) {
  const std::string kept(detail);  // it may be a socket's error
  send_tls_output();               // also leaves the shared buffer empty
  local_.reset();
  remote_.reset();
  end(outcome, kept);
}

void proxy_connection::fail(std::string_view cause, std::string_view detail) {
  state_.metrics->count_failure(way_, peer_, cause);
  has_failed_ = true;
  abort(cause, detail);
}

void proxy_connection::end(std::string_view outcome, std::string_view detail) noexcept {
  timer_.cancel();
  delivery_timer_.cancel();
  if (metrics_)
    metrics_->active.add(-1);
  if (on_end(outcome) && !state_.settings.access_log.empty())
    (void)completes(fault_area::proxy, "the access log",
                    [&] { write_access_log(outcome, detail); });
  (void)completes(fault_area::proxy, "the traffic report", [&] { count_traffic(outcome); });
  --state_.loop->connections;
  std::exchange(list_, nullptr)->erase(place_);
  state_.on_connection_end();
}

void proxy_connection::count_traffic(std::string_view outcome) {
  const auto* other = other_service();
  if (!state_.traffic || other == nullptr || (outcome.empty() && !is_relaying_))
    return;
  auto* counts = state_.traffic->counts_of(*other, way_ == direction::inbound);
  if (counts == nullptr)
    return;
  if (!counted_bytes_)
    counts->set_connections(counts->connections() + 1);
  if (outcome.empty())
    counts->set_open(counts->open() + 1);
  if (outcome == "denied")
    counts->set_denied(counts->denied() + 1);
  if (outcome == "denied" || has_failed_)
    counts->set_failed(counts->failed() + 1);
  const auto bytes = received_bytes_ + sent_bytes_;
  counts->set_bytes(counts->bytes() + bytes - counted_bytes_.value_or(0));
  counted_bytes_ = bytes;
}

void proxy_connection::write_access_log(std::string_view outcome, std::string_view detail) {
  const auto duration = steady_now() - started_;
  auto line = to_json_line({.start_unix_ns = unix_now_ns() - duration.count(),
                            .duration = duration,
                            .proxy = state_.name,
                            .service = state_.service,
                            .way = way_,
                            .peer = peer_,
                            .server_name = server_name_,
                            .client_address = client_address_,
                            .server_address = server_address_,
                            .received_bytes = received_bytes_,
                            .sent_bytes = sent_bytes_,
                            .outcome = outcome,
                            .detail = detail});
  const bool is_queued = state_.access ? state_.access->write(std::move(line))
                                       : state_.loop->log(log_level::info, "proxy.access: " + line);
  if (!is_queued)
    state_.metrics->count_dropped_log_line();
}

}  // namespace troupe::actors::mesh_proxy
