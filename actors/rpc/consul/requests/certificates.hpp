// The CA, and the certificates of services and agents.
#pragma once

#include <string>

#include "actors/rpc/consul/wire/values.hpp"
#include "messages/ca/enrollment.pb.h"

namespace troupe::actors::consul {

std::string csr_pem(const std::string& der);
messages::result<messages::Enrolled> read_enrollment(const value& issued, const value& roots);

}  // namespace troupe::actors::consul
