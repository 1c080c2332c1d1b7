#include "actors/mesh/mesh_proxy/sidecar.hpp"

#include <algorithm>
#include <optional>
#include <set>
#include <vector>

#include "actors/mesh/mesh_proxy/inbound_connection.hpp"
#include "actors/mesh/mesh_proxy/proxy_listeners.hpp"
#include "actors/runtime/outside.hpp"
#include "messages/extensions/extension.hpp"
#include "messages/mesh/dialed_peers.hpp"
#include "messages/mesh/unknown_parts.hpp"

namespace troupe::actors::mesh_proxy {

namespace {

// A suspended proxy hears of no new deny. This is time to replace its token or finish a request.
constexpr std::chrono::seconds suspension_grace{20};

using extension_side = messages::extensions::side;

bool lacks_guard(const messages::ProxyConfig& config, extension_side listeners) {
  return !messages::extensions::extension_refusals(config.service(), listeners).empty();
}
constexpr std::chrono::seconds shutdown_quiet_time{1};

const std::string& represented_by(const messages::NodeService& proxy) {
  return proxy.kind() == "mesh-gateway" ? proxy.service()
                                        : proxy.proxy().destination_service_name();
}

}  // namespace

class sidecar::impl {
 public:
  impl(boost::asio::io_context& context, sidecar_options options);
  ~impl();
  impl(const impl&) = delete;
  impl& operator=(const impl&) = delete;

  void apply(messages::ProxyConfig config);
  bool patch(const messages::ProxyConfig& response);
  void suspend(const std::string& reason);
  void mark_outdated(std::chrono::nanoseconds age = {});
  void drain(std::chrono::milliseconds timeout, std::function<void()> done);
  std::map<std::string, int> listeners() const { return listeners_.descriptors(); }
  const messages::ProxyConfig& config() const { return applied_; }
  void shut_down(std::chrono::milliseconds timeout, std::function<void()> done);
  void stop_accepting(std::function<void()> done);
  std::string problem() const;

 private:
  struct tls_side {
    std::string digest;
    std::string refusal;
  };

  void report_age();
  void apply_identity(const messages::NodeService& proxy);
  void apply_tls(const messages::ProxyConfig& config, tls_role role);
  void apply_reporting();
  void reauthorize(const messages::ProxyConfig& config);
  void log_new_findings();
  void update_routes();

  void abort_all(std::string_view outcome);
  void abort_unguarded();
  bool is_idle() const;
  void limit_drain(std::chrono::milliseconds timeout);
  void close_for_good();
  void on_quiet();
  void finish_drain_if_empty();

