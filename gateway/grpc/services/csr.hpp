// A client's certificate signing request. Pure.
#pragma once

#include <string>
#include <string_view>

#include "messages/result.hpp"

namespace troupe::gateway::grpc {

struct parsed_csr {
  std::string der;
  std::string uri;  // its one subject alternative name
};

// Fails with errc::bad_request. The CA checks the key and the signature.
messages::result<parsed_csr> parse_csr(std::string_view pem);

}  // namespace troupe::gateway::grpc
