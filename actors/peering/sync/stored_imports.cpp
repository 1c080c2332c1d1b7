#include "actors/peering/sync/stored_imports.hpp"

#include "actors/peering/sync/import_rules.hpp"
#include "actors/peering/sync/mesh_index.hpp"
#include "storage/peering/tables.hpp"

namespace troupe::actors::peering {

stored_imports::stored_imports(const std::string& peering_id)
    : prefix_(storage::imported_instance_table::of_peering(peering_id)),
      last_service_(prefix_),
      last_instance_(prefix_) {}

bool stored_imports::advance(const storage::transaction& txn, std::size_t rows) {
  using services = storage::imported_service_table;
  using instances = storage::imported_instance_table;
  for (; rows > 0; --rows) {
    auto key = stored_key_after<services>(txn, prefix_, last_service_);
    if (!key)
      break;
    last_service_ = *std::move(key);
    const auto name = txn.get<services>(last_service_).value_or("");
    items_[service_key(name)] = {service_digest(name), 0};
  }
  for (; rows > 0; --rows) {
    auto key = stored_key_after<instances>(txn, prefix_, last_instance_);
    if (!key)
      return false;
    last_instance_ = *std::move(key);
    if (const auto row = txn.get<instances>(last_instance_))
      items_[last_instance_.substr(prefix_.size())] = {row->digest(), row->ByteSizeLong()};
  }
  return true;
}

}  // namespace troupe::actors::peering
