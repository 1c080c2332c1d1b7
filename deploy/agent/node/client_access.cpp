#include "deploy/agent/node/client_access.hpp"

#include <atomic>
#include <chrono>
#include <cstddef>
#include <filesystem>
#include <optional>
#include <string>
#include <system_error>
#include <utility>

#include "actors/runtime/line_writer.hpp"
#include "actors/system/failed_sync.hpp"
#include "actors/system/text_file.hpp"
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

// The file exists only while the servers have ACLs enabled; otherwise `json` is empty.
bool store_acl_settings(const std::filesystem::path& file, const std::string& json) {
  messages::result<void> stored;
  std::error_code failed;
  if (!json.empty())
    stored = actors::persist_file(file, json);
  else if (!std::filesystem::remove(file, failed) && failed)
    stored = storage::file_failure(failed.value(), "remove", file);
  if (!stored)
    actors::log::error("acl: failed to persist the ACL settings received from the servers: {}",
                       stored.error().detail);
  return stored.has_value();
}

// A sound disk has the settings before they take effect. A frozen one delays the caller only once.
class acl_settings_writer {
 public:
  explicit acl_settings_writer(std::filesystem::path file) : file_(std::move(file)) {}

  // False: not stored, or not yet.
  bool store(const server_settings& settings) {
    if (!writer_) {
      writer_.emplace(queued_bytes_max, [file = file_, failed = has_failed_](const auto& versions) {
        *failed = !store_acl_settings(file, versions.back());
      });
    }
    if (!writer_->push(settings && settings->enabled() ? messages::to_json(*settings) : ""))
      return false;
    if (!writer_->flush(flush_timeout))
      return false;
    writer_.reset();  // changes are too rare to keep a thread
    return !*has_failed_;
  }

 private:
  static constexpr std::size_t queued_bytes_max = std::size_t{1} << 20;
  static constexpr std::chrono::milliseconds flush_timeout{250};

  std::filesystem::path file_;
  std::shared_ptr<std::atomic<bool>> has_failed_ = std::make_shared<std::atomic<bool>>();
  std::optional<actors::line_writer> writer_;
};

}  // namespace

messages::result<std::shared_ptr<actors::tokens::told_access>> make_client_access(
    const agent_config& config, actors::tokens::local_rules rules) {
  actors::tokens::client_acl_options options;
  options.enabled = config.acl.enabled;
  options.token_ttl = config.token_ttl();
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
    options.store = [writer = std::make_shared<acl_settings_writer>(file)](
                        const server_settings& settings) { return writer->store(settings); };
  }
  return std::make_shared<actors::tokens::told_access>(std::move(rules), std::move(options));
}

}  // namespace troupe::agent
