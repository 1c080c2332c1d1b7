// What the tags of a pool's member say of a server, as Consul's servers write them. Pure.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>

#include "messages/agent/agent.pb.h"

namespace troupe::messages {

inline std::string tag_of(const Member& member, const char* name) {
  const auto found = member.tags().find(name);
  return found == member.tags().end() ? std::string() : found->second;
}

inline std::optional<int> number_in_tag(const Member& member, const char* name) {
  const auto text = tag_of(member, name);
  int value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size())
    return std::nullopt;
  return value;
}

struct server_tags {
  std::string id;  // the node's UUID
  std::string datacenter;
  std::uint16_t port = 0;  // of the links between nodes
};

// Unset: no server, or tags that make no sense.
inline std::optional<server_tags> read_server_tags(const Member& member) {
  const auto port = number_in_tag(member, "port");
  server_tags tags{tag_of(member, "id"), tag_of(member, "dc"), 0};
  if (tag_of(member, "role") != "consul" || tags.id.empty() || tags.datacenter.empty() || !port ||
      *port < 1 || *port > 65535)
    return std::nullopt;
  tags.port = static_cast<std::uint16_t>(*port);
  return tags;
}

}  // namespace troupe::messages
