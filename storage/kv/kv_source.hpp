// The list of read_kv_tree(), row by row.
#pragma once

#include <string>

#include "storage/kv/tables.hpp"
#include "storage/list_source.hpp"

namespace troupe::storage {

class kv_source final : public table_source<kv_table> {
 public:
  using table_source::table_source;
  std::string key_of(const row& one) const override {
    return static_cast<const messages::KvEntry&>(one).key();
  }
};

}  // namespace troupe::storage
