#include "gateway/dns/findings.hpp"

#include <algorithm>
#include <chrono>
#include <limits>
#include <optional>

#include "gateway/dns/names.hpp"
#include "gateway/dns/wire.hpp"
#include "messages/catalog/service_ports.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::dns {

namespace {

using messages::CheckServiceNode;
using messages::Node;

constexpr int weight_max = 65535;
constexpr const char* virtual_address_tag = "consul-virtual";

std::uint16_t clamped(int value) {
  return static_cast<std::uint16_t>(std::clamp(value, 0, weight_max));
}

std::uint16_t weight_of(const CheckServiceNode& row) {
  if (!row.service().has_weights())
    return 1;
  const auto& weights = row.service().weights();
  return clamped(has_check(row, "warning") ? weights.warning() : weights.passing());
}

// Leaves room for the domain behind it.
constexpr std::size_t own_labels_bytes_max = name_bytes_max - 64;

// FIRST.KIND[.PLACE], with `first` in wire form. Empty: no DNS name can be made of it.
std::string name_under(const std::optional<std::string>& first, std::string_view kind,
                       std::string_view place) {
  const auto rest = wire_labels(place.empty() ? std::string(kind)
                                              : std::string(kind) + "." + messages::folded(place));
  if (!first || !rest || first->size() + rest->size() > own_labels_bytes_max)
    return {};
  auto labels = *first + *rest;
  // In a datacenter called "service", NODE.node.service would be a service.
  if (is_keyword(place) && !same_label(read_inside(labels_of(labels + '\0')).datacenter, place))
    return {};
  return labels;
}

// For a name that means the same without its datacenter.
std::string local_name(const std::optional<std::string>& first, std::string_view kind,
                       std::string_view datacenter) {
  auto name = name_under(first, kind, datacenter);
  if (name.empty())
    name = name_under(first, kind, {});
  return name;
}

std::string name_of_address(const named_address& address, const Node& node) {
  return local_name(wire_labels(address_digits(address)), "addr",
                    node.peer_name().empty() ? node.datacenter() : std::string_view());
}

std::string name_of_node(const Node& node) {
  return name_under(wire_labels(node.node()), "node",
                    node.peer_name().empty() ? node.datacenter() : node.peer_name() + ".peer");
}

std::vector<std::string> meta_texts(const Node& node) {
  std::vector<std::string> texts;
  for (const auto& [key, value] : node.meta())
    texts.push_back(meta_text(key, value));
  return texts;
}

// False: neither an address nor a host's name.
bool take_address(const std::string& text, instance& to) {
  if (const auto address = parse_address(text)) {
    to.address = *address;
    return true;
  }
  to.host = whole_wire_name(text).value_or("");
  return !to.host.empty();
}

template <class Tagged>
named_address tagged(const Tagged& all, const char* tag, std::uint8_t length) {
  const auto found = all.find(tag);
  if (found == all.end())
    return {};
  std::string_view text;
  if constexpr (requires { found->second.address(); })
    text = found->second.address();
  else
    text = found->second;
  const auto address = parse_address(text);
  return address && address->length == length ? *address : named_address{};
}

template <class Tagged>
void take_lan_addresses(const Tagged& all, instance& to) {
  to.lan_v4 = tagged(all, "lan_ipv4", 4);
  to.lan_v6 = tagged(all, "lan_ipv6", 16);
}

// A node's name has the same record of a family in every section, whatever the query's type.
bool take_node_address(const Node& node, instance& to) {
  take_lan_addresses(node.tagged_addresses(), to);
  if (!take_address(node.address(), to))
    return false;
  for (const auto& own : {to.lan_v4, to.lan_v6}) {
    if (own.length == to.address.length)
      to.address = own;
  }
  return true;
}

std::uint64_t instance_id(std::initializer_list<std::string_view> parts, std::uint64_t port) {
  auto id = port;
  for (const auto part : parts)
    id = id * 0x9e3779b97f4a7c15ULL + std::hash<std::string_view>()(part);
  return id;
}

std::string place_of_row(const CheckServiceNode& row) {
  return place_name(row.node().datacenter(), row.node().peer_name());
}

bool take_service(const CheckServiceNode& row, instance& to) {
  const auto& service = row.service();
  const auto& node = row.node();
  to.node = name_of_node(node);
  to.port = clamped(messages::default_port(service));
  to.weight = weight_of(row);
  to.id = instance_id(
      {node.node(), service.id(), service.address().empty() ? node.address() : service.address()},
      to.port);
  to.texts = meta_texts(node);
  to.tags.resize(static_cast<std::size_t>(service.tags_size()));
  std::ranges::transform(service.tags(), to.tags.begin(), tag_hash);
  std::ranges::sort(to.tags);
  if (service.address().empty()) {
    if (!take_node_address(node, to))
      return false;
    // A node may be called what no DNS name can say: Linux allows 64 letters.
    to.target = to.node.empty() ? name_of_address(to.address, node) : to.node;
    return true;
  }
  take_lan_addresses(service.tagged_addresses(), to);
  if (!take_address(service.address(), to))
    return false;
  if (to.host.empty()) {
    to.target = name_of_address(to.address, node);
  } else if (const auto of_node = parse_address(node.address())) {
    to.node_address = *of_node;
    to.target = to.node.empty() ? name_of_address(*of_node, node) : to.node;
  }
  return true;
}

void append_instance(instance made, findings& to) {
  to.instances.push_back(std::make_shared<const instance>(std::move(made)));
}

void append_address(const named_address& address, findings& to) {
  instance made;
  made.address = address;
  append_instance(std::move(made), to);
}

}  // namespace

