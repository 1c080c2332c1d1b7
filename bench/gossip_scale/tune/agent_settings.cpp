#include "bench/gossip_scale/tune/agent_settings.hpp"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <system_error>

#include <fmt/core.h>

#include "actors/system/text_file.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/hcl/config_text.hpp"
#include "messages/limits/config.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gossip_scale {

namespace {

namespace fs = std::filesystem;
using actors::gossip::swim::swim_settings;

std::string extension_of(const fs::path& file) {
  return messages::folded(file.extension().string());
}

bool is_config_file(const fs::path& file) {
  return extension_of(file) == ".hcl" || extension_of(file) == ".json";
}

messages::result<std::vector<fs::path>> files_at(const fs::path& path) {
  std::error_code error;
  if (!fs::is_directory(path, error)) {
    if (!is_config_file(path))
      return messages::failure{
          messages::errc::bad_request,
          path.string() + ": an agent skips a file whose extension is not .hcl or .json"};
    return std::vector{path};
  }
  std::vector<fs::path> files;
  for (fs::directory_iterator each(path, error); !error && each != fs::directory_iterator();
       each.increment(error)) {
    const bool is_editor_lock = each->path().filename().string().starts_with(".#");
    std::error_code ignored;
    if (is_config_file(each->path()) && !is_editor_lock && !each->is_directory(ignored))
      files.push_back(each->path());
  }
  if (error)
    return messages::failure{messages::errc::io, path.string() + ": " + error.message()};
  if (files.empty())
    return messages::failure{messages::errc::io, path.string() + " has no .hcl or .json file"};
  std::ranges::sort(files);
  return files;
}

messages::result<void> merge_file(const fs::path& file, messages::Config& into) {
  const auto text =
      actors::read_text_file(file.string(), {.bytes_max = messages::limits::config_file_bytes_max});
  if (!text)
    return text.error();
  const auto config = messages::hcl::parse_config_text(
      file.string(), *text, extension_of(file) == ".json", messages::hcl::skip_secret);
  if (!config)
    return config.error();
  into.MergeFrom(*config);
  return {};
}

// As in the agent, a value that is not positive is unset.
void override_with(const messages::GossipConfig& given, swim_settings& settings,
                   std::vector<std::string>& warnings) {
  const auto take = [&](const char* key, bool is_given, auto value, auto& into) {
    if (value > decltype(value){})
      into = value;
    else if (is_given)
      warnings.push_back(std::string(key) + ": is not positive; using the default");
  };
  using std::chrono::nanoseconds;
  take("probe_interval", given.has_probe_interval(), nanoseconds(given.probe_interval()),
       settings.probe_interval);
  take("probe_timeout", given.has_probe_timeout(), nanoseconds(given.probe_timeout()),
       settings.probe_timeout);
  take("gossip_interval", given.has_gossip_interval(), nanoseconds(given.gossip_interval()),
       settings.gossip_interval);
  take("suspicion_mult", given.has_suspicion_mult(), given.suspicion_mult(),
       settings.suspicion_multiplier);
  take("gossip_nodes", given.has_gossip_nodes(), given.gossip_nodes(), settings.gossip_nodes);
  take("retransmit_mult", given.has_retransmit_mult(), given.retransmit_mult(),
       settings.retransmit_multiplier);
  if (settings.probe_timeout > settings.probe_interval) {
    settings.probe_timeout = settings.probe_interval;
    warnings.emplace_back("probe_timeout: exceeds probe_interval; using probe_interval");
  }
}

}  // namespace

messages::result<agent_settings> read_agent_settings(const std::vector<std::string>& paths,
                                                     bool is_wan,
                                                     std::vector<std::string>& warnings) {
  messages::Config given;
  for (const auto& path : paths) {
    const auto files = files_at(path);
    if (!files)
      return files.error();
    for (const auto& file : *files) {
      if (auto merged = merge_file(file, given); !merged)
        return merged.error();
    }
  }
  auto settings = is_wan ? swim_settings::wan() : swim_settings::lan();
  override_with(is_wan ? given.gossip_wan() : given.gossip_lan(), settings, warnings);
  if (auto valid = validate(settings); !valid)
    return valid.error();
  messages::exclusion_timing timing;
  if (given.has_exclusion_probe_interval())
    timing.probe_interval = std::chrono::nanoseconds{given.exclusion_probe_interval()};
  if (given.has_exclusion_timeout())
    timing.timeout = std::chrono::nanoseconds{given.exclusion_timeout()};
  if (auto valid = check_exclusion_timing(timing); !valid)
    return valid.error();
  return agent_settings{settings, timing};
}

std::string settings_block(const swim_settings& settings, bool is_wan) {
  return fmt::format(
      "gossip_{} {{\n  probe_interval  = \"{}\"\n  probe_timeout   = \"{}\"\n"
      "  suspicion_mult  = {}\n  gossip_interval = \"{}\"\n  gossip_nodes    = {}\n"
      "  retransmit_mult = {}\n}}\n",
      is_wan ? "wan" : "lan", messages::to_go_duration(settings.probe_interval),
      messages::to_go_duration(settings.probe_timeout),
      static_cast<int>(settings.suspicion_multiplier),
      messages::to_go_duration(settings.gossip_interval), settings.gossip_nodes,
      settings.retransmit_multiplier);
}

bool has_same_block(const swim_settings& one, const swim_settings& other) {
  return settings_block(one, false) == settings_block(other, false);
}

}  // namespace troupe::gossip_scale
