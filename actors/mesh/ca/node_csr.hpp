// The CSR for an agent's own certificate.
#pragma once

#include <string>
#include <vector>

#include "actors/system/http_text.hpp"
#include "messages/ca/enrollment.pb.h"
#include "messages/ca/leaf.hpp"

namespace troupe::actors {

// troupe's servers take only its key. Consul's copy its names, and replace the trust domain.
inline messages::result<messages::certificates::leaf_request> make_node_csr(
    const messages::EnrollRequest& node, const std::string& datacenter,
    const std::string& kept_key = {}) {
  std::vector<std::string> names{"localhost"};
  std::vector<std::string> addresses{"127.0.0.1", "::1"};
  names.insert(names.end(), node.names().begin(), node.names().end());
  addresses.insert(addresses.end(), node.addresses().begin(), node.addresses().end());
  const auto uri = "spiffe://00000000-0000-0000-0000-000000000000.consul/agent/client/dc/" +
                   percent_encoded(datacenter) + "/id/" + percent_encoded(node.node());
  return messages::certificates::make_leaf_request(kept_key, names, uri, addresses);
}

}  // namespace troupe::actors
