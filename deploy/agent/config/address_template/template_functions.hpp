// The functions that templates call: those of go-sockaddr, and of Go's own the logical ones.
#pragma once

#include <string>
#include <vector>

#include "deploy/agent/config/address_template/template_tree.hpp"

namespace troupe::agent::address_template {

// Fails if there is none of this name, or the arguments do not suit it.
messages::result<value> call_function(const std::string& name, std::vector<value> arguments,
                                      const local_network& local);

// As `if` sees it: not empty, not 0.
bool is_true(const value& of);

}  // namespace troupe::agent::address_template
