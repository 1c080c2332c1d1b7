// A sidecar is stored twice: in its parent's file, and in its own, which is the only one that
// Consul updates. Decides which copy is current. Pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "actors/agent/registry/consul_files.hpp"
#include "messages/agent/agent.pb.h"

namespace troupe::actors {

// By ID.
using service_files = std::map<std::string, service_file>;
using check_files = std::map<std::string, check_file>;

// Consul's start deletes the files of a sidecar's default checks, and runs them from memory.
std::vector<messages::KeptCheck> missing_sidecar_checks(const service_files& services,
                                                        const check_files& checks);

struct file_repairs {
  std::set<std::string> rewrite;  // service IDs
  std::set<std::string> remove;
};

// Moves each sidecar from `services` into its parent's definition.
file_repairs join_sidecars(service_files& services);

}  // namespace troupe::actors
