// A cluster's ID as operators see it.
#pragma once

#include <cstdint>
#include <string>

#include "messages/text/hex.hpp"

namespace troupe::messages {

// 16 hexadecimal digits; "none" for 0.
inline std::string cluster_id_text(std::uint64_t id) {
  if (id == 0)
    return "none";
  std::string bytes;
  for (int shift = 56; shift >= 0; shift -= 8)
    bytes += static_cast<char>(id >> static_cast<unsigned>(shift));
  return to_hex(bytes);
}

}  // namespace troupe::messages
