// Envoy's rejection of a resource does not say which part is at fault, so parts are tried. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <vector>

namespace troupe::gateway::xds {

// Each single one, then each pair, and so on. Empty: there are no more.
inline std::vector<bool> suspects_to_disable(std::size_t count, std::size_t attempt) {
  constexpr std::size_t last_attempt = 128;  // disables all
  std::vector<bool> chosen(count);
  for (std::size_t step = 1, size = 0; step <= attempt; ++step) {
    if (size == count)
      return {};
    if (step == last_attempt)
      chosen.assign(size = count, true);
    else if (!std::prev_permutation(chosen.begin(), chosen.end()))
      chosen[size++] = true;
  }
  return chosen;
}

}  // namespace troupe::gateway::xds
