// The sources of a lookup: "dc1", "east.peer", and "*" or "*.peer" for all of a kind.
#pragma once

#include <string>
#include <string_view>

#include "messages/common.pb.h"
#include "messages/result.hpp"

namespace troupe::messages {

using source_list = google::protobuf::RepeatedPtrField<std::string>;

inline constexpr std::string_view peer_source_suffix = ".peer";

// No datacenter or peer has such a name.
inline bool is_source_list(std::string_view text) {
  return text.find_first_of("*,") != std::string_view::npos || text.ends_with(peer_source_suffix);
}

// Empty for a datacenter.
inline std::string_view peer_of_source(std::string_view source) {
  return source.ends_with(peer_source_suffix)
             ? source.substr(0, source.size() - peer_source_suffix.size())
             : std::string_view();
}

// Appends the names between the commas, each with the suffix.
void add_sources(std::string_view text, std::string_view suffix, source_list& to);
result<void> validate_sources(const source_list& sources);
std::string sources_text(const source_list& sources);

}  // namespace troupe::messages
