#include "deploy/agent/commands/snapshot_source.hpp"

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <memory>
#include <utility>

#include <fmt/core.h>

#include "actors/runtime/outside.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/own_agent.hpp"
#include "messages/error_reason.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::agent {

namespace {

messages::result<std::filesystem::path> temporary_directory() {
  std::error_code error;
  auto path = std::filesystem::temp_directory_path(error);
  if (error)
    return messages::failure{messages::errc::io, "TMPDIR: " + error.message()};
  return path;
}

// Any of troupe's servers responds to this at once, also without a leader.
bool has_consul_servers(const gateway::cli::api_client& client) {
  const auto response =
      client.quiet().expect<boost::json::object>("GET", "/v1/operator/usage", {{"stale", ""}});
  return !response && response.error().reason == messages::error_reason::servers_not_upgraded;
}

// A pipe can be read only once, and the format is known only after a first read.
messages::result<snapshot_source> copy_if_stream(const std::string& file) {
  std::error_code ignored;
  if (!std::filesystem::is_other(file, ignored))
    return snapshot_source{file, std::nullopt, std::nullopt};
  const auto scratch = temporary_directory();
  auto copy = scratch ? actors::nameless_file::make(*scratch) : scratch.error();
  if (!copy)
    return copy.error();
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> in(std::fopen(file.c_str(), "rbe"),
                                                           std::fclose);
  if (!in)
    return storage::file_failure(errno, "opening", file);
  std::string piece(std::size_t{1} << 16, '\0');
  for (bool is_first = true; std::feof(in.get()) == 0; is_first = false) {
    const auto count = std::fread(piece.data(), 1, piece.size(), in.get());
    if (std::ferror(in.get()) != 0)
      return storage::file_failure(errno, "reading", file);
    if (!storage::write_all(copy->descriptor(), {piece.data(), count}))
      return storage::file_failure(errno, "writing in", *scratch);
    // Not gzip, and perhaps endless. The reader reports it.
    if (is_first && !piece.starts_with("\x1f\x8b"))
      break;
  }
  auto path = copy->path();
  return snapshot_source{std::move(path), *std::move(copy), std::nullopt};
}

messages::result<snapshot_source> open_plaintext(const std::string& file,
                                                 const std::optional<std::string>& line) {
  auto filter = filter_of_flag(line);
  if (!filter)
    return filter.error();
  filter->stall_timeout = {};  // it may wait for a passphrase
  auto plain = actors::snapshots::decrypt_snapshot(*filter, file, "-filter");
  if (!plain)
    return plain.error();
  auto& made = *plain;
  if (!made)
    return copy_if_stream(file);
  auto path = made->path();
  return snapshot_source{std::move(path), std::move(made), std::nullopt};
}

messages::result<std::string> target_datacenter(const gateway::cli::api_client& client) {
  if (!client.datacenter().empty())
    return client.datacenter();
  if (const auto own = gateway::cli::find_own_agent(client); own && !own->datacenter.empty())
    return own->datacenter;
  // The token may lack agent:read. This list needs no permission, and starts with the agent's own.
  const auto listed = client.expect<gateway::cli::string_list>("GET", "/v1/catalog/datacenters");
  if (!listed)
    return listed.error();
  const auto& names = listed->value;
  if (names.empty())
    return messages::failure{messages::errc::failed,
                             "the agent's datacenter is unknown: give -datacenter"};
  return names.front();
}

}  // namespace

void add_decrypt_flag(gateway::cli::command_context& ctx, snapshot_target& target) {
  ctx.flags.add("filter", &target.filter,
                "Shell command that decrypts the snapshot, such as 'age -d -i key.txt'.");
}

messages::result<actors::snapshots::snapshot_filter> filter_of_flag(
    const std::optional<std::string>& line) {
  if (!line)
    return actors::snapshots::snapshot_filter();
  if (line->empty())
    return messages::failure{messages::errc::bad_request, "-filter is empty"};
  const auto scratch = temporary_directory();
  if (!scratch)
    return scratch.error();
  return actors::snapshots::snapshot_filter{actors::snapshots::shell_command(*line), *scratch};
}

messages::result<void> download_snapshot(const gateway::cli::api_client& client, int into,
                                         const std::function<void()>& on_progress) {
  std::string broken;
  auto done = client.download("/v1/snapshot", [&](std::string_view piece) {
    if (broken.empty() && !storage::write_all(into, piece))
      broken = std::strerror(errno);
    if (on_progress)
      on_progress();
  });
  if (done && !broken.empty())
    return messages::failure{messages::errc::io, "write: " + broken};
  return done;
}

messages::result<snapshot_source> open_snapshot_source(const std::string& file,
                                                       const gateway::cli::terminal& with,
                                                       const snapshot_target& target) {
  auto given = open_plaintext(file, target.filter);
  if (!given || !storage::consul::is_snapshot(given->path))
    return given;
  if (target.is_restored && target.client != nullptr && has_consul_servers(*target.client)) {
    if (target.renamed_from.empty())
      return given;
    return messages::failure{messages::errc::bad_request,
                             "cannot use -from-datacenter: the servers run Consul"};
  }
  const auto datacenter = target.client != nullptr ? target_datacenter(*target.client)
                                                   : messages::result<std::string>(std::string());
  if (!datacenter)
    return datacenter.error();
  const auto scratch = temporary_directory();
  auto converted = scratch ? actors::nameless_file::make(*scratch) : scratch.error();
  if (!converted)
    return converted.error();
  const auto show = [&with](int percent) {
    with.err(fmt::format("Reading Consul snapshot: {}%\n", percent));
  };
  auto report = storage::consul::convert(given->path, converted->descriptor(),
                                         {.scratch = *scratch,
                                          .unix_now_ns = actors::unix_now_ns(),
                                          .on_progress = show,
                                          .datacenter = *datacenter,
                                          .renamed_from = target.renamed_from});
  if (!report)
    return report.error();
  for (const auto& warning : report->warnings)
    with.err("Warning: " + warning + "\n");
  auto path = converted->path();
  return snapshot_source{std::move(path), *std::move(converted), *std::move(report)};
}

}  // namespace troupe::agent
