#include "deploy/agent/migrate/final_snapshot.hpp"

#include <charconv>
#include <filesystem>
#include <fstream>
#include <map>

#include <boost/asio/io_context.hpp>
#include <fmt/format.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include "actors/cluster/snapshots/snapshot_folder.hpp"
#include "actors/rpc/transport/connect_from.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/system/nameless_file.hpp"
#include "deploy/agent/commands/commands.hpp"
#include "deploy/agent/commands/snapshot_source.hpp"
#include "deploy/agent/migrate/fence_core.hpp"
#include "deploy/agent/migrate/findings.hpp"
#include "deploy/agent/migrate/responses.hpp"
#include "deploy/agent/node/consul_state.hpp"
#include "gateway/cli/attention.hpp"
#include "gateway/cli/commands/system_program.hpp"
#include "gateway/cli/json_text.hpp"
#include "messages/gossip/migration_event.hpp"
#include "messages/network/host_port.hpp"
#include "storage/consul_snapshot/verify.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::agent::migrate {

namespace {

namespace cli = gateway::cli;
using messages::errc;
using messages::failure;
using messages::result;

class final_save {
 public:
  final_save(const cli::command_context& ctx, const save_options& options)
      : ctx_(ctx),
        options_(options),
        fresh_(with_flags(ctx.client, {"-stale=false"})),
        stale_(with_flags(ctx.client, {"-stale"})) {}

  result<void> run() {
    auto done = prepare();
    const bool has_begun = done.has_value();
    done = done ? stop_followers() : done;
    done = done ? save_and_stop_leader() : done;
    done = done && candidate_ ? write_candidate() : done;
    if (done && ::rename(unfinished_.c_str(), options_.file.c_str()) != 0)
      done = storage::file_failure(errno, "writing", options_.file);
    if (done)
      return storage::sync_directory(folder());
    ::unlink(unfinished_.c_str());
    ::unlink(responses_beside(options_.file).c_str());
    if (options_.stop)  // its caller starts them
      return done;
    return failure{
        done.error().code,
        done.error().detail + (has_begun ? "\nNothing is lost. Start the stopped servers with the "
                                           "same program, and run this again."
                                         : "\nThis run has stopped no server.")};
  }

 private:
  // -- reading ------------------------------------------------------------------------------

  std::filesystem::path folder() const {
    return std::filesystem::path(options_.file).parent_path() / ".";
  }

  std::string self_text(const char* section, const char* name) const {
    return cli::text_at(cli::object_at(self_, section), name);
  }

  std::uint64_t raft_number(const char* name) const {
    const auto text = cli::text_at(raft_, name);
    std::uint64_t number = 0;
    std::from_chars(text.data(), text.data() + text.size(), number);
    return number;
  }

  bool leads() const { return cli::text_at(raft_, "state") == "Leader"; }
  bool is_troupe() const { return self_text("Config", "Revision").starts_with("troupe"); }

  result<void> read_self() {
    auto response = stale_.expect<boost::json::object>("GET", "/v1/agent/self");
    if (!response)
      return response.error();
    self_ = std::move(response->value);
    raft_ = cli::object_at(cli::object_at(self_, "Stats"), "raft");
    return {};
  }

  // A server that leaves the configuration must stay stopped too, so none is forgotten.
  result<void> read_servers() {
    const auto response =
        stale_.expect<boost::json::object>("GET", "/v1/operator/raft/configuration");
    if (!response)
      return response.error();
    view_.voters.clear();
    for (const auto& server : cli::objects_in(response->value, "Servers")) {
      const auto address = cli::text_at(server, "Address");
      auto name = cli::text_at(server, "Node");
      if (addresses_.contains(name) && addresses_[name] != address)  // Consul's "(unknown)"
        name = address;
      addresses_[name] = address;
      if (cli::bool_at(server, "Leader"))
        reported_leader_ = name;
      if (name != leader_ && cli::bool_at(server, "Voter"))
        view_.voters.insert(name);
    }
    return {};
  }

  // A container's address may end with it. Then the success of -stop has to do.
  result<bool> is_running(const std::string& name) {
    if (!killed_.contains(name))
      return is_listening(name, addresses_[name]);
    const auto runs = is_listening(name, addresses_[name], std::chrono::milliseconds{300});
    return runs && *runs;
  }

  result<void> probe_followers() {
    view_.running.clear();
    for (const auto& [name, address] : addresses_) {
      const auto runs = name == leader_ ? false : is_running(name);
      if (!runs)
        return runs.error();
      if (*runs)
        view_.running.insert(name);
    }
    return {};
  }

