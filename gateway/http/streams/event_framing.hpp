// The wire format of Server-Sent Events. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::gateway {

// Appends one event. `id` is what its client names to go on behind it. An empty type is left out.
// Data with a CR or invalid UTF-8, which no client would receive unchanged, is sent in Base64 as an
// event of type `base64`; compact JSON has neither.
void add_event(std::string& out, std::string_view type, std::uint64_t id, std::string_view data);

// Of the text's first line.
std::string comment_event(std::string_view text);

inline constexpr std::string_view keep_alive_event = ":\n\n";

}  // namespace troupe::gateway
