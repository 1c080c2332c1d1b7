// Which proxies have a configuration, when one is rebuilt, and who waits for it. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "actors/mesh/proxy_config/config_builder.hpp"
#include "actors/mesh/proxy_config/endpoint_log.hpp"
#include "actors/mesh/proxy_config/watch_table.hpp"
#include "actors/telemetry/conditions.hpp"
#include "messages/mesh/local_proxy.pb.h"

namespace troupe::actors::proxy_config {

using config_ptr = std::shared_ptr<const m::ProxyConfig>;
using query_id = std::uint64_t;

// Already authorized.
struct config_query {
  query_id id = 0;
  std::string token;
  std::string proxy_id;                  // of a local proxy, or else:
  std::optional<m::NodeService> record;  // any service record
  std::string version;                   // what the client has
  time_point deadline;
  bool is_running = false;  // as in ProxyConfigQuery
  bool takes_patch = false;
  bool lacks_transparent = false;
};

struct config_response {
  query_id id = 0;
  m::result<config_ptr> config;
  std::optional<m::ProxyPatch> patch = {};  // from the query's version to `config`
};

class proxy_config_core {
 public:
  static constexpr std::size_t proxies_max = 16'384;
  // Then the thread's connections have their turn, and the first responses leave.
  static constexpr std::size_t builds_per_run = 32;
  // A configuration outlives its last query by this much, so that a proxy can poll again.
  static constexpr std::chrono::seconds linger{30};
  // A client learns after this long why there is no configuration.
  static constexpr std::chrono::seconds incomplete_wait{5};
  // A starting proxy waits this long for the other datacenters that it could do without.
  static constexpr std::chrono::seconds datacenters_wait{1};
  // Of an endpoint_log. A proxy that is further behind gets its whole configuration.
  static constexpr std::size_t sidecar_log_capacity = 256;
  static constexpr std::size_t gateway_log_capacity = 4'096;

  // `epoch` tells this run's versions from those of an earlier one.
  proxy_config_core(agent_facts agent, std::uint64_t epoch);

  void set_default_allow(bool allow);
  // How old the agent's knowledge of its own datacenter is; 0: current.
  void set_agent_age(std::chrono::milliseconds age, time_point now);
  void set_local(const m::LocalProxies& changes);
  const m::NodeService* find_local(const std::string& proxy_id) const;

  void ask(config_query query, time_point now);
  void cancel(query_id id, time_point now);

  watch_table& watches() { return watches_; }
  // Rebuilds what is outdated, once however many of its inputs have changed, and ends what is due.
  // Call it again while has_work().
  void run(time_point now);
  bool has_work() const { return !outdated_.empty() || watches_.has_outdated(); }
  time_point next_deadline() const;
  std::vector<config_response> take_responses() { return std::exchange(responses_, {}); }

  // Of the proxies that are running, or have stopped polling. `unix_now`: since 1970.
  std::vector<condition> conditions(time_point now, std::chrono::nanoseconds unix_now) const;

  struct running_proxy {
    config_ptr config;  // null: it has stopped polling, or gets none
    std::string token = {};
    bool lacks_transparent = false;
  };
  // Unset: that local proxy has never followed its configuration.
  std::optional<running_proxy> find_running(const std::string& proxy_id, time_point now) const;
  bool has_local() const { return !local_.empty(); }
  std::size_t proxies() const { return proxies_.size(); }
  std::uint64_t builds() const { return builds_; }

 private:
  struct proxy {
    std::string key;
    std::string token;
    std::string proxy_id;
    std::optional<m::NodeService> record;
    std::set<watch_id> watches;
    std::shared_ptr<m::ProxyConfig> config;
    std::string shape;  // `config` without its version and its targets' endpoints
    endpoint_log log;
    bool has_unknown_input = false;
    std::uint64_t shape_build = 0;
    m::failure missing{m::errc::unavailable, "waiting for the proxy's registration"};
    std::set<query_id> waiters;
    std::optional<time_point> held_until;  // see datacenters_wait
    time_point expires;                    // without waiters

    bool is_followed = false;  // rather than read once
    bool lacks_transparent = false;

    bool is_polled(time_point now) const {
      constexpr std::chrono::seconds between_queries{3};
      return !waiters.empty() || now + linger <= expires + between_queries;
    }
    bool has_config_for(bool is_running) const {
      return config && (is_running || config->awaited().empty());
    }
  };
  struct waiter {
    subscriber_id of = 0;
    std::string version;
    time_point deadline;
    bool is_running = false;
    bool takes_patch = false;
  };
  class recording_source;

  void outdate(subscriber_id id) { outdated_[id].clear(); }
  m::result<m::ProxyConfig> build(const proxy& entry, watch_source& source) const;
  void rebuild(subscriber_id id, time_point now);
  bool patch(subscriber_id id, const std::set<watch_id>& changed, time_point now);
  bool patch_gateway(proxy& entry, watch_id changed);
  bool patch_upstreams(subscriber_id id, const std::string& service);
  void set_version(proxy& entry) const;
  bool is_held(subscriber_id id, time_point now);
  void keep_if_changed(proxy& entry, m::ProxyConfig built);
  void keep_watches(subscriber_id id, std::set<watch_id> wanted);
  bool has_news(query_id id) const;
  static std::optional<m::ProxyPatch> patch_for(const waiter& waiting, proxy& entry);
  void respond(query_id id, time_point now);
  void end_wait(query_id id, time_point now);
  void drop(subscriber_id id);

  agent_facts agent_;
  std::string epoch_;
  time_point agent_outdated_since_ = time_point::max();
  watch_table watches_;
  std::unordered_map<std::string, m::LocalProxy> local_;
  std::set<std::string> followed_;  // of local_, at some time
  std::unordered_map<subscriber_id, proxy> proxies_;
  std::map<std::string, subscriber_id> by_key_;  // those of one proxy ID are adjacent
  std::unordered_map<query_id, waiter> waiters_;
  std::set<std::pair<time_point, query_id>> deadlines_;
  std::set<std::pair<time_point, subscriber_id>> unused_;
  std::set<std::pair<time_point, subscriber_id>> held_;
  // With the watches of instances that have changed; none: it must be rebuilt.
  std::map<subscriber_id, std::set<watch_id>> outdated_;
  std::vector<config_response> responses_;
  subscriber_id last_id_ = 0;
  subscriber_id last_built_ = 0;
  std::uint64_t builds_ = 0;
  std::uint64_t versions_ = 0;
};

// Whether the configurations of these versions differ in their targets' endpoints at most.
bool have_same_shape(std::string_view version, std::string_view other);

m::failure unknown_proxy(const std::string& proxy_id);

}  // namespace troupe::actors::proxy_config
