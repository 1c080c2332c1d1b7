// What another node's agent is to do with what is its own: begin or end maintenance, remove a
// service. An order stands in the catalog as a check of that node until its agent has carried it
// out. So it reaches an agent that is away, and what it says of health holds at once. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "messages/catalog/catalog.pb.h"

namespace troupe::actors {

struct agent_order {
  enum class deed : std::uint8_t { begin_maintenance, end_maintenance, remove_service };
  deed what = deed::begin_maintenance;
  std::string service_id = {};    // empty: the node
  std::string reason = {};        // of a maintenance that begins
  std::string service_name = {};  // in the catalog: the name that the order was authorized for
};

messages::HealthCheck check_of(const agent_order& given, const std::string& node);
// Nothing if the check is no order.
std::optional<agent_order> order_in(const messages::HealthCheck& check);

// Those that stand in the catalog, each told once, also while it is still there.
class order_book {
 public:
  bool has_new(const messages::HealthChecks& catalog) const;
  std::vector<agent_order> take_new(const messages::HealthChecks& catalog);

 private:
  bool is_new(const messages::HealthCheck& check) const;

  std::map<std::string, std::uint64_t> taken_;  // the index of its last change, by check
};

}  // namespace troupe::actors
