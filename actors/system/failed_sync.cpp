#include "actors/system/failed_sync.hpp"

#include "actors/system/condition_kinds.hpp"
#include "actors/telemetry/conditions.hpp"

namespace troupe::actors {

messages::result<void> report_write(const std::filesystem::path& file,
                                    messages::result<void> outcome) {
  const auto folder = file.parent_path().filename().string();
  if (outcome)
    process_conditions().clear(condition_kinds::disk_write, folder);
  else if (outcome.error().code == messages::errc::io)
    process_conditions().raise({.kind = condition_kinds::disk_write,
                                .subject = folder,
                                .title = "The agent on {node} cannot write to its data directory",
                                .cause = outcome.error().detail},
                               std::chrono::minutes{1});
  return outcome;
}

}  // namespace troupe::actors
