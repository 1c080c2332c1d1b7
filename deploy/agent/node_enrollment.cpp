// A node's own certificate while it runs, and what a server tells those who come for one.
#include "actors/runtime/log.hpp"
#include "deploy/agent/enrollment.hpp"
#include "deploy/agent/node_parts.hpp"
#include "messages/host_port.hpp"
#include "messages/json_writer.hpp"

namespace troupe::agent {

namespace m = messages;

namespace {

std::string without_dot(std::string domain) {
  while (domain.ends_with('.'))
    domain.pop_back();
  return domain;
}

void write_access(const acl_options& acl, m::json_writer& out) {
  out.key("acl").begin_object().key("enabled").boolean(acl.enabled);
  out.key("default_policy").text(acl.default_policy).key("down_policy").text(acl.down_policy);
  out.key("enable_key_list_policy").boolean(acl.lists_need_permission);
  out.key("enforce").boolean(acl.enforces).end_object();
}

// A file of configuration, in JSON.
std::string shared_configuration(const agent_config& config, const std::string& gossip_key) {
  std::string text;
  m::json_writer out(text, true);
  out.begin_object().key("datacenter").text(config.datacenter);
  out.key("primary_datacenter").text(config.primary_datacenter);
  out.key("domain").text(without_dot(config.domain));
  if (!gossip_key.empty()) {
    out.key("encrypt").text(gossip_key);
    out.key("encrypt_verify_incoming").boolean(config.encryption.verify_incoming);
    out.key("encrypt_verify_outgoing").boolean(config.encryption.verify_outgoing);
  }
  write_access(config.acl, out);
  out.key("tls").begin_object().key("internal_rpc").begin_object();
  out.key("verify_incoming").boolean(config.tls.refuses_plain_links);
  out.key("verify_outgoing").boolean(config.tls.seals_links);
  out.key("verify_server_hostname").boolean(config.tls.checks_server_names);
  out.end_object().end_object().key("retry_join").begin_array();
  out.text(m::host_port(config.addresses.advertise, std::to_string(config.ports.serf_lan)));
  for (const auto& each : config.retry_join.addresses)
    out.text(each);
  out.end_array().end_object();
  return text;
}

}  // namespace

// From the node's keeper, which may wait for the disk.
void node::parts::keep(const m::OwnCredentials& credentials, const agent_config& current) const {
  if (auto kept = keep_credentials(directory->path(), credentials); !kept) {
    actors::log::error("agent: a new certificate is not kept: {}", kept.error().detail);
    return;
  }
  if (auto loaded = load_tls(current); !loaded)
    actors::log::error("agent: the certificates stay as they are: {}", loaded.error().detail);
}

m::EnrollmentTerms node::parts::enrollment_terms() const {
  m::EnrollmentTerms terms;
  terms.set_datacenter(config.datacenter);
  terms.set_domain(without_dot(config.domain));
  terms.set_anybody(config.enrollment.anybody);
  if (!config.enrollment.authorization.fields().empty())
    *terms.mutable_authorization() = config.enrollment.authorization;
  terms.set_claim_assertions(config.enrollment.claim_assertions);
  terms.set_configuration(
      shared_configuration(config, gossip_pools::present_key(config, directory->path())));
  terms.add_servers(m::host_port(config.addresses.advertise, std::to_string(config.ports.server)));
  for (const auto& [server, link] : *servers->all()) {
    if (link.server.datacenter() == config.datacenter)
      terms.add_servers(m::host_port(link.server.address(), std::to_string(link.server.port())));
  }
  return terms;
}

void node::parts::identify_peers(actors::link::link_options& options) const {
  options.certificates = {config.datacenter, without_dot(config.domain), config.enrollment.anybody};
  if (!state_access)
    return;
  options.is_revoked = [acl = state_access](const m::OtherNode& peer) {
    return acl->is_revoked(peer);
  };
  options.acl_generation = [acl = state_access] { return acl->generation(); };
}

}  // namespace troupe::agent
