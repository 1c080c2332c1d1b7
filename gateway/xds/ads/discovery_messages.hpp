// The requests and responses of both xDS variants, in one form. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gateway/xds/ads/resource_store.hpp"
#include "messages/result.hpp"

namespace troupe::gateway::xds {

enum class protocol_variant : std::uint8_t { delta, sotw };

struct client_node {
  std::string id;
  std::string node_name;  // of the catalog node that has the proxy; empty: this agent
  std::string token;      // for clients that cannot send a header
  std::string software;   // "envoy 1.40.2"
  bool is_proxyless = false;
};

struct discovery_request {
  std::optional<resource_type> type;   // unset: one that is not served
  std::vector<std::string> subscribe;  // state of the world: all names
  std::vector<std::string> unsubscribe;
  std::vector<std::pair<std::string, std::string>> initial_versions;
  std::string notes;  // of the resources that the client has, concatenated
  std::string nonce;
  std::optional<std::string> error;  // of a NACK, without key material
  bool has_resources = false;        // the client has accepted some of this type
};

struct discovery_response {
  resource_type type = resource_type::secret;
  std::string nonce;
  std::vector<resource_ptr> resources;
  std::vector<std::string> removed;  // only for delta
};

// `node` is for the first request of a stream, and null afterwards.
messages::result<discovery_request> parse_request(protocol_variant variant, std::string_view bytes,
                                                  client_node* node);
std::string encode_response(protocol_variant variant, const discovery_response& response);

// Envoy's error messages may quote the resource. The result is also of bounded length.
std::string without_key_material(std::string_view message);

}  // namespace troupe::gateway::xds