  result<void> observe() {
    auto done = probe_followers();
    done = done ? read_servers() : done;
    done = done ? read_self() : done;
    view_.last_log_term = raft_number("last_log_term");
    return done;
  }

  result<void> confirm_leadership() {
    const auto read = fresh_.expect<cli::raw_body>(
        "GET", "/v1/session/info/00000000-0000-0000-0000-000000000000", {{"consistent", ""}});
    if (auto done = read ? read_self() : read.error(); !done)
      return failure{errc::conflict, "cannot confirm the leadership: " + done.error().detail};
    if (!leads() || raft_number("term") != view_.last_log_term)
      return failure{errc::conflict, "the leadership has moved"};
    return {};
  }

  // -- the steps ----------------------------------------------------------------------------

  result<void> prepare() {
    auto done = read_self();
    leader_ = self_text("Config", "NodeName");
    done = done ? read_servers() : done;
    if (!done)
      return done;
    if (!leads() || !addresses_.contains(leader_))
      return failure{errc::bad_request,
                     reported_leader_.empty()
                         ? "the servers have no leader; start those that are stopped"
                         : "this agent is not the leader; run the command on " + reported_leader_};
    if (!std::ofstream(unfinished_) || ::unlink(unfinished_.c_str()) != 0)
      return storage::file_failure(errno, "writing", options_.file);
    done = options_.check();
    done = done ? refuse_endangered_locks() : done;
    if (done)
      record_responses();
    done = done ? observe() : done;
    const auto own = done ? is_listening(leader_, addresses_[leader_]) : done.error();
    if (!own)
      return own.error();
    if (!*own || 2 * (view_.running.size() + 1) <= view_.voters.size() + 1)
      return failure{
          errc::unavailable,
          "the RPC ports of a quorum must be open to this host; run the command on the leader's"};
    done = refuse_blocked_servers();
    if (!done)
      return done;
    core_.emplace(view_);
    if (const auto sent = announce_migration(fresh_, true); !sent)
      ctx_.err("Warning: the clients will hold requests only for their rpc_hold_timeout: " +
               sent.error().detail + "\n");
    cli::pause_for(std::chrono::seconds{1});  // the servers must gossip that before they stop
    if (!options_.stop)
      ctx_.out("If this is interrupted, nothing is lost: start the stopped servers again.\n");
    return {};
  }

  // Between two prompts, the leader has time to declare a follower failed.
  result<void> refuse_endangered_locks() const {
    if (options_.stop || !options_.stop_command.empty() || options_.accepts_lost_locks)
      return {};
    const auto sessions = fresh_.expect<cli::object_list>("GET", "/v1/session/list");
    if (!sessions)
      return sessions.error();
    for (const auto& each : sessions->value) {
      const auto node = cli::text_at(each, "Node");
      if (node != leader_ && addresses_.contains(node) && ends_with_node(each, node))
        return failure{errc::conflict,
                       fmt::format("the server {} has sessions, which would end while the servers "
                                   "are stopped by hand. Use `troupe migrate servers` or -stop, or "
                                   "give -force",
                                   node)};
    }
    return {};
  }

  // Before the servers stop, since a large catalog takes long.
  void record_responses() const {
    const auto responses = read_responses(stale_);
    const auto written = responses ? storage::write_durably(responses_beside(options_.file),
                                                            boost::json::serialize(*responses))
                                   : responses.error();
    if (!written)
      ctx_.err("Warning: `migrate verify` will have no responses to compare: " +
               written.error().detail + "\n");
  }

  // A firewall can refuse connections too.
  result<void> refuse_blocked_servers() const {
    const auto members = stale_.expect<cli::object_list>("GET", "/v1/agent/members");
    if (!members)
      return members.error();
    for (const auto& each : members->value) {
      const auto name = cli::text_at(each, "Name");
      if (cli::number_at(each, "Status") == "1" && name != leader_ && addresses_.contains(name) &&
          !view_.running.contains(name))
        return failure{
            errc::unavailable,
            fmt::format("the server {} refuses connections at {}, but gossip lists it as "
                        "alive. Open that port to this host. If it has just stopped, "
                        "start it, or wait until it is listed as failed",
                        name, addresses_.at(name))};
    }
    return {};
  }

  result<void> poll(const std::function<result<bool>()>& is_done) const {
    for (const auto deadline = actors::steady_now() + options_.timeout;
         actors::steady_now() < deadline;) {
      if (options_.is_abandoned && options_.is_abandoned())
        return failure{errc::failed, "the move was interrupted"};
      if (const auto done = is_done(); !done || *done)
        return done ? result<void>() : done.error();
      cli::pause_for(std::chrono::milliseconds{50});
    }
    return failure{errc::timed_out,
                   "the server " + last_requested_ + " has not stopped within -timeout"};
  }

