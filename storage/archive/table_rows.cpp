#include "storage/archive/table_rows.hpp"

#include <algorithm>
#include <array>

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include "messages/json/json_codec.hpp"
#include "messages/json/json_text.hpp"
#include "storage/archive/commands.hpp"
#include "storage/assembly/tables.hpp"

namespace troupe::storage {

namespace {

// What can be done with a row of a table whose type is not known.
struct row_kind {
  bool (*is_readable)(std::string_view value) = nullptr;
  std::string (*to_json)(const whole_row& row) = nullptr;
  std::string_view (*to_canonical)(std::string_view value, std::string& buffer) = nullptr;
  unsigned (*feature_level)(std::string_view value) = nullptr;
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

template <class Table>
unsigned row_feature_level([[maybe_unused]] std::string_view value) {
  if constexpr (requires(typename Table::value row) { Table::feature_level_of(row); }) {
    typename Table::value row;
    decode_value(value, row);
    return Table::feature_level_of(row);
  }
  return 0;
}

constexpr auto kinds = by_slot(all_tables, []<class Table>() {
  return row_kind{&is_readable<Table>, &to_json<Table>, &to_canonical<Table>,
                  &row_feature_level<Table>};
});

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

unsigned feature_level_of(const messages::RestoreState& step) {
  const auto& rows = step.rows().rows();
  const auto slot = find_state_table(rows.table());
  if (!slot)
    return 0;
  auto level = table_feature_levels.at(*slot);
  for (const auto& stored : rows.rows()) {
    if (const auto row = whole_row_of(stored.key(), stored.value()))
      level = std::max(level, kinds.at(*slot).feature_level(row->value));
  }
  return level;
}

std::string json_of_row(std::size_t slot, std::string_view stored_key,
                        std::string_view stored_value) {
  const auto row = whole_row_of(stored_key, stored_value);
  return row ? kinds.at(slot).to_json(*row) : "null";
}

}  // namespace troupe::storage
