#include "storage/peering/imported_row.hpp"

#include <iterator>
#include <map>
#include <string_view>

#include <fmt/core.h>
#include <google/protobuf/util/message_differencer.h>

#include "messages/go_compat/go_quote.hpp"
#include "messages/limit_reached.hpp"
#include "messages/peering/limits.hpp"
#include "messages/peering/names.hpp"
#include "storage/catalog/virtual_ips.hpp"

namespace troupe::storage {

namespace {

// A proxy of this cluster dials these names and accepts these identities.
std::string check_peer_meta(const messages::PeerMeta& meta, const std::string& trust_domain) {
  const auto outside = [&](const std::string& name) {
    return fmt::format("names {}, which is outside the peer's trust domain {}",
                       messages::go_quote(name.substr(0, messages::peering::peer_text_bytes_max)),
                       trust_domain);
  };
  const auto sni_suffix = ".external." + folded(trust_domain);
  for (const auto& each : meta.sni()) {
    if (!folded(each).ends_with(sni_suffix))
      return outside(each);
  }
  const auto id_prefix = "spiffe://" + folded(trust_domain) + "/";
  for (const auto& each : meta.spiffe_id()) {
    if (!folded(each).starts_with(id_prefix))
      return outside(each);
  }
  return {};
}

// True if it has changed.
template <class Part>
bool set_part_indexes(Part& now, const Part* before, std::uint64_t index) {
  now.set_create_index(before == nullptr ? index : before->create_index());
  if (before != nullptr) {
    now.set_modify_index(before->modify_index());
    // Equal bytes are the usual case. Different ones prove nothing, since maps have no order.
    if (now.SerializeAsString() == before->SerializeAsString() ||
        google::protobuf::util::MessageDifferencer::Equivalent(now, *before))
      return false;
  }
  now.set_modify_index(index);
  return true;
}

}  // namespace

bool is_imported_proxy(const messages::ImportedInstance& row) {
  const auto& service = row.instance().service();
  return service.kind() == "connect-proxy" &&
         folded(service.service()) == messages::peering::exported_proxy_name(folded(row.service()));
}

std::string check_imported_name(const std::string& name) {
  constexpr auto bytes_max = messages::peering::imported_name_bytes_max;
  if (name.empty())
    return "an imported service, node or instance has no name";
  if (name.size() <= bytes_max)
    return {};
  messages::limit_reached<"imported_name_bytes_max">();
  return fmt::format("an imported name is longer than {} bytes", bytes_max);
}

std::string check_imported_row(const messages::ImportedInstance& row,
                               const messages::Peering& peering) {
  const auto& service = row.instance().service();
  for (const auto* name : {&row.service(), &row.instance().node().node(), &service.id()}) {
    if (auto why = check_imported_name(*name); !why.empty())
      return why;
  }
  std::string why;
  if (row.ByteSizeLong() > messages::peering::imported_instance_bytes_max) {
    messages::limit_reached<"imported_instance_bytes_max">();
    why = fmt::format("is larger than {} bytes", messages::peering::imported_instance_bytes_max);
  } else if (is_imported_proxy(row)) {
    why = folded(service.proxy().destination_service_name()) == folded(row.service())
              ? check_peer_meta(service.connect().peer_meta(), peering.peer().trust_domain())
              : "is a proxy for another service";
  } else if (folded(service.service()) != folded(row.service())) {
    why = "belongs to another service";
  }
  return why.empty() ? why
                     : fmt::format("the instance {} of the exported service {} {}",
                                   messages::go_quote(service.id()),
                                   messages::go_quote(row.service()), why);
}

void adopt_imported_row(messages::ImportedInstance& row, const std::string& peer) {
  auto& instance = *row.mutable_instance();
  auto& service = *instance.mutable_service();
  instance.clear_changed_at();
  instance.clear_is_gone();
  instance.mutable_node()->set_peer_name(peer);
  service.set_peer_name(peer);
  service.set_node(instance.node().node());
  for (auto& check : *instance.mutable_checks())
    check.set_peer_name(peer);
  service.clear_proxy();
  if (is_imported_proxy(row)) {
    service.mutable_proxy()->set_destination_service_name(row.service());
    service.mutable_connect()->clear_native();
  } else {
    service.clear_connect();
  }
  auto& tagged = *service.mutable_tagged_addresses();
  for (auto each = tagged.begin(); each != tagged.end();)
    each =
        folded(each->first).starts_with(virtual_address_tag) ? tagged.erase(each) : std::next(each);
}

import_difference set_imported_indexes(messages::CheckServiceNode& now,
                                       const messages::CheckServiceNode* before,
                                       std::uint64_t index) {
  const bool is_new = before == nullptr;
  const bool node_differs =
      set_part_indexes(*now.mutable_node(), is_new ? nullptr : &before->node(), index);
  const bool service_differs =
      set_part_indexes(*now.mutable_service(), is_new ? nullptr : &before->service(), index);
  std::map<std::string_view, const messages::HealthCheck*> former;
  if (!is_new) {
    for (const auto& check : before->checks())
      former.emplace(check.check_id(), &check);
  }
  bool checks_differ = !is_new && before->checks_size() != now.checks_size();
  for (auto& check : *now.mutable_checks()) {
    const auto found = former.extract(check.check_id());
    checks_differ |= set_part_indexes(check, found.empty() ? nullptr : found.mapped(), index);
  }
  const bool in_listing = node_differs || service_differs;
  return {.in_listing = in_listing, .in_anything = in_listing || checks_differ};
}

}  // namespace troupe::storage
