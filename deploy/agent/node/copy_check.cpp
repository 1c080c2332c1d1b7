#include "deploy/agent/node/copy_check.hpp"

#include <chrono>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <fmt/format.h>

#include "actors/rpc/transport/greeting.hpp"
#include "actors/runtime/fatal.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/system/failed_sync.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/network/host_port.hpp"
#include "storage/data_dir/quorum_recovery.hpp"

namespace troupe::agent {

namespace {

using actors::cluster_monitor::found;

std::uint64_t wall_clock_ms() {
  return static_cast<std::uint64_t>(actors::unix_now_ns() / 1'000'000);
}

// Covers one lost SYN. A moved server waits this long at its start.
constexpr std::chrono::milliseconds probe_connect_timeout{1200};

// By `data-dir recover`, which has written the new address to the log. The applied index alone
// does not tell: after a crash, and in a copy, the state is rebuilt from the log.
bool is_just_recovered(const storage::server_storage& server) {
  return server.identity.recovery_index > server.machine->applied().index.value &&
         server.identity.recovery_index >= server.log->view().last_index().value;
}

// Empty: the server is in no configuration.
std::string last_address(const storage::server_storage& server, const std::string& id) {
  const auto configuration = is_just_recovered(server) ? server.machine->configuration()
                                                       : storage::latest_configuration(server);
  return actors::cluster_monitor::address_in(configuration, id);
}

}  // namespace

copy_check::copy_check(const storage::data_directory& directory, std::string address,
                       actors::link::dial_plan plan)
    : file_(directory.path() / "copy-check"),
      address_(std::move(address)),
      plan_(std::move(plan)),
      core_(address_, {}, false) {
  plan_.own.set_protocol(actors::link::link_protocol);
  plan_.own.set_process(plan_.own.node_id() + "/copy-check");
  plan_.connect_time = probe_connect_timeout;
}

messages::result<void> copy_check::at_start(
    const storage::server_storage& server,
    const std::function<messages::result<void>()>& load_tls) {
  if (const auto text = storage::read_if_present(file_); !text || !text->empty()) {
    const auto parsed = text ? storage::parse_checked_file(*text) : std::nullopt;
    if (!parsed)
      actors::log::warn("agent: discarding {}, which is unreadable", file_.string());
    stored_ = parsed.value_or(storage::checked_fields{{"unreadable", {}}});
  }
  auto known = stored_;
  if (known["id"] == plan_.own.node_id() && known["holder"] != address_)
    return refuse(known["holder"]);
  const auto last = last_address(server, plan_.own.node_id());
  const bool has_moved = !last.empty() && last != address_;
  std::error_code ignored;
  const auto has = [&](const char* name) { return exists(file_.parent_path() / name, ignored); };
  const bool recovers =
      !server.identity.has_other_voters || is_just_recovered(server) || has("raft/peers.json");
  const bool is_separate = recovers && !has("serf/local.snapshot");
  bool is_there = false;
  if (has_moved && !is_separate) {
    if (auto loaded = load_tls(); !loaded)
      return loaded;
    boost::asio::io_context io;
    probe(io, last, [&](found other) {
      is_there = other != found::nothing;
      io.stop();
    });
    io.run();
  }
  if (is_there)
    return refuse(last);
  moved_at_ms_ = has_moved ? wall_clock_ms() : storage::number_field(known, "moved_at");
  core_ = {address_, has_moved ? last : known["former"], has_moved && !recovers};
  store_former();
  return {};
}

void copy_check::on_survey(boost::asio::io_context& io,
                           const actors::cluster_monitor::server_survey& survey,
                           actors::gossip::id_status status) {
  if (is_probing_)
    return;
  const auto address = core_.next_probe(survey, status);
  store_former();
  is_probing_ = !address.empty();
  if (!is_probing_)
    return;
  probe(io, address, [self = shared_from_this(), address](found other) {
    self->is_probing_ = false;
    if (self->core_.must_stop(other))  // without a leave, which would remove the other
      actors::fatal(self->refuse(address).detail);
  });
}

void copy_check::probe(boost::asio::io_context& io, const std::string& address,
                       std::function<void(found)> done) {
  const auto parts = messages::cut_port(address);
  plan_.to = {std::string(parts.host), messages::parse_port(parts.port.value_or("")).value_or(0)};
  const auto other = std::make_shared<found>(found::nothing);
  plan_.on_verdict = [other, own = plan_.own, moved_at = moved_at_ms_](const auto& verdict) {
    // The address may still lead to this process.
    if (verdict.from().node_id() != own.node_id() ||
        verdict.from().gossip_address() == own.gossip_address())
      return;
    const bool is_newer =
        verdict.has_uptime_ms() && moved_at + verdict.uptime_ms() < wall_clock_ms();
    *other = is_newer ? found::newer_process : found::older_process;
  };
  actors::link::dial(io, plan_, [other, done = std::move(done)](const auto&) { done(*other); });
}

void copy_check::store_former() {
  store(core_.former().empty()
            ? storage::checked_fields()
            : storage::checked_fields{{"former", core_.former()},
                                      {"moved_at", std::to_string(moved_at_ms_)}});
}

void copy_check::store(storage::checked_fields fields) {
  if (fields == stored_)
    return;
  stored_ = std::move(fields);
  std::error_code ignored;
  if (stored_.empty())
    std::filesystem::remove(file_, ignored);
  else if (const auto done =
               actors::exit_if_sync_failed(storage::write_checked_file(file_, stored_));
           !done)
    actors::log::warn("agent: cannot store {}: {}", file_.string(), done.error().detail);
}

// Stored, since a supervisor would try again until the other server is down.
messages::failure copy_check::refuse(const std::string& holder) {
  store({{"holder", holder}, {"id", plan_.own.node_id()}});
  return {messages::errc::conflict,
          fmt::format("this data directory is a copy or a former disk of the server that was found "
                      "running at {}. To keep this one instead, stop that server for good and "
                      "run `troupe data-dir recover -keep-copy {}`. Otherwise open it with -drill, "
                      "or join with an empty data directory and another node_name. See "
                      "troubleshooting.md#cloned-nodes",
                      holder, file_.parent_path().string())};
}

}  // namespace troupe::agent
