// Programs that help to find other agents. They run without a shell and have 30 s. That of
// exec=PROGRAM ARGUMENTS prints IP addresses, optionally with ports, separated by blanks.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "messages/result.hpp"

namespace troupe::agent {

// Polled by blocking work, on its thread. Once true, it stays true.
using cancel_check = std::function<bool()>;
inline constexpr std::chrono::milliseconds cancel_check_interval{100};

// Waits for the program and returns its standard output. Any exit code but 0 fails, with its
// standard error. `variables` are NAME=value.
messages::result<std::string> program_output(const std::vector<std::string>& arguments,
                                             std::vector<std::string> variables,
                                             const cancel_check& is_canceled);

// `command` is without exec=.
messages::result<std::vector<std::string>> program_addresses(const std::string& command,
                                                             const cancel_check& is_canceled);

// An IP address, optionally with a port.
bool is_ip_endpoint(const std::string& word);

}  // namespace troupe::agent
