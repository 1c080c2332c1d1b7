#include "deploy/agent/node/client_access.hpp"

#include <filesystem>
#include <system_error>
#include <utility>

#include "actors/runtime/text_file.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/json/json_codec.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::agent {

namespace {

using actors::tokens::server_settings;

messages::result<server_settings> read_acl_settings(const std::filesystem::path& file) {
  std::error_code failed;
  if (!std::filesystem::exists(file, failed) && !failed)
    return server_settings();
  const auto text = actors::read_text_file(file.string());
  if (!text)
    return text.error();
  messages::AclSettings settings;
  const auto read = messages::from_json(*text, settings, {.ignore_unknown = true});
  if (read && settings.enabled())
    return server_settings(std::move(settings));
  return messages::failure{
      messages::errc::corrupt,
      file.string() + " is damaged; delete it to fetch the ACL settings from the servers again"};
}

// The file exists only while the servers have ACLs enabled.
bool store_acl_settings(const std::filesystem::path& file, const server_settings& settings) {
  messages::result<void> stored;
  std::error_code failed;
  if (settings && settings->enabled())
    stored = storage::write_durably(file, messages::to_json(*settings));
  else if (!std::filesystem::remove(file, failed) && failed)
    stored = storage::file_failure(failed.value(), "remove", file);
  if (!stored)
    actors::log::error("acl: failed to persist the ACL settings received from the servers: {}",
                       stored.error().detail);
  return stored.has_value();
}

}  // namespace

messages::result<std::shared_ptr<actors::tokens::told_access>> make_client_access(
    const agent_config& config, actors::tokens::local_rules rules) {
  actors::tokens::client_acl_options options;
  options.enabled = config.acl.enabled;
  options.token_ttl = config.acl.token_ttl;
  if (config.acl.down_policy == "allow")
    options.down = actors::tokens::down_policy::allow;
  if (config.acl.down_policy == "deny")
    options.down = actors::tokens::down_policy::deny;
  if (!config.data_dir.empty()) {
    const auto file = std::filesystem::path(config.data_dir) / "acl-settings.json";
    auto stored = read_acl_settings(file);
    if (!stored)
      return stored.error();
    options.stored = *std::move(stored);
    options.store = [file](const server_settings& settings) {
      return store_acl_settings(file, settings);
    };
  }
  return std::make_shared<actors::tokens::told_access>(std::move(rules), std::move(options));
}

}  // namespace troupe::agent
