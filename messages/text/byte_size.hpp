// Sizes as people write them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::messages {

// "512", "1.5GiB", "10 MB", "64k". kB, MB, GB and TB are powers of 1,000; KiB or K and so on, of
// 1,024. Case is ignored.
std::optional<std::uint64_t> parse_byte_size(std::string_view text);
// "512 B", "1.5 GiB", "64 MiB"
std::string byte_size_text(std::uint64_t bytes);

}  // namespace troupe::messages
