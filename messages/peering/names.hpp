// The names that both sides of a peering must agree on, and what a peering's state means.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "messages/peering/peering.pb.h"

namespace troupe::messages::peering {

// A DNS label in lower case.
inline bool is_valid_peer_name(std::string_view name) {
  const auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-';
  };
  return !name.empty() && name.size() <= 63 && name.front() != '-' && name.back() != '-' &&
         std::ranges::all_of(name, is_allowed);
}

inline std::string invalid_peer_name_error(std::string_view name) {
  return std::string(name) +
         " is not a valid peer name: a valid peering name must consist of lower case alphanumeric "
         "characters or '-', and must start and end with an alphanumeric character";
}

// `peer` is the exporter's name for the importer; `trust_domain` is the exporter's.
inline std::string exported_sni(std::string_view service, std::string_view peer,
                                std::string_view trust_domain) {
  return std::string(service) + ".default.default." + std::string(peer) + ".external." +
         std::string(trust_domain);
}

// The SNI and the certificate name of a cluster's servers on a peering connection.
inline std::string peering_server_name(std::string_view datacenter, std::string_view trust_domain) {
  return "server." + std::string(datacenter) + ".peering." + std::string(trust_domain);
}

inline constexpr std::string_view exported_proxy_suffix = "-sidecar-proxy";

// The name of the instances that stand for the exporter's mesh gateways.
inline std::string exported_proxy_name(std::string_view service) {
  return std::string(service) + std::string(exported_proxy_suffix);
}

// Its token was redeemed, and neither side has deleted it. Only then are its imports visible and
// its roots trusted.
inline bool is_established(const Peering& peering) {
  return peering.state() == Peering::ESTABLISHING || peering.state() == Peering::ACTIVE ||
         peering.state() == Peering::FAILING;
}

// Config entries are replicated, so those with this name may be meant for another cluster.
inline bool is_ambiguous(const Peering& peering) {
  return !peering.namesakes().empty();
}

}  // namespace troupe::messages::peering
