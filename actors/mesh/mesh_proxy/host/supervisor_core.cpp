#include "actors/mesh/mesh_proxy/host/supervisor_core.hpp"

#include <algorithm>
#include <utility>

#include "actors/runtime/backoff.hpp"
#include "messages/mesh/endpoint_changes.hpp"

namespace troupe::actors::mesh_proxy {

namespace {

constexpr int hung_after_ticks = std::chrono::seconds(15) / supervisor_tick;
constexpr int stable_after_ticks = std::chrono::seconds(60) / supervisor_tick;
// A whole tick passes, in which the agent notices a SIGTERM that was sent to both.
constexpr backoff launch_backoff{2 * supervisor_tick, std::chrono::seconds{30}};

}  // namespace

// -- sidecars ------------------------------------------------------------------

void supervisor_core::add(const std::string& id) {
  sidecars_[id].is_added = true;
  reconcile(id);
}

void supervisor_core::end_startup() {
  if (!std::exchange(is_starting_, false))
    return;
  for (const auto& [id, each] : std::map(sidecars_)) {
    if (!each.is_added)
      remove(id, {});
  }
}

void supervisor_core::remove(const std::string& id, std::chrono::milliseconds drain_timeout,
                             bool keeps_upstreams) {
  sidecars_.erase(id);
  auto frame = frame_about(id);
  frame.set_keeps_upstreams(keeps_upstreams);
  frame.set_drain_ms(drain_timeout.count());
  for (auto& [number, each] : hosts_) {
    each.accepting.erase(id);
    if (each.is_ready)  // else its hello, which is on the way, would be wrong
      output_.frames.emplace_back(number, frame);
  }
}

void supervisor_core::apply(const std::string& id, const config_ptr& config) {
  auto frame = frame_about(id);
  *frame.mutable_update() = *config;
  broadcast(frame);
  if (const auto found = sidecars_.find(id); found != sidecars_.end()) {
    found->second = {.config = config, .is_added = true, .is_decided = true, .is_outdated = false};
    reconcile(id);
  }
}

bool supervisor_core::patch(const std::string& id, const messages::ProxyConfig& response) {
  if (!sidecars_.contains(id))
    return true;  // open connections need no endpoints
  const auto config = config_of(id);
  if (!config || config->version() != response.patch().since())
    return false;
  for (const auto& change : response.patch().changes()) {
    if (!messages::apply_change(change, *config))
      return false;
  }
  config->set_version(response.version());
  auto frame = frame_about(id);
  *frame.mutable_update() = response;
  broadcast(frame);
  return true;
}

void supervisor_core::mark_outdated(const std::string& id) {
  const auto found = sidecars_.find(id);
  if (found == sidecars_.end() || std::exchange(found->second.is_outdated, true))
    return;
  auto frame = frame_about(id);
  frame.set_outdated(true);
  broadcast(frame);
}

void supervisor_core::suspend(const std::string& id, const std::string& reason) {
  if (const auto found = sidecars_.find(id); found != sidecars_.end())
    found->second = {.config = nullptr, .is_added = true, .is_decided = true};
  auto frame = frame_about(id);
  frame.set_suspend(reason);
  broadcast(frame);
}

supervisor_core::config_ptr supervisor_core::config_of(const std::string& id) const {
  const auto found = sidecars_.find(id);
  return found == sidecars_.end() ? nullptr : found->second.config;
}

bool supervisor_core::is_unconfigured(const std::string& id) const {
  const auto found = sidecars_.find(id);
  return found != sidecars_.end() && !found->second.config && !found->second.is_decided &&
         std::ranges::all_of(hosts_, [&](const auto& each) {
           return each.second.is_ready && !each.second.accepting.contains(id);
         });
}

std::optional<std::string> supervisor_core::problem_of(const std::string& id) const {
  for (const auto& [number, each] : hosts_) {
    const auto found = each.accepting.find(id);
    if (found != each.accepting.end() && found->second.problem)
      return found->second.problem;
  }
  return config_of(id) ? failure_ : std::nullopt;
}

// -- hosts ---------------------------------------------------------------------

supervisor_core::host_id supervisor_core::on_connect(bool is_launched) {
  hosts_.try_emplace(++last_host_);
  if (is_launched)
    current_ = last_host_;
  *output_.frames.emplace_back(last_host_, host_frame()).second.mutable_attach() = agent_;
  return last_host_;
}

void supervisor_core::on_frame(host_id from, host_frame& frame) {
  auto& sender = hosts_.at(from);
  sender.heard_at = sender.ticks;
  if (frame.has_hello())
    return on_hello(from, *frame.mutable_hello());
  if (frame.has_heartbeat())
    sender.is_idle = frame.heartbeat().idle();
  if (frame.heartbeat().idle() && from != current_)
    output_.kills.emplace(from, "");
  const auto& id = frame.id();
  const auto found = sender.accepting.find(id);
  if (found == sender.accepting.end())
    return;
  if (frame.has_problem()) {
    found->second.problem = frame.problem();
    if (from == current_)
      failure_.reset();
    reconcile(id);
  } else if (frame.has_exported()) {
    found->second.is_exporting = false;
    if (successor_for(id))
      start(id);
  } else if (frame.has_patch_failed() && config_of(id)) {
    send_config(from, id, false);
  }
}

void supervisor_core::on_hello(host_id from, host_frame::Hello& hello) {
  if (hello.protocol() != host_protocol) {
    output_.kills.emplace(from, "uses protocol version " + std::to_string(hello.protocol()));
    return;
  }
  auto& sender = hosts_.at(from);
  sender.is_ready = true;
  if (current_ == 0 && hello.program() == agent_.program())
    current_ = from;
  for (auto& each : *hello.mutable_sidecars()) {
    if (!is_starting_ && !sidecars_.contains(each.id())) {
      remove(each.id(), {});
      continue;
    }
    auto& wanted = sidecars_[each.id()];
    if (each.accepting())
      sender.accepting[each.id()].problem = each.problem();
    if (each.has_config() && !wanted.is_decided)
      wanted.config = std::make_shared<messages::ProxyConfig>(std::move(*each.mutable_config()));
  }
  reconcile_all();
}

void supervisor_core::on_end(host_id ended) {
  hosts_.erase(ended);
  if (ended == current_)
    on_failure("the sidecar host has exited");
  reconcile_all();
}

void supervisor_core::on_failure(std::string why) {
  current_ = 0;
  failure_ = std::move(why);
  backoff_ticks_ =
      static_cast<int>(launch_backoff.next(backoff_ticks_ * supervisor_tick) / supervisor_tick);
  ticks_to_launch_ = backoff_ticks_;
}

void supervisor_core::tick() {
  for (auto& [number, each] : hosts_) {
    if (++each.ticks - each.heard_at > hung_after_ticks)
      output_.kills.emplace(number, "does not respond");
    if (number == current_ && each.ticks == stable_after_ticks)
      backoff_ticks_ = 0;
  }
  if (ticks_to_launch_ == 0)
    return;
  if (--ticks_to_launch_ == 0)
    reconcile_all();
}

std::optional<supervisor_core::host_id> supervisor_core::successor_for(
    const std::string& id) const {
  if (current_ == 0 || !are_hosts_ready() || !config_of(id) ||
      hosts_.at(current_).accepting.contains(id))
    return std::nullopt;
  return current_;
}

supervisor_core::output supervisor_core::take_output() {
  return std::exchange(output_, {});
}

void supervisor_core::reconcile_all() {
  for (const auto& [id, each] : sidecars_)
    reconcile(id);
}

// Takes the next step from any state, so an agent can finish the handover that another one began.
void supervisor_core::reconcile(const std::string& id) {
  if (!config_of(id) || !sidecars_.at(id).is_added || !are_hosts_ready())
    return;
  if (current_ == 0) {
    output_.launch = ticks_to_launch_ == 0;
    return;
  }
  const auto& started = hosts_.at(current_).accepting;
  auto frame = frame_about(id);
  for (auto& [number, each] : hosts_) {
    if (number == current_ || !each.accepting.contains(id))
      continue;
    if (!started.contains(id)) {
      frame.set_export_listeners(true);
      if (!std::exchange(each.accepting.at(id).is_exporting, true))
        output_.frames.emplace_back(number, frame);
      return;
    }
    if (started.at(id).problem.has_value()) {
      frame.set_stop_accepting(true);
      output_.frames.emplace_back(number, frame);
      each.accepting.erase(id);
    }
  }
  if (!started.contains(id))
    start(id);
}

void supervisor_core::start(const std::string& id) {
  hosts_.at(current_).accepting.try_emplace(id);
  hosts_.at(current_).is_idle = false;
  send_config(current_, id, true);
}

void supervisor_core::send_config(host_id to, const std::string& id, bool starts) {
  const auto& wanted = sidecars_.at(id);
  auto& frame = output_.frames.emplace_back(to, frame_about(id)).second;
  *(starts ? frame.mutable_start() : frame.mutable_update()) = *wanted.config;
  if (wanted.is_outdated)
    output_.frames.emplace_back(to, frame_about(id)).second.set_outdated(true);
}

void supervisor_core::broadcast(const host_frame& frame) {
  for (const auto& [number, each] : hosts_)
    output_.frames.emplace_back(number, frame);
}

bool supervisor_core::is_idle() const {
  return std::ranges::all_of(hosts_, [](const auto& each) { return each.second.is_idle; });
}

bool supervisor_core::are_hosts_ready() const {
  return std::ranges::all_of(hosts_, [](const auto& each) { return each.second.is_ready; });
}

}  // namespace troupe::actors::mesh_proxy