  sidecar_options options_;
  proxy_state state_;
  tls_side server_side_;
  tls_side client_side_;
  messages::ProxyConfig applied_;
  transparent_router router_{state_, applied_};
  proxy_listeners listeners_{state_, router_, options_};
  std::vector<std::string> route_warnings_;
  std::set<std::string> logged_findings_;
  std::string closed_because_ = "no configuration yet";
  loop_timer drain_timer_;
  loop_timer suspension_timer_;
  loop_timer guard_timer_;
  loop_timer age_timer_;
  loop_timer quiet_timer_;
  event_loop::time_point drain_deadline_ = event_loop::time_point::max();
  std::optional<event_loop::time_point> outdated_since_;
  std::vector<std::function<void()>> on_drained_;
  bool is_draining_ = false;
};

sidecar::impl::impl(boost::asio::io_context& context, sidecar_options options)
    : options_(std::move(options)),
      state_(event_loop::of(context), random_seed()),
      drain_timer_(*state_.loop,
                   [this] {
                     close_for_good();
                     abort_all("shutdown");
                   }),
      suspension_timer_(*state_.loop,
                        [this] {
                          listeners_.close();
                          abort_all("refused");
                        }),
      guard_timer_(*state_.loop, [this] { abort_unguarded(); }),
      age_timer_(*state_.loop, [this] { report_age(); }),
      quiet_timer_(*state_.loop, [this] { on_quiet(); }) {
  state_.name = options_.name;
  state_.on_connection_end = [this] { finish_drain_if_empty(); };
  state_.loop->dedicate();
}

sidecar::impl::~impl() {
  on_drained_.clear();
  listeners_.close();
  abort_all("shutdown");
  if (state_.metrics && !is_draining_)
    state_.metrics->retire();
}

void sidecar::impl::apply(messages::ProxyConfig config) {
  suspension_timer_.cancel();
  const bool has_unknown = messages::has_unknown_parts(config);
  if (config.partial() && options_.is_transparent)
    keep_implied_upstreams(applied_, config);
  if (has_unknown)
    messages::keep_last_known(applied_, config);
  if (!is_draining_) {
    closed_because_.clear();
    apply_identity(config.service());
    // A restarted agent does not know how old the parts are that this proxy keeps.
    const auto since = steady_now() - std::chrono::nanoseconds(config.age());
    if (has_unknown)
      outdated_since_ = std::min(since, outdated_since_.value_or(since));
    else
      outdated_since_ = config.age() > 0 ? std::optional(since) : std::nullopt;
    state_.settings = read_settings(config, options_.is_hosted, options_.is_transparent);
    if (!state_.settings.is_gateway) {
      apply_tls(config, tls_role::server);
      apply_tls(config, tls_role::client);
    }
    state_.gateway.endpoints.update(config.mesh_gateway().targets());
    state_.gateway.connections_max = config.mesh_gateway().max_connections();
    apply_reporting();
    listeners_.apply(config, server_side_.refusal, client_side_.refusal);
    report_age();
  }
  if (!lacks_guard(config, extension_side::inbound) &&
      !lacks_guard(config, extension_side::outbound))
    guard_timer_.cancel();
  else if (!guard_timer_.is_running())
    guard_timer_.start(suspension_grace);
  reauthorize(config);
  applied_ = std::move(config);
  update_routes();
  log_new_findings();
}

void sidecar::impl::reauthorize(const messages::ProxyConfig& config) {
  if (represented_by(config.service()) != state_.service)  // only while it drains
    return abort_all("shutdown");
  state_.intentions = config.intentions();
  state_.default_allow = config.default_allow();
  state_.exported_to.clear();
  for (const auto& bundle : config.peers())
    state_.exported_to.emplace(bundle.peer(), bundle.trust_domain());
  state_.imported_from = messages::dialed_peers(config);
  state_.gateway.routes.update(config.mesh_gateway());
  for (const auto* list : {&state_.inbound, &state_.outbound}) {
    for (const auto& each : connection_list(*list))
      each->authorize();
  }
}

bool sidecar::impl::patch(const messages::ProxyConfig& response) {
  if (std::exchange(*applied_.mutable_version(), {}) != response.patch().since())
    return false;
  for (const auto& change : response.patch().changes()) {
    const auto removed = messages::apply_change(change, applied_);
    if (!removed)
      return false;
    if (applied_.has_mesh_gateway() && !is_draining_)
      state_.gateway.endpoints.update(change, *removed);
    for (const auto& [address, each] : state_.upstreams) {
      if (each->settings.index == change.upstream())
        each->endpoints.update(change, *removed);
    }
  }
  applied_.set_version(response.version());
  update_routes();
  return true;
}

void sidecar::impl::update_routes() {
  if (options_.is_transparent)
    route_warnings_ = router_.update();
}

void sidecar::impl::apply_identity(const messages::NodeService& proxy) {
  const bool is_gateway = proxy.kind() == "mesh-gateway";
  const auto& service = represented_by(proxy);
  if (state_.metrics && service == state_.service && is_gateway == state_.settings.is_gateway)
    return;
  if (state_.metrics) {
    // They were authorized for, or as, the other service.
    listeners_.close();
    abort_all("shutdown");
    state_.metrics->retire();
  }
  state_.service = service;
  state_.metrics.emplace(state_.name, service);
  state_.cached_metrics.clear();
  server_side_ = client_side_ = {};
  state_.server_tls = state_.client_tls = nullptr;
  state_.audit.reset();
  state_.traffic.reset();
}

void sidecar::impl::apply_tls(const messages::ProxyConfig& config, tls_role role) {
  auto& side = role == tls_role::server ? server_side_ : client_side_;
  auto& context = role == tls_role::server ? state_.server_tls : state_.client_tls;
  if (auto digest = mesh_tls_context::digest_of(config, role); digest != side.digest) {
    auto made = mesh_tls_context::make(config, role);
    side = {std::move(digest), made ? "" : made.error().detail};
    context = made ? *std::move(made) : nullptr;
    if (context && role == tls_role::server)
      state_.log(log_level::info,
                 fmt::format("loaded certificate {} for {}", config.leaf().serial_number(),
                             config.leaf().service_uri()));
  }
  if (context)
    state_.metrics->set_certificate_expiry(context->leaf_expiry_unix_s());
}

void sidecar::impl::apply_reporting() {
  auto& destination = state_.settings.access_log;
  if (!options_.access_log.empty())
    destination = options_.access_log;
  if (destination.empty() || options_.is_hosted)
    state_.access.reset();
  else if (!state_.access || state_.access->destination() != destination)
    state_.access = std::make_unique<access_log>(destination);

  if (!state_.settings.audits || !options_.report)
    state_.audit.reset();
  else if (!state_.audit)
    state_.audit =
        std::make_shared<audit_reporter>(*state_.loop, state_.service, options_.report, [this] {
          for (const auto& each : state_.inbound)
            state_.audit->observe(static_cast<inbound_connection&>(*each).source(), true);
        });

  if (!state_.settings.reports_traffic || !options_.report_traffic)
    state_.traffic.reset();
  else if (!state_.traffic)
    state_.traffic = std::make_shared<traffic_reporter>(
        *state_.loop, state_.service, options_.report_traffic, [this] {
          for (const auto* list : {&state_.inbound, &state_.outbound}) {
            for (const auto& each : *list)
              each->count_traffic({});
          }
        });
}

// Each once, for as long as it holds.
void sidecar::impl::log_new_findings() {
  const auto before = std::exchange(logged_findings_, {});
  const auto log_each = [&](log_level level, const std::vector<std::string>& findings) {
    for (const auto& line : findings) {
      if (logged_findings_.insert(line).second && !before.contains(line))
        state_.log(level, line);
    }
  };
  log_each(log_level::error, listeners_.refusals());
  log_each(log_level::warn, state_.settings.warnings);
  log_each(log_level::warn, route_warnings_);
}

// Closed listeners are not enough: a pooled connection would bypass the guard for good.
void sidecar::impl::abort_unguarded() {
  for (auto* list : {&state_.handshaking, &state_.inbound, &state_.outbound, &state_.redirected}) {
    const bool is_inbound = list == &state_.handshaking || list == &state_.inbound;
    if (!lacks_guard(applied_, is_inbound ? extension_side::inbound : extension_side::outbound))
      continue;
    while (!list->empty())
      std::shared_ptr(list->front())->abort("refused");
  }
}

void sidecar::impl::abort_all(std::string_view outcome) {
  for (auto* list : {&state_.handshaking, &state_.inbound, &state_.outbound, &state_.redirected}) {
    while (!list->empty())
      std::shared_ptr(list->front())->abort(outcome);
  }
}

void sidecar::impl::suspend(const std::string& reason) {
  if (!suspension_timer_.is_running())
    suspension_timer_.start(suspension_grace);
  if (is_draining_ || !on_drained_.empty())
    return mark_outdated();
  const auto because = "suspended: " + reason;
  const bool is_new = std::exchange(closed_because_, because) != because;
  state_.accepts_inbound = false;
  listeners_.close();
  mark_outdated();
  if (is_new)
    state_.log(log_level::error, "refusing new connections: " + reason);
}

void sidecar::impl::mark_outdated(std::chrono::nanoseconds age) {
  applied_.clear_version();  // only a whole configuration ends this, or a suspension
  if (!outdated_since_)
    outdated_since_ = steady_now() - age;
  report_age();
}

void sidecar::impl::report_age() {
  if (!state_.metrics || is_draining_)
    return;
  const auto now = steady_now();
  state_.metrics->set_config_state(!outdated_since_, now - outdated_since_.value_or(now));
  if (outdated_since_)
    age_timer_.start(std::chrono::seconds(1));
}

void sidecar::impl::drain(std::chrono::milliseconds timeout, std::function<void()> done) {
  listeners_.accept_backlog();
  limit_drain(timeout);
  stop_accepting(std::move(done));
}

void sidecar::impl::shut_down(std::chrono::milliseconds timeout, std::function<void()> done) {
  listeners_.accept_backlog();
  limit_drain(timeout);
  on_drained_.push_back(std::move(done));
  if (listeners_.keep_only_outbound())
    finish_drain_if_empty();
  else
    close_for_good();
}

void sidecar::impl::limit_drain(std::chrono::milliseconds timeout) {
  const auto now = steady_now();
  drain_deadline_ = now + std::min<std::chrono::nanoseconds>(drain_deadline_ - now, timeout);
  drain_timer_.start(drain_deadline_ - now);
}

void sidecar::impl::stop_accepting(std::function<void()> done) {
  on_drained_.push_back(std::move(done));
  close_for_good();
}

void sidecar::impl::close_for_good() {
  listeners_.close();
  // Now, not at its end: a successor of the same name may have set them by then.
  if (!std::exchange(is_draining_, true) && state_.metrics)
    state_.metrics->retire();
  finish_drain_if_empty();
}

bool sidecar::impl::is_idle() const {
  return state_.handshaking.empty() && state_.inbound.empty() && state_.outbound.empty() &&
         state_.redirected.empty();
}

void sidecar::impl::on_quiet() {
  listeners_.accept_backlog();
  if (is_idle())
    close_for_good();
}

void sidecar::impl::finish_drain_if_empty() {
  if (on_drained_.empty() || !is_idle())
    return;
  if (!is_draining_)
    return quiet_timer_.start(shutdown_quiet_time);
  drain_timer_.cancel();
  for (auto& done : std::exchange(on_drained_, {}))
    state_.loop->post(std::move(done));
}

std::string sidecar::impl::problem() const {
  if (is_draining_ || !on_drained_.empty())
    return "draining";
  if (!closed_because_.empty())
    return closed_because_;
  if (auto why = listeners_.problem(); !why.empty())
    return why;
  const auto& tls = state_.server_tls ? state_.server_tls : state_.client_tls;
  if (tls && unix_now_ns() / 1'000'000'000 > tls->leaf_expiry_unix_s())
    return "its certificate has expired";
  return {};
}

sidecar::sidecar(boost::asio::io_context& context, sidecar_options options)
    : impl_(std::make_shared<impl>(context, std::move(options))) {}

sidecar::~sidecar() = default;

void sidecar::apply(messages::ProxyConfig config) {
  impl_->apply(std::move(config));
}

bool sidecar::patch(const messages::ProxyConfig& response) {
  return impl_->patch(response);
}

void sidecar::suspend(const std::string& reason) {
  impl_->suspend(reason);
}

void sidecar::mark_outdated(std::chrono::nanoseconds age) {
  impl_->mark_outdated(age);
}

void sidecar::drain(std::chrono::milliseconds timeout, std::function<void()> done) {
  impl_->drain(timeout, std::move(done));
}

std::map<std::string, int> sidecar::listeners() const {
  return impl_->listeners();
}

const messages::ProxyConfig& sidecar::config() const {
  return impl_->config();
}

void sidecar::shut_down(std::chrono::milliseconds timeout, std::function<void()> done) {
  impl_->shut_down(timeout, std::move(done));
}

void sidecar::stop_accepting(std::function<void()> done) {
  impl_->stop_accepting(std::move(done));
}

std::string sidecar::problem() const {
  return impl_->problem();
}

}  // namespace troupe::actors::mesh_proxy
