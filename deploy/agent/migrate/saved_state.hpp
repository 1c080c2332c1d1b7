// The stored data of a datacenter, from a snapshot file or a running agent, of Consul or troupe.
// A snapshot is consistent, is never filtered by ACLs, and can be read one record at a time.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <google/protobuf/message.h>

#include "deploy/agent/commands/snapshot_source.hpp"
#include "gateway/cli/api_client.hpp"
#include "storage/archive/archive.hpp"

namespace troupe::agent::migrate {

// Visits the records in the order of their positions.
class saved_state {
 public:
  using position = std::pair<std::size_t, std::string_view>;  // the table's slot, the stored key

  static messages::result<saved_state> open(const std::string& file,
                                            const gateway::cli::terminal& with,
                                            const snapshot_target& target = {});
  static messages::result<saved_state> download(const gateway::cli::api_client& client,
                                                const gateway::cli::terminal& with,
                                                const snapshot_target& target = {});

  // Unset if the snapshot is troupe's.
  const std::optional<storage::consul::conversion_report>& conversion() const {
    return source_.consul;
  }

  const messages::ArchiveFacts& facts() const { return reader_->facts(); }

  bool at_end() const { return !rows_; }
  messages::result<void> advance();
  // Only of a converted snapshot, whose file this object keeps.
  messages::result<void> rewind();

  // Of the current record.
  position where() const { return {slot_, rows_->rows(row_).key()}; }
  const std::string& table() const { return rows_->table(); }
  const std::string& bytes() const { return rows_->rows(row_).value(); }
  // `into` has the table's type.
  void read(google::protobuf::Message& into) const;
  // Unset: it is of another table.
  template <class Table>
  std::optional<typename Table::value> row() const {
    if (slot_ != Table::slot)
      return std::nullopt;
    typename Table::value found;
    read(found);
    return found;
  }

 private:
  saved_state(snapshot_source source, std::unique_ptr<storage::archive_reader> reader)
      : source_(std::move(source)), reader_(std::move(reader)) {}

  snapshot_source source_;
  std::unique_ptr<storage::archive_reader> reader_;
  std::optional<messages::StoredRows> rows_;
  std::size_t slot_ = 0;
  int row_ = 0;
};

}  // namespace troupe::agent::migrate
