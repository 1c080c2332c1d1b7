// The entries of API gateways, and the status of gateways and routes, which is never stored.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "messages/config_entry/route_binding.hpp"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

// Whether entries of this kind have a status.
bool has_entry_status(std::string_view kind);

// For one query. It binds each gateway and compiles each chain once.
class api_gateway_reader {
 public:
  using entry_list = google::protobuf::RepeatedPtrField<messages::ConfigEntry>;

  explicit api_gateway_reader(const read_transaction& txn) : txn_(txn) {}

  // As ApiGatewayEntries has them.
  void read_entries(const std::string& gateway, entry_list& out);
  void add_status(messages::ConfigEntry& entry);

  // Of all that it has looked up, whether that exists or not.
  std::vector<std::string> topics() const;
  // Of the gateways' instances, whose rejections a status shows.
  std::uint64_t catalog_index() const { return catalog_index_; }

 private:
  struct bound_gateway {
    messages::ProxyConfig config;
    messages::config_entries::gateway_binding binding;
  };

  std::optional<messages::ConfigEntry> find(std::string_view kind, const std::string& name);
  messages::config_entries::chain_protocol protocols();
  std::string read_rejections(const std::string& gateway);
  void add_defects(messages::ConfigEntry& route);
  const bound_gateway& bound(const std::string& gateway);
  template <class Route>
  void add_route_status(Route& route);

  const read_transaction& txn_;
  std::set<std::string> topics_;
  std::map<std::string, messages::result<std::string>> protocols_;
  std::map<std::string, bound_gateway> gateways_;
  std::map<std::string, std::set<std::string>> chain_defects_;  // of the services in protocols_
  std::uint64_t catalog_index_ = 0;
};

}  // namespace troupe::storage
