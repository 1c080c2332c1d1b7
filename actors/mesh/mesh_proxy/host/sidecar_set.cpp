#include "actors/mesh/mesh_proxy/host/sidecar_set.hpp"

#include <chrono>
#include <utility>

namespace troupe::actors::mesh_proxy {

void sidecar_set::set_agent(control_link* agent) {
  agent_ = agent;
  inherited_.clear();
  for (const auto& [number, done] : std::exchange(reports_, {}))
    done(false);
  for (const auto& [id, each] : instances_)
    each.proxy->mark_outdated();
}

// When the agent resumes, it reads these requests and sends whole configurations.
void sidecar_set::on_silence(std::chrono::nanoseconds age) {
  for (const auto& [id, each] : instances_) {
    each.proxy->mark_outdated(age);
    auto request = frame_about(id);
    request.set_patch_failed(true);
    agent_->send(request);
  }
}

void sidecar_set::describe(host_frame::Hello& hello) {
  for (auto& [id, each] : instances_) {
    auto& described = *hello.add_sidecars();
    described.set_id(id);
    described.set_accepting(each.is_accepting);
    described.set_problem(each.reported_problem.emplace(each.proxy->problem()));
    if (each.is_accepting && !each.is_suspended)
      *described.mutable_config() = each.proxy->config();
  }
}

void sidecar_set::on_frame(host_frame& frame, owned_descriptor listener) {
  const auto& id = frame.id();
  if (frame.has_listener()) {
    inherited_[id].emplace(frame.listener(), std::move(listener));
  } else if (frame.has_start()) {
    start(id, std::move(*frame.mutable_start()));
  } else if (frame.has_reported()) {
    if (const auto report = reports_.extract(frame.report_number()))
      report.mapped()(frame.reported());
  }
  if (frame.has_start() || frame.has_suspend() || frame.has_drain_ms())
    inherited_.erase(id);
  for (auto [at, end] = instances_.equal_range(id); at != end; ++at) {
    carry_out(frame, at->second);
    report_problem(id, at->second);
  }
}

void sidecar_set::start(const std::string& id, messages::ProxyConfig config) {
  sidecar_options options{.name = id, .is_hosted = true};
  options.report = [this, id](messages::ConnectionsObserved observed, report_done done) {
    auto frame = frame_about(id);
    *frame.mutable_observed() = std::move(observed);
    send_report(std::move(frame), std::move(done));
  };
  options.report_traffic = [this, id](messages::TrafficReport traffic, report_done done) {
    auto frame = frame_about(id);
    *frame.mutable_traffic() = std::move(traffic);
    send_report(std::move(frame), std::move(done));
  };
  options.inherit = [this, id](const std::string& address) {
    const auto listener = inherited_[id].extract(address);
    return listener ? listener.mapped().release() : -1;
  };
  auto proxy = std::make_unique<sidecar>(context_, std::move(options));
  proxy->apply(std::move(config));
  instances_.emplace(id, instance{std::move(proxy), ++last_number_});
}

void sidecar_set::carry_out(const host_frame& frame, instance& target) {
  auto& proxy = *target.proxy;
  if (frame.has_update() && !frame.update().has_patch()) {
    target.is_suspended = false;
    proxy.apply(frame.update());
  } else if (frame.has_update() && target.is_accepting && !proxy.patch(frame.update())) {
    auto response = frame_about(frame.id());
    response.set_patch_failed(true);
    agent_->send(response);
  } else if (frame.has_outdated()) {
    proxy.mark_outdated();
  } else if (frame.has_suspend()) {
    target.is_suspended = true;
    proxy.suspend(frame.suspend());
  } else if (frame.has_drain_ms() && frame.keeps_upstreams()) {
    proxy.shut_down(std::chrono::milliseconds(frame.drain_ms()), retire(target));
  } else if (frame.has_drain_ms()) {
    proxy.drain(std::chrono::milliseconds(frame.drain_ms()), retire(target));
  } else if (frame.has_stop_accepting() && target.is_accepting) {
    proxy.stop_accepting(retire(target));
  } else if (frame.has_export_listeners() && target.is_accepting) {
    export_listeners(frame.id(), proxy);
  }
}

// Returns what removes the instance, which may be called more than once.
std::function<void()> sidecar_set::retire(instance& target) {
  target.is_accepting = false;
  return [this, number = target.number] {
    std::erase_if(instances_, [number](const auto& each) { return each.second.number == number; });
  };
}

// The successor binds what cannot be duplicated here, once this sidecar has closed it.
void sidecar_set::export_listeners(const std::string& id, const sidecar& proxy) {
  auto frame = frame_about(id);
  for (const auto& [address, descriptor] : proxy.listeners()) {
    frame.set_listener(address);
    if (owned_descriptor copy(::dup(descriptor)); copy.valid())
      agent_->send(frame, std::move(copy));
  }
  frame.set_exported(true);
  agent_->send(frame);
}

void sidecar_set::report_problems() {
  for (auto& [id, each] : instances_)
    report_problem(id, each);
}

void sidecar_set::report_problem(const std::string& id, instance& target) {
  const auto problem = target.proxy->problem();
  if (!target.is_accepting || std::exchange(target.reported_problem, problem) == problem)
    return;
  auto frame = frame_about(id);
  frame.set_problem(problem);
  agent_->send(frame);
}

void sidecar_set::send_report(host_frame frame, report_done done) {
  if (agent_ == nullptr)
    return done(false);
  frame.set_report_number(++last_number_);
  reports_.emplace(last_number_, std::move(done));
  agent_->send(frame);
}

}  // namespace troupe::actors::mesh_proxy
