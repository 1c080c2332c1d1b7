// The language that Consul's configuration has for addresses: go-sockaddr's functions in Go's
// text/template, as in {{ GetAllInterfaces | include "name" "^eth" | attr "address" }}.
#pragma once

#include <string>
#include <string_view>

#include "deploy/agent/config/address_template/local_network.hpp"
#include "messages/result.hpp"

namespace troupe::agent::address_template {

// The text with each action replaced by what it gives. Text without one stays as it is. Fails with
// a line that says what is wrong, or not available here.
messages::result<std::string> expand(std::string_view text, const local_network& local);

}  // namespace troupe::agent::address_template
