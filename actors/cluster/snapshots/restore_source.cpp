#include "actors/cluster/snapshots/restore_source.hpp"

#include <utility>

#include <fmt/core.h>

#include "actors/system/nameless_file.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"
#include "storage/consul_snapshot/convert.hpp"

namespace troupe::actors::snapshots {

namespace {

// An empty `datacenter` accepts any.
messages::result<restore_source> open_verified(const std::filesystem::path& path,
                                               const std::string& datacenter,
                                               std::vector<std::string> warnings) {
  const auto facts = storage::verify_archive(path);
  if (!facts)
    return facts.error();
  const auto& found = facts->datacenter();
  if (!found.empty() && !datacenter.empty() && found != messages::folded(datacenter))
    return messages::failure{
        messages::errc::bad_request,
        fmt::format("the snapshot is of datacenter {}, not {}. To restore it anyway, with its "
                    "tokens and CA, give -force to `troupe snapshot restore`, or ?force to the API",
                    messages::go_quote(found), messages::go_quote(datacenter))};
  auto file = storage::archive_reader::open(path);
  if (!file)
    return file.error();
  return restore_source{*std::move(file), std::move(warnings)};
}

}  // namespace

messages::result<restore_source> open_restore_source(const std::filesystem::path& path,
                                                     const restore_options& options) {
  if (!storage::consul::is_snapshot(path)) {
    const auto& expected =
        options.from_datacenter.empty() ? options.datacenter : options.from_datacenter;
    return open_verified(path, options.force ? std::string() : expected, {});
  }
  const auto converted = nameless_file::make(options.scratch);
  if (!converted)
    return converted.error();
  const int into = converted->descriptor();
  auto report = storage::consul::convert(
      path, into,
      {.scratch = options.scratch,
       .unix_now_ns = options.unix_now_ns,
       .on_progress =
           [](int percent) { log::info("snapshots: converting a Consul snapshot: {}%", percent); },
       .may_go_on = [into] { return check_space(into); },
       .datacenter = options.datacenter,
       .renamed_from = options.from_datacenter});
  if (!report)
    return report.error();
  if (auto accepted = storage::consul::check_losses(*report, options.accepted_losses); !accepted)
    return accepted.error();
  auto& warnings = report->warnings;
  warnings.insert(warnings.end(), report->blockers.begin(), report->blockers.end());
  for (const auto& warning : warnings)
    log::warn("snapshots: {}", warning);
  return open_verified(converted->path(), {}, std::move(warnings));
}

}  // namespace troupe::actors::snapshots
