#include "storage/data_dir/cluster_identity.hpp"

#include <string>

#include "messages/cluster/cluster_id.hpp"
#include "storage/data_dir/checked_file.hpp"

namespace troupe::storage {

std::optional<cluster_identity> parse_cluster_identity(const std::string& text) {
  const auto fields = parse_checked_file(text);
  if (!fields)
    return std::nullopt;
  return cluster_identity{
      .id = number_field(*fields, "id", 16),
      .generation = static_cast<std::uint32_t>(number_field(*fields, "generation")),
      .recovery_index = number_field(*fields, "recovery_index"),
      .has_other_voters = number_field(*fields, "has_other_voters") != 0};
}

messages::result<void> write_cluster_identity(const std::filesystem::path& file,
                                              const cluster_identity& identity) {
  return write_checked_file(file, {{"id", messages::cluster_id_text(identity.id)},
                                   {"generation", std::to_string(identity.generation)},
                                   {"recovery_index", std::to_string(identity.recovery_index)},
                                   {"has_other_voters", identity.has_other_voters ? "1" : "0"}});
}

}  // namespace troupe::storage
