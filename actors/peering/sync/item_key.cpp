#include "actors/peering/sync/item_key.hpp"

#include "actors/peering/sync/import_rules.hpp"
#include "storage/lmdb/key.hpp"

namespace troupe::actors::peering {

std::string service_key(std::string_view service) {
  return storage::key_prefix({messages::folded(service)});
}

std::string instance_key(std::string_view service, std::string_view node, std::string_view id) {
  using messages::folded;
  return storage::composite_key({folded(service), folded(node), folded(id)});
}

std::string_view service_key_of(std::string_view key) {
  static const std::string terminator = storage::key_prefix({""});
  const auto end = key.find(terminator);
  return end == std::string_view::npos ? std::string_view()
                                       : key.substr(0, end + terminator.size());
}

messages::ImportedInstanceKey split_key(std::string_view key) {
  messages::ImportedInstanceKey names;
  names.set_service(storage::first_part(key));
  key.remove_prefix(service_key_of(key).size());
  names.set_node(storage::first_part(key));
  key.remove_prefix(service_key_of(key).size());
  names.set_id(std::string(key));
  return names;
}

bool is_valid_key(std::string_view key) {
  const auto names = split_key(key);
  if (!is_exportable_name(names.service()))
    return false;
  return key == service_key(names.service()) ||
         (is_importable_name(names.node()) && is_importable_name(names.id()) &&
          key == instance_key(names.service(), names.node(), names.id()));
}

}  // namespace troupe::actors::peering
