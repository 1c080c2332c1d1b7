// A node of the graph.
#pragma once

#include <compare>
#include <string>

namespace troupe::actors::topology {

struct service_address {
  std::string name;
  std::string datacenter = {};  // empty: this one
  std::string peer = {};
  bool is_query = false;  // a prepared query

  bool is_local() const { return datacenter.empty() && peer.empty() && !is_query; }
  std::strong_ordering operator<=>(const service_address&) const = default;
};

}  // namespace troupe::actors::topology
