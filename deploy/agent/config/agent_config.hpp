// Everything an agent is told at its start: flags, files and defaults become one plain struct,
// checked. Nothing else in the program reads flags or configuration files.
//
//   flags, files -> messages::Config (merged) -> agent_config -> validate()
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/agent/watches/watch_plan.hpp"
#include "actors/raft_peer/snapshot_rules.hpp"
#include "actors/runtime/limits_mode.hpp"
#include "deploy/agent/config/agent_enrollment.hpp"
#include "deploy/agent/config/agent_snapshots.hpp"
#include "deploy/agent/config/agent_tls.hpp"
#include "messages/agent/agent.pb.h"
#include "messages/agent/config.pb.h"
#include "messages/ca/connect.pb.h"
#include "messages/gossip/exclusion_timing.hpp"
#include "messages/limits.hpp"
#include "messages/network/allowed_networks.hpp"
#include "messages/result.hpp"

namespace troupe::messages {
class ConfigEntry;  // NOLINT(readability-identifier-naming)
}  // namespace troupe::messages

namespace troupe::agent {

using duration = std::chrono::nanoseconds;
using namespace std::chrono_literals;

// -1: not listened on.
struct port_numbers {
  std::int32_t dns = 8600;
  std::int32_t dns_tls = -1;
  std::int32_t http = 8500;
  std::int32_t https = -1;
  std::int32_t grpc = -1;
  std::int32_t grpc_tls = -1;  // 8503 on servers
  std::int32_t server = 8300;
  std::int32_t serf_lan = 8301;
  std::int32_t serf_wan = 8302;
  // The range for the listeners of exposed checks.
  std::int32_t expose_min = 21500;
  std::int32_t expose_max = 21755;
};

// IP addresses as text, never templates. Empty lists never occur after parse_agent_command_line().
struct network_addresses {
  std::string bind = "0.0.0.0";
  std::string advertise;      // what others reach this node at; never 0.0.0.0
  std::string advertise_wan;  // advertise, unless given
  std::string serf_lan_bind;  // bind, unless given
  std::string serf_wan_bind;  // bind, unless given
  std::vector<std::string> client{"127.0.0.1"};
  std::vector<std::string> http;      // client, unless given; also unix:///path
  std::vector<std::string> https;     // client, unless given
  std::vector<std::string> dns;       // client, unless given
  std::vector<std::string> grpc;      // the IP addresses of client, unless given; also unix:///path
  std::vector<std::string> grpc_tls;  // the same
};

struct grpc_options {
  bool port_is_default = false;
  bool tls_port_is_default = false;
  duration keepalive_interval = 30s;
  duration keepalive_timeout = 20s;
};

struct join_options {
  std::vector<std::string> addresses;  // host, host:port, [v6]:port
  duration interval = 30s;
  int attempts_max = 0;  // 0: for ever
};

struct raft_timing {
  duration heartbeat_timeout = 5s;
  duration election_timeout = 5s;
};

struct raft_options {
  raft_timing timing;
  actors::raft::snapshot_rules snapshots;
  duration state_check_interval = 5min;  // 0: states are not compared
};

struct gossip_options {
  int gossip_nodes = 3;
  duration gossip_interval = 200ms;
  duration probe_interval = 1s;
  duration probe_timeout = 500ms;
  int retransmit_multiplier = 4;
  int suspicion_multiplier = 4;
  messages::allowed_networks allowed_cidrs{};
};

struct gossip_encryption {
  std::string key;              // base64; empty: none, unless a keyring is kept
  bool verify_incoming = true;  // what is not encrypted is dropped
  bool verify_outgoing = true;  // what is sent is encrypted
  bool keeps_keyring = true;    // on disk
};

struct ui_options {
  bool enabled = false;               // also with a directory of one's own
  std::string directory;              // empty: the page that is built in
  std::string content_path = "/ui/";  // begins and ends with /
};

struct http_options {
  std::vector<std::string> block_endpoints;  // prefixes of paths
  messages::allowed_networks allow_write_from;
  std::map<std::string, std::string> response_headers;
  bool use_cache = true;  // else ?cached is answered like any other read
  std::uint64_t header_bytes_max = messages::limits::request_header_bytes_max;
  duration read_timeout = messages::limits::request_body_timeout;
  duration write_timeout = 15min;
  duration read_header_timeout = messages::limits::request_header_timeout;
  duration idle_timeout = messages::limits::connection_idle_timeout;
};

// Of the files that unix:///path names.
struct unix_socket_options {
  std::string user;   // name or number; empty: the agent's own
  std::string group;  // the same
  std::string mode;   // in octal digits; empty: as the umask leaves it
};

// Rates are those of a second; below 0: without a bound.
struct limit_options {
  std::uint64_t connections_per_client_max = messages::limits::connections_per_client_max;
  std::uint64_t kv_value_bytes_max = messages::limits::kv_value_bytes_max;
  std::uint64_t txn_request_bytes_max = messages::limits::txn_request_bytes_max;

