// What a datacenter's read routes return. Unlike a snapshot, Consul's responses do not pass through
// the importer, and they include what the servers derive, such as the gateways of a service.
#pragma once

#include <filesystem>

#include <boost/json.hpp>

#include "deploy/agent/migrate/compare.hpp"
#include "gateway/cli/api_client.hpp"

namespace troupe::agent::migrate {

// Where `migrate save` records them.
inline std::filesystem::path responses_beside(std::filesystem::path snapshot) {
  return snapshot += ".responses";
}

// By path. A key's value is replaced by its digest, but tokens have their secrets.
messages::result<boost::json::object> read_responses(const gateway::cli::api_client& client);

struct response_sides {
  const boost::json::object& before;
  const gateway::cli::api_client& after;
  bool is_consul_before = true;
  bool is_renamed = false;  // the datacenter
};

// Requests the same paths, and compares the members that Consul returns. An item that was written
// since is left to compare().
messages::result<kind_comparison> compare_responses(const response_sides& sides,
                                                    std::uint64_t listed_max);

}  // namespace troupe::agent::migrate