  result<void> request_stop(const std::string& name) {
    last_requested_ = name;
    if (!requested_.insert(name).second)
      return {};
    const std::string host(messages::cut_port(addresses_[name]).host);
    if (options_.stop_command.empty() && !options_.stop) {
      ctx_.out(fmt::format("Stop the server {} at {} now, with SIGKILL. Waiting...\n", name, host));
      return {};
    }
    ctx_.out(fmt::format("Stopping the server {} at {}\n", name, host));
    if (options_.stop)
      return options_.stop(name);
    const auto seconds =
        std::to_string(std::chrono::ceil<std::chrono::seconds>(options_.timeout).count());
    const auto ran = cli::program_output({"/usr/bin/timeout", "--foreground", seconds, "/bin/sh",
                                          "-c", options_.stop_command, "sh", name, host});
    if (ran) {
      killed_.insert(name);
      return {};
    }
    const auto& why = ran.error().detail;
    return failure{errc::failed,
                   "-stop has failed or timed out for " + name + why.substr(why.find(": "))};
  }

  result<fence_step> next_step() {
    const auto seen = observe();
    return seen ? core_->next(view_) : seen.error();
  }

  result<void> stop_followers() {
    return poll([this]() -> result<bool> {
      const auto step = next_step();
      if (!step)
        return step.error();
      auto done = step->confirms ? confirm_leadership() : result<void>();
      if (done && step->confirms)
        core_->on_confirmed();
      for (const auto& name : step->stop)
        done = done ? request_stop(name) : done;
      return done ? result<bool>(step->is_fenced()) : done.error();
    });
  }

  // False: a commit was still under way.
  result<bool> try_snapshot() {
    const auto committed = raft_number("commit_index");
    const bool is_applied =
        raft_number("applied_index") >= committed && raft_number("fsm_pending") == 0;
    if (is_applied) {
      auto file = actors::nameless_file::make(folder());
      const auto read = file ? download_snapshot(stale_, file->descriptor()) : file.error();
      const auto verified = read ? storage::consul::verify_any_archive(file->path()) : read.error();
      if (!verified)
        return verified.error();
      candidate_.emplace(*std::move(file));
    }
    const auto step = next_step();
    if (!step)
      return step.error();
    return is_applied && step->is_fenced() && raft_number("commit_index") == committed;
  }

  result<void> write_candidate() const {
    const auto written = actors::snapshots::write_and_verify(unfinished_, [&](int into) {
      constexpr std::size_t chunk_bytes = std::size_t{1} << 30;
      std::string head(gzip_header_bytes, '\0');
      const bool has_head =
          ::pread(candidate_->descriptor(), head.data(), head.size(), 0) == std::ssize(head) &&
          storage::write_all(into, is_troupe() ? head : mark_as_final(head, actors::unix_now_ns()));
      ssize_t sent = has_head ? 1 : -1;
      for (off_t offset = gzip_header_bytes; sent > 0;)
        sent = ::sendfile(into, candidate_->descriptor(), &offset, chunk_bytes);
      return sent == 0 ? result<void>() : storage::file_failure(errno, "writing", options_.file);
    });
    return written ? result<void>() : written.error();
  }

  result<bool> has_leader_stopped() {
    auto done = request_stop(leader_);
    const auto runs = done ? is_running(leader_) : done.error();
    done = runs ? probe_followers() : runs.error();
    const auto step = done ? core_->next(view_) : done.error();
    return step ? result<bool>(!*runs) : step.error();
  }

  result<void> save_and_stop_leader() {
    if (!view_.voters.empty()) {
      if (auto saved = poll([this] { return try_snapshot(); }); !saved)
        return saved;
    }
    if (!view_.voters.empty())
      return poll([this] { return has_leader_stopped(); });
    // A single voter commits on its own, so only its files show what it did last.
    const std::filesystem::path directory = self_text("DebugConfig", "DataDir");
    const bool is_readable = is_troupe() ? std::ifstream(directory / "log/end").is_open()
                                         : !consul_log_stamp(directory).empty();
    if (!directory.is_absolute() || !is_readable || !is_own_host())
      return failure{errc::bad_request,
                     "for a single server, run the command on its host, as a user who can read " +
                         directory.string() + ", or add a second server first"};
    return is_troupe() ? save_single_troupe(directory) : save_single_consul(directory);
  }

  bool is_own_host() const {
    boost::asio::io_context io;
    boost::asio::ip::tcp::socket socket(io);
    boost::system::error_code error;
    const boost::asio::ip::tcp::endpoint own(
        boost::asio::ip::make_address(messages::cut_port(addresses_.at(leader_)).host, error), 0);
    return !error && !socket.open(own.protocol(), error) && !socket.bind(own, error);
  }

