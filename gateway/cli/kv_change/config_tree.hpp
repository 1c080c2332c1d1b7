// A YAML or JSON document whose scalars stay as they were typed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "messages/result.hpp"

namespace troupe::gateway::cli {

inline constexpr std::size_t config_depth_max = 64;

struct config_node {
  enum class kind : std::uint8_t { scalar, map, list };
  using pointer = std::shared_ptr<const config_node>;  // an alias shares its anchor's

  kind is = kind::scalar;
  std::string text = {};
  std::vector<std::pair<std::string, pointer>> members = {};  // of a list, named by position
  std::size_t line = 0;                                       // 0: unknown
  std::size_t height = 0;
  bool is_null = false;  // as a value it is empty; as a name it keeps its text
};

// An empty document is an empty map. Errors quote no value, which may be a secret.
messages::result<config_node::pointer> parse_yaml_tree(const std::string& text);
messages::result<config_node::pointer> parse_json_tree(const std::string& text);

}  // namespace troupe::gateway::cli
