// How each request becomes calls of Consul's RPC. The rows are in requests/.
//
// A row lists the fields that it handles, separated by spaces, and any other set field is refused.
// `key=Key` also copies that field to exchange::arguments().
#pragma once

#include <array>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <google/protobuf/message.h>

#include "actors/rpc/consul/wire/values.hpp"
#include "messages/consul/versions.hpp"

namespace troupe::actors::consul {

class exchange;
using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
namespace versions = messages::consul_versions;

// Aborts for a field that does not exist.
using field_names = std::vector<std::pair<const FieldDescriptor*, std::string>>;
field_names parse_field_names(const Descriptor& type, std::string_view list);

messages::failure unsupported(std::string_view what);
// Also names the version that has it, if any.
messages::failure unsupported(std::string_view what, versions::release needed,
                              versions::release running);

// Of a `build` tag. Servers that are older than supported, or do not say, count as the oldest.
versions::release servers_version(std::string_view build);

// In the order of KvWrite::Verb and KeyringRequest::Operation.
inline constexpr std::array kv_verbs{"set",         "cas",  "delete", "delete-cas",
                                     "delete-tree", "lock", "unlock"};
inline constexpr std::array keyring_operations{"list", "install", "use", "remove"};

struct request_row {
  field_names fields;
  std::function<void(exchange&, const Message& request, Message& response)> translate;
};

// Decides about a set field that the version's struct lacks. Without one, it is refused, as is a
// value that the version does not know.
enum class extra_field : std::uint8_t { keep, drop };
using extra_field_policy = std::function<extra_field(const FieldDescriptor&)>;

// Go's binary form of a time.
std::string go_time_bytes(std::int64_t unix_ns, int utc_offset = 0);

class request_table {
 public:
  // One call, as in exchange::query_into().
  template <class Request>
  void query(std::string_view fields, std::string_view method, std::string_view results) {
    add_query(*Request::descriptor(), fields, method, results);
  }

  // `Request` may also be a payload of Command, with a CommandResult.
  template <class Request, class Response>
  void coded(std::string_view fields, void (*translate)(exchange&, const Request&, Response&)) {
    rows_[Request::descriptor()] = {
        parse_field_names(*Request::descriptor(), fields),
        [translate](exchange& with, const Message& request, Message& response) {
          translate(with, static_cast<const Request&>(request), dynamic_cast<Response&>(response));
        }};
  }

  // Requests and payloads without a counterpart, by name. Users read `feature` in the error.
  void refuse(std::string_view feature, std::string_view types);

  bool lists(const Descriptor& type) const {
    return rows_.contains(&type) || refused_.contains(&type);
  }
  messages::result<const request_row*> find(const Descriptor& type) const;

  // The reverse of fill_row(). Internal fields are left out.
  messages::result<value> encode(const Message& from, const extra_field_policy& extras = {},
                                 versions::release version = versions::tested) const;
  messages::result<value> encode(const Message& from, const FieldDescriptor& field,
                                 const extra_field_policy& extras = {},
                                 versions::release version = versions::tested) const;

 private:
  void add_query(const Descriptor& type, std::string_view fields, std::string_view method,
                 std::string_view results);
  messages::result<value> encode_item(const Message& from, const FieldDescriptor& field, int index,
                                      const extra_field_policy& extras,
                                      versions::release version) const;

  std::unordered_map<const Descriptor*, request_row> rows_;
  std::unordered_map<const Descriptor*, std::string_view> refused_;
};

// Without empty messages, which say nothing.
bool has_content(const Message& from, const FieldDescriptor& field);

const request_table& consul_requests();

void add_acl_rows(request_table& table);
void add_catalog_rows(request_table& table);
void add_certificate_rows(request_table& table);
void add_kv_rows(request_table& table);
void add_mesh_rows(request_table& table);
void add_operator_rows(request_table& table);
void add_overview_rows(request_table& table);
void add_prepared_query_rows(request_table& table);
void add_replication_rows(request_table& table);

}  // namespace troupe::actors::consul
