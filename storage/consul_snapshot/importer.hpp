// What the importers of all record types share.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "messages/msgpack/value.hpp"
#include "storage/apply.hpp"
#include "storage/consul_snapshot/convert.hpp"

namespace troupe::storage::consul {

using messages::msgpack::decoder;
using messages::msgpack::value;

// Equal texts are counted.
class findings {
 public:
  void add(const std::string& text, loss_kind kind = loss_kind::other);
  void report(std::vector<std::string>& lines, std::map<std::string, loss_kind>& kinds) const;

 private:
  std::map<std::pair<std::string, loss_kind>, std::uint64_t> counts_;
};

// The CA's records, which are imported together at the end.
struct ca_records {
  struct root {
    messages::CaRoot row;
    std::int64_t rotated_out_ns = 0;
  };
  struct provider_state {
    std::string private_key;
    std::string intermediate;  // of a secondary datacenter
  };

  std::vector<root> roots;
  std::vector<provider_state> keys;
  std::string cluster_id;
  std::string provider;
  std::optional<messages::CaConfiguration> configuration;  // only of the built-in provider
};

// What an unknown field of a row may have meant.
enum class risk : std::uint8_t { data, access };

struct importer {
  apply_context* batch = nullptr;
  std::int64_t unix_now_ns = 0;
  findings warnings;
  findings blockers;
  ca_records ca;
  // By datacenter: the number of servers, and of nodes.
  std::map<std::string, std::pair<std::uint64_t, std::uint64_t>> datacenters;
  std::string renamed_from;
  std::string renamed_to;

  write_transaction& txn() const { return batch->txn(); }
  // False: the row is to be left out, which has been reported. `what` is its kind, for the report.
  messages::result<bool> fill(const value& from, google::protobuf::Message& into,
                              const std::string& what, risk at_stake = risk::data);
};

// For a record without the field that it is found by.
messages::failure missing(const char* field);

messages::result<void> import_registration(importer& to, value record);
messages::result<void> import_coordinates(importer& to, value record);
messages::result<void> import_virtual_ip(importer& to, value record);
messages::result<void> import_free_virtual_ip(importer& to, value record);

messages::result<void> import_key(importer& to, value record);
messages::result<void> import_session(importer& to, value record);
messages::result<void> import_query(importer& to, value record);
messages::result<void> import_autopilot(importer& to, value record);
messages::result<void> import_config_entry(importer& to, value record);
messages::result<void> finish_config_entries(importer& to);

messages::result<void> import_token(importer& to, value record);
messages::result<void> import_policy(importer& to, value record);
messages::result<void> import_role(importer& to, value record);
messages::result<void> import_auth_method(importer& to, value record);
messages::result<void> import_binding_rule(importer& to, value record);
messages::result<void> import_index(importer& to, value record);

messages::result<void> import_ca_root(importer& to, value record);
messages::result<void> import_ca_provider_state(importer& to, value record);
messages::result<void> import_ca_configuration(importer& to, value record);
messages::result<void> finish_ca(importer& to);

}  // namespace troupe::storage::consul
