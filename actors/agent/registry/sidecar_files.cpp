#include "actors/agent/registry/sidecar_files.hpp"

#include "actors/agent/registry/service_validation.hpp"
#include "actors/agent/registry/sidecar.hpp"

namespace troupe::actors {

namespace {

// Returns whether the files need to be rewritten. `own` is the file with the sidecar's ID, if any.
bool join_sidecar(service_file& parent, const service_file* own) {
  auto& service = *parent.kept.mutable_service();
  const bool has_copy = service.connect().has_sidecar_service();
  if (has_copy && service.connect().sidecar_service().id().empty())
    return false;  // not whole, as before 0.10.0, so it has no file of its own
  const bool is_legacy = parent.format == file_format::legacy;
  // Earlier releases update only the parent's file.
  if (is_legacy &&
      (own == nullptr || (has_copy && (own->is_sidecar || own->modified <= parent.modified))))
    return true;
  if (own == nullptr || !own->is_sidecar) {  // deregistered, or registered by itself since
    if (has_copy)
      service.mutable_connect()->clear_sidecar_service();
    return has_copy || is_legacy;
  }
  auto joined = parent.kept;
  auto& sidecar = *joined.mutable_service()->mutable_connect()->mutable_sidecar_service();
  sidecar = own->kept.service();
  sidecar.set_token(own->kept.token());
  // They differ after a crash between the two renames. The parent's is the commit.
  if (has_copy && own->format == file_format::shared)
    return sidecar_file_text(joined) != sidecar_file_text(parent.kept);
  parent.kept.Swap(&joined);
  return parent.format != file_format::consul || own->format != file_format::consul;
}

}  // namespace

std::vector<messages::KeptCheck> missing_sidecar_checks(const service_files& services,
                                                        const check_files& checks) {
  std::vector<messages::KeptCheck> missing;
  for (const auto& [id, parent] : services) {
    const auto own = services.find(sidecar_id_of(id));
    const auto prefix = "service:" + sidecar_id_of(id);
    if (own == services.end() || !own->second.is_sidecar || checks.contains(prefix) ||
        checks.contains(prefix + ":1") || checks.contains(prefix + ":2"))
      continue;
    auto sidecar = own->second.kept.service();
    add_sidecar_checks(parent.kept.service(), sidecar);
    int number = 0;
    for (const auto& check : sidecar.checks()) {
      auto& kept = missing.emplace_back();
      kept.set_token(own->second.kept.token());
      kept.set_token_is_recorded(true);
      *kept.mutable_check() = check;
      kept.mutable_check()->set_id(prefix + ":" + std::to_string(++number));
      kept.mutable_check()->set_service_id(sidecar.id());
    }
  }
  return missing;
}

file_repairs join_sidecars(service_files& services) {
  file_repairs repairs;
  // A parent sorts before its sidecar, so a sidecar that the loop reaches has none.
  for (auto& [id, file] : services) {
    if (file.is_sidecar && file.format == file_format::shared) {
      repairs.remove.insert(id);
      continue;
    }
    const auto own = services.find(sidecar_id_of(id));
    if (join_sidecar(file, own == services.end() ? nullptr : &own->second))
      repairs.rewrite.insert(id);
    if (file.kept.service().connect().has_sidecar_service())
      services.erase(sidecar_id_of(id));
  }
  for (const auto& id : repairs.remove)
    services.erase(id);
  return repairs;
}

}  // namespace troupe::actors
