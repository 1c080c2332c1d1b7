#include "deploy/agent/node/copy_check.hpp"

#include <chrono>
#include <filesystem>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <fmt/format.h>

#include "actors/rpc/transport/greeting.hpp"
#include "actors/runtime/failed_sync.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/error_reason.hpp"
#include "messages/network/host_port.hpp"
#include "storage/data_dir/checked_file.hpp"
#include "storage/data_dir/cluster_identity.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::agent {

namespace {

bool is_original_at(const std::string& address, actors::link::dial_plan plan) {
  const auto parts = messages::cut_port(address);
  plan.to = {std::string(parts.host), messages::parse_port(parts.port.value_or("")).value_or(0)};
  plan.own.set_protocol(actors::link::link_protocol);
  plan.own.set_process(plan.own.node_id() + "/starting");
  plan.connect_time =
      std::chrono::milliseconds{1200};  // one lost SYN; a moved server waits this long
  boost::asio::io_context io;
  bool is_there = false;
  actors::link::dial(io, plan, [&](const messages::result<actors::link::connected>& made) {
    is_there = !made && made.error().reason == messages::error_reason::node_conflict;
    io.stop();
  });
  io.run();
  return is_there;
}

// The usual way to make a separate cluster of a copy.
bool is_detached(const storage::data_directory& directory) {
  std::error_code ignored;
  const auto text = storage::read_if_present(directory.cluster_identity());
  const auto identity = text ? storage::parse_cluster_identity(*text) : std::nullopt;
  return !std::filesystem::exists(directory.path() / "serf/local.snapshot", ignored) &&
         (!identity || !identity->has_other_voters ||
          std::filesystem::exists(directory.path() / "raft/peers.json", ignored));
}

}  // namespace

messages::result<void> refuse_copy(
    const storage::data_directory& directory, const std::string& id, const std::string& address,
    const std::function<messages::result<actors::link::dial_plan>()>& plan_dial) {
  const auto file = directory.path() / "server-address";
  const auto store = [&](const storage::checked_fields& fields) {
    if (const auto done = actors::exit_if_sync_failed(storage::write_checked_file(file, fields));
        !done)
      actors::log::warn("agent: cannot store {}: {}", file.string(), done.error().detail);
  };
  const auto text = storage::read_if_present(file);
  auto stored = storage::parse_checked_file(text ? *text : "").value_or(storage::checked_fields());
  const auto former = stored["address"];
  if (former == address && !stored.contains("copy_of"))
    return {};
  if (!former.empty() && former != address && !is_detached(directory)) {
    auto plan = plan_dial();
    if (!plan)
      return plan.error();
    // Stored, since a supervisor would try again until the original restarts.
    if (stored["copy_of"] == id || is_original_at(former, *std::move(plan))) {
      store({{"address", former}, {"copy_of", id}});
      return messages::failure{
          messages::errc::conflict,
          fmt::format(
              "this data directory is a copy: its server was found running at {}. Open it "
              "with -drill, or empty it to join as a new server. If that server is gone for "
              "good, delete {}. See cluster-identity.md#cloned-nodes",
              former, file.string())};
    }
  }
  store({{"address", address}});
  return {};
}

}  // namespace troupe::agent
