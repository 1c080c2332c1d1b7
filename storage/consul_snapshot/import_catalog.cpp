// Nodes, services, checks, coordinates and virtual IPs.
#include <optional>
#include <utility>

#include "messages/text/ascii.hpp"
#include "messages/text/utf8.hpp"
#include "storage/catalog/catalog_rows.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/consul_snapshot/importer.hpp"

namespace troupe::storage::consul {

using messages::result;

namespace {

result<void> import_node(importer& to, value record) {
  record.keys.emplace_back("Meta");
  auto meta = record.take("NodeMeta");
  record.items.push_back(std::move(meta));
  messages::Node row;
  const auto kept = to.fill(record, row, "node");
  if (!kept || !*kept)
    return kept ? result<void>() : kept.error();
  if (const auto datacenter = messages::folded(row.datacenter()); !datacenter.empty()) {
    ++to.datacenters[datacenter].second;
    if (datacenter == to.renamed_from)
      row.set_datacenter(to.renamed_to);
  }
  put_node(*to.batch, row);
  return {};
}

result<void> import_service(importer& to, const std::string& node, const value& service) {
  messages::NodeService row;
  if (const auto kept = to.fill(service, row, "service"); !kept || !*kept)
    return kept ? result<void>() : kept.error();
  if (row.id().empty() || row.service().empty())
    return missing("service ID or name");
  row.set_node(node);
  put_service(*to.batch, row);
  return {};
}

result<void> import_check(importer& to, const std::string& node, const value& check) {
  messages::HealthCheck row;
  if (const auto kept = to.fill(check, row, "check"); !kept || !*kept)
    return kept ? result<void>() : kept.error();
  if (row.check_id().empty())
    return missing("CheckID");
  row.set_node(node);
  if (row.service_id().empty() ||
      to.txn().contains<service_table>(service_table::key(node, row.service_id())))
    put_check(*to.batch, row);
  else
    to.warnings.add("check of a service that is not in the catalog: left out");
  return {};
}

// The last four bytes are an offset from 240.0.0.0.
std::optional<std::uint32_t> virtual_ip_number(const value& address) {
  if (address.bytes.size() < 4)
    return std::nullopt;
  std::uint32_t number = 0;
  for (const char each : std::string_view(address.bytes).substr(address.bytes.size() - 4))
    number = number << 8U | static_cast<unsigned char>(each);
  return number & 0x0fffffffU;
}

}  // namespace

// A node comes alone first, then again with each service and each check.
result<void> import_registration(importer& to, value record) {
  if (!record["PeerName"].is_zero()) {
    to.warnings.add("node, service or check imported from a peer: left out");
    return {};
  }
  if (record["Node"].bytes.empty())
    return missing("Node");
  const auto service = record.take("Service");
  const auto check = record.take("Check");
  if (service.is_zero() && check.is_zero())
    return import_node(to, std::move(record));
  const auto node = to.txn().get<node_table>(node_table::key(record["Node"].bytes));
  if (!node) {
    to.warnings.add("service or check of a node that is not in the catalog: left out");
    return {};
  }
  if (service["ID"].bytes == "consul" && !record["Datacenter"].bytes.empty())
    ++to.datacenters[messages::folded(record["Datacenter"].bytes)].first;
  return service.is_zero() ? import_check(to, node->node(), check)
                           : import_service(to, node->node(), service);
}

result<void> import_coordinates(importer& to, value record) {
  for (const auto& each : std::exchange(record.items, {})) {
    messages::CoordinateEntry row;
    const auto kept = to.fill(each, row, "coordinate");
    if (!kept)
      return kept.error();
    if (*kept && to.txn().contains<node_table>(node_table::key(row.node())))
      put_coordinate(*to.batch, row);
  }
  return {};
}

result<void> import_virtual_ip(importer& to, value record) {
  const auto service = record.take("Service");
  const auto name = messages::to_valid_utf8(service["ServiceName"]["Name"].bytes);
  const auto number = virtual_ip_number(record["IP"]);
  if (!number || name.empty())
    return missing("IP or service name");
  if (!service["Peer"].is_zero())
    return {};
  to.txn().put<virtual_ip_table>(virtual_ip_table::of_service(name), std::to_string(*number));
  messages::AssignVirtualIps manual;
  manual.set_service(name);
  for (const auto& address : record["ManualIPs"].items)
    manual.add_addresses(messages::to_valid_utf8(address.bytes));
  if (!manual.addresses().empty())
    to.txn().put<virtual_ip_table>(virtual_ip_table::given_to(name), manual.SerializeAsString());
  return {};
}

result<void> import_free_virtual_ip(importer& to, value record) {
  const auto number = virtual_ip_number(record.take("IP"));
  if (!number)
    return missing("IP");
  to.txn().put<virtual_ip_table>(record["IsCounter"].is_zero() ? virtual_ip_table::of_free(*number)
                                                               : virtual_ip_table::highest(),
                                 std::to_string(*number));
  return {};
}

}  // namespace troupe::storage::consul
