#include "deploy/agent/config/effective_settings.hpp"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "actors/system/target_url.hpp"
#include "deploy/agent/cloud_join/cloud_entry.hpp"
#include "deploy/agent/config/agent_addresses.hpp"
#include "deploy/agent/config/agent_config_ui.hpp"
#include "deploy/agent/config/setting_loader.hpp"
#include "messages/ca/authority.hpp"
#include "messages/ca/authority_update.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/limits/ca.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::agent {

namespace {

using setting_values = std::map<std::string, setting_value>;

struct member_reader {
  setting_value operator()(const auto* member) const { return *member; }
  setting_value operator()(const duration* time) const { return messages::to_go_duration(*time); }
  setting_value operator()(const messages::allowed_networks* all) const { return all->cidrs(); }
  setting_value operator()(const std::map<std::string, duration>* times) const {
    std::map<std::string, std::string> texts;
    for (const auto& [name, time] : *times)
      texts[name] = messages::to_go_duration(time);
    return texts;
  }
};

// "exec=/bin/find token=hidden --key hidden"
std::string without_secrets(std::string_view address) {
  if (cloud_join::is_cloud_entry(address))
    return cloud_join::redacted_entry(address);
  constexpr std::array<std::string_view, 4> secret = {"key", "secret", "token", "password"};
  std::string out;
  bool hides_next = false;
  for (auto word : words_of(std::string(address))) {
    const auto equals = word.find('=');
    const auto name = messages::folded(word.substr(0, equals));
    const bool is_secret = std::ranges::any_of(
        secret, [&](auto part) { return name.find(part) != std::string::npos; });
    if (std::exchange(hides_next,
                      is_secret && name.starts_with('-') && equals == std::string::npos))
      word = "hidden";
    else if (is_secret && equals != std::string::npos)
      word = word.substr(0, equals + 1) + "hidden";
    out.append(out.empty() ? "" : " ").append(word);
  }
  return out;
}

template <class Definitions, class Name>
std::vector<std::string> names_in(const Definitions& all, Name name) {
  std::vector<std::string> names;
  names.reserve(all.size());
  for (const auto& each : all)
    names.push_back(name(each));
  return names;
}

// What applies where the member holds something else, or cannot be shown as it is.
agent_settings shown_settings(const agent_config& config) {
  agent_settings shown = config;
  for (auto* list : {&shown.retry_join, &shown.retry_join_wan, &shown.auto_config.server_addresses})
    std::ranges::transform(*list, list->begin(), without_secrets);
  auto& store = shown.snapshots.aws_storage;
  store.s3_endpoint = actors::without_password(store.s3_endpoint);
  shown.auto_config.intro_token = config.enrollment.intro_token;
  if (shown.default_intention_policy.empty())
    shown.default_intention_policy = config.acl.enabled ? config.acl.default_policy : "allow";
  const auto metrics = read_ui_metrics(config.source.ui_config()).valid;
  shown.ui_config.metrics_provider = metrics.provider;
  shown.ui_config.metrics_proxy.base_url = actors::without_password(metrics.base_url);
  shown.ui_config.metrics_proxy.path_allowlist = metrics.path_allowlist;
  shown.ui_config.dashboard_url_templates = metrics.dashboard_url_templates;
  return shown;
}

// These defaults are those of the CA's API.
void put_ca_config(const agent_config& config, setting_values& to) {
  messages::CaConfiguration given;
  *given.mutable_config() = config.connect_ca;
  const auto ca = messages::certificates::with_defaults(std::move(given)).config();
  const messages::certificates::root_options root;
  const auto& type = ca.private_key_type().empty() ? root.key_type : ca.private_key_type();
  const int bits = type == "rsa" ? 2048 : root.key_bits;
  to["connect.ca_config.cluster_id"] = config.connect_cluster_id;
  to["connect.ca_config.leaf_cert_ttl"] = messages::to_go_duration(duration(ca.leaf_cert_ttl()));
  to["connect.ca_config.intermediate_cert_ttl"] =
      messages::to_go_duration(duration(ca.intermediate_cert_ttl()));
  to["connect.ca_config.root_cert_ttl"] = messages::to_go_duration(duration(ca.root_cert_ttl()));
  to["connect.ca_config.private_key_type"] = type;
  to["connect.ca_config.private_key_bits"] =
      ca.private_key_bits() != 0 ? ca.private_key_bits() : bits;
  to["connect.ca_config.private_key"] = ca.private_key().empty() ? "" : "hidden";
  to["connect.ca_config.csr_max_per_second"] = ca.has_csr_max_per_second()
                                                   ? ca.csr_max_per_second()
                                                   : messages::limits::csr_per_second_default;
  to["connect.ca_config.csr_max_concurrent"] = ca.csr_max_concurrent();
  to["connect.ca_config.root_cert"] = ca.root_cert();
}

}  // namespace

std::map<std::string, setting_value> effective_settings(const agent_config& config) {
  setting_values values;
  auto shown = shown_settings(config);
  for (const auto& [key, member] : setting_members(shown)) {
    const auto& row = setting_named(key);
    if (row.rules.effect() != messages::Setting::USED)
      continue;
    auto& value = values[key] = std::visit(member_reader(), member);
    if (row.is_secret() && !std::get<std::string>(value).empty())
      value = "hidden";
  }
  const auto name = [](const auto& definition) { return definition.name(); };
  values["services"] = names_in(config.services, name);
  values["checks"] = names_in(config.check_definitions, name);
  values["watches"] = names_in(config.watches, [](const auto& watch) { return watch.type; });
  put_ca_config(config, values);
  return values;
}

}  // namespace troupe::agent
