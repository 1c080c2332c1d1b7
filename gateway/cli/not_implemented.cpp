#include "gateway/cli/not_implemented.hpp"

namespace troupe::gateway::cli {

namespace {

constexpr std::string_view enterprise_only = "It is a Consul Enterprise feature.";

constexpr missing_command missing_command_rows[] = {
    {"acl translate-rules", "Legacy ACL rules are not supported."},
    {"license", enterprise_only},
    {"namespace", enterprise_only},
    {"operator area", enterprise_only},
    {"operator audit", enterprise_only},
    {"partition", enterprise_only},
    {"resource", "The v2 resource API is not supported."},
    {"troubleshoot ports",
     "Use `$0 members` and `$0 operator raft list-peers` to see which agents reach each other."},
};

}  // namespace

std::span<const missing_command> missing_commands() {
  return missing_command_rows;
}

const missing_command* find_missing_command(const std::vector<std::string>& words) {
  std::string typed;
  for (const auto& word : words)
    typed += word + ' ';
  for (const auto& each : missing_command_rows) {
    if (typed.starts_with(std::string(each.name) + ' '))
      return &each;
  }
  return nullptr;
}

}  // namespace troupe::gateway::cli
