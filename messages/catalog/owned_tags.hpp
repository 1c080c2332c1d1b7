// The tags of an instance that checks own (set_tags). Its catalog row names them in its metadata,
// which servers of every release store.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "messages/catalog/catalog.pb.h"

namespace troupe::messages {

// Followed by a number, from 0.
inline constexpr std::string_view owned_tag_key = "troupe-check-tag-";

// RegisterRequest.tag_fence of an agent that has not read the catalog yet.
inline constexpr std::uint64_t unread_tag_fence = 1;

// In lower case, whether the instance holds them or not.
std::vector<std::string> owned_tags(const NodeService& row);
void set_owned_tags(const std::vector<std::string>& tags, NodeService& row);

// These ignore case. The last two return whether the row has changed.
bool holds_tag(const NodeService& row, std::string_view tag);
bool remove_tag(std::string_view tag, NodeService& row);
bool remove_owned_tags(NodeService& row);

}  // namespace troupe::messages
