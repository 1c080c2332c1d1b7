// What the catalog had to say about a name, digested once into what answers are made of: addresses
// as bytes, names in wire form. Health is judged here: what is critical does not come through.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/dns/asked_name.hpp"
#include "messages/catalog/catalog.pb.h"
#include "messages/catalog/locality.hpp"
#include "messages/prepared_query/query.pb.h"

namespace troupe::gateway::dns {

// A service's instance, or a node. Names in front of the domain are labels without an end.
struct instance {
  named_address address;       // length 0: `host` is all there is
  named_address lan_v4;        // of A answers, if given
  named_address lan_v6;        // of AAAA answers, if given
  std::string host;            // a whole name in wire form; empty: there is an address
  named_address node_address;  // stands in for a service's `host` that is the very name asked
  std::string target;          // HEX.addr.DC or NODE.node.DC: what an SRV record names
  std::string node;            // NODE.node.DC; empty: the node's name is no DNS name
  std::uint16_t port = 0;
  std::uint16_t weight = 1;
  messages::proximity proximity = messages::proximity::elsewhere;  // to the agent
  std::uint16_t source = 0;        // the rank of its datacenter or peer in the result
  std::vector<std::string> texts;  // of the node's meta, as TXT records have them
  std::uint64_t id = 0;  // a hash of its node, ID, address and port; the same in every lookup
  std::vector<std::uint64_t> tags;  // sorted tag_hash() values
};

using instance_ptr = std::shared_ptr<const instance>;

struct list_origin;

struct findings {
  std::vector<instance_ptr> instances;
  std::vector<std::string>
      pointers;  // what an address belongs to: NODE.node.DC, SERVICE.service.DC
  std::vector<std::string> datacenters;
  // Of a prepared query: its instances stand in the order that it gave them.
  bool of_query = false;
  bool of_recursor = false;            // likewise
  std::string service;                 // whose instances they are
  std::optional<std::uint32_t> ttl_s;  // unset: that service's
  std::string digest;                  // of the encoded answer, if they follow from that alone
  bool is_sorted = false;              // see PreparedQueryResult.sorted
  std::string place;  // the place_name() of a service's instances; empty: there are none
  std::optional<std::chrono::milliseconds> stale_age;  // set if no server has confirmed them
  std::shared_ptr<const list_origin> origin;           // of a large service; see list_findings.hpp

  messages::proximity_counts registered;  // healthy or not
  bool ignores_locality = false;          // the service has opted out

  bool is_empty() const { return instances.empty() && pointers.empty() && datacenters.empty(); }
  // One shuffle by the servers must not stand for all the responses of an outage.
  bool keeps_order() const { return of_recursor || (of_query && (is_sorted || !stale_age)); }
};

std::uint64_t tag_hash(std::string_view tag);

findings as_stale(findings rows, std::chrono::milliseconds age);

// The peer if there is one, or else the datacenter, in a form that tells them apart.
std::string place_name(std::string_view datacenter, std::string_view peer);

// Instances without a critical check, or with all passing; one without a usable address is left
// out, and so is one without the named port.
findings found_instances(const messages::ServiceHealth& answer, bool only_passing,
                         std::string_view port = {}, const messages::Locality& agent = {});
// The same of one row. Null: it is left out.
std::shared_ptr<instance> found_instance(const messages::CheckServiceNode& row, bool only_passing,
                                         std::string_view port);
bool has_check(const messages::CheckServiceNode& row, std::string_view status);

// The service's virtual IP, if it has one. Imports and servers before 0.12.0 give it only as a
// tagged address of the instances.
findings found_virtual(const messages::ServiceHealth& answer, const std::string& service);

// All that the prepared query gave: it has judged their health. None if there is no such query.
findings found_by_query(const messages::PreparedQueryResult& answer);

// Instances of the servers, with their nodes' names in lower case, as NS records have them.
findings found_nameservers(const messages::ServiceHealth& answer);

// One instance, or none if there is no such node.
findings found_node(const messages::NodeServices& answer);

// One instance for each address that a recursor gave for a host.
findings found_by_recursor(std::span<const named_address> addresses);

// The node that has this address.
std::string pointer_to(const messages::Node& node);
std::string pointer_to_service(std::string_view service, std::string_view datacenter);

// One pair of a node's meta as TXT has it (RFC 1464); of keys in "rfc1035-" only the value.
std::string meta_text(std::string_view key, std::string_view value);

}  // namespace troupe::gateway::dns