  // -- between nodes
  duration handshake_timeout = messages::limits::link_handshake_timeout;
  duration request_timeout = messages::limits::link_request_timeout;  // of one that does not wait
  std::uint64_t connections_per_node_max = messages::limits::link_inbound_per_address_max;
  double calls_rate = -1;  // what a client agent asks of servers
  std::uint64_t calls_burst = 1000;

  // -- of all that a server is asked
  actors::limits_mode mode = actors::limits_mode::disabled;
  double read_rate = -1;
  double write_rate = -1;
};

// Keys that are copied from one datacenter to another, one of them this one.
struct replicate_options {
  std::string from;
  std::string to;
  std::string prefix;
};

struct dns_options {
  duration node_ttl{};
  std::map<std::string, duration> service_ttl;  // by name, "prefix*" or "*"
  bool allow_stale = true;
  duration max_stale = std::chrono::hours(87600);
  bool only_passing = false;
  bool prioritize_by_locality = false;
  bool use_cache = false;
  duration cache_max_age{};  // 0: any age will do
  bool enable_truncate = false;
  bool disable_compression = false;
  int udp_answer_limit = 3;
  int a_record_limit = 0;  // 0: none
  bool enable_additional_node_meta_txt = true;
  std::uint32_t soa_refresh_s = 3600;
  std::uint32_t soa_retry_s = 600;
  std::uint32_t soa_expire_s = 86400;
  std::uint32_t soa_min_ttl_s = 0;
  duration recursor_timeout = 2s;
  bool random_recursors = false;  // else in their order
};

struct acl_options {
  bool enabled = false;
  std::string default_policy = "allow";
  std::string down_policy = "extend-cache";
  bool lists_need_permission = false;
  bool keeps_tokens = false;       // those set while it runs, on disk
  std::string initial_management;  // the first token's secret; empty: somebody asks for one
  std::string default_token;       // for who shows none
  std::string agent_token;         // for the agent's own requests
  std::string config_file_token;   // for services and checks in configuration files
  std::string recovery_token;
  std::string dns_token;
  std::string replication_token;  // of the primary datacenter
  bool enforces = true;           // else it is only written down who would be refused
  duration token_ttl = 30s;       // how long a resolved token is trusted before down_policy applies
  std::optional<bool> token_replication;  // unset: not configured
  bool allow_tokenless_agents = false;
};

struct check_options {
  bool shows_certificate = false;           // the agent's, and believes its authorities
  bool enable_script_checks = false;        // wherever they come from
  bool enable_local_script_checks = false;  // from files only
  duration update_interval = messages::limits::check_update_interval;  // of output alone
  std::uint64_t output_bytes_max = messages::limits::check_output_bytes_max;
  bool discard_output = false;
  bool external = false;
  messages::allowed_networks external_targets;  // empty: this agent runs no external check
};

struct log_file_options {
  std::string path;  // empty: none; with a slash at the end: a folder
  duration rotate_duration = 24h;
  std::uint64_t rotate_bytes = 0;  // 0: however large
  int rotate_files_max = 0;        // that are kept beside the present one; 0: all, below 0: none
  std::optional<unsigned> mode{};  // permission bits; unset: 0640 less the umask
};

struct log_options {
  std::string level = "info";  // trace, debug, info, warn, error
  bool json = false;
  log_file_options file;
  bool syslog = false;
  std::string syslog_facility = "LOCAL0";
};

// What the first leader writes down; afterwards operators change it.
struct autopilot_options {
  bool cleanup_dead_servers = true;
  duration last_contact_threshold = 200ms;
  std::uint64_t max_trailing_logs = 250;
  std::uint32_t min_quorum = 0;
  duration server_stabilization_time = 10s;
  std::string redundancy_zone_tag;
  bool disable_upgrade_migration = false;
  std::string upgrade_version_tag;
};

struct telemetry_options {
  std::string metrics_prefix = "consul";
  bool disable_hostname = false;
  bool filter_default = true;
  std::vector<std::string> prefix_filter;
  duration prometheus_retention_time{};  // 0: no Prometheus format
  std::string statsd_address;            // "host:port"; empty: none
  std::string dogstatsd_addr;            // the same
  std::vector<std::string> dogstatsd_tags;
  bool enable_host_metrics = false;
  bool retry_failed_connection = true;  // false: no start while a server of these has no address
};

// A file or directory that the configuration was read from.
struct watched_file {
  bool any_extension = true;  // of a directory's files; else only .hcl and .json
  std::string stamp;          // taken before it was read; differs after any change
};
using watched_files = std::map<std::string, watched_file>;  // by path

struct agent_config {
  // -- the node
  bool dev = false;   // a single server in memory, with everything open
  std::string drill;  // the snapshot or data directory of which this server is an isolated copy
  bool server = false;
  bool bootstrap = false;              // may elect itself alone
  std::uint32_t bootstrap_expect = 0;  // 0, or the servers to wait for: 2 or more
  bool read_replica = false;           // a server without a vote
  std::string node_name;               // the host's, unless given
  std::string node_id;                 // a UUID; empty: the one in the data directory, or a new one
  std::string datacenter = "dc1";
  std::string primary_datacenter;  // datacenter, unless given
  // Identifies the content of bootstrap_snapshot. Set at the start, on a server that had no data.
  std::string snapshot_digest;
  std::map<std::string, std::string> node_meta;
  std::string data_dir;  // empty with dev alone
  std::string pid_file;  // empty: none
  std::string domain = "consul.";
  std::string alt_domain;  // empty: none
  std::vector<std::string> recursors;

