#include "storage/archive/table_rows.hpp"

#include <array>

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include "messages/json/json_codec.hpp"
#include "messages/json/json_text.hpp"
#include "storage/tables.hpp"

namespace troupe::storage {

namespace {

// What can be done with a row of a table whose type is not known.
struct row_kind {
  bool (*is_readable)(std::string_view value) = nullptr;
  std::string (*to_json)(const whole_row& row) = nullptr;
  std::string_view (*to_canonical)(std::string_view value, std::string& buffer) = nullptr;
};

void write_deterministically(const google::protobuf::MessageLite& message, std::string& buffer) {
  buffer.clear();
  google::protobuf::io::StringOutputStream stream(&buffer);
  google::protobuf::io::CodedOutputStream coded(&stream);
  coded.SetSerializationDeterministic(true);
  message.SerializeToCodedStream(&coded);
}

template <class Table>
std::string_view to_canonical(std::string_view value, [[maybe_unused]] std::string& buffer) {
  // A KvEntry has no map, and is the bulk of many states.
  if constexpr (protobuf_value<typename Table::value> && Table::slot != kv_table::slot) {
    typename Table::value row;
    if (decode_value(value, row)) {
      write_deterministically(row, buffer);
      return buffer;
    }
  }
  return value;
}

template <class Table>
bool is_readable(std::string_view value) {
  typename Table::value into{};
  return decode_value(value, into);
}

template <class Table>
std::string to_json(const whole_row& row) {
  typename Table::value value{};
  decode_value(row.value, value);
  if constexpr (protobuf_value<typename Table::value>) {
    return messages::to_json(value);
  } else {
    std::string out = "{\"Key\":";
    messages::append_json_text(out, row.key);
    if constexpr (std::is_same_v<typename Table::value, std::uint64_t>)
      out += ",\"Value\":" + std::to_string(value);
    if constexpr (std::is_same_v<typename Table::value, std::string>)
      messages::append_json_text(out.append(",\"Value\":"), value);
    return out + "}";
  }
}

template <class... Tables>
constexpr std::array<row_kind, state_tables.size()> kinds_of() {
  std::array<row_kind, state_tables.size()> kinds{};
  ((kinds[Tables::slot] = {&is_readable<Tables>, &to_json<Tables>, &to_canonical<Tables>}), ...);
  return kinds;
}

constexpr auto kinds =
    kinds_of<meta_table, index_table, kv_table, kv_tombstone_table, node_table, node_id_table,
             service_table, service_by_name_table, service_by_connect_table, check_table,
             check_by_instance_table, check_by_service_table, check_by_status_table, ca_root_table,
             session_table, session_by_node_table, session_by_check_table, kv_by_session_table,
             coordinate_table, autopilot_table, prepared_query_table, prepared_query_by_name_table,
             prepared_query_by_session_table, virtual_ip_table, service_elsewhere_table,
             acl_policy_table, acl_policy_by_name_table, acl_role_table, acl_role_by_name_table,
             acl_token_table, acl_token_by_secret_table, acl_auth_method_table,
             acl_binding_rule_table, ca_configuration_table, join_token_table, service_name_table,
             timeline_table, kv_by_end_table, config_entry_table, service_list_table, usage_table,
             node_count_table, check_count_table, address_table, node_trust_table,
             revoked_node_table>();

consteval bool all_are_known() {
  for (const auto& kind : kinds) {
    if (kind.is_readable == nullptr)
      return false;
  }
  return true;
}
static_assert(all_are_known(), "a table is missing in the list above");

}  // namespace

std::optional<std::size_t> find_state_table(std::string_view name) {
  for (std::size_t slot = meta_table::slot + 1; slot < state_tables.size(); ++slot) {
    if (state_tables[slot] == name)
      return slot;
  }
  return std::nullopt;
}

bool is_readable_row(std::size_t slot, std::string_view stored_key, std::string_view stored_value) {
  const auto row = whole_row_of(stored_key, stored_value);
  return row && !row->key.empty() && kinds.at(slot).is_readable(row->value);
}

std::string_view canonical_value(std::size_t slot, std::string_view value, std::string& buffer) {
  return kinds.at(slot).to_canonical(value, buffer);
}

std::string json_of_row(std::size_t slot, std::string_view stored_key,
                        std::string_view stored_value) {
  const auto row = whole_row_of(stored_key, stored_value);
  return row ? kinds.at(slot).to_json(*row) : "null";
}

}  // namespace troupe::storage
