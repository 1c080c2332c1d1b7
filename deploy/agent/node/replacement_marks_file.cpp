#include "deploy/agent/node/replacement_marks_file.hpp"

#include <string>

#include "actors/system/failed_sync.hpp"
#include "actors/system/text_file.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/text/hex.hpp"
#include "storage/data_dir/checked_file.hpp"

namespace troupe::agent {

replacement_marks_file::marks replacement_marks_file::load(messages::history_id history) const {
  const auto loaded = std::make_shared<messages::ReplacementMarks>();
  if (std::error_code error; !std::filesystem::exists(file_, error) && !error)
    return loaded;
  const auto text = actors::read_file(file_.string());
  auto fields = text ? storage::parse_checked_file(*text) : std::nullopt;
  const auto bytes = fields ? messages::from_hex((*fields)["marks"]) : std::nullopt;
  if (!bytes || !loaded->ParseFromString(*bytes)) {
    actors::log::warn("agent: {}; replaced hosts may be listed as problems again",
                      text ? file_.string() + " is damaged" : text.error().detail);
    loaded->Clear();
  } else if (history != messages::history_id{storage::number_field(*fields, "cluster_id"),
                                             storage::number_field(*fields, "generation")}) {
    loaded->Clear();
  }
  return loaded;
}

bool replacement_marks_file::is_due(messages::history_id history, const marks& current) const {
  // A server that starts has none for a moment. Outdated marks remain true, and can stay.
  return !current->marks().empty() && history.cluster != 0 &&
         (history != saved_history_ || current->version() != saved_version_);
}

void replacement_marks_file::save(messages::history_id history, const marks& current) {
  if (!is_due(history, current))
    return;
  const auto text =
      storage::with_checksum_line({{"cluster_id", std::to_string(history.cluster)},
                                   {"generation", std::to_string(history.generation)},
                                   {"marks", messages::to_hex(current->SerializeAsString())}});
  if (actors::persist_file(file_, text)) {
    saved_history_ = history;
    saved_version_ = current->version();
  }
}

}  // namespace troupe::agent
