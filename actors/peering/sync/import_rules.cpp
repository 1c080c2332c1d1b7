#include "actors/peering/sync/import_rules.hpp"

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include "actors/authorization/spiffe_id.hpp"
#include "actors/rpc/results/canonical_bytes.hpp"
#include "messages/catalog/tag_limit.hpp"
#include "messages/limits/catalog.hpp"
#include "messages/network/host_name.hpp"
#include "messages/network/ip_address.hpp"
#include "messages/peering/limits.hpp"
#include "messages/peering/names.hpp"
#include "messages/text/utf8.hpp"
#include "storage/lmdb/key.hpp"

namespace troupe::actors::peering {

namespace {

using text_map = google::protobuf::Map<std::string, std::string>;

bool is_control_character(char c) {
  return static_cast<unsigned char>(c) < ' ' || c == '\x7f';
}

// -- the shared fields. Submessages are copied field by field, which drops unknown fields.

void copy_locality(const messages::Locality& from, messages::Locality& to) {
  to.set_region(from.region());
  to.set_zone(from.zone());
}

void copy_node(const messages::Node& from, messages::Node& to) {
  to.set_id(from.id());
  to.set_node(from.node());
  to.set_address(from.address());
  *to.mutable_tagged_addresses() = from.tagged_addresses();
  *to.mutable_meta() = from.meta();
  if (from.has_locality())
    copy_locality(from.locality(), *to.mutable_locality());
}

void copy_addresses(const messages::NodeService& from, messages::NodeService& to) {
  to.set_address(from.address());
  to.set_port(from.port());
  for (const auto& [tag, address] : from.tagged_addresses()) {
    if (tag.starts_with("consul-virtual"))  // virtual IPs mean nothing in another cluster
      continue;
    auto& copy = (*to.mutable_tagged_addresses())[tag];
    copy.set_address(address.address());
    copy.set_port(address.port());
  }
  for (const auto& port : from.ports()) {
    auto& copy = *to.add_ports();
    copy.set_name(port.name());
    copy.set_port(port.port());
    copy.set_is_default(port.is_default());
  }
}

void copy_service(const messages::NodeService& from, messages::NodeService& to) {
  to.set_kind(from.kind());
  to.set_id(from.id());
  to.set_service(from.service());
  *to.mutable_tags() = from.tags();
  *to.mutable_meta() = from.meta();
  copy_addresses(from, to);
  if (from.has_weights()) {
    to.mutable_weights()->set_passing(from.weights().passing());
    to.mutable_weights()->set_warning(from.weights().warning());
  }
  if (from.has_locality())
    copy_locality(from.locality(), *to.mutable_locality());
  if (from.kind().empty())
    return;
  to.mutable_proxy()->set_destination_service_name(from.proxy().destination_service_name());
  auto& meta = *to.mutable_connect()->mutable_peer_meta();
  *meta.mutable_sni() = from.connect().peer_meta().sni();
  *meta.mutable_spiffe_id() = from.connect().peer_meta().spiffe_id();
  meta.set_protocol(from.connect().peer_meta().protocol());
}

void copy_check(const messages::HealthCheck& from, messages::HealthCheck& to) {
  to.set_node(from.node());
  to.set_check_id(from.check_id());
  to.set_name(from.name());
  const bool is_known = from.status() == "passing" || from.status() == "warning";
  to.set_status(is_known ? from.status() : "critical");
  to.set_service_id(from.service_id());
  to.set_service_name(from.service_name());
  *to.mutable_service_tags() = from.service_tags();
  to.set_type(from.type());
}

// -- the rules

bool is_address_or_empty(std::string_view address) {
  return address.empty() || messages::is_host_name(address) || messages::is_ip(address);
}

bool is_name_or_empty(std::string_view name) {
  return name.empty() || is_importable_name(name);
}

bool fits_16_bits(std::int32_t number) {
  return number >= 0 && number <= UINT16_MAX;
}

bool is_bounded_meta(const text_map& meta) {
  namespace limits = messages::limits;
  // Agents add a few pairs of their own to those that users may set.
  return meta.size() <= 2 * limits::meta_pairs_max &&
         std::all_of(meta.begin(), meta.end(), [](const auto& pair) {
           return is_importable_name(pair.first) &&
                  pair.first.size() <= limits::meta_key_bytes_max &&
                  pair.second.size() <= limits::meta_value_bytes_max;
         });
}

std::string_view node_refusal(const messages::Node& node) {
  if (!is_importable_name(node.node()) || !is_name_or_empty(node.id()))
    return "the node's name or ID is invalid";
  if (!is_address_or_empty(node.address()))
    return "the node's address is neither an IP address nor a host name";
  for (const auto& [tag, address] : node.tagged_addresses()) {
    if (!is_importable_name(tag) || !is_address_or_empty(address))
      return "a tagged address of the node is invalid";
  }
  if (!is_bounded_meta(node.meta()))
    return "the node's metadata is invalid or too large";
  return {};
}

std::string_view service_refusal(const messages::NodeService& service) {
  if (!is_importable_name(service.id()))
    return "its ID is invalid";
  if (!is_address_or_empty(service.address()))
    return "its address is neither an IP address nor a host name";
  if (!fits_16_bits(service.port()))
    return "its port is out of range";
  for (const auto& [tag, address] : service.tagged_addresses()) {
    if (!is_importable_name(tag) || !is_address_or_empty(address.address()) ||
        !fits_16_bits(address.port()))
      return "a tagged address is invalid";
  }
  for (const auto& port : service.ports()) {
    if (!is_importable_name(port.name()) || !fits_16_bits(port.port()))
      return "a named port is invalid";
  }
  if (!fits_16_bits(service.weights().passing()) || !fits_16_bits(service.weights().warning()))
    return "a weight is out of range";
  if (service.tags_size() > messages::service_tags_max)
    return "it has too many tags";
  if (!is_bounded_meta(service.meta()))
    return "its metadata is invalid or too large";
  return {};
}

std::string_view checks_refusal(const messages::CheckServiceNode& instance) {
  using messages::folded;
  std::set<std::string> ids;
  for (const auto& check : instance.checks()) {
    if (!is_importable_name(check.check_id()) || !ids.insert(folded(check.check_id())).second)
      return "a check's ID is invalid or repeated";
    if (!is_name_or_empty(check.service_name()) || !is_name_or_empty(check.type()))
      return "a check's service name or type is invalid";
    if (folded(check.node()) != folded(instance.node().node()) ||
        (!check.service_id().empty() &&
         folded(check.service_id()) != folded(instance.service().id())))
      return "a check belongs to another node or instance";
  }
  return {};
}

// Local gateways route by this name, so it must not be that of a local service or another peer.
bool is_exported_sni(std::string_view sni, std::string_view service,
                     std::string_view trust_domain) {
  const auto peer_at = service.size() + std::string_view(".default.default.").size();
  if (sni.size() <= peer_at || !messages::is_host_name(sni))
    return false;
  const auto peer = sni.substr(peer_at, sni.find('.', peer_at) - peer_at);
  return messages::peering::is_valid_peer_name(peer) &&
         sni == messages::peering::exported_sni(messages::folded(service), peer, trust_domain);
}

bool is_service_of(const std::string& spiffe_id, std::string_view trust_domain) {
  const auto parsed = parse_service_spiffe_id(spiffe_id);
  return parsed && is_importable_name(parsed->service) &&
         spiffe_id == format_service_spiffe_id(trust_domain, parsed->datacenter, parsed->service);
}

std::string_view proxy_refusal(const messages::ImportedInstance& row,
                               std::string_view trust_domain) {
  const auto& service = row.instance().service();
  if (service.service() != messages::peering::exported_proxy_name(row.service()) ||
      service.proxy().destination_service_name() != row.service())
    return "it is a proxy for another service";
  if (service.address().empty() || service.port() == 0)
    return "the mesh gateway has no address or port";
  const auto& meta = service.connect().peer_meta();
  if (meta.sni_size() != 1 || !is_exported_sni(meta.sni(0), row.service(), trust_domain))
    return "its SNI is not a valid DNS name for this service in the exporter's trust domain";
  if (meta.spiffe_id().empty() || !std::ranges::all_of(meta.spiffe_id(), [&](const auto& id) {
        return is_service_of(id, trust_domain);
      }))
    return "a SPIFFE ID is not that of a service in the exporter's trust domain";
  const auto& protocol = meta.protocol();
  if (protocol != "tcp" && protocol != "http" && protocol != "http2" && protocol != "grpc")
    return "its protocol is unknown";
  return {};
}

std::string_view kind_refusal(const messages::ImportedInstance& row,
                              std::string_view trust_domain) {
  const auto& service = row.instance().service();
  if (service.kind() == "connect-proxy")
    return proxy_refusal(row, trust_domain);
  if (!service.kind().empty())
    return "its kind cannot be exported";
  if (messages::folded(service.service()) != messages::folded(row.service()))
    return "it belongs to another service";
  return {};
}

std::uint64_t digest_of_bytes(std::string_view bytes) {
  const auto hash = storage::sha256(bytes);
  std::uint64_t digest = 0;
  for (std::size_t i = 0; i < sizeof digest; ++i)
    digest = digest << 8U | hash[i];
  return digest;
}

}  // namespace

bool is_importable_name(std::string_view name) {
  return !name.empty() && name.size() <= messages::peering::imported_name_bytes_max &&
         std::ranges::none_of(name, is_control_character) && messages::is_utf8(name);
}

bool is_exportable_name(std::string_view service) {
  return is_importable_name(service) && service != "*" && messages::folded(service) != "consul";
}

messages::CheckServiceNode shared_fields(const messages::CheckServiceNode& instance,
                                         const std::string& datacenter) {
  messages::CheckServiceNode shared;
  copy_node(instance.node(), *shared.mutable_node());
  shared.mutable_node()->set_datacenter(datacenter);
  copy_service(instance.service(), *shared.mutable_service());
  for (const auto& check : instance.checks())
    copy_check(check, *shared.add_checks());
  return shared;
}

std::string import_refusal(const messages::ImportedInstance& row, std::string_view trust_domain) {
  constexpr auto bytes_max = messages::peering::imported_instance_bytes_max;
  if (row.ByteSizeLong() > bytes_max)
    return fmt::format("it is larger than {} KiB", bytes_max >> 10U);
  if (!is_exportable_name(row.service()))
    return "the service's name is invalid";
  for (const auto why :
       {node_refusal(row.instance().node()), service_refusal(row.instance().service()),
        checks_refusal(row.instance()), kind_refusal(row, trust_domain)}) {
    if (!why.empty())
      return std::string(why);
  }
  return {};
}

std::string printable(std::string_view text, std::size_t bytes_max) {
  auto shown = messages::to_valid_utf8(messages::utf8_front(text, bytes_max));
  std::ranges::replace_if(shown, is_control_character, '?');
  return shown;
}

std::string describe_instance(const messages::ImportedInstance& row) {
  constexpr std::size_t name_bytes = 64;
  return fmt::format(R"(instance "{}" of service "{}" on node "{}")",
                     printable(row.instance().service().id(), name_bytes),
                     printable(row.service(), name_bytes),
                     printable(row.instance().node().node(), name_bytes));
}

std::uint64_t service_digest(std::string_view name) {
  return digest_of_bytes(name);
}

std::uint64_t instance_digest(const messages::ImportedInstance& row) {
  return digest_of_bytes(canonical_bytes(row));
}

}  // namespace troupe::actors::peering
