// A node's own certificate while it runs, and what a server tells those who come for one.
#include <algorithm>
#include <chrono>

#include "actors/runtime/outside.hpp"
#include "actors/telemetry/log.hpp"
#include "deploy/agent/cloud_join/cloud_entry.hpp"
#include "deploy/agent/config/address_program.hpp"
#include "deploy/agent/enrollment/bootstrap_marker.hpp"
#include "deploy/agent/enrollment/credential_files.hpp"
#include "deploy/agent/enrollment/enrollment.hpp"
#include "deploy/agent/enrollment/local_ca.hpp"
#include "deploy/agent/enrollment/server_addresses.hpp"
#include "deploy/agent/enrollment/server_recorder_actor.hpp"
#include "deploy/agent/node/node_parts.hpp"
#include "deploy/agent/node/restart.hpp"
#include "messages/ca/lifecycle.hpp"
#include "messages/ca/parts.hpp"
#include "messages/json/json_writer.hpp"
#include "messages/network/host_port.hpp"
#include "storage/ca/read_authority.hpp"
#include "storage/lmdb/checked_read.hpp"

namespace troupe::agent {

namespace m = messages;

namespace {

std::string without_dot(std::string domain) {
  while (domain.ends_with('.'))
    domain.pop_back();
  return domain;
}

void write_access(const acl_block& acl, m::json_writer& out) {
  out.key("acl").begin_object().key("enabled").boolean(acl.enabled);
  out.key("default_policy").text(acl.default_policy).key("down_policy").text(acl.down_policy);
  out.key("enable_key_list_policy").boolean(acl.enable_key_list_policy);
  out.key("enforce").boolean(acl.enforce).end_object();
}

// A file of configuration, in JSON.
std::string shared_configuration(const agent_config& config, const std::string& gossip_key,
                                 const std::string& datacenter,
                                 const std::vector<std::string>& retry_join) {
  std::string text;
  m::json_writer out(text, true);
  out.begin_object();
  if (!datacenter.empty())
    out.key("datacenter").text(datacenter);
  out.key("primary_datacenter").text(config.primary_datacenter);
  out.key("domain").text(without_dot(config.domain));
  if (!gossip_key.empty()) {
    out.key("encrypt").text(gossip_key);
    out.key("encrypt_verify_incoming").boolean(config.encrypt_verify_incoming);
    out.key("encrypt_verify_outgoing").boolean(config.encrypt_verify_outgoing);
  }
  write_access(config.acl, out);
  out.key("tls").begin_object().key("internal_rpc").begin_object();
  out.key("verify_incoming").boolean(config.resolved_tls.refuses_plain_links);
  out.key("verify_outgoing").boolean(config.resolved_tls.seals_links);
  out.key("verify_server_hostname").boolean(config.resolved_tls.checks_server_names);
  out.end_object().end_object().key("retry_join").begin_array();
  for (const auto& each : retry_join)
    out.text(each);
  out.end_array().end_object();
  return text;
}

// What other nodes are told to join. A cloud auto-join entry is this node's own: it may hold
// credentials, and others may lack the permission to use it.
std::vector<std::string> shared_addresses(std::vector<std::string> configured,
                                          const std::filesystem::path& remembered) {
  std::erase_if(configured, cloud_join::is_cloud_entry);
  auto all = with_remembered_servers({}, remembered);
  // Each server inherits its predecessor's list, so the dead addresses at its end are cut off.
  constexpr std::size_t ip_addresses_max = 16;
  for (auto& each : configured) {
    if (std::ranges::find(all, each) == all.end() &&
        (all.size() < ip_addresses_max || !is_ip_endpoint(each)))
      all.push_back(std::move(each));
  }
  return all;
}

// This server first.
std::vector<std::string> lan_addresses(const agent_config& config, const credential_files& files) {
  const auto own = m::host_port(config.advertise_addr, std::to_string(config.ports.serf_lan));
  auto all = shared_addresses(config.retry_join, files.servers);
  std::erase(all, own);
  all.insert(all.begin(), own);
  return all;
}

m::result<std::optional<m::CaRootSet>> stored_ca(const storage::state_machine& machine) {
  auto found = storage::checked_read(machine.state(),
                                     [](const auto& txn) { return storage::signing_root(txn); });
  if (!found)
    actors::log::error("agent: failed to read the CA: {}", found.error().detail);
  return found;
}

// False: the leader has yet to install the CA that this server's certificate is of.
bool follow_stored_ca(const agent_config& config, const m::CaRootSet& stored) {
  const auto local = load_local_ca(config.data_dir);
  if (local && m::certificates::supersedes(local->root(), stored.root(),
                                           config.primary_datacenter != config.datacenter,
                                           actors::unix_now_ns() / m::certificates::ns_a_second))
    return false;
  if (auto removed = remove_bootstrap_marker(config.data_dir); !removed)
    actors::log::error("agent: {}", removed.error().detail);
  if (auto saved = save_local_ca(config.data_dir, stored); !saved)
    actors::log::error("agent: failed to save the local copy of the CA: {}", saved.error().detail);
  return true;
}

// After the servers did not renew it. The state serves where a release up to 0.10.0 left no copy.
// Returns whether there is a new certificate.
bool renew_without_leader(const agent_config& config, const storage::state_machine& machine) {
  auto ca = load_local_ca(config.data_dir);
  if (!ca) {
    const auto stored = stored_ca(machine);
    if (!stored)
      return false;
    ca = *stored;
  }
  const auto renewed = ca ? renew_with_local_ca(config, *ca)
                          : m::failure{m::errc::failed, "this server has no copy of the CA"};
  const auto end = certificate_end_unix_s(credential_files(config.data_dir).certificate);
  if (!renewed && end != 0 && end * m::certificates::ns_a_second < actors::unix_now_ns())
    actors::log::error(
        "agent: the server certificate has expired and cannot be renewed: {}; see "
        "recovery.md#expired-certificates in the manual",
        renewed.error().detail);
  return renewed && *renewed;
}

// An expired certificate cannot be renewed, but the configured token may still be valid.
bool needs_token_again(const agent_config& config) {
  const auto now_s = actors::unix_now_ns() / m::certificates::ns_a_second;
  const auto token = configured_join_token(config);
  return certificate_end_unix_s(credential_files(config.data_dir).certificate) <= now_s &&
         (!token || now_s < token->ends_unix_s);
}

// Consul's agent requests a certificate at each start. This one keeps it, to start during an
// outage, so it may have one of a CA that the servers no longer trust. Returns whether there is a
// new one.
bool enroll_again(const agent_config& config, std::atomic<bool>& is_rejected) {
  // Reloads and a leave wait for this thread, so attempts are short, with pauses between them.
  constexpr std::chrono::seconds attempt_time{20};
  static std::chrono::steady_clock::time_point next_attempt;
  const auto began = actors::steady_now();
  if (config.enrollment.by_token ? began < next_attempt || !needs_token_again(config)
                                 : !is_rejected.exchange(false))
    return false;
  const auto gossip_key = gossip_pools::present_key(config, config.data_dir);
  const auto enrolled = enroll_once(config, [&](std::chrono::milliseconds) {
    return actors::steady_now() < began + attempt_time;
  });
  next_attempt = actors::steady_now() + (actors::steady_now() - began);
  if (!enrolled) {
    actors::log::error("agent: failed to replace the TLS certificate: {}", enrolled.error().detail);
    return false;
  }
  if (!config.enrollment.by_token)
    return true;
  if (const auto received = parse_agent_command_line(config.arguments);
      received && gossip_pools::present_key(*received, config.data_dir) != gossip_key) {
    actors::log::warn("agent: restarting to use the current gossip key");
    restart_process();
  }
  return true;
}

}  // namespace

// From the node's keeper, which may wait for the disk.
void node_security::keep(const m::OwnCredentials& credentials, const agent_config& current) const {
  const bool keeps_ca = config.server && config.enrollment.wanted && !config.dev;
  if (credentials.renewal_failed()) {
    if (keeps_ca ? !renew_without_leader(config, *data.storage.machine)
                 : !restore_previous_certificate(config) &&
                       !enroll_again(current, *is_rejected_by_consul))
      return;
  } else {
    const auto stored = keeps_ca ? stored_ca(*data.storage.machine) : std::optional<m::CaRootSet>();
    // Without roots there is no CA yet, and a federated server must go on trusting the primary.
    if (credentials.authorities().empty() || !stored ||
        (*stored && !follow_stored_ca(config, **stored)))
      return;
    const auto local = keeps_ca ? load_local_ca(config.data_dir) : std::nullopt;
    if (local && predates_replacement(credentials, *local,
                                      actors::unix_now_ns() / m::certificates::ns_a_second))
      return;
    if (auto kept = keep_credentials(data.directory->path(), credentials); !kept) {
      actors::log::error("agent: failed to persist the renewed certificate: {}",
                         kept.error().detail);
      return;
    }
  }
  if (auto loaded = load_tls(current); !loaded)
    actors::log::error("agent: failed to reload TLS certificates, keeping the current ones: {}",
                       loaded.error().detail);
}

m::EnrollmentTerms node_security::enrollment_terms() const {
  m::EnrollmentTerms terms;
  terms.set_datacenter(config.datacenter);
  terms.set_domain(without_dot(config.domain));
  terms.set_anybody(config.enrollment.anybody);
  if (!config.enrollment.authorization.fields().empty())
    *terms.mutable_authorization() = config.enrollment.authorization;
  terms.set_claim_assertions(config.enrollment.claim_assertions);
  terms.set_server_claim_assertions(config.enrollment.server_claim_assertions);
  const credential_files files(data.directory->path());
  const auto gossip_key = gossip_pools::present_key(config, data.directory->path());
  terms.set_configuration(
      shared_configuration(config, gossip_key, config.datacenter, lan_addresses(config, files)));
  terms.add_servers(m::host_port(config.advertise_addr, std::to_string(config.ports.server)));
  for (const auto all = view.servers->all(); const auto& [server, link] : *all) {
    if (link.server.datacenter() == config.datacenter)
      terms.add_servers(m::host_port(link.server.address(), std::to_string(link.server.port())));
  }
  if (!data.is_primary()) {
    auto& secondary = *terms.mutable_secondary();
    secondary.set_replication_token(tokens->get(actors::agent_token::replication));
    secondary.set_token_replication(config.token_replication.value_or(false));
    for (const auto& address : shared_addresses(config.retry_join_wan, files.primary_servers))
      secondary.add_retry_join_wan(address);
  } else if (config.ports.serf_wan > 0) {
    auto& federation = *terms.mutable_federation();
    const auto& own = config.advertise_addr_wan;
    federation.set_configuration(shared_configuration(config, gossip_key, {}, {}));
    federation.add_retry_join_wan(m::host_port(own, std::to_string(config.ports.serf_wan)));
    *federation.mutable_servers() = terms.servers();
    federation.set_servers(0, m::host_port(own, std::to_string(config.ports.server)));
  }
  return terms;
}

void membership::record_servers() {
  if (!remembers_servers(config))
    return;
  const credential_files files(data.directory->path());
  spawn_server_recorder(host.context, {gossip->lan(), config.datacenter, files.servers});
  if (gossip->wan() && !data.is_primary())
    spawn_server_recorder(host.context,
                          {gossip->wan(), config.primary_datacenter, files.primary_servers});
}

void node_security::identify_peers(actors::link::link_options& options) const {
  options.certificates = {config.datacenter, without_dot(config.domain), config.enrollment.anybody};
  if (!state_access)
    return;
  options.is_revoked = [acl = state_access](const m::OtherNode& peer) {
    return acl->is_revoked(peer);
  };
  options.acl_generation = [acl = state_access] { return acl->generation(); };
}

}  // namespace troupe::agent
