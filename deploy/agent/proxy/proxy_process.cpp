#include "deploy/agent/proxy/proxy_process.hpp"

#include <atomic>
#include <future>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include "actors/mesh/mesh_proxy/settings_core.hpp"
#include "actors/mesh/mesh_proxy/sidecar.hpp"
#include "actors/mesh/mesh_proxy/status_server.hpp"
#include "actors/runtime/isolation.hpp"
#include "actors/runtime/joined_thread.hpp"
#include "actors/runtime/watchdog/thread_watch.hpp"
#include "actors/telemetry/limit_metrics.hpp"
#include "actors/telemetry/log.hpp"
#include "deploy/agent/proxy/config_watch.hpp"
#include "messages/error_reason.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/mesh/traffic.pb.h"

namespace troupe::agent {

namespace {

namespace mesh = actors::mesh_proxy;

constexpr std::chrono::seconds heartbeat_interval{10};
constexpr std::chrono::seconds registration_retry_pause{1};
constexpr std::chrono::milliseconds stop_check_interval{50};

class proxy_process {
 public:
  proxy_process(const proxy_plan& plan, const gateway::cli::api_client& client,
                const gateway::cli::caught_signals& signals)
      : plan_(plan), signals_(signals), watching_(client, stop_), writing_(client, stop_) {}

  messages::result<void> run();

 private:
  // On the data plane's thread.
  config_events events();
  void apply(messages::ProxyConfig config);
  void serve_status(const std::optional<mesh::socket_address>& address);
  void await_signal();
  void drain();
  void finish_step();
  void to_data_plane(std::function<void()> work) { boost::asio::post(data_, std::move(work)); }

  // On the watch's thread.
  bool patch(messages::ProxyConfig response);
  messages::result<void> register_gateway();

  // On the control thread.
  void send_report(const messages::ConnectionsObserved& observed, const mesh::report_done& done);
  void send_report(const messages::TrafficReport& traffic, const mesh::report_done& done);
  void keep_registered();
  void deregister();
  void to_control(std::function<void()> work) { boost::asio::post(control_, std::move(work)); }

  const proxy_plan& plan_;
  const gateway::cli::caught_signals& signals_;
  actors::bell stop_;
  agent_requests watching_;
  agent_requests writing_;

  boost::asio::io_context data_{1};
  std::shared_ptr<mesh::event_loop> loop_ = mesh::event_loop::of(data_);
  boost::asio::posix::stream_descriptor signal_events_{data_};
  std::optional<mesh::sidecar> sidecar_;
  std::optional<mesh::status_server> status_;
  messages::result<void> outcome_;
  int steps_to_exit_ = 0;  // not zero while it drains

