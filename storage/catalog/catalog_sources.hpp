// The lists of read_catalog.hpp, row by row.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "storage/catalog/tables.hpp"
#include "storage/list_source.hpp"

namespace troupe::storage {

// Of read_nodes().
class node_source final : public table_source<node_table> {
 public:
  std::string key_of(const row& one) const override;
};

// Of read_checks_in_state() or read_service_checks().
class check_source final : public table_source<check_table> {
 public:
  enum class by { state, service };
  // `wanted` outlives this object.
  check_source(by what, std::string_view wanted) : by_(what), wanted_(wanted) {}

  std::string name() const override;
  std::string key_of(const row& one) const override;
  std::unique_ptr<row> read_row(const read_transaction& txn, const std::string& key) const override;

 private:
  by by_;
  std::string_view wanted_;
};

// Of read_service_health() (`with_checks`) or read_service_nodes(), without regard to tags.
class instance_source final : public list_source {
 public:
  // Whether the selection is one range of one index, as this class requires.
  static bool covers(const read_transaction& txn, const messages::ServiceSelection& selection);
  instance_source(const messages::ServiceSelection& selection, bool with_checks);
  // Of all services, with checks.
  instance_source() = default;

  std::string name() const override;
  std::string key_of(const row& one) const override;
  key_list changed_keys(const read_transaction& txn, const journal_range& range) const override;
  std::unique_ptr<row> read_row(const read_transaction& txn, const std::string& key) const override;

 private:
  std::size_t index_slot() const;
  row_scanner scan_node(const read_transaction& txn, std::string_view node) const;

  bool is_connect_ = false;
  bool with_checks_ = true;
  std::string prefix_;  // in the index; empty: the table itself
};

}  // namespace troupe::storage
