// Everything an agent is told at its start: flags, files and defaults become one plain struct,
// checked. Nothing else in the program reads flags or configuration files.
//
//   flags, files -> messages::Config (merged) -> agent_config -> validate()
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/agent/watches/watch_plan.hpp"
#include "actors/raft_peer/snapshot_rules.hpp"
#include "deploy/agent/config/agent_enrollment.hpp"
#include "deploy/agent/config/agent_snapshots.hpp"
#include "deploy/agent/config/agent_tls.hpp"
#include "messages/agent/agent.pb.h"
#include "messages/agent/config.pb.h"
#include "messages/agent/config_struct.hpp"
#include "messages/ca/connect.pb.h"
#include "messages/gossip/exclusion_timing.hpp"
#include "messages/limits.hpp"
#include "messages/result.hpp"

namespace troupe::messages {
class ConfigEntry;  // NOLINT(readability-identifier-naming)
}  // namespace troupe::messages

namespace troupe::agent {

using duration = std::chrono::nanoseconds;
using namespace std::chrono_literals;

struct join_options {
  std::vector<std::string> addresses;  // host, host:port, [v6]:port
  duration interval{};
  int attempts_max = 0;  // 0: for ever
};

// Keys that are copied from one datacenter to another, one of them this one.
struct replicate_options {
  std::string from;
  std::string to;
  std::string prefix;
};

struct log_file_options {
  std::string path;  // empty: none; with a slash at the end: a folder
  duration rotate_duration{};
  std::uint64_t rotate_bytes = 0;  // 0: however large
  int rotate_files_max = 0;        // that are kept beside the present one; 0: all, below 0: none
  std::optional<unsigned> mode{};  // permission bits; unset: 0640 less the umask
};

struct log_options {
  std::string level = "info";  // trace, debug, info, warn, error
  bool json = false;
  log_file_options file;
  bool syslog = false;
  std::string syslog_facility;
};

// A file or directory that the configuration was read from.
struct watched_file {
  bool any_extension = true;  // of a directory's files; else only .hcl and .json
  std::string stamp;          // taken before it was read; differs after any change
};
using watched_files = std::map<std::string, watched_file>;  // by path

// agent_settings is generated from config.proto, and holds the values in effect: addresses are
// expanded, and a closed port is -1.
struct agent_config : agent_settings {
  bool dev = false;   // a single server in memory, with everything open
  std::string drill;  // the snapshot or data directory of which this server is an isolated copy
  // Identifies the content of bootstrap_snapshot. Set at the start, on a server that had no data.
  std::string snapshot_digest;

  // -- derived from the settings
  tls_options resolved_tls;
  enrollment_options enrollment;
  std::optional<bool> token_replication;                // unset: not configured
  std::map<std::string, log_file_options> audit_sinks;  // by name; empty: no audit log
  std::vector<std::shared_ptr<const messages::ConfigEntry>> bootstrap_entries;
  std::string connect_cluster_id;  // a UUID; empty: a new one
  messages::CaSettings connect_ca;

  std::vector<messages::ServiceDefinition> services;
  std::vector<messages::CheckDefinition> check_definitions;
  std::vector<actors::watches::watch_plan> watches;
  std::vector<replicate_options> replications;
  saved_snapshot_options saved_snapshots;

  // -- how it came about
  std::vector<std::string> arguments;     // behind the word "agent", read again on a reload
  std::vector<std::string> config_paths;  // files and directories
  std::string config_format;              // "", "hcl" or "json": of files with another ending
  watched_files inputs;                   // configuration, secret and TLS files
  messages::Config source;                // everything that was given, merged
  std::vector<std::string> warnings;      // for the log: what was given in vain
  std::string tolerated_error;            // in a part that was dropped: see build_from_sources()

  log_options log() const;
  messages::Locality node_locality() const;
  messages::exclusion_options exclusion() const {
    return {{exclusion_probe_interval, exclusion_timeout},
            source.has_exclude_unresponsive_nodes() ? std::optional(exclude_unresponsive_nodes)
                                                    : std::nullopt,
            source.has_exclusion_probe_interval() || source.has_exclusion_timeout()};
  }
  actors::raft::snapshot_rules raft_snapshots() const;
  // Far below Consul's seconds, which allow for much slower disks and networks.
  duration heartbeat_timeout() const { return (dev ? 35ms : 100ms) * performance.raft_multiplier; }
  duration election_timeout() const { return (dev ? 52ms : 100ms) * performance.raft_multiplier; }
  // A token is cached together with its policies and roles, so the shortest TTL applies to all.
  duration token_ttl() const { return std::min({acl.token_ttl, acl.policy_ttl, acl.role_ttl}); }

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
