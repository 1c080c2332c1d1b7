#include "actors/agent/registry/joined_steps.hpp"

#include <map>

namespace troupe::actors {

namespace {

constexpr std::size_t steps_max = 64;
constexpr std::size_t bytes_max = std::size_t{256} << 10;

}  // namespace

std::deque<step_group> join_steps(const std::vector<sync_step>& steps) {
  struct open_group {
    std::size_t place = 0;
    std::size_t bytes = 0;
  };
  std::deque<step_group> groups;
  std::map<sync_credential, open_group> by_token;
  for (std::size_t i = 0; i < steps.size(); ++i) {
    const auto& step = steps[i];
    if (!step.command.has_register_()) {
      groups.push_back({i});
      continue;
    }
    const auto bytes = step.command.ByteSizeLong();
    const auto [open, is_new] = by_token.try_emplace(step.credential);
    auto& last = open->second;
    if (is_new || groups[last.place].size() == steps_max || last.bytes + bytes > bytes_max) {
      last = {.place = groups.size()};
      groups.emplace_back();
    }
    groups[last.place].push_back(i);
    last.bytes += bytes;
  }
  return groups;
}

messages::Command command_of(const std::vector<sync_step>& steps, const step_group& group) {
  if (group.size() == 1)
    return steps[group.front()].command;
  messages::Command command;
  for (const auto step : group)
    *command.mutable_registrations()->add_requests() = steps[step].command.register_();
  return command;
}

}  // namespace troupe::actors
