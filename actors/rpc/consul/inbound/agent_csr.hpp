// The CSR of a Consul client with auto_encrypt. Pure.
#pragma once

#include <string>

#include "messages/ca/enrollment.pb.h"
#include "messages/result.hpp"

namespace troupe::actors::consul {

// Its node is empty if the CSR names no client agent of that datacenter.
messages::result<messages::EnrollRequest> read_agent_csr(const std::string& pem,
                                                         const std::string& datacenter);

}  // namespace troupe::actors::consul
