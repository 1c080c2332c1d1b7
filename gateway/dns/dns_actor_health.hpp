// Turns the outcomes of one I/O thread's lookups into conditions. A caller's own token, and
// lookups in other datacenters, do not count.
#pragma once

#include <optional>

#include "actors/authorization/authorize.hpp"
#include "actors/telemetry/conditions.hpp"
#include "gateway/dns/asked_name.hpp"
#include "gateway/dns/settings.hpp"

namespace troupe::gateway::dns {

class dns_health {
 public:
  using time_point = std::chrono::steady_clock::time_point;

  void on_rows(const asked_name& asked, bool is_empty, time_point now);
  // ACLs have emptied a result.
  static void on_hidden(time_point now);
  void on_failure(const asked_name& asked, const messages::failure& why,
                  const dns_settings& settings, time_point now);
  // Once a second, so that a repair shows without another lookup. Null `access` denies nothing.
  void review_token(const actors::access_rules& access, const dns_settings& settings,
                    time_point now);

 private:
  std::optional<std::string> refused_token_;
  std::optional<time_point> found_nothing_at_;  // unset: a later lookup found something
  actors::held_conditions token_conditions_;
};

}  // namespace troupe::gateway::dns
