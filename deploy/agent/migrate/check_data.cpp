// `migrate check`: the stored data, as a restore would import it.
#include <algorithm>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "actors/rpc/consul/refetch_limit.hpp"
#include "deploy/agent/migrate/export/exporter.hpp"
#include "deploy/agent/migrate/findings.hpp"
#include "deploy/agent/migrate/saved_state.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/response_check.hpp"
#include "messages/config_entry/definition.hpp"
#include "messages/extensions/extension.hpp"
#include "messages/json/json_codec.hpp"
#include "storage/acl/tables.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/config_entry/tables.hpp"
#include "storage/session/tables.hpp"

namespace troupe::agent::migrate {

namespace {

namespace json = boost::json;
using gateway::cli::text_at;
using storage::consul::loss_kind;

constexpr const char* peering_remedy =
    "Migrate the peer too. Delete the peering before the cut-over, and establish it again under "
    "the "
    "same name afterwards.";

std::string remedy_of_loss(loss_kind kind) {
  if (kind == loss_kind::builtin_ca_key)
    return "A secondary has no signing certificate until the primary issues one. Give the "
           "replication token operator:write, and look for CA errors in the log of Consul's "
           "leader.";
  if (kind == loss_kind::external_ca_key)
    return "Switch Consul to the built-in CA (`consul connect ca set-config`), and wait until "
           "every proxy has a new certificate.";
  if (kind == loss_kind::legacy)
    return "Upgrade it in Consul, or replace it and delete it.";
  if (kind == loss_kind::enterprise)
    return "Move it to the default namespace and partition.";
  if (kind == loss_kind::unknown_field)
    return "If you set this field, replace what depends on it. If Consul derives it from other "
           "settings, keep those: they are imported.";
  return "Replace what depends on it, and remove it in Consul.";
}

void check_conversion(const storage::consul::conversion_report& report, findings& found) {
  for (const auto& loss : report.blockers)
    found.add({severity::blocker, "snapshot", loss,
               remedy_of_loss(report.kinds.at(loss)) +
                   " To accept the loss, use `snapshot restore " +
                   storage::consul::flag_to_accept(loss) +
                   "`, or list that ID in bootstrap_snapshot.accept_loss."});
  for (const auto& change : report.warnings) {
    if (report.kinds.at(change) == loss_kind::peering)
      found.add({severity::blocker, "peering",
                 "Peerings are not imported, and troupe cannot peer with Consul: " + change,
                 peering_remedy});
    else
      found.add({severity::warning, "snapshot", change,
                 "Correct it in Consul, or make sure that nothing depends on it."});
  }
}

void check_extension(const json::object& extension, const std::string& subject, findings& found) {
  messages::EnvoyExtension written;
  const bool is_readable =
      static_cast<bool>(messages::from_json(json::serialize(extension), written));
  const auto one = messages::extensions::read_extension(written);
  if (!is_readable || (one.is_guard && !one.defect.empty()))
    found.add(
        {severity::blocker, "envoy-extensions",
         "A proxy gets no configuration with this required or protective extension: " + one.defect,
         "Correct it, or replace it with Lua, ext-authz, L7 intentions or JWT requirements."},
        subject);
  else if (!one.defect.empty())
    found.add({severity::warning, "envoy-extensions", "An extension is not applied: " + one.defect,
               "Make sure that the service works without the extension."},
              subject);
}

// These fields mean the same wherever they are in a config entry or a proxy registration.
void check_mesh_fields(const json::value& value, const std::string& subject, findings& found) {
  if (const auto* items = value.if_array()) {
    for (const auto& item : *items)
      check_mesh_fields(item, subject, found);
  }
  const auto* fields = value.if_object();
  if (fields == nullptr)
    return;
  if (!text_at(*fields, "Peer").empty() || !text_at(*fields, "DestinationPeer").empty() ||
      !gateway::cli::strings_in(*fields, "Peers").empty())
    found.add({severity::warning, "peering",
               "References to a peer are kept, but lead nowhere until it is peered again.",
               peering_remedy},
              subject);
  for (const auto& extension : gateway::cli::objects_in(*fields, "EnvoyExtensions"))
    check_extension(extension, subject, found);
  for (const auto& [name, field] : *fields) {
    const bool has_free_keys =
        name == "Meta" || name == "Config" || name == "Arguments" || name == "Add" || name == "Set";
    if (!has_free_keys)
      check_mesh_fields(field, subject, found);
  }
}

void check_mesh_message(const google::protobuf::Message& message, const std::string& subject,
                        findings& found) {
  const auto parsed = gateway::cli::parse_json(messages::to_json(message));
  if (parsed)
    return check_mesh_fields(*parsed, subject, found);
  found.add(
      {severity::unchecked, "snapshot",
       "Peers and extensions were not checked: " + parsed.error().detail, "Check them by hand."},
      subject);
}

void check_service(const messages::NodeService& service, findings& found) {
  const auto subject = service.node() + "/" + service.id();
  if (service.kind() == "mesh-gateway" && service.meta().contains("consul-wan-federation"))
    found.add({severity::blocker, "mesh-gateways",
               "WAN federation through mesh gateways is not supported.",
               "Let the servers of all datacenters reach each other's RPC and WAN gossip ports."},
              subject);
  if (!service.kind().empty())
    check_mesh_message(service.proxy(), subject, found);
}

struct catalog_summary {
  std::set<std::string> agents;
  std::map<std::string, std::size_t> instances;  // by service
};

void check_service_sizes(const catalog_summary& catalog, findings& found) {
  constexpr std::size_t many_instances = 200;  // a delay of about a second
  const auto text = fmt::format(
      "Under Consul's servers, each troupe client that watches one of these services fetches all "
      "of "
      "its instances for a change. That costs the servers far more than a Consul client does, and "
      "frequent changes arrive up to {} s late.",
      rpc::refetch_limit::delay_max / std::chrono::seconds{1});
  for (const auto& [name, count] : catalog.instances) {
    if (count >= many_instances)
      found.add({severity::warning, "large-services", text,
                 "Switch the hosts that watch them last, shortly before the servers."},
                fmt::format("{} ({} instances)", name, count));
  }
}

void check_record(const saved_state& state, catalog_summary& catalog, findings& found) {
  if (const auto service = state.row<storage::service_table>()) {
    check_service(*service, found);
    ++catalog.instances[service->service()];
  }
  if (const auto check = state.row<storage::check_table>()) {
    check_health_check(*check, severity::warning, found);
    if (check->check_id() == "serfHealth" && check->status() == "passing")
      catalog.agents.insert(check->node());
  }
  if (const auto entry = state.row<storage::config_entry_table>()) {
    namespace entries = messages::config_entries;
    entries::with_definition(*entry, [&](const auto& definition) {
      check_mesh_message(definition, entries::kind_of(*entry) + "/" + entries::name_of(*entry),
                         found);
    });
  }
  if (const auto method = state.row<storage::acl_auth_method_table>();
      method && method->type() != "jwt" && method->type() != "kubernetes")
    found.add({severity::blocker, "auth-methods",
               "Auth methods of the type " + method->type() + " are not supported.",
               "Move their logins to a jwt or kubernetes method, and delete them."},
              method->name());
  if (const auto session = state.row<storage::session_table>(); session && !session->ttl().empty())
    found.add({severity::note, "sessions",
               "Sessions with a TTL cannot be renewed during the cut-over. A holder with a short "
               "timeout may give up its lock.",
               "Pause what fails over on a lost lock, such as Patroni."},
              session->node() + "/" + session->name());
}

}  // namespace

void check_health_check(const messages::HealthCheck& check, severity unsupported, findings& found) {
  const auto subject = check.node() + "/" + check.check_id();
  if (check.type() == "os_service")
    found.add({unsupported, "checks", "troupe's agent does not run os_service checks.",
               "Leave that host on Consul, or use a script check, such as `systemctl is-active "
               "NAME`."},
              subject);
  if (check.type() == "script" || check.type() == "docker")
    found.add({severity::note, "checks",
               "Script and Docker checks work, but troupe's systemd unit runs them in a sandbox.",
               "With that unit, allow the paths and sockets that they need in a drop-in."},
              subject);
}

messages::result<std::set<std::string>> check_stored_data(saved_state& state, findings& found) {
  catalog_summary catalog;
  if (const auto& report = state.conversion())
    check_conversion(*report, found);
  while (!state.at_end()) {
    check_record(state, catalog, found);
    if (const auto read = state.advance(); !read)
      return read.error();
  }
  check_service_sizes(catalog, found);
  return std::move(catalog.agents);
}

messages::result<void> check_way_back(saved_state& state, versions::release version,
                                      findings& found) {
  if (auto rewound = state.rewind(); !rewound)
    return rewound;
  findings losses;
  if (const auto exported = export_state(state, version, false, losses); !exported)
    return exported.error();
  found.add_warnings(
      losses, {severity::warning, "way-back", "On a move back to Consul " + version.text() + ": ",
               "Replace what depends on it, if you may have to move back."});
  return {};
}

}  // namespace troupe::agent::migrate
