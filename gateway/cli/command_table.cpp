#include "gateway/cli/command_table.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "gateway/cli/commands/cluster_commands.hpp"
#include "gateway/cli/commands/mesh_commands.hpp"
#include "gateway/cli/completion_setup.hpp"
#include "gateway/cli/help.hpp"

namespace troupe::gateway::cli {

namespace {

// Words in the longest name.
constexpr std::size_t words_max = 3;

}  // namespace

std::vector<command> all_commands(std::vector<command> own) {
  own.push_back(help_command(own));
  own.push_back(completion_command());
  for (auto& group : {kv_commands(),          kv_change_commands(),    kv_history_commands(),
                      kv_quota_commands(),    catalog_commands(),      services_commands(),
                      export_commands(),      config_commands(),       agent_commands(),
                      pool_commands(),        event_commands(),        maint_commands(),
                      exec_commands(),        operator_commands(),     cluster_commands(),
                      usage_commands(),       upgrade_commands(),      acl_commands(),
                      login_commands(),       acl_why_commands(),      authority_commands(),
                      tls_commands(),         status_commands(),       timeline_commands(),
                      lock_commands(),        watch_commands(),        session_commands(),
                      acl_token_commands(),   acl_template_commands(), acl_node_commands(),
                      replication_commands(), intention_commands(),    services_update_commands(),
                      expose_commands(),      redirect_commands(),     troubleshoot_commands(),
                      peering_commands(),     health_commands()})
    own.insert(own.end(), group.begin(), group.end());
  std::sort(own.begin(), own.end(),
            [](const command& a, const command& b) { return a.name < b.name; });
  return own;
}

found_command find_command(const std::vector<command>& commands,
                           const std::vector<std::string>& words) {
  for (auto count = std::min(words_max, words.size()); count > 0; --count) {
    const auto end = words.begin() + static_cast<std::ptrdiff_t>(count);
    auto name = fmt::format("{}", fmt::join(words.begin(), end, " "));
    const auto found = std::find_if(commands.begin(), commands.end(),
                                    [&](const command& each) { return each.name == name; });
    if (found != commands.end())
      return {&*found, std::move(name), count};
    if (is_group(name))
      return {nullptr, std::move(name), count};
  }
  return {};
}

std::vector<std::string_view> words_behind(const std::vector<command>& commands,
                                           std::string_view name) {
  const std::string prefix = name.empty() ? "" : std::string(name) + ' ';
  std::vector<std::string_view> words;
  for (const auto& each : commands) {
    if (!each.name.starts_with(prefix))
      continue;
    const auto rest = each.name.substr(prefix.size());
    const auto word = rest.substr(0, rest.find(' '));
    if (words.empty() || words.back() != word)
      words.push_back(word);
  }
  return words;
}

}  // namespace troupe::gateway::cli
