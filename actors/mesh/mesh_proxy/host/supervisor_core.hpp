// Decides which host process runs each sidecar: adoption, handover, and replacement with backoff.
// Pure: frames and ticks in, frames and orders out.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/mesh/mesh_proxy/host/host_protocol.hpp"

namespace troupe::actors::mesh_proxy {

// Time is counted in ticks, so an agent that was suspended does not take its hosts for hung.
inline constexpr std::chrono::milliseconds supervisor_tick{500};

class supervisor_core {
 public:
  using host_id = std::uint64_t;
  using config_ptr = std::shared_ptr<messages::ProxyConfig>;

  struct output {
    std::vector<std::pair<host_id, host_frame>> frames;
    std::map<host_id, std::string> kills;  // with the fault, if any; on_end() must follow
    bool launch = false;                   // on_connect() or on_failure() must follow
  };

  explicit supervisor_core(host_frame::Attach agent) : agent_(std::move(agent)) {}

  // -- sidecars ----------------------------------------------------------------

  // It starts once it has a configuration.
  void add(const std::string& id);
  // All that the agent starts with were added. Any other has no token to hear of a deny, and ends.
  void end_startup();
  void remove(const std::string& id, std::chrono::milliseconds drain_timeout,
              bool keeps_upstreams = false);

  // apply() and suspend() also reach the open connections of a removed or replaced sidecar.
  void apply(const std::string& id, const config_ptr& config);
  // Changes config_of() in place. False: it does not fit, and apply() must follow.
  [[nodiscard]] bool patch(const std::string& id, const messages::ProxyConfig& response);
  void mark_outdated(const std::string& id);
  void suspend(const std::string& id, const std::string& reason);

  // Null: it has none, or is suspended.
  config_ptr config_of(const std::string& id) const;
  // No host runs it, and nothing newer than a stored configuration is known.
  bool is_unconfigured(const std::string& id) const;
  // Empty: it accepts connections. Unset: unknown, as it has not started.
  std::optional<std::string> problem_of(const std::string& id) const;

  // -- hosts -------------------------------------------------------------------

  host_id on_connect(bool is_launched);
  void on_frame(host_id from, host_frame& frame);
  void on_end(host_id ended);
  void on_failure(std::string why);
  void tick();
  // No host has a sidecar, not even a draining one.
  bool is_idle() const;

  // The host that is about to start this sidecar, and takes its listeners.
  std::optional<host_id> successor_for(const std::string& id) const;
  output take_output();

 private:
  struct wanted_sidecar {
    config_ptr config;
    bool is_added = false;
    bool is_decided = false;  // by this agent, which overrules what a host has
    bool is_outdated = true;
  };
  struct running_sidecar {
    std::optional<std::string> problem = {};  // unset until the host confirms the start
    bool is_exporting = false;
  };
  struct host {
    std::map<std::string, running_sidecar> accepting;
    bool is_ready = false;
    bool is_idle = false;
    int ticks = 0;
    int heard_at = 0;
  };

  void on_hello(host_id from, host_frame::Hello& hello);
  void reconcile_all();
  void reconcile(const std::string& id);
  void start(const std::string& id);
  void send_config(host_id to, const std::string& id, bool starts);
  void broadcast(const host_frame& frame);
  bool are_hosts_ready() const;

  host_frame::Attach agent_;
  std::map<std::string, wanted_sidecar> sidecars_;
  std::map<host_id, host> hosts_;
  host_id current_ = 0;  // runs this agent's program; 0: none
  host_id last_host_ = 0;
  bool is_starting_ = true;
  std::optional<std::string> failure_;
  int backoff_ticks_ = 0;
  int ticks_to_launch_ = 0;
  output output_;
};

}  // namespace troupe::actors::mesh_proxy
