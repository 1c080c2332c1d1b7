#include "actors/mesh/mesh_proxy/retry_hint_core.hpp"

#include <algorithm>

namespace troupe::actors::mesh_proxy {

// A byte of flags, and the milliseconds in 32 bits, big-endian.
std::string retry_hint::encode() const {
  const auto count = std::clamp<std::int64_t>(timeout.count(), 0, UINT32_MAX);
  std::string bytes(1, static_cast<char>(skips_unreachable));
  for (const int shift : {24, 16, 8, 0})
    bytes.push_back(static_cast<char>(count >> shift));
  return bytes;
}

retry_hint retry_hint::decode(std::string_view bytes) {
  std::uint32_t count = 0;
  if (bytes.size() < 1 + sizeof count)
    return {};
  for (const char byte : bytes.substr(1, sizeof count))
    count = (count << 8U) | static_cast<unsigned char>(byte);
  return {.timeout = std::chrono::milliseconds(count), .skips_unreachable = (bytes[0] & 1) != 0};
}

std::chrono::nanoseconds nested_timeout(std::chrono::nanoseconds of_caller,
                                        std::chrono::nanoseconds elapsed, bool is_to_gateway) {
  if (elapsed >= of_caller / 2)  // they may all just be slow
    return of_caller;
  return of_caller / (is_to_gateway ? 2 : 4);
}

}  // namespace troupe::actors::mesh_proxy
