#include "deploy/agent/config/agent_config.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <set>
#include <utility>

#include <unistd.h>

#include "actors/system/read_secret.hpp"
#include "deploy/agent/config/agent_config_steps.hpp"
#include "deploy/agent/config/agent_effects.hpp"
#include "deploy/agent/config/agent_files.hpp"
#include "deploy/agent/config/agent_flags.hpp"
#include "deploy/agent/config/agent_warnings.hpp"
#include "deploy/agent/config/drill_config.hpp"
#include "deploy/agent/config/setting_loader.hpp"
#include "messages/catalog/locality.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/readable.hpp"
#include "messages/text/utf8.hpp"

namespace troupe::agent {

namespace {

using messages::Config;
using messages::errc;
using messages::failure;
using messages::result;

std::string host_name() {
  std::array<char, 256> name{};
  if (gethostname(name.data(), name.size() - 1) != 0)
    return {};
  return name.data();
}

// What other nodes are told must be text. Other values may name files, whose names are bytes.
void warn_of_stray_bytes(const std::string& what, agent_config& to) {
  to.warnings.push_back(what + " is not UTF-8: invalid bytes are shown as \ufffd");
}

std::string told(const std::string& text, const std::string& what, agent_config& to) {
  if (!messages::is_utf8(text))
    warn_of_stray_bytes(what, to);
  return messages::to_valid_utf8(text);
}

template <class Definition>
std::vector<Definition> told(const google::protobuf::RepeatedPtrField<Definition>& definitions,
                             const std::string& what, agent_config& to) {
  std::vector<Definition> all(definitions.begin(), definitions.end());
  std::set<std::string> labels;
  for (auto& one : all) {
    const bool had_stray_bytes = messages::make_texts_valid(one);
    const auto label = what + " " + (one.id().empty() ? one.name() : one.id());
    if (had_stray_bytes)
      warn_of_stray_bytes(label, to);
    if (!labels.insert(label).second)
      to.warnings.push_back(label + " is defined more than once; the last definition is used");
  }
  return all;
}

result<void> take_node(agent_config& to) {
  to.node_name = told(to.node_name.empty() ? host_name() : to.node_name, "node_name", to);
  if (to.primary_datacenter.empty())  // by acl_datacenter = ""
    to.primary_datacenter = to.datacenter;
  for (auto& [key, value] : to.node_meta)
    value = told(value, "node_meta", to);
  for (const auto& [key, value] : std::exchange(to.tagged_addresses, {}))
    to.tagged_addresses[told(key, "tagged_addresses", to)] = told(value, "tagged_addresses", to);
  if (!to.domain.ends_with('.'))
    to.domain += '.';
  if (to.log_level == "err")
    to.log_level = "error";
  to.enable_local_script_checks |= to.enable_script_checks;
  to.services = told(to.source.services(), "service", to);
  to.check_definitions = told(to.source.checks(), "check", to);
  if (to.dns_config.prioritize_by_locality && !messages::is_located(to.node_locality()))
    return failure{errc::bad_request,
                   "dns_config.prioritize_by_locality needs locality.zone or locality.region"};
  return {};
}

result<void> take_gossip(agent_config& to) {
  to.disable_keyring_file |= to.dev;
  for (const auto& [name, gossip] :
       {std::pair("gossip_lan", &to.gossip_lan), std::pair("gossip_wan", &to.gossip_wan)}) {
    if (gossip->probe_timeout <= gossip->probe_interval)
      continue;
    gossip->probe_timeout = gossip->probe_interval;
    to.warnings.push_back(std::string(name) +
                          ".probe_timeout: exceeds probe_interval; using probe_interval");
  }
  return messages::check_exclusion_timing(to.exclusion().timing);
}

result<void> take_watches(agent_config& to) {
  const auto& from = to.source;
  for (int i = 0; i < from.watches_size(); ++i) {
    auto plan = actors::watches::parse_watch(from.watches(i));
    if (!plan)
      return failure{errc::bad_request,
                     "watches[" + std::to_string(i) + "]: " + plan.error().detail};
    to.watches.push_back(*std::move(plan));
  }
  return {};
}

result<void> take_ui(agent_config& out) {
  auto& to = out.ui_config;
  // -dev turns the page on by itself, which does not stand against a directory.
  if (to.enabled && !to.dir.empty() && !out.dev)
    return failure{errc::bad_request,
                   "Both the ui_config.enabled and ui_config.dir (or -ui and -ui-dir) were "
                   "specified, please provide only one."};
  to.enabled = to.enabled || !to.dir.empty();
  if (!to.content_path.starts_with('/'))
    to.content_path.insert(0, "/");
  if (!to.content_path.ends_with('/'))
    to.content_path += '/';
  return {};
}

// Of another provider's settings only the cluster's id is ours. An agent has to start with what it
// started with when none of the others had an effect.
void take_connect(agent_config& to) {
  const auto& connect = to.source.connect();
  const auto& ca = connect.ca_config().fields();
  if (const auto id = ca.find("cluster_id"); id != ca.end())
    to.connect_cluster_id = id->second.string_value();
  if (connect.has_ca_provider() && connect.ca_provider() != "consul") {
    to.warnings.emplace_back(
        "connect.ca_provider: the built-in CA is used. To put it under your own root, have that "
        "sign the request of `troupe connect ca csr`");
    return;
  }
  const auto read = messages::from_json(messages::to_json(connect.ca_config()), to.connect_ca,
                                        {.snake_case = true, .ignore_unknown = true});
  if (read)
    return;
  to.connect_ca.Clear();
  to.warnings.push_back("connect.ca_config: has no effect: " + read.error().detail);
}

}  // namespace

log_options agent_config::log() const {
  return {log_level,
          log_json,
          {log_file, log_rotate_duration, static_cast<std::uint64_t>(log_rotate_bytes),
           log_rotate_max_files},
          enable_syslog,
          syslog_facility};
}

messages::Locality agent_config::node_locality() const {
  messages::Locality own;
  own.set_region(locality.region);
  own.set_zone(locality.zone);
  return own;
}

actors::raft::snapshot_rules agent_config::raft_snapshots() const {
  return {static_cast<std::uint64_t>(raft_snapshot_threshold), raft_snapshot_interval,
          static_cast<std::uint64_t>(raft_trailing_logs)};
}

result<agent_config> make_agent_config(Config given, bool dev) {
  agent_config out;
  out.dev = dev;
  auto idle = effects_of(given);
  if (!idle)
    return idle.error();
  out.warnings = *std::move(idle);
  out.source = std::move(given);
  if (const auto loaded = load_settings(out.source, dev, out, out.warnings); !loaded)
    return loaded.error();
  take_connect(out);
  for (const auto step :
       {take_node, take_gossip, take_ui, take_watches, take_bootstrap, take_replicates,
        take_saved_snapshots, take_tls, take_acl, take_audit, check_external_checks, take_ports,
        take_bootstrap_entries, take_addresses}) {
    if (const auto done = step(out); !done)
      return done.error();
  }
  for (auto& warning : conflict_warnings(out))
    out.warnings.push_back(std::move(warning));
  return out;
}

result<agent_config> parse_agent_command_line(const std::vector<std::string>& args) {
  watched_files inputs;
  return load_agent_config(args, inputs);
}

result<agent_config> load_agent_config(const std::vector<std::string>& args,
                                       watched_files& inputs) {
  auto flags = read_agent_flags(args);
  if (!flags)
    return flags.error();
  // As from an unset shell variable: it must not start a production server.
  const auto is_drill_flag = [](std::string_view word) {
    return word.starts_with("-drill") || word.starts_with("--drill");
  };
  if (flags->drill.empty() && std::ranges::any_of(args, is_drill_flag))
    return messages::failure{messages::errc::bad_request,
                             "-drill needs a snapshot or a data directory"};
  const auto& format = flags->config_format;
  for (const auto& path : flags->config_paths)
    watch_file(inputs, path, !format.empty());
  const auto read = [&inputs](const messages::hcl::secret_source& source) {
    if (source.is_file)
      watch_file(inputs, source.name);
    return actors::read_secret(source);
  };
  std::vector<std::string> skipped;
  auto sources = read_config_files(flags->config_paths, format, skipped);
  if (!sources)
    return sources.error();
  for (std::size_t i = 0; i < flags->hcl.size(); ++i)
    sources->push_back({"flags-" + std::to_string(i) + ".hcl", flags->hcl[i]});
  return build_from_sources(*sources, read, [&](Config given) -> result<agent_config> {
    given.MergeFrom(flags->given);
    auto completed = with_what_agents_share(std::move(given));
    if (!completed)
      return completed.error();
    if (!flags->drill.empty())
      completed = drill_config(*completed, *flags);
    auto config = make_agent_config(*std::move(completed), flags->dev);
    if (!config)
      return config;
    watch_tls_files(inputs, config->resolved_tls);
    config->drill = flags->drill;
    config->inputs = inputs;
    config->arguments = args;
    config->config_paths = flags->config_paths;
    config->config_format = format;
    config->warnings.insert(config->warnings.begin(), skipped.begin(), skipped.end());
    if (const auto valid = config->validate(); !valid)
      return valid.error();
    return config;
  });
}

}  // namespace troupe::agent
