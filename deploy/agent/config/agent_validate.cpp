#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "actors/gossip_member/wire/keyring.hpp"
#include "deploy/agent/config/agent_addresses.hpp"
#include "deploy/agent/config/agent_config.hpp"
#include "deploy/agent/config/agent_listeners.hpp"
#include "deploy/agent/config/agent_syslog.hpp"
#include "deploy/agent/config/agent_tls_contexts.hpp"
#include "messages/limits/catalog.hpp"
#include "messages/text/uuid.hpp"

namespace troupe::agent {

namespace {

using messages::errc;
using messages::failure;
using messages::result;
namespace limits = messages::limits;

failure invalid_setting(std::string why) {
  return {errc::bad_request, std::move(why)};
}

bool is_lower_or_digit(char c) {
  return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
}
bool is_letter_or_digit(char c) {
  return is_lower_or_digit(c) || (c >= 'A' && c <= 'Z');
}

template <class Predicate>
bool all(std::string_view text, Predicate fits) {
  return std::all_of(text.begin(), text.end(), fits);
}

result<void> check_names(const agent_config& config) {
  if (config.node_name.empty())
    return invalid_setting("node_name cannot be empty");
  if (!config.node_id.empty() && !messages::is_uuid(config.node_id))
    return invalid_setting("node_id: " + config.node_id + " is not a UUID");
  if (!config.connect_cluster_id.empty() && !messages::is_uuid(config.connect_cluster_id))
    return invalid_setting("connect.ca_config.cluster_id: " + config.connect_cluster_id +
                           " is not a UUID");
  for (const auto& [key, name] : {std::pair("datacenter", &config.datacenter),
                                  std::pair("primary_datacenter", &config.primary_datacenter)}) {
    if (name->empty())
      return invalid_setting(std::string(key) + " cannot be empty");
    if (!all(*name, [](char c) { return is_lower_or_digit(c) || c == '-' || c == '_'; }))
      return invalid_setting(std::string(key) +
                             " can only contain lowercase alphanumeric, - or _ characters.");
  }
  if (config.data_dir.empty() && !config.dev && config.drill.empty())
    return invalid_setting("data_dir cannot be empty");
  if (config.bootstrap && !config.server)
    return invalid_setting("'bootstrap = true' requires 'server = true'");
  return {};
}

std::string wrong_pair(const std::string& key, const std::string& value) {
  if (key.empty())
    return "Key cannot be blank";
  if (!all(key, [](char c) { return is_letter_or_digit(c) || c == '-' || c == '_'; }))
    return "Key contains invalid characters";
  if (key.size() > limits::meta_key_bytes_max)
    return "Key is too long (limit: " + std::to_string(limits::meta_key_bytes_max) + " characters)";
  if (key.starts_with("consul-"))
    return "Key prefix 'consul-' is reserved for internal use";
  if (value.size() > limits::meta_value_bytes_max)
    return "Value is too long (limit: " + std::to_string(limits::meta_value_bytes_max) +
           " characters)";
  return "";
}

result<void> check_meta(const agent_config& config) {
  if (config.node_meta.size() > limits::meta_pairs_max)
    return invalid_setting("node_meta invalid: Node metadata cannot contain more than " +
                           std::to_string(limits::meta_pairs_max) + " key/value pairs");
  for (const auto& [key, value] : config.node_meta) {
    if (const auto why = wrong_pair(key, value); !why.empty())
      return invalid_setting("node_meta invalid: Couldn't load metadata pair ('" + key + "', '" +
                             value + "'): " + why);
  }
  return {};
}

result<void> check_network(const agent_config& config) {
  for (const auto* address : {&config.advertise_addr, &config.advertise_addr_wan}) {
    if (is_any_ip(*address))
      return invalid_setting("Advertise address cannot be 0.0.0.0, :: or [::]");
  }
  return {};
}

result<void> check_values(const agent_config& config) {
  constexpr std::string_view levels[] = {"trace", "debug", "info", "warn", "error"};
  if (std::find(std::begin(levels), std::end(levels), config.log_level) == std::end(levels))
    return invalid_setting("Invalid log level: " + config.log_level +
                           ". Valid log levels are: [TRACE DEBUG INFO WARN ERROR]");
  if (config.enable_syslog && !syslog_facility(config.syslog_facility))
    return invalid_setting("invalid syslog facility: " + config.syslog_facility);
  if (!all(config.ui_config.content_path,
           [](char c) { return is_letter_or_digit(c) || c == '-' || c == '_' || c == '/'; }))
    return invalid_setting(
        "ui-content-path can only contain alphanumeric, -, _, or /. received: '" +
        config.ui_config.content_path + "'");
  return {};
}

result<void> check_gossip_key(const agent_config& config) {
  if (const auto& key = config.encrypt; !key.empty()) {
    const auto raw = actors::gossip::parse_key(key);
    const auto ring =
        raw ? actors::gossip::keyring::make({*raw}) : result<actors::gossip::keyring>(raw.error());
    if (!ring)
      return invalid_setting("encrypt has invalid key: " + ring.error().detail);
  }
  return {};
}

}  // namespace

result<void> agent_config::validate() const {
  for (const auto check : {check_names, check_meta, check_network, check_values, check_gossip_key,
                           check_listeners, check_tls_settings}) {
    if (auto done = check(*this); !done)
      return done;
  }
  return {};
}

}  // namespace troupe::agent
