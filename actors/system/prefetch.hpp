// What has waited for long is in no cache. Asked for together, its lines arrive together, and not
// one after the other as they are used.
#pragma once

#include <cstddef>

namespace troupe::actors {

template <class Object>
void prefetch(const Object& object) {
  constexpr std::size_t line_bytes = 64;
  for (std::size_t at = 0; at < sizeof object; at += line_bytes)
    __builtin_prefetch(reinterpret_cast<const char*>(&object) + at);
}

}  // namespace troupe::actors