  result<void> save_single_troupe(const std::string& directory) {
    auto done = poll([this] { return has_leader_stopped(); });
    done = done ? poll([&]() -> result<bool> {
      const auto lock = storage::data_directory::open(directory);  // it outlasts the listener
      return lock || lock.error().code == errc::conflict ? result<bool>(lock.has_value())
                                                         : lock.error();
    })
                : done;
    const auto saved =
        done ? export_data_directory(directory, unfinished_, false, ctx_) : done.error();
    return saved ? result<void>() : saved.error();
  }

  result<void> save_single_consul(const std::filesystem::path& directory) {
    constexpr int busy_attempts_max = 8;
    const failure busy{errc::conflict,
                       "a single Consul server commits on its own, and has done so after the "
                       "snapshot. Add a second server first, or stop all writers"};
    std::string version;
    int attempts = 0;
    return poll([&]() -> result<bool> {
      if (!version.empty()) {
        auto stopped = has_leader_stopped();
        if (!stopped || consul_log_stamp(directory) == version)
          return stopped;
        if (*stopped)
          return busy;
      }
      const auto saved = try_snapshot();
      const auto committed = raft_number("commit_index");
      // With steady writers, this fails before the server is stopped.
      cli::pause_for(std::chrono::milliseconds{500});
      version = consul_log_stamp(directory);
      // It also waits for an append that is under way.
      if (const auto confirmed = saved ? confirm_leadership() : saved.error(); !confirmed)
        return confirmed.error();
      if (!*saved || raft_number("last_log_index") != committed)
        version.clear();
      attempts = version.empty() ? attempts + 1 : 0;
      return attempts < busy_attempts_max ? result<bool>(false) : busy;
    });
  }

  const cli::command_context& ctx_;
  const save_options& options_;
  cli::api_client fresh_;
  cli::api_client stale_;
  std::string unfinished_ = options_.file + ".unverified";
  // It has no name until it is known to be final, so an interrupted run leaves nothing behind.
  std::optional<actors::nameless_file> candidate_;
  boost::json::object self_;
  boost::json::object raft_;
  std::string leader_;
  std::string reported_leader_;
  std::map<std::string, std::string> addresses_;  // by node name
  std::set<std::string> requested_;
  std::set<std::string> killed_;  // -stop has succeeded
  std::string last_requested_;
  fence_view view_;
  std::optional<fence_core> core_;
};

}  // namespace

result<bool> is_listening(const std::string& name, const std::string& address,
                          std::chrono::milliseconds timeout) {
  namespace asio = boost::asio;
  const auto parts = messages::cut_port(address);
  boost::system::error_code error;
  const auto ip = asio::ip::make_address(parts.host, error);
  if (asio::io_context io; !error) {
    actors::link::connect_from(io, {},
                               {ip, messages::parse_port(parts.port.value_or("")).value_or(0)},
                               timeout, [&](const auto& why, auto) {
                                 error = why;
                                 io.stop();
                               });
    io.run();
  }
  if (!error || error == asio::error::connection_reset || error == asio::error::connection_refused)
    return error != asio::error::connection_refused;
  return failure{
      errc::unavailable,
      fmt::format("cannot tell whether the server {} at {} runs: {}. If its address ends with "
                  "it, give -stop. If it is gone for good, remove it with `troupe force-leave`",
                  name, address,
                  error == asio::error::operation_aborted ? "no response" : error.message())};
}

bool ends_with_node(const boost::json::object& session, const std::string& node) {
  return cli::text_at(session, "Node") == node &&
         std::ranges::count(cli::strings_in(session, "NodeChecks"), "serfHealth") > 0;
}

result<void> announce_migration(cli::api_client client, bool is_under_way) {
  cli::attention limit;
  limit.wait_at_most(std::chrono::seconds{5});
  client.mind(&limit);
  const auto fired = client.expect<cli::raw_body>(
      "PUT", fmt::format("/v1/event/fire/{}", messages::migration_event), {},
      is_under_way ? messages::migration_begins : "end");
  return fired ? result<void>() : fired.error();
}

result<void> save_final_snapshot(const cli::command_context& ctx, const save_options& options) {
  // An earlier file could be taken for the result of a run that has failed.
  if (std::error_code ignored; std::filesystem::exists(options.file, ignored))
    return failure{
        errc::conflict,
        options.file +
            " exists. It is outdated if any server has run since it was saved: then delete it"};
  return final_save(ctx, options).run();
}

}  // namespace troupe::agent::migrate
