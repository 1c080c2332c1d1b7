// The sidecars of one host process: carries out the agent's frames about them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "actors/mesh/mesh_proxy/host/control_link.hpp"
#include "actors/mesh/mesh_proxy/sidecar.hpp"

namespace troupe::actors::mesh_proxy {

// The context must not run after the set is destroyed.
class sidecar_set {
 public:
  explicit sidecar_set(boost::asio::io_context& context) : context_(context) {}

  // Null: no agent is attached.
  void set_agent(control_link* agent);
  void describe(host_frame::Hello& hello);
  void on_frame(host_frame& frame, owned_descriptor listener);
  void report_problems();
  // The agent is connected, but has been silent for this long.
  void on_silence(std::chrono::nanoseconds age);
  bool empty() const { return instances_.empty(); }

 private:
  struct instance {
    std::unique_ptr<sidecar> proxy;
    std::uint64_t number = 0;
    bool is_accepting = true;
    bool is_suspended = false;
    std::optional<std::string> reported_problem = {};
  };

  void start(const std::string& id, messages::ProxyConfig config);
  void carry_out(const host_frame& frame, instance& target);
  std::function<void()> retire(instance& target);
  void export_listeners(const std::string& id, const sidecar& proxy);
  void report_problem(const std::string& id, instance& target);
  void send_report(host_frame frame, report_done done);

  boost::asio::io_context& context_;
  control_link* agent_ = nullptr;
  std::map<std::string, std::map<std::string, owned_descriptor>> inherited_;  // by ID and address
  std::map<std::uint64_t, report_done> reports_;
  std::multimap<std::string, instance> instances_;  // by ID; at most one of each accepts
  std::uint64_t last_number_ = 0;
};

}  // namespace troupe::actors::mesh_proxy
