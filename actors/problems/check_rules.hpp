// Groups failing health checks by their root cause. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <unordered_map>
#include <vector>

#include "actors/problems/kinds.hpp"

namespace troupe::actors::problems {

struct failing_check {
  // Of two checks with the same status, the first role explains more.
  enum class role : std::uint8_t { gossip, exclusion, rejection, maintenance, plain, alias };

  role is = role::plain;
  bool is_critical = true;
  std::string name = {};
  std::string text = {};  // the first line of its output or notes
  std::string runbook = {};
  std::string sidecar = {};  // that service's name, if it is a check of the instance's sidecar
  unix_time since{0};
  bool is_starting = false;  // it is new, and has not passed yet
  bool has_run = true;
  bool is_of_pod = false;  // the readiness of a Kubernetes endpoint
};

struct affected_instance {
  std::string service;
  std::vector<failing_check> checks = {};
};

struct affected_node {
  std::string name;
  std::vector<failing_check> checks = {};
  // By ID, without sidecars. All of them if one of the node's own checks fails.
  std::map<std::string, affected_instance> instances = {};
};

// Without the instances and nodes that have been replaced.
struct failing_checks {
  std::map<std::string, affected_node> nodes;                    // by folded name
  std::unordered_map<std::string, std::size_t> instance_counts;  // of their services
  bool is_truncated = false;
  problem_set unheld_tags = {};
  unix_time valid_until = unix_time::max();  // then a check no longer counts as starting
};

// A service's instances that are out of discovery, by the reason.
struct lost_capacity {
  std::size_t planned = 0;
  std::size_t unchecked = 0;  // starting, without a result
  std::size_t starting = 0;
  std::size_t failed = 0;

  std::size_t down() const { return planned + unchecked + starting + failed; }
  // None is healthy, or more than half of those that should be have failed.
  bool is_critical(std::size_t instances) const {
    const auto healthy = instances - std::min(instances, down());
    return failed > healthy || (healthy == 0 && starting > 0);
  }
};
using capacity_table = std::unordered_map<std::string, lost_capacity>;  // by service
capacity_table capacities_of(const failing_checks& failing);

struct check_problems {
  problem_set problems;
  bool has_hidden = false;
};

// A service's number of instances is shown only to a caller who `reads_all_nodes`.
check_problems group_checks(const failing_checks& failing, const may_read& may,
                            bool reads_all_nodes);

}  // namespace troupe::actors::problems
