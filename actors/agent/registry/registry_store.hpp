// The registry's files under the data directory: what was registered through the API, and the last
// report of each TTL check, so that a restarted agent knows them again.
//
//   services/<hash of the id>       KeptService, without its checks
//   services/configs/<hash>         Consul's cache, in which we only leave markers
//   checks/<hash of the id>         KeptCheck
//   checks/state/<hash of the id>   status, output and when they are no longer worth anything
//   ports.json                      KeptPorts
//
// Each is one JSON document, written beside its place, synced and renamed: a killed agent leaves
// the old file or the new one, and so does a full disk. Consul can start on them: see
// consul_files.hpp.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "actors/agent/registry/sidecar_files.hpp"
#include "messages/agent/agent.pb.h"
#include "messages/mesh/local_proxy.pb.h"
#include "messages/result.hpp"

namespace troupe::actors {

struct stored_check_state {
  std::string check_id;
  std::string status;
  std::string output;
  std::int64_t expires_unix_ns = 0;
  std::uint64_t tag_fence = 0;  // of a check with set_tags: see node_failures
};

struct stored_definitions {
  std::vector<messages::KeptService> services;
  std::vector<messages::KeptCheck> checks;
  messages::KeptPorts ports;
  std::vector<std::string> warnings;  // a file that was passed over, and why
  std::string io_error;               // set if a service or check could not be read
  std::string write_error;            // set if a file could not be brought up to date
};

class registry_store {
 public:
  // Makes the folders. Fails with errc::io.
  static messages::result<registry_store> open(const std::filesystem::path& data_dir);
  // Also true if a folder cannot be listed.
  static bool may_have_files(const std::filesystem::path& data_dir);

  // Durable once they return. Fail with errc::io, and then all is as it was: a service is never
  // kept without its checks, which would make it healthy.
  messages::result<void> save(const messages::KeptService& service,
                              const std::vector<messages::KeptCheck>& checks = {}) const;
  messages::result<void> save(const messages::KeptCheck& check) const;
  messages::result<void> save(const messages::KeptPorts& ports) const;
  // Not synced: a lost report costs a check one interval as critical, a sync a report would cost a
  // disk write for every heartbeat of every service.
  messages::result<void> save(const stored_check_state& state) const;

  // Absent ones are no failure.
  messages::result<void> remove_service(std::string_view id) const;
  messages::result<void> remove_check(std::string_view id) const;  // and its state
  // Its last report stays: the configuration names this check now.
  messages::result<void> remove_definition(std::string_view check_id) const;

  // Everything that can be read; what cannot is left where it is and named in the result.
  // Converts the files of earlier releases, and completes the changes that Consul made.
  stored_definitions load() const;
  // None if there is none, or it cannot be read.
  std::optional<stored_check_state> load_state(std::string_view check_id) const;

 private:
  explicit registry_store(const std::filesystem::path& data_dir);

  std::filesystem::path marker_path(std::string_view service_id) const;
  // For a sidecar that is deregistered, or registered by itself. Else a rollback would revive it.
  messages::result<void> detach_from_parent(std::string_view id) const;
  void reconcile(service_files& services, check_files& checks, stored_definitions& report) const;

  std::filesystem::path services_;
  std::filesystem::path checks_;
  std::filesystem::path states_;
  std::filesystem::path ports_;
};

}  // namespace troupe::actors
