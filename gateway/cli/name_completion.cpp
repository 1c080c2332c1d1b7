#include "gateway/cli/name_completion.hpp"

#include <algorithm>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/attention.hpp"
#include "gateway/cli/commands/manual_command.hpp"
#include "gateway/cli/split_line.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::cli {

namespace {

using name_list = std::vector<std::string>;

// For all requests of one completion.
constexpr std::chrono::seconds completion_timeout{1};

// bash inserts a candidate unquoted, and whoever can write a key chooses its name. A leading dash
// would make it a flag.
bool is_inert_in_shells(std::string_view name) {
  constexpr std::string_view punctuation = "-_./:=@+,";
  return !name.empty() && name[0] != '-' && name[0] != '=' &&
         std::ranges::all_of(name, [&](char c) {
           return messages::is_alphanumeric(c) || punctuation.find(c) != std::string_view::npos;
         });
}

name_list keys_starting(const api_client& client, const std::string& prefix) {
  auto response = client.expect<string_list>("GET", key_path(prefix),
                                             {{"keys", ""}, {"separator", "/"}, {"stale", ""}});
  if (!response)
    return {};
  std::erase_if(response->value, [](const auto& key) { return !is_inert_in_shells(key); });
  return std::move(response->value);
}

name_list key_candidates(const api_client& client, const std::string& typed) {
  auto keys = keys_starting(client, typed);
  // A shell appends a space to a single candidate, which a folder should not get.
  if (keys.size() == 1 && keys.front().ends_with('/')) {
    for (auto& each : keys_starting(client, keys.front())) {
      if (each != keys.front())
        keys.push_back(std::move(each));
    }
  }
  return keys;
}

name_list member_names_at(const api_client& client, const std::string& path) {
  name_list names;
  if (const auto response = client.expect<json_object>("GET", path, {{"stale", ""}})) {
    for (const auto& each : response->value) {
      if (is_inert_in_shells(each.key()))
        names.emplace_back(each.key());
    }
  }
  return names;
}

// `slot` is an argument's name in the usage line, or a flag with its dash.
name_list candidates_of_slot(std::string_view command_name, std::string_view slot,
                             const api_client& client, const std::string& typed) {
  const auto is_one_of = [slot](std::initializer_list<std::string_view> slots) {
    return std::ranges::count(slots, slot) != 0;
  };
  if (slot == "PAGE")
    return manual_pages();
  if (slot == "SHELL")
    return {"bash", "fish", "zsh"};
  if (is_one_of({"KEY", "KEY_OR_PREFIX", "PREFIX", "-key", "-prefix"}))
    return key_candidates(client, typed);
  if (is_one_of({"-proxy-id", "-sidecar-for"}) || (command_name == "maint" && slot == "-service") ||
      (command_name.starts_with("services ") && slot == "-id"))
    return member_names_at(client, "/v1/agent/services");
  if (is_one_of({"SERVICE", "SRC", "DST", "-service", "-destination"}))
    return member_names_at(client, "/v1/catalog/services");
  return {};
}

}  // namespace

std::vector<std::string> names_for(const command& what, const messages::go_flags& flags,
                                   const std::vector<std::string>& words, const std::string& last) {
  const split_line line(what.arguments, flags, words);
  api_client client;
  messages::go_flags client_flags;
  client.add_flags(client_flags);
  for (const auto& each : line.options) {
    // The flags of the command itself are refused here, without effect.
    if (each.declared && each.value())
      (void)client_flags.parse({"-" + std::string(each.declared->name), *each.value()});
  }
  attention deadline;
  deadline.wait_at_most(completion_timeout);
  client.mind(&deadline);

  std::string slot(what.arguments.name_at(line.arguments.size()));
  std::string lead;  // "-flag="
  if (!line.options.empty() && line.options.back().is_invalid()) {
    slot =
        line.options.back().declared ? "-" + std::string(line.options.back().declared->name) : "";
  } else if (const auto flag = line.flag_of(last)) {
    slot = "-" + std::string(flag->name);
    lead = last.substr(0, last.find('=') + 1);
  }
  auto names = candidates_of_slot(what.name, slot, client, last.substr(lead.size()));
  for (auto& each : names)
    each.insert(0, lead);
  return names;
}

}  // namespace troupe::gateway::cli
