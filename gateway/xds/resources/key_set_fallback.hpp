// Envoy rejects a whole JWT filter for one key set that it cannot load, and would go on with the
// old keys of all providers. Only Envoy can tell which one that is. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

namespace troupe::gateway::xds {

// What to try after `attempt` rejections of this ECDS resource: the same filter, in which more and
// more local key sets verify nothing. So the first that Envoy accepts keeps all that it can load.
// Unset: it is no JWT filter, or nothing is left to try.
std::optional<std::string> key_set_fallback(const std::string& extension, std::size_t attempt);

}  // namespace troupe::gateway::xds
