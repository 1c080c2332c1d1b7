#include "deploy/agent/commands/snapshot_source.hpp"

#include <utility>

#include <fmt/core.h>

#include "actors/runtime/outside.hpp"

namespace troupe::agent {

messages::result<snapshot_source> open_snapshot_source(const std::string& file,
                                                       const gateway::cli::terminal& with) {
  // A pipe can be read only once, so the agent finds out what it holds.
  std::error_code error;
  if (!std::filesystem::is_regular_file(file, error) || !storage::consul::is_snapshot(file))
    return snapshot_source{file, std::nullopt, std::nullopt};
  const auto scratch = std::filesystem::temp_directory_path(error);
  if (error)
    return messages::failure{messages::errc::io, "TMPDIR: " + error.message()};
  auto converted = actors::nameless_file::make(scratch);
  if (!converted)
    return converted.error();
  const auto show = [&with](int percent) {
    with.err(fmt::format("Reading Consul snapshot: {}%\n", percent));
  };
  auto report = storage::consul::convert(
      file, converted->descriptor(),
      {.scratch = scratch, .unix_now_ns = actors::unix_now_ns(), .on_progress = show});
  if (!report)
    return report.error();
  for (const auto& warning : report->warnings)
    with.err("Warning: " + warning + "\n");
  auto path = converted->path();
  return snapshot_source{std::move(path), *std::move(converted), *std::move(report)};
}

}  // namespace troupe::agent
