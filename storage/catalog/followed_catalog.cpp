#include "storage/catalog/followed_catalog.hpp"

#include <utility>

#include "messages/limits/streams.hpp"
#include "storage/catalog/catalog_rows.hpp"
#include "storage/catalog/tables.hpp"

namespace troupe::storage {

void followed_catalog::note(const messages::NodeService& row) {
  noted_.insert({row.service(), row.node(), row.id()});
}

void followed_catalog::note_respelled(const messages::NodeService& row, const std::string& node) {
  respelled_.insert({row.service(), node, row.id()});
}

void followed_catalog::absorb(const followed_catalog& part) {
  respelled_.insert(part.respelled_.begin(), part.respelled_.end());
  noted_.insert(part.noted_.begin(), part.noted_.end());
}

messages::CheckServiceNode followed_catalog::as_it_is(const transaction& txn,
                                                      const instance_name& name) {
  const auto row = txn.get<service_table>(service_table::key(name.node, name.id));
  if (row && folded(row->service()) == folded(name.service))
    return whole_instance(txn, *row);
  return as_gone(name);
}

messages::CheckServiceNode followed_catalog::as_gone(const instance_name& name) {
  messages::CheckServiceNode gone;
  gone.set_is_gone(true);
  gone.mutable_node()->set_node(name.node);
  gone.mutable_service()->set_service(name.service);
  gone.mutable_service()->set_id(name.id);
  return gone;
}

void followed_catalog::tell(write_transaction& txn, catalog_counts& counts, std::uint64_t index,
                            change_set& into) {
  if (noted_.empty())
    return;
  const auto add = [&](std::string topic, auto row) {
    row.set_changed_at(index);
    auto bytes = row.SerializeAsString();
    told_bytes_ += bytes.size();
    into.add_row(std::move(topic), index, std::move(bytes));
    if (told_bytes_ > messages::limits::recent_changes_bytes_max)
      into.lacks_catalog_rows = true;
  };
  for (const auto& name : std::exchange(respelled_, {}))
    add(topics::service(name.service), as_gone(name));
  for (const auto& name : std::exchange(noted_, {})) {
    if (!into.lacks_catalog_rows)
      add(topics::service(name.service), as_it_is(txn, name));
  }
  for (const auto& name : counts.write_names(txn)) {
    if (auto listed = listed_service(txn, name))
      add(topics::services, *std::move(listed));
    else
      into.add_row(topics::services, index, {});
  }
}

}  // namespace troupe::storage
