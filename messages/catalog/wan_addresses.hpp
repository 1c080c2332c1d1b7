// How nodes and services of another datacenter are reached: by their address for the WAN, where
// they have one (translate_wan_addrs). Pure.
#pragma once

#include <string>
#include <string_view>

#include "messages/catalog/catalog.pb.h"
#include "messages/prepared_query/query.pb.h"

namespace troupe::messages {

namespace wan {

// DNS takes A and AAAA records from the tags lan_ipv4 and lan_ipv6, so it needs those replaced too.
enum class reader : bool { http, dns };

template <class Tagged>
void translate_families(Tagged& tagged, reader by) {
  if (by != reader::dns)
    return;
  for (const std::string family : {"_ipv4", "_ipv6"}) {
    if (tagged.contains("wan" + family))
      tagged["lan" + family] = tagged.at("wan" + family);
  }
}

inline void translate(const google::protobuf::Map<std::string, std::string>& tagged,
                      std::string& address) {
  if (const auto found = tagged.find("wan"); found != tagged.end() && !found->second.empty())
    address = found->second;
}

template <class Port>
void translate(const google::protobuf::Map<std::string, ServiceAddress>& tagged,
               std::string& address, const Port& set_port) {
  const auto found = tagged.find("wan");
  if (found == tagged.end() || found->second.address().empty())
    return;
  address = found->second.address();
  if (found->second.port() > 0)
    set_port(found->second.port());
}

inline void translate(Node& node, reader by = reader::http) {
  translate_families(*node.mutable_tagged_addresses(), by);
  translate(node.tagged_addresses(), *node.mutable_address());
}

inline void translate(NodeService& service, reader by = reader::http) {
  translate_families(*service.mutable_tagged_addresses(), by);
  translate(service.tagged_addresses(), *service.mutable_address(),
            [&](std::int32_t port) { service.set_port(port); });
}

template <class Instances>
void translate_instances(Instances& rows, std::string_view own_datacenter, reader by) {
  for (auto& row : rows) {
    if (row.node().datacenter() == own_datacenter && row.node().peer_name().empty())
      continue;
    translate(*row.mutable_node(), by);
    translate(*row.mutable_service(), by);
  }
}

}  // namespace wan

inline void use_wan_addresses(Nodes& found, std::string_view own_datacenter,
                              wan::reader by = wan::reader::http) {
  for (auto& node : *found.mutable_nodes()) {
    if (node.datacenter() != own_datacenter)
      wan::translate(node, by);
  }
}

inline void use_wan_addresses(NodeServices& found, std::string_view own_datacenter,
                              wan::reader by = wan::reader::http) {
  if (!found.has_node() || found.node().datacenter() == own_datacenter)
    return;
  wan::translate(*found.mutable_node(), by);
  for (auto& service : *found.mutable_services())
    wan::translate(service, by);
}

inline void use_wan_addresses(ServiceNodes& found, std::string_view own_datacenter) {
  for (auto& row : *found.mutable_nodes()) {
    if (row.datacenter() == own_datacenter && row.peer_name().empty())
      continue;
    wan::translate(row.tagged_addresses(), *row.mutable_address());
    wan::translate(row.service_tagged_addresses(), *row.mutable_service_address(),
                   [&](std::int32_t port) { row.set_service_port(port); });
  }
}

inline void use_wan_addresses(ServiceHealth& found, std::string_view own_datacenter,
                              wan::reader by = wan::reader::http) {
  wan::translate_instances(*found.mutable_instances(), own_datacenter, by);
}

inline void use_wan_addresses(PreparedQueryResult& found, std::string_view own_datacenter,
                              wan::reader by = wan::reader::http) {
  wan::translate_instances(*found.mutable_instances(), own_datacenter, by);
}

template <class Reply>
concept has_addresses = requires(Reply& found, std::string_view own) {
  use_wan_addresses(found, own);
};

}  // namespace troupe::messages
