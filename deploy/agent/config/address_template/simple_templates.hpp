// Before go-sockaddr's whole language was supported, there were three templates: GetPrivateIP,
// GetPublicIP and GetInterfaceIP "NAME". They matched more than go-sockaddr's do: loopback and
// link-local addresses, address labels such as eth0:1, and ranges for documentation and benchmarks.
// They also needed no space between them. Configurations that rely on this keep working.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "deploy/agent/config/address_template/local_network.hpp"

namespace troupe::agent::address_template {

// A list of addresses and these templates, expanded and separated by spaces. Where go-sockaddr
// finds an address, that one counts. Unset: the text contains something else.
std::optional<std::string> expand_simple(std::string_view text, const local_network& local);

}  // namespace troupe::agent::address_template
