// How a list that was read from one snapshot is brought to another, row by row.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <google/protobuf/message.h>

#include "storage/lmdb/transaction.hpp"
#include "storage/lmdb/write_journal.hpp"

namespace troupe::storage {

class list_source {
 public:
  using row = google::protobuf::Message;
  using key_list = std::optional<std::vector<std::string>>;

  virtual ~list_source() = default;

  // Equal only for equal lists.
  virtual std::string name() const = 0;
  // The list is in the order of these keys.
  virtual std::string key_of(const row& one) const = 0;
  // At least the keys of all rows that differ within the range, which ends at `txn`. It has to
  // consult the journal of every table that read_row() reads. Unset: unknown.
  virtual key_list changed_keys(const read_transaction& txn, const journal_range& range) const = 0;
  // Null: the list has no such row.
  virtual std::unique_ptr<row> read_row(const read_transaction& txn,
                                        const std::string& key) const = 0;
};

// The rows of one table under a prefix, which outlives this object.
template <class Table>
class table_source : public list_source {
 public:
  explicit table_source(std::string_view prefix = {}) : prefix_(prefix) {}

  std::string name() const override { return composite_key({Table::name, prefix_}); }
  key_list changed_keys(const read_transaction& txn, const journal_range& range) const override {
    return txn.journal().keys(Table::slot, prefix_, range);
  }
  std::unique_ptr<row> read_row(const read_transaction& txn,
                                const std::string& key) const override {
    auto found = txn.get<Table>(key);
    return found ? std::make_unique<typename Table::value>(std::move(*found)) : nullptr;
  }

 private:
  std::string_view prefix_;
};

}  // namespace troupe::storage
