// What the HTTP API is told at its start.
#pragma once

#include <chrono>
#include <cstddef>
#include <filesystem>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "actors/authorization/agent_tokens.hpp"
#include "actors/rpc/hold_timeout.hpp"
#include "actors/runtime/shared_number.hpp"
#include "messages/limits.hpp"
#include "messages/network/allowed_networks.hpp"

namespace troupe::gateway {

struct ui_metrics;

struct gateway_options {
  std::string node_name;
  std::string datacenter;
  std::string primary_datacenter;
  std::string dns_domain = "consul.";
  std::string build_date = "1970-01-01T00:00:01Z";
  std::string revision;

  bool pretty = false;  // -dev: JSON is indented without being asked
  std::vector<std::pair<std::string, std::string>> response_headers;
  std::vector<std::string> block_endpoints;  // path prefixes
  messages::allowed_networks allow_write_from{};

  bool ui_enabled = false;
  std::string ui_content_path = "/ui/";            // begins and ends with a slash
  std::string ui_dir;                              // empty: the page inside the program
  std::shared_ptr<const ui_metrics> metrics = {};  // null: none are configured

  bool profiles_enabled = false;  // /debug/pprof/, also where there is no access control
  bool coordinates_enabled = true;
  bool use_cache = true;            // else ?cached is answered like any other read
  bool uses_wan_addresses = false;  // of nodes and services of other datacenters

  bool acl_enabled = false;  // else /v1/acl says that there is none
  std::string acl_default_policy = "allow";
  bool connect_enabled = true;
  bool peering_enabled = true;
  std::string default_intention_policy;  // empty: the ACL default policy
  std::string acl_down_policy = "extend-cache";
  std::shared_ptr<actors::agent_tokens> tokens = {};  // this agent's own; null: none

  std::chrono::nanoseconds discovery_max_stale{};  // 0: discovery reads go to the leader

  bool validates_keys = true;             // those of the store
  bool filters_unprintable_paths = true;  // refuses what no screen shows

  std::filesystem::path data_dir;  // for bodies too large for memory

  std::size_t kv_value_bytes_max = messages::limits::no_limit;
  std::size_t txn_bytes_max = messages::limits::no_limit;
  std::size_t body_bytes_max = messages::limits::request_body_bytes_max;
  std::chrono::nanoseconds default_query_time = messages::limits::no_timeout;
  std::chrono::nanoseconds max_query_time = messages::limits::no_timeout;
  std::chrono::nanoseconds rpc_hold_timeout = actors::default_hold_timeout;
  std::shared_ptr<const actors::migration_hold> migration =
      std::make_shared<actors::migration_hold>();
};

// What a connection is told.
struct connection_options {
  std::size_t header_bytes_max = messages::limits::no_limit;
  std::chrono::seconds header_timeout = messages::limits::no_timeout;
  std::chrono::seconds idle_timeout = messages::limits::no_timeout;
  std::chrono::seconds body_timeout = messages::limits::no_timeout;
  std::chrono::seconds answer_timeout =
      messages::limits::no_timeout;  // for all of it to be fetched
  std::size_t unfetched_bytes_max = messages::limits::unfetched_answers_bytes_max;
  // 0: no bound.
  actors::shared_number connections_per_client_max = 0;
};

}  // namespace troupe::gateway
