// Services that have no instance left in the catalog, and so no failing check: the last one was
// reaped, cannot be registered, or was removed with a dead server. Pure.
#pragma once

#include <map>
#include <set>
#include <utility>

#include "actors/problems/check_rules.hpp"

namespace troupe::actors::problems {

struct catalog_view {
  std::function<std::size_t(const std::string& service)> instances;
  std::function<std::set<std::string>(const std::string& node)> services_on;
};

class lost_services {
 public:
  void update(const m::Problems& monitored, const failing_checks& failing,
              const catalog_view& catalog, unix_time now);
  // `monitored` with the outages that the last update has found.
  problem_set apply(const m::Problems& monitored) const;

 private:
  // `returned` is final, so that a later deregistration on purpose is no outage.
  enum class state : std::uint8_t { failing, lost, returned };
  struct missing_server {
    std::set<std::string> services;
    unix_time since{0};
    unix_time listed_at{0};
  };
  void update_servers(const m::Problems& monitored, const failing_checks& failing,
                      const catalog_view& catalog, unix_time now);

  std::map<std::pair<std::string, std::int64_t>, state> states_;  // by ID and start time
  std::map<std::string, missing_server> servers_;
  problem_set lost_with_servers_;
};

}  // namespace troupe::actors::problems
