// The costliest tests run at a small size, and at their full size with FULL_SIZE=1, as in
// `tests/run --release full-size`.
#pragma once

#include <cstdlib>
#include <string_view>

namespace troupe::tests {

template <class Size>
Size size(Size small, Size full) {
  const char* variable = std::getenv("FULL_SIZE");
  return variable != nullptr && std::string_view(variable) == "1" ? full : small;
}

}  // namespace troupe::tests