  // -- the network
  network_addresses addresses;
  port_numbers ports;
  join_options retry_join;
  join_options retry_join_wan;
  gossip_options gossip_lan;
  gossip_options gossip_wan{.gossip_interval = 500ms,
                            .probe_interval = 5s,
                            .probe_timeout = 3s,
                            .suspicion_multiplier = 6};
  gossip_encryption encryption;
  bool coordinates_enabled = true;
  messages::Locality locality;
  bool exclude_unresponsive_nodes = false;
  messages::exclusion_timing exclusion;
  bool translate_wan_addrs = false;  // other datacenters' nodes are shown by their WAN addresses
  duration reconnect_timeout = 72h;  // a failed member is forgotten after it
  duration reconnect_timeout_wan = 72h;
  duration advertise_reconnect_timeout{};  // what others are to use for this one; 0: their own
  bool rejoin_after_leave = false;
  bool leave_on_terminate = true;        // false on servers
  bool skip_leave_on_interrupt = false;  // true on servers
  // How long a server that has left goes on answering. Consul's 5 s are not needed here: what it
  // drops is asked of another one.
  duration leave_drain_time{};

  // -- the rest
  raft_options raft;
  http_options http;
  grpc_options grpc;
  limit_options limits;
  unix_socket_options unix_sockets;
  ui_options ui;
  check_options checks;
  dns_options dns;
  log_options log;
  std::map<std::string, log_file_options> audit_sinks;  // by name; empty: no audit log
  autopilot_options autopilot;
  acl_options acl;
  std::string default_intention_policy;  // empty: as acl.default_policy
  tls_options tls;
  enrollment_options enrollment;
  telemetry_options telemetry;
  duration default_query_time = messages::limits::default_query_time;
  duration max_query_time = messages::limits::max_query_time;
  duration rpc_hold_timeout = messages::limits::rpc_hold_timeout;
  duration session_ttl_min = 10s;
  duration discovery_max_stale{};  // 0: catalog and health reads go to the leader by default
  bool auto_reload_config = false;
  bool disable_kv_key_validation = false;
  bool disable_http_unprintable_char_filter = false;
  bool disable_remote_exec = true;
  bool enable_debug = false;
  bool connect_enabled = true;
  bool hosted_sidecars = true;
  bool hosted_sidecars_from_api = true;
  duration hosted_sidecars_timeout = std::chrono::minutes{5};
  bool central_service_config = true;
  std::vector<std::shared_ptr<const messages::ConfigEntry>> bootstrap_entries;
  std::string connect_cluster_id;  // a UUID; empty: a new one
  messages::CaSettings connect_ca;

  std::vector<messages::ServiceDefinition> services;
  std::vector<messages::CheckDefinition> check_definitions;
  std::vector<actors::watches::watch_plan> watches;
  std::vector<replicate_options> replicate;
  saved_snapshot_options saved_snapshots;

  // -- how it came about
  std::vector<std::string> arguments;     // behind the word "agent", read again on a reload
  std::vector<std::string> config_paths;  // files and directories
  std::string config_format;              // "", "hcl" or "json": of files with another ending
  watched_files inputs;                   // configuration, secret and TLS files
  messages::Config source;                // everything that was given, merged
  std::vector<std::string> warnings;      // for the log: what was given in vain
  std::string tolerated_error;            // in a part that was dropped: see build_from_sources()

  // Fails with errc::bad_request and one line that says what must be changed.
  messages::result<void> validate() const;
};

// `args` behind the word "agent". Reads the files they name; the result is valid. Fails with
// errc::bad_request and the text for people; for -h with "flag: help requested".
messages::result<agent_config> parse_agent_command_line(const std::vector<std::string>& args);

// What files and directories say, merged in the order given; of a directory its .hcl and .json
// files in the order of their names. `format` is "", "hcl" or "json". `skipped` takes a line a file
// that was left out. Secrets that name a variable or a file are left empty (see agent_files.hpp).
// Fails with "failed to parse F: why".
messages::result<messages::Config> load_config_paths(const std::vector<std::string>& paths,
                                                     const std::string& format,
                                                     std::vector<std::string>& skipped);

// Defaults below what is given; `dev` with the defaults of -dev. Not validated.
messages::result<agent_config> make_agent_config(messages::Config given, bool dev);

}  // namespace troupe::agent
