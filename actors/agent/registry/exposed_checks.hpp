// Expose.Checks: which HTTP and gRPC checks are probed through a listener of their service's proxy,
// and on which port. Pure.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "actors/agent/registry/local_state.hpp"
#include "actors/agent/registry/sidecar.hpp"

namespace troupe::actors {

class exposed_checks {
 public:
  struct changes {
    std::set<std::string> checks;  // exposed, exposed differently, or no longer exposed
    std::set<std::string> proxies;
    std::vector<std::string> without_port;  // checks for which the range has just run out
  };

  explicit exposed_checks(port_range ports) : ports_(ports) {}

  // These say what settle() has to look at.
  void note_proxy(const std::string& id) { changed_proxies_.insert(id); }
  void note_service(const std::string& id);
  void note_check(const std::string& id, const std::string& service_id);

  changes settle(const local_state& state);

  int port_of(const std::string& check_id) const;  // 0: it is not exposed
  // "host:port" of its listener; empty if it is not exposed.
  std::string address_of(const std::string& check_id) const;
  // The definition with the listener as its target.
  std::optional<messages::CheckDefinition> rerouted(const messages::CheckDefinition& check) const;
  void add_paths(messages::NodeService& proxy) const;

 private:
  struct exposure {
    std::string service_id;
    std::string proxy_id;
    std::string host;  // of the listener
    std::string path;
    std::string protocol;
    int local_port = 0;
    int listener_port = 0;

    bool operator==(const exposure&) const = default;
  };
  using exposure_map = std::map<std::string, exposure>;  // by check

  void follow_proxy(const local_state& state, const std::string& id);
  void add_wanted(const local_state& state, const std::string& service_id, exposure_map& to) const;
  int free_port(const std::string& check_id, const messages::NodeService& proxy) const;
  void place(const local_state& state, const std::string& check_id, exposure wanted, changes& made);

  port_range ports_;
  std::map<std::string, std::string> destinations_;          // by proxy that exposes checks
  std::map<std::string, std::set<std::string>> proxies_of_;  // the reverse
  exposure_map exposed_;
  std::map<std::string, std::string> waiting_;  // for a port: check, service
  std::set<int> taken_;
  std::set<std::string> changed_proxies_;
  std::set<std::string> changed_services_;
};

}  // namespace troupe::actors