bool has_check(const CheckServiceNode& row, std::string_view status) {
  return std::ranges::any_of(row.checks(),
                             [&](const auto& check) { return check.status() == status; });
}

std::uint64_t tag_hash(std::string_view tag) {
  return std::hash<std::string>()(messages::folded(tag));
}

findings as_stale(findings rows, std::chrono::milliseconds age) {
  rows.stale_age = age;
  rows.digest.clear();  // revalidation must not return this copy
  rows.origin.reset();
  return rows;
}

std::string place_name(std::string_view datacenter, std::string_view peer) {
  return peer.empty() ? messages::folded(datacenter) : messages::folded(peer) + ".peer";
}

std::shared_ptr<instance> found_instance(const CheckServiceNode& row, bool only_passing,
                                         std::string_view port) {
  if (has_check(row, "critical") || (only_passing && has_check(row, "warning")))
    return nullptr;
  auto made = std::make_shared<instance>();
  if (!take_service(row, *made))
    return nullptr;
  if (!port.empty()) {
    const auto number = messages::named_port(row.service(), port);
    if (!number)
      return nullptr;
    made->port = clamped(*number);
  }
  return made;
}

findings found_instances(const messages::ServiceHealth& answer, bool only_passing,
                         std::string_view port, const messages::Locality& agent) {
  findings found;
  found.instances.reserve(static_cast<std::size_t>(answer.instances_size()));
  found.ignores_locality = answer.ignores_locality();
  std::uint16_t source = 0;
  const Node* previous = nullptr;
  for (const auto& row : answer.instances()) {
    const auto& node = row.node();
    if (previous != nullptr &&
        (previous->datacenter() != node.datacenter() || previous->peer_name() != node.peer_name()))
      ++source;
    previous = &node;
    const auto proximity = messages::proximity_of(row, agent);
    found.registered.add(proximity);
    if (auto one = found_instance(row, only_passing, port)) {
      one->proximity = proximity;
      one->source = source;
      found.instances.push_back(std::move(one));
    }
  }
  if (!found.instances.empty())
    found.place = place_of_row(answer.instances(0));
  return found;
}

findings found_virtual(const messages::ServiceHealth& answer, const std::string& service) {
  findings found;
  if (const auto address = parse_address(answer.virtual_ip())) {
    append_address(*address, found);
    return found;
  }
  const auto linked_tag = virtual_address_tag + (":" + messages::folded(service));
  for (const auto& row : answer.instances()) {
    instance made;
    const auto& addresses = row.service().tagged_addresses();
    const bool is_gateway = row.service().kind() == "terminating-gateway";
    for (const auto& [tag, address] : addresses) {
      if (is_gateway ? messages::folded(tag) == linked_tag : tag == virtual_address_tag)
        made.address = tagged(addresses, tag.c_str(), 4);
    }
    if (made.address.length == 0)
      continue;
    append_instance(std::move(made), found);
    break;
  }
  return found;
}

findings found_by_query(const messages::PreparedQueryResult& answer) {
  findings found;
  found.of_query = true;
  found.service = answer.service();
  for (const auto& row : answer.instances()) {
    instance made;
    if (take_service(row, made))
      append_instance(std::move(made), found);
  }
  found.is_sorted = answer.sorted();
  if (!found.instances.empty())
    found.place = place_of_row(answer.instances(0));
  const auto ttl = messages::parse_go_duration(answer.dns().ttl());
  if (ttl && ttl->count() >= 0)
    found.ttl_s = static_cast<std::uint32_t>(
        std::min<std::int64_t>(std::chrono::duration_cast<std::chrono::seconds>(*ttl).count(),
                               std::numeric_limits<std::int32_t>::max()));
  return found;
}

findings found_nameservers(const messages::ServiceHealth& answer) {
  findings found;
  for (const auto& row : answer.instances()) {
    instance made;
    if (has_check(row, "critical") || !take_service(row, made))
      continue;
    made.node = messages::folded(pointer_to(row.node()));
    append_instance(std::move(made), found);
  }
  return found;
}

findings found_node(const messages::NodeServices& answer) {
  findings found;
  if (!answer.has_node() || answer.node().node().empty())
    return found;
  const auto& node = answer.node();
  instance made;
  made.node = name_of_node(node);
  made.target = made.node;
  made.id = instance_id({node.node(), node.address()}, 0);
  made.texts = meta_texts(node);
  if (take_node_address(node, made))
    append_instance(std::move(made), found);
  return found;
}

findings found_by_recursor(std::span<const named_address> addresses) {
  findings found;
  found.of_recursor = true;
  for (const auto& address : addresses)
    append_address(address, found);
  return found;
}

std::string pointer_to(const Node& node) {
  return local_name(wire_labels(node.node()), "node", node.datacenter());
}

std::string pointer_to_service(std::string_view service, std::string_view datacenter) {
  if (service.size() > label_bytes_max)
    return {};
  // One label, dots included: a.b.service would be the service b with the tag a.
  return local_name(static_cast<char>(service.size()) + std::string(service), "service",
                    datacenter);
}

std::string meta_text(std::string_view key, std::string_view value) {
  if (key.starts_with("rfc1035-"))
    return std::string(value);
  std::string text;
  const auto first = std::min(key.find_first_not_of(' '), key.size());
  const auto last = key.find_last_not_of(' ');
  for (std::size_t i = 0; i < key.size(); ++i) {
    const bool outer_blank = i < first || last == std::string_view::npos || i > last;
    if (key[i] == '`' || key[i] == '=' || outer_blank)
      text += '`';
    text += key[i];
  }
  text += '=';
  for (const char c : value) {
    if (c == '`')
      text += '`';
    text += c;
  }
  return text;
}

}  // namespace troupe::gateway::dns
