#include "actors/mesh_proxy/sidecar.hpp"

#include <algorithm>
#include <optional>
#include <set>
#include <vector>

#include <sys/resource.h>
#include <unistd.h>

#include "actors/mesh_proxy/gateway_connection.hpp"
#include "actors/mesh_proxy/inbound_connection.hpp"
#include "actors/mesh_proxy/socket_listener.hpp"
#include "actors/mesh_proxy/upstream_connection.hpp"
#include "actors/runtime/outside.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/limit_reached.hpp"
#include "messages/mesh/unknown_parts.hpp"

namespace troupe::actors::mesh_proxy {

namespace {

constexpr std::size_t pending_handshakes_max = 1'024;
// A suspended proxy hears of no new deny. This is time to replace its token or finish a request.
constexpr std::chrono::seconds suspension_grace{20};
constexpr rlim_t reserved_descriptors = 48;

// A connection takes two descriptors. Hosted sidecars together leave half to their agent.
std::size_t connections_by_descriptors(bool is_hosted) {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  const auto reserve =
      is_hosted ? limit.rlim_cur / 2 : std::min(reserved_descriptors, limit.rlim_cur / 2);
  return (limit.rlim_cur - reserve) / 2;
}

void reset_descriptor(int descriptor) {
  const linger at_once{.l_onoff = 1, .l_linger = 0};
  ::setsockopt(descriptor, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
  ::close(descriptor);
}

std::string upstream_label(const std::string& name) {
  return "upstream " + messages::go_quote(name);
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
  void mark_outdated();
  void drain(std::chrono::milliseconds timeout, std::function<void()> done);
  std::map<std::string, int> listeners() const;
  void stop_accepting(std::function<void()> done);
  std::string problem() const;

 private:
  struct tls_side {
    std::string digest;
    std::string refusal;
  };
  struct upstream_listener {
    std::shared_ptr<upstream_state> state;
    std::unique_ptr<socket_listener> listener;
  };

  void fill_in_unknown(messages::ProxyConfig& config) const;
  void report_age();
  void apply_identity(const messages::NodeService& proxy);
  void apply_tls(const messages::ProxyConfig& config, tls_role role);
  void apply_listeners(const messages::ProxyConfig& config);
  void open_public_listeners();
  void apply_upstream(const upstream_settings& settings, const messages::ProxyUpstream& upstream);
  void apply_reporting();
  void log_new_findings();
  void close_listeners();

  bool has_room(direction way);
  void accept_inbound(int descriptor, const native_address& client);
  void abort_all(std::string_view outcome);
  void finish_drain_if_empty();

  sidecar_options options_;
  proxy_state state_;
  tls_side server_side_;
  tls_side client_side_;
  std::vector<std::unique_ptr<socket_listener>> public_listeners_;
  std::map<std::string, upstream_listener> upstreams_;  // by bind address
  std::vector<std::string> refusals_;
  std::set<std::string> logged_findings_;
  std::string closed_because_ = "no configuration yet";
  std::size_t connections_max_;
  loop_timer drain_timer_;
  loop_timer suspension_timer_;
  loop_timer age_timer_;
  messages::ProxyConfig applied_;
  std::optional<event_loop::time_point> outdated_since_;
  std::vector<std::function<void()>> on_drained_;
  bool is_draining_ = false;
};

sidecar::impl::impl(boost::asio::io_context& context, sidecar_options options)
    : options_(std::move(options)),
      state_(event_loop::of(context), random_seed()),
      connections_max_(connections_by_descriptors(options_.is_hosted)),
      drain_timer_(*state_.loop, [this] { abort_all("shutdown"); }),
      suspension_timer_(*state_.loop, [this] { abort_all("refused"); }),
      age_timer_(*state_.loop, [this] { report_age(); }) {
  state_.name = options_.name;
  state_.on_connection_end = [this] { finish_drain_if_empty(); };
  if (!options_.is_hosted)
    state_.loop->dedicate();
}

sidecar::impl::~impl() {
  on_drained_.clear();
  close_listeners();
  abort_all("shutdown");
  if (state_.metrics && !is_draining_)
    state_.metrics->retire();
}

void sidecar::impl::apply(messages::ProxyConfig config) {
  suspension_timer_.cancel();
  if (!is_draining_) {
    closed_because_.clear();
    apply_identity(config.service());
    const bool has_unknown = messages::has_unknown_parts(config);
    if (has_unknown)
      fill_in_unknown(config);
    // A restarted agent does not know how old the parts are that this proxy keeps.
    const auto since = steady_now() - std::chrono::nanoseconds(config.age());
    if (has_unknown)
      outdated_since_ = std::min(since, outdated_since_.value_or(since));
    else
      outdated_since_ = config.age() > 0 ? std::optional(since) : std::nullopt;
    state_.settings = read_settings(config, options_.is_hosted);
    if (!state_.settings.is_gateway) {
      apply_tls(config, tls_role::server);
      apply_tls(config, tls_role::client);
    }
    state_.gateway.routes.update(config.mesh_gateway());
    state_.gateway.endpoints.update(config.mesh_gateway().targets());
    state_.gateway.connections_max = config.mesh_gateway().max_connections();
    apply_reporting();
    apply_listeners(config);
    log_new_findings();
    report_age();
  }
  state_.intentions = config.intentions();
  state_.default_allow = config.default_allow();
  state_.exported_to.clear();
  for (const auto& bundle : config.peers())
    state_.exported_to.emplace(bundle.peer(), bundle.trust_domain());
  for (const auto& each : connection_list(state_.inbound))
    static_cast<inbound_connection&>(*each).authorize();
  applied_ = std::move(config);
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
    for (const auto& [address, each] : upstreams_) {
      if (each.state->settings.index == change.upstream())
        each.state->endpoints.update(change, *removed);
    }
  }
  applied_.set_version(response.version());
  return true;
}

void sidecar::impl::fill_in_unknown(messages::ProxyConfig& config) const {
  const auto& before = applied_.upstreams();
  for (auto& upstream : *config.mutable_upstreams()) {
    const auto old = std::ranges::find(before, upstream.name(), &messages::ProxyUpstream::name);
    if (old != before.end())
      messages::keep_last_known(*old, upstream);
  }
  if (config.has_mesh_gateway())
    messages::keep_last_known(applied_.mesh_gateway().targets(),
                              *config.mutable_mesh_gateway()->mutable_targets());
}

void sidecar::impl::apply_identity(const messages::NodeService& proxy) {
  const bool is_gateway = proxy.kind() == "mesh-gateway";
  const auto& service = is_gateway ? proxy.service() : proxy.proxy().destination_service_name();
  if (state_.metrics && service == state_.service && is_gateway == state_.settings.is_gateway)
    return;
  if (state_.metrics) {
    // They were authorized for, or as, the other service.
    close_listeners();
    abort_all("shutdown");
    state_.metrics->retire();
  }
  state_.service = service;
  state_.metrics.emplace(state_.name, service);
  state_.cached_metrics.clear();
  server_side_ = client_side_ = {};
  state_.server_tls = state_.client_tls = nullptr;
  state_.audit.reset();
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
}

// Closes first, since another listener may take over the address.
void sidecar::impl::apply_listeners(const messages::ProxyConfig& config) {
  refusals_.clear();
  const auto& inbound = state_.settings.inbound;
  const auto& refusal = inbound.refusal.empty() ? server_side_.refusal : inbound.refusal;
  if ((!inbound.binds.empty() || state_.settings.is_gateway) && !refusal.empty())
    refusals_.push_back("the public listener stays closed: " + refusal);
  state_.accepts_inbound = !inbound.binds.empty() && refusal.empty();
  std::erase_if(public_listeners_, [&](const auto& each) {
    return !state_.accepts_inbound || std::ranges::count(inbound.binds, each->address()) == 0;
  });

  std::map<std::string, const upstream_settings*> wanted;
  for (const auto& each : state_.settings.upstreams) {
    auto why = each.refusal.empty() ? client_side_.refusal : each.refusal;
    if (why.empty() && !wanted.emplace(each.bind.text(), &each).second)
      why = "another upstream binds to " + each.bind.text();
    if (!why.empty())
      refusals_.push_back(upstream_label(each.name) + " stays closed: " + why);
  }
  std::erase_if(upstreams_, [&](const auto& each) {
    const auto found = wanted.find(each.first);
    return found == wanted.end() || found->second->bind != each.second.state->settings.bind ||
           found->second->name != each.second.state->settings.name;
  });

  if (state_.accepts_inbound)
    open_public_listeners();
  for (const auto& [address, settings] : wanted)
    apply_upstream(*settings, config.upstreams(settings->index));
}

void sidecar::impl::open_public_listeners() {
  for (const auto& bind : state_.settings.inbound.binds) {
    const auto has_it = [&bind](const auto& each) { return each->address() == bind; };
    if (std::ranges::none_of(public_listeners_, has_it))
      public_listeners_.push_back(std::make_unique<socket_listener>(
          *state_.loop, bind, state_.label() + " the public listener",
          [this](int descriptor, const native_address& client) {
            accept_inbound(descriptor, client);
          }, options_.inherit));
  }
}

void sidecar::impl::apply_upstream(const upstream_settings& settings,
                                   const messages::ProxyUpstream& upstream) {
  auto& entry = upstreams_[settings.bind.text()];
  if (!entry.state)
    entry.state = std::make_shared<upstream_state>(
        state_.metrics->of_peer(direction::upstream, settings.name), random_seed());
  entry.state->settings = settings;
  entry.state->endpoints.update(upstream);
  if (entry.listener)
    return;
  entry.listener = std::make_unique<socket_listener>(
      *state_.loop, settings.bind, state_.label() + ' ' + upstream_label(settings.name),
      [this, shared = entry.state](int descriptor, const native_address& client) {
        if (has_room(direction::upstream))
          return std::make_shared<upstream_connection>(state_, shared, client)->start(descriptor);
        state_.metrics->count_failure(direction::upstream, shared->settings.name, "descriptors");
        ::close(descriptor);
      }, options_.inherit);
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
  log_each(log_level::error, refusals_);
  log_each(log_level::warn, state_.settings.warnings);
}

// Unauthenticated connections give way, oldest first: they cannot lock anybody out.
bool sidecar::impl::has_room(direction way) {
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

void sidecar::impl::accept_inbound(int descriptor, const native_address& client) {
  const auto way = state_.settings.is_gateway ? direction::gateway : direction::inbound;
  if (!has_room(way)) {
    state_.metrics->count_failure(way, {}, "descriptors");
    reset_descriptor(descriptor);
  } else if (way == direction::gateway) {
    std::make_shared<gateway_connection>(state_, client)->start(descriptor);
  } else {
    std::make_shared<inbound_connection>(state_, client)->start(descriptor);
  }
}

void sidecar::impl::close_listeners() {
  public_listeners_.clear();
  upstreams_.clear();
}

void sidecar::impl::abort_all(std::string_view outcome) {
  for (auto* list : {&state_.handshaking, &state_.inbound, &state_.outbound}) {
    while (!list->empty())
      std::shared_ptr(list->front())->abort(outcome);
  }
}

void sidecar::impl::suspend(const std::string& reason) {
  if (!suspension_timer_.is_running())
    suspension_timer_.start(suspension_grace);
  if (is_draining_)
    return;
  const auto because = "suspended: " + reason;
  if (std::exchange(closed_because_, because) != because)
    state_.log(log_level::error, "refusing new connections: " + reason);
  state_.accepts_inbound = false;
  close_listeners();
  mark_outdated();
}

void sidecar::impl::mark_outdated() {
  applied_.clear_version();  // only a whole configuration ends this, or a suspension
  if (!outdated_since_)
    outdated_since_ = steady_now();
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
  for (const auto& each : public_listeners_)
    each->accept_backlog();
  for (const auto& [address, each] : upstreams_)
    each.listener->accept_backlog();
  drain_timer_.start(timeout);
  stop_accepting(std::move(done));
}

std::map<std::string, int> sidecar::impl::listeners() const {
  std::map<std::string, int> all;
  const auto add = [&all](const socket_listener& each) {
    if (each.descriptor() >= 0 && each.address().path.empty())
      all.emplace(each.address().text(), each.descriptor());
  };
  for (const auto& each : public_listeners_)
    add(*each);
  for (const auto& [address, each] : upstreams_)
    add(*each.listener);
  return all;
}

void sidecar::impl::stop_accepting(std::function<void()> done) {
  close_listeners();
  // Now, not at its end: a successor of the same name may have set them by then.
  if (!std::exchange(is_draining_, true) && state_.metrics)
    state_.metrics->retire();
  closed_because_ = "draining";
  on_drained_.push_back(std::move(done));
  finish_drain_if_empty();
}

void sidecar::impl::finish_drain_if_empty() {
  if (on_drained_.empty() || !state_.handshaking.empty() || !state_.inbound.empty() ||
      !state_.outbound.empty())
    return;
  drain_timer_.cancel();
  for (auto& done : std::exchange(on_drained_, {}))
    state_.loop->post(std::move(done));
}

std::string sidecar::impl::problem() const {
  if (!closed_because_.empty())
    return closed_because_;
  if (!refusals_.empty())
    return refusals_.front();
  for (const auto& each : public_listeners_) {
    if (!each->problem().empty())
      return "the public listener: " + each->problem();
  }
  for (const auto& [address, each] : upstreams_) {
    if (!each.listener->problem().empty())
      return upstream_label(each.state->settings.name) + ": " + each.listener->problem();
  }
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

void sidecar::mark_outdated() {
  impl_->mark_outdated();
}

void sidecar::drain(std::chrono::milliseconds timeout, std::function<void()> done) {
  impl_->drain(timeout, std::move(done));
}

std::map<std::string, int> sidecar::listeners() const {
  return impl_->listeners();
}

void sidecar::stop_accepting(std::function<void()> done) {
  impl_->stop_accepting(std::move(done));
}

std::string sidecar::problem() const {
  return impl_->problem();
}

}  // namespace troupe::actors::mesh_proxy