  boost::asio::io_context control_{1};
  boost::asio::steady_timer heartbeat_{control_};
  std::string registration_error_;
  // A gateway registers on the watch's thread, which sees its deregistration as a 404.
  std::atomic<bool> is_registered_ = false;
  std::atomic<bool> is_registering_ = false;
  std::atomic<bool> is_leaving_ = false;
  bool has_report_failed_ = false;
};

messages::result<void> proxy_process::run() {
  actors::export_limit_metrics({"client_hello_bytes_max", "mesh_series_max", "observed_sources_max",
                                "pending_handshakes_max", "queued_access_bytes_max",
                                "traffic_service_rows_max"});
  actors::register_exception_metrics();
  signal_events_.assign(signals_.descriptor());
  await_signal();
  serve_status(plan_.metrics_address);
  const auto keeps_running = boost::asio::make_work_guard(control_);
  const actors::joined_thread control([this] { control_.run(); });
  const actors::joined_thread watch(
      [this] { watch_proxy_config(watching_, plan_.subject, events()); });
  {
    const actors::thread_watch watched("proxy", &data_);
    data_.run();
  }
  sidecar_.reset();
  if (!outcome_)  // a gateway that cannot start leaves no registration
    deregister();
  signal_events_.release();
  stop_.ring();
  control_.stop();
  return outcome_;
}

config_events proxy_process::events() {
  return {
      .log = [this](actors::log_level level, const std::string& line) { loop_->log(level, line); },
      .on_config =
          [this](messages::ProxyConfig config) {
            to_data_plane(
                [this, config = std::move(config)]() mutable { apply(std::move(config)); });
          },
      .on_patch = [this](messages::ProxyConfig response) { return patch(std::move(response)); },
      .on_outage =
          [this](std::chrono::nanoseconds age) {
            to_data_plane([this, age] {
              if (sidecar_)
                sidecar_->mark_outdated(age);
            });
          },
      .on_refusal =
          [this](const std::string& why) {
            to_data_plane([this, why] {
              if (sidecar_)
                sidecar_->suspend(why);
            });
          },
      .on_failure =
          [this](const std::string& why) {
            to_data_plane([this, why] {
              if (steps_to_exit_ > 0)  // its own deregistration fails the watch
                return;
              outcome_ = messages::failure{messages::errc::failed, why};
              data_.stop();
            });
          },
      .register_gateway =
          [this] {
            is_registering_ = true;
            auto done = register_gateway();
            is_registering_ = false;
            is_registering_.notify_all();
            return done;
          }};
}

void proxy_process::apply(messages::ProxyConfig config) {
  if (steps_to_exit_ > 0 && !sidecar_)
    return;
  const bool is_first = !sidecar_;
  if (is_first) {
    const auto report = [this](auto observed, mesh::report_done done) {
      to_control([this, observed = std::move(observed), done = std::move(done)] {
        send_report(observed, done);
      });
    };
    sidecar_.emplace(data_, mesh::sidecar_options{.name = config.service().id(),
                                                  .report = report,
                                                  .report_traffic = report,
                                                  .is_transparent = plan_.subject.is_transparent,
                                                  .access_log = plan_.access_log});
  }
  if (!plan_.metrics_address)
    serve_status(mesh::read_settings(config, false).metrics_bind);
  sidecar_->apply(std::move(config));
  if (!is_first)
    return;
  loop_->log(actors::log_level::info, "proxy: Proxy loaded config and ready to serve");
  if (plan_.registers)
    to_control([this] { keep_registered(); });
}

bool proxy_process::patch(messages::ProxyConfig response) {
  const auto task = std::make_shared<std::packaged_task<bool()>>(
      [this, response = std::move(response)] { return sidecar_ && sidecar_->patch(response); });
  auto fits = task->get_future();
  to_data_plane([task] { (*task)(); });
  // A data plane that has stopped never runs it.
  while (fits.wait_for(stop_check_interval) != std::future_status::ready) {
    if (watching_.is_stopped())
      return false;
  }
  return fits.get();
}

void proxy_process::serve_status(const std::optional<mesh::socket_address>& address) {
  if (!address)
    status_.reset();
  else if (!status_ || status_->address() != *address)
    status_.emplace(data_, *address, "proxy",
                    [this] { return sidecar_ ? sidecar_->problem() : "no configuration yet"; });
}

void proxy_process::await_signal() {
  signal_events_.async_wait(boost::asio::posix::descriptor_base::wait_read,
                            [this](const boost::system::error_code& error) {
                              if (error)
                                return;
                              while (signals_.next())
                                steps_to_exit_ > 0 ? data_.stop() : drain();
                              await_signal();
                            });
}

void proxy_process::drain() {
  steps_to_exit_ = 2;
  to_control([this] {
    deregister();
    to_data_plane([this] { finish_step(); });
  });
  if (!sidecar_)
    return finish_step();
  loop_->log(actors::log_level::info,
             fmt::format("proxy: draining for up to {} ms; a second signal exits at once",
                         plan_.drain_timeout.count()));
  sidecar_->shut_down(plan_.drain_timeout, [this] { finish_step(); });
}

void proxy_process::finish_step() {
  if (--steps_to_exit_ == 0)
    data_.stop();
}

void proxy_process::send_report(const messages::ConnectionsObserved& observed,
                                const mesh::report_done& done) {
  const auto sent = writing_.report(observed);
  if (!std::exchange(has_report_failed_, !sent) && !sent && !writing_.is_stopped())
    actors::log::warn("proxy: cannot report observed connections; retrying: {}",
                      sent.error().detail);
  to_data_plane([done, succeeded = sent.has_value()] { done(succeeded); });
}

void proxy_process::send_report(const messages::TrafficReport& traffic,
                                const mesh::report_done& done) {
  // Short, since heartbeats and the exit wait for this thread.
  constexpr std::chrono::seconds timeout{2};
  const auto sent =
      writing_.send("PUT", "/v1/internal/ui/traffic", {}, messages::to_json(traffic), timeout);
  if (!sent)
    actors::log::debug("proxy: cannot report traffic: {}", sent.error().detail);
  to_data_plane([done, succeeded = sent.has_value()] { done(succeeded); });
}

void proxy_process::keep_registered() {
  if (is_leaving_)
    return;
  const auto& proxy = *plan_.subject.described;
  // The heartbeat fails if the agent has lost the registration.
  if (!is_registered_ || !writing_.pass_check(proxy.id())) {
    const auto registered = writing_.register_proxy(proxy);
    const auto error = registered ? "" : registered.error().detail;
    if (registered)
      actors::log::info("proxy: registered the service {}", proxy.id());
    else if (error != registration_error_)
      actors::log::warn("proxy: cannot register the service {}; retrying: {}", proxy.id(), error);
    registration_error_ = error;
    is_registered_ = is_registered_ || registered;
  }
  heartbeat_.expires_after(registration_error_.empty() ? heartbeat_interval
                                                       : registration_retry_pause);
  heartbeat_.async_wait([this](const boost::system::error_code&) { keep_registered(); });
}

messages::result<void> proxy_process::register_gateway() {
  if (plan_.gateway_registration.empty() || is_leaving_)
    return {};
  const auto& id = plan_.subject.proxy_id;
  const auto done =
      watching_.send("PUT", "/v1/agent/service/register", {}, plan_.gateway_registration);
  if (!done)
    return messages::with_detail(
        done.error(), fmt::format("Error registering the service {}: {}", id, done.error().detail));
  is_registered_ = true;
  actors::log::info("proxy: registered the service {}", id);
  return {};
}

void proxy_process::deregister() {
  if (is_leaving_.exchange(true))
    return;
  is_registering_.wait(true);  // or a registration in flight would be left behind
  if (!is_registered_)
    return;
  const auto& id = plan_.registers ? plan_.subject.described->id() : plan_.subject.proxy_id;
  if (const auto done = writing_.deregister(id); !done)
    actors::log::warn("proxy: cannot deregister the service {}: {}", id, done.error().detail);
}

}  // namespace

messages::result<void> run_proxy_process(const proxy_plan& plan,
                                         const gateway::cli::api_client& client,
                                         const gateway::cli::caught_signals& signals) {
  return proxy_process(plan, client, signals).run();
}

}  // namespace troupe::agent
