#include "actors/telemetry/log.hpp"

#include <spdlog/spdlog.h>

namespace troupe::actors::log {
void write(log_level level, fmt::string_view text, fmt::format_args values) {
  auto* logger = spdlog::default_logger_raw();
  // Both count from trace to error.
  if (const auto theirs = static_cast<spdlog::level::level_enum>(level); logger->should_log(theirs))
    logger->log(theirs, fmt::vformat(text, values));
}

}  // namespace troupe::actors::log
