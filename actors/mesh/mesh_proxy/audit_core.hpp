// Audit mode: which observed sources are due to be reported. Pure.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "messages/mesh/intention_commands.pb.h"

namespace troupe::actors::mesh_proxy {

class audit_core {
 public:
  using time_point = std::chrono::steady_clock::time_point;

  static constexpr std::chrono::minutes repeat_interval{5};
  static constexpr int report_size_max = 64;
  static constexpr std::size_t sources_max = 8'192;

  // True: it is new, and so due at once.
  bool observe(const std::string& source, const std::string& datacenter, bool is_allowed,
               std::string_view peer = {});
  // What is due counts as reported from now on. Forgets the sources that are no longer in use.
  messages::ConnectionsObserved take_due(const std::string& destination, time_point now);
  // Makes the sources of a report due again.
  void on_failure(const messages::ConnectionsObserved& report);

 private:
  struct entry {
    std::string datacenter;
    bool is_in_use = true;  // since its last report
    std::optional<time_point> reported_at;
  };

  std::map<std::pair<std::string, bool>, entry> entries_;
};

}  // namespace troupe::actors::mesh_proxy
