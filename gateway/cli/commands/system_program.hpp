// Runs the programs that the mesh commands drive: Envoy, iptables and nft. Never through a shell.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "messages/result.hpp"

namespace troupe::gateway::cli {

// The path of an executable file in these colon-separated directories; empty if there is none.
std::string find_program(const std::string& name, std::string_view directories);

// Its standard output and error. Any exit code but 0 is a failure, with that text. `words` begins
// with the program's path.
messages::result<std::string> program_output(const std::vector<std::string>& words,
                                             std::string_view input = {});

// A descriptor of a file in memory, which a program that replaces this one inherits.
messages::result<int> inherited_memory_file(std::string_view content);

// Returns only if it fails.
messages::failure replace_process(const std::vector<std::string>& words);

}  // namespace troupe::gateway::cli
