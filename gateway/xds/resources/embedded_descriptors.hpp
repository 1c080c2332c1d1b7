// messages/envoy/descriptors.pb.gz, built into the program.
#pragma once

#include <optional>
#include <string_view>
#include <utility>

namespace troupe::gateway::xds {

std::optional<std::string_view> find_descriptor_file(std::string_view name);

}  // namespace troupe::gateway::xds
