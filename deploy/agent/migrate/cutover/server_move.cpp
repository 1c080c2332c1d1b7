#include "deploy/agent/migrate/cutover/server_move.hpp"

#include <array>
#include <cerrno>
#include <list>

#include <fmt/format.h>
#include <sys/sendfile.h>

#include "actors/runtime/outside.hpp"
#include "actors/system/nameless_file.hpp"
#include "deploy/agent/migrate/cutover/agent_host.hpp"
#include "deploy/agent/migrate/members.hpp"
#include "gateway/cli/attention.hpp"
#include "gateway/cli/commands/system_program.hpp"
#include "gateway/cli/json_text.hpp"
#include "messages/cluster/server_tags.hpp"
#include "messages/version.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::agent::migrate {

namespace {

namespace cli = gateway::cli;
namespace json = boost::json;
using messages::errc;
using messages::failure;
using messages::result;

using server_list = std::vector<server_status>;
using step_results = std::vector<result<json::object>>;

// During a move this host's own agent may be stopped, but then it has recorded them.
result<server_list> find_servers(const cli::command_context& ctx, const std::string& unit) {
  server_list servers;
  const auto opened = agent_unit::open(unit);
  if (const auto own = opened ? agent_host::read_record(*opened) : opened.error()) {
    for (const auto& each : cli::objects_in(*own, "Servers"))
      servers.push_back({cli::text_at(each, "Name"), cli::text_at(each, "Addr")});
  }
  if (!servers.empty())
    return servers;
  const auto members = read_members(ctx.client, false);
  if (!members)
    return failure{
        errc::unavailable,
        "cannot list the servers: " + members.error().detail +
            "\nThis needs a management token, and an agent that responds. During a move, "
            "it also works as root on a stopped server"};
  for (const auto& each : *members) {
    if (messages::tag_of(each, "role") == "consul" && each.status() != messages::Member::LEFT)
      servers.push_back({each.name(), each.addr()});
  }
  std::ranges::sort(servers, {}, &server_status::name);
  if (servers.empty())
    return failure{errc::forbidden, "the agent lists no server; use a management token"};
  return servers;
}

result<actors::nameless_file> make_scratch_file() {
  std::error_code error;
  const auto folder = std::filesystem::temp_directory_path(error);
  if (error)
    return storage::file_failure(error.value(), "writing to", "TMPDIR");
  return actors::nameless_file::make(folder);
}

std::string standing_of(const server_status& server) {
  if (!server.is_known())
    return "unknown: " + server.error;
  constexpr std::array phases{"", "is prepared for", "is stopped for", "is ready to start",
                              "has been started with"};
  auto text = fmt::format("{} {}", name_of(server.program),
                          server.is_running ? "is running" : "is not running");
  if (server.is_moving())
    text = fmt::format("{} {} ({})", phases.at(static_cast<std::size_t>(server.phase)),
                       name_of(server.target), text);
  return text + (server.has_snapshot ? ", has the final snapshot" : "") +
         (server.is_aborting ? ", is being aborted" : "") +
         (server.has_restarted
              ? ", has restarted to keep its sessions, because the next server did not stop within "
                "2.5 s. If -run is that slow, reuse its connections, or give -force"
              : "");
}

class server_move {
 public:
  server_move(const cli::command_context& ctx, const move_options& options, server_list servers)
      : ctx_(ctx), options_(options), servers_(std::move(servers)), target_(options.target) {}

  result<void> move() {
    survey(true);
    auto action = next_action(servers_, target_);
    if (action == move_action::start_over && options_.is_dry_run) {
      ctx_.out(
          "A move was interrupted. Without -dry-run, it is aborted and begun again, or "
          "finished if it is too late for that.\n");
      return {};
    }
    if (action == move_action::start_over) {
      const auto aborted = undo_all();
      survey(false);
      action = next_action(servers_, target_);
      if (action != move_action::begin && action != move_action::resume)
        return aborted ? failure{errc::failed, "another command has begun a move"} : aborted;
    }
    switch (action) {
      case move_action::none:
        ctx_.out(fmt::format("All servers run {} already.\n", name_of(target_)));
        if (options_.serves_consul)
          return failure{
              errc::failed,
              "-serve-consul changes nothing now. Unless their units have that flag, set "
              "serve_consul = true on the servers, and restart them one at a time"};
        return {};
      case move_action::begin:
        return begin();
      case move_action::resume:
        ctx_.out(options_.is_dry_run ? "A move was interrupted. Without -dry-run, it goes on.\n"
                                     : "Resuming the interrupted move\n");
        return options_.is_dry_run ? result<void>() : or_abort(complete());
      default:
        return refusal(action);
    }
  }

  result<void> abort() {
    survey(true);
    if (std::ranges::none_of(servers_, &server_status::is_moving)) {
      if (!std::ranges::all_of(servers_, &server_status::is_known))
        return refusal(move_action::unreachable);
      ctx_.out("No move is under way.\n");
      return {};
    }
    if (!options_.is_dry_run || !may_abort(servers_, moving_target()))
      return undo_all();
    ctx_.out(fmt::format("Without -dry-run, the servers return to {}, and lose no write.\n",
                         name_of(opposite(moving_target()))));
    return {};
  }

 private:
  // -- steps on the servers -------------------------------------------------------------------

  template <class Predicate>
  server_list those(Predicate is_wanted) const {
    server_list some;
    std::ranges::copy_if(servers_, std::back_inserter(some), is_wanted);
    return some;
  }

  server_list named(const std::string& name) const {
    return those([&](const auto& each) { return each.name == name; });
  }

  std::string request_line(const char* step, const server_status& server, json::object more) const {
    more.insert({{"Step", step},
                 {"Version", messages::troupe_version},
                 {"Unit", options_.unit},
                 {"Node", server.name},
                 {"ID", server.move_id},
                 {"To", flag_value_of(target_)},
                 {"AcceptLoss", options_.accepts_loss}});
    return json::serialize(more) + "\n";
  }

  // In memory, because it has the token.
  result<void> begin_call(std::list<step_call>& calls, const server_status& server,
                          const std::string& line) const {
    const auto input = cli::inherited_memory_file(line);
    if (!input)
      return input.error();
    const storage::owned_descriptor owned(*input);
    calls.emplace_back(options_.shell, server, fmt::format("/proc/self/fd/{}", *input));
    return {};
  }

  result<void> on_message(const json::object& message) {
    ctx_.out(cli::text_at(message, "Text"));
    if (!message.contains("Stop"))
      return {};
    const auto name = cli::text_at(message, "Stop");
    if (named(name).empty())
      return failure{errc::conflict,
                     "the server " + name + " is in the Raft configuration, but not in gossip"};
    return on_all("stop", named(name));
  }

  step_results collect(std::list<step_call>& calls) {
    step_results results;
    for (auto& each : calls)
      results.push_back(each.await([this](const auto& message) { return on_message(message); }));
    return results;
  }

  // On all of them at once.
  step_results call(const char* step, const server_list& some, json::object more = {}) {
    more["Client"] = json::value_from(options_.client_flags);
    std::list<step_call> calls;
    for (const auto& each : some) {
      if (const auto begun = begin_call(calls, each, request_line(step, each, more)); !begun)
        return {some.size(), begun.error()};
    }
    return collect(calls);
  }

  static result<void> all_succeeded(const char* step, const server_list& some,
                                    const step_results& results) {
    std::vector<std::string> errors;
    for (std::size_t i = 0; i < some.size(); ++i) {
      if (!results[i])
        errors.push_back(
            fmt::format("{} failed on {}: {}", step, some[i].name, results[i].error().detail));
    }
    return errors.empty() ? result<void>()
                          : failure{errc::failed, fmt::format("{}", fmt::join(errors, "\n"))};
  }

  result<void> on_all(const char* step, const server_list& some, json::object more = {}) {
    return all_succeeded(step, some, call(step, some, std::move(more)));
  }

  void survey(bool prints) {
    const auto results = call("status", servers_);
    for (std::size_t i = 0; i < servers_.size(); ++i) {
      auto& server = servers_[i] = {servers_[i].name, servers_[i].address};
      if (results[i]) {
        const auto& said = *results[i];
        server.program = parse_program(cli::text_at(said, "Program")).value_or(server.program);
        server.is_running = cli::bool_at(said, "Running");
        server.has_troupe_cluster = cli::bool_at(said, "TroupeCluster");
        server.has_consul_log = cli::bool_at(said, "ConsulLog");
        server.phase = static_cast<move_phase>(std::stoi(cli::number_at(said, "Phase")));
        server.move_id = cli::text_at(said, "ID");
        server.target = parse_program(cli::text_at(said, "To")).value_or(target_);
        server.has_snapshot = cli::bool_at(said, "Snapshot");
        server.is_aborting = cli::bool_at(said, "Aborting");
        server.has_restarted = cli::bool_at(said, "Restarted");
      } else {
        server.error = results[i].error().detail;
      }
      if (prints)
        ctx_.out(fmt::format("{} ({}): {}\n", server.name, server.address, standing_of(server)));
    }
  }

  // Until each of `some` votes under a leader. Returns their reports.
  result<step_results> await_voters(const server_list& some) {
    const auto deadline = actors::steady_now() + options_.shell.timeout;
    for (bool has_said = false;; cli::pause_for(std::chrono::milliseconds{500})) {
      auto results = call("progress", some);
      if (const auto ran = all_succeeded("start", some, results); !ran)
        return ran.error();
      const auto late = std::ranges::find_if(
          results, [](const auto& each) { return !cli::bool_at(*each, "Ready"); });
      if (late == results.end())
        return results;
      const auto problem = cli::text_at(**late, "Problem");
      const auto& name = some[static_cast<std::size_t>(late - results.begin())].name;
      // A server that has just started may not know the token yet.
      const bool is_denied = cli::bool_at(**late, "Denied") &&
                             std::ranges::none_of(servers_, &server_status::is_moving);
      if (is_denied || actors::steady_now() > deadline)
        return failure{errc::timed_out, fmt::format("{} is not known to vote under a leader{}{}",
                                                    name, problem.empty() ? "" : ": ", problem)};
      if (!std::exchange(has_said, true))
        ctx_.out("Waiting until every server votes\n");
    }
  }

  // -- a move ---------------------------------------------------------------------------------

  agent_program moving_target() const {
    return std::ranges::find_if(servers_, &server_status::is_moving)->target;
  }

  failure refusal(move_action action) const {
    if (std::ranges::none_of(servers_, &server_status::is_known))
      return {errc::unavailable, "no server has responded; check -run, -unit and -troupe-binary"};
    if (action == move_action::unreachable)
      return {errc::unavailable,
              "every server must be reachable by -run. Remove one that is gone for good with "
              "`troupe force-leave`; during a move, run `troupe migrate abort` first"};
    if (action == move_action::opposite)
      return {errc::failed, fmt::format("a move to {} is unfinished. Finish it with -to={}, or run "
                                        "`troupe migrate abort`",
                                        name_of(moving_target()), flag_value_of(moving_target()))};
    return {errc::failed,
            "the servers' units run different programs. Take the servers that do not belong to "
            "the cluster out of it"};
  }

  // Returns what the leader has found out about the datacenter.
  result<json::object> check(const std::string& leader) {
    const auto first =
        call("check", named(leader), {{"Leader", leader}, {"ServeConsul", options_.serves_consul}});
    if (const auto ran = all_succeeded("check", named(leader), first); !ran)
      return ran.error();
    auto found = *first.front();
    if (cli::bool_at(found, "WouldFail"))
      return failure{errc::conflict,
                     "the move would fail after the servers have stopped; see above"};
    const auto others = those([&](const auto& each) { return each.name != leader; });
    const auto rest = call("check", others, {{"ServeConsul", found["ServeConsul"]}});
    if (const auto ran = all_succeeded("check", others, rest); !ran)
      return ran.error();
    std::vector<std::string> unready(cli::bool_at(found, "Ready") ? 0 : 1, leader);
    for (std::size_t i = 0; i < others.size(); ++i) {
      if (!cli::bool_at(*rest[i], "Ready"))
        unready.push_back(others[i].name);
    }
    if (!unready.empty() && !options_.force)
      return failure{errc::conflict,
                     fmt::format("the check failed on {}; see above, or give -force",
                                 fmt::join(unready, ", "))};
    return found;
  }

  result<void> begin() {
    if (const auto down = those([](const auto& each) { return !each.is_running; }); !down.empty())
      return failure{errc::unavailable, "start the agent on " + down.front().name + " first"};
    if (const auto scratch = make_scratch_file(); !scratch)
      return scratch.error();
    const auto reports = await_voters(servers_);
    const auto leader = reports ? cli::text_at(*reports->front(), "Leader") : "";
    if (reports && named(leader).empty())
      return failure{errc::forbidden, "the leader is not listed; use a management token"};
    auto plan = reports ? check(leader) : reports.error();
    if (!plan)
      return plan.error();
    if (options_.is_dry_run) {
      ctx_.out(
          fmt::format("Without -dry-run, each server stops, starts {} from the final "
                      "snapshot, and keeps a change like this on {}: {}",
                      name_of(target_), leader, cli::text_at(*plan, "Change")));
      return {};
    }
    const auto id = fmt::format("{:x}", actors::random_seed());
    auto& listed = (*plan)["Servers"].emplace_array();
    for (auto& each : servers_) {
      each.move_id = id;
      listed.push_back(json::object{{"Name", each.name}, {"Addr", each.address}});
    }
    json::object voters;
    for (std::size_t i = 0; i < servers_.size(); ++i) {
      if (const auto& report = *(*reports)[i]; cli::bool_at(report, "Voter"))
        voters[servers_[i].name] = cli::text_at(report, "Address");
    }
    (*plan)["Voters"] = voters.size();
    (*plan)["VoterAddresses"] = std::move(voters);
    (*plan)["Force"] = options_.force;
    ctx_.out("If this is interrupted, run it again, or run `troupe migrate abort`.\n");
    auto done = on_all("prepare", servers_, *plan);
    done = done ? on_all("save", named(leader)) : done;
    // Also one that Raft did not list.
    done = done ? on_all("stop", servers_) : done;
    for (auto& each : servers_) {
      each.phase = move_phase::stopped;
      each.has_snapshot = each.name == leader;
    }
    return or_abort(done ? complete() : done);
  }

  result<void> install(const server_list& some) {
    const auto holder = those([](const auto& each) { return each.has_snapshot; }).front();
    const auto snapshot = make_scratch_file();
    std::list<step_call> calls;
    auto done =
        snapshot ? begin_call(calls, holder, request_line("fetch", holder, {})) : snapshot.error();
    const auto head = done ? collect(calls).front() : done.error();
    const auto bytes = head ? std::stoull(cli::number_at(*head, "Bytes")) : 0;
    done = head ? calls.front().receive(snapshot->descriptor(), bytes) : head.error();
    if (!done)
      return failure{errc::failed, "fetch failed on " + holder.name + ": " + done.error().detail};
    calls.clear();
    for (const auto& each : some) {
      const auto input = make_scratch_file();
      if (!input)
        return input.error();
      const auto line = request_line("install", each, {{"Digest", cli::text_at(*head, "Digest")}});
      ssize_t sent = storage::write_all(input->descriptor(), line) ? 1 : -1;
      for (off_t offset = 0; sent > 0;)
        sent = ::sendfile(input->descriptor(), snapshot->descriptor(), &offset, bytes);
      if (sent < 0)
        return storage::file_failure(errno, "writing to", "TMPDIR");
      calls.emplace_back(options_.shell, each, input->path());
    }
    return all_succeeded("install", some, collect(calls));
  }

  // From the final snapshot on.
  result<void> complete() {
    const auto moving = those([](const auto& each) { return each.is_moving(); });
    const auto empty = those([](const auto& each) { return each.phase == move_phase::stopped; });
    auto done = empty.empty() ? result<void>() : install(empty);
    if (done)
      ctx_.out(fmt::format("Starting {}\n", name_of(target_)));
    done = done ? on_all("start", moving) : done;
    if (const auto voting = done ? await_voters(servers_) : done.error(); !voting)
      return voting.error();
    call("release", {servers_.front()});  // if it fails, the hold expires
    const auto results = call("finish", moving);
    done = all_succeeded("finish", moving, results);
    if (!done)
      return done;
    ctx_.out(fmt::format("All servers run {}.\n{}", name_of(target_),
                         cli::text_at(*results.front(), "Then")));
    for (std::size_t i = 0; i < moving.size(); ++i) {
      if (const auto file = cli::text_at(*results[i], "Snapshot"); !file.empty())
        ctx_.out(
            fmt::format("To compare the data, run on {0}:\n  troupe migrate verify "
                        "-snapshot={1}\nThen delete {1}*, which hold secrets.\n",
                        moving[i].name, file));
    }
    return {};
  }

  // -- an abort -------------------------------------------------------------------------------

  // A failed move must not leave the datacenter without servers.
  result<void> or_abort(const result<void>& moved) {
    if (moved)
      return moved;
    ctx_.err(moved.error().detail + "\n");
    const auto id = std::ranges::find_if(servers_, &server_status::is_moving)->move_id;
    survey(true);
    const bool is_own = std::ranges::all_of(
        servers_, [&](const auto& each) { return !each.is_moving() || each.move_id == id; });
    const bool has_any = std::ranges::any_of(servers_, &server_status::is_moving);
    const auto undone = is_own && has_any ? undo_all() : result<void>();
    return failure{errc::failed,
                   "the move has failed; see above" +
                       (undone ? "" : ". It is not aborted: " + undone.error().detail)};
  }

  result<void> undo_all() {
    const auto target = moving_target();
    const auto moving = those([](const auto& each) { return each.is_moving(); });
    const auto halted = those([](const auto& each) { return each.is_aborting; });
    const failure too_late{
        errc::failed,
        fmt::format("{} may have accepted writes, so the move cannot be aborted. Finish it with "
                    "`troupe migrate servers -to={}`, and then move back",
                    name_of(target), flag_value_of(target))};
    if (!may_abort(servers_, target)) {
      if (!std::ranges::all_of(servers_, &server_status::is_known))
        return too_late;
      const auto resumed = options_.is_dry_run ? result<void>() : on_all("resume", halted);
      return resumed ? too_late : resumed;
    }
    // A leader may be elected until the last server has stopped.
    auto stopped = on_all("halt", moving);
    survey(false);
    if (!stopped)
      return stopped;
    if (!may_abort(servers_, target)) {
      const auto resumed = on_all("resume", moving);
      return resumed ? too_late : resumed;
    }
    ctx_.out(fmt::format("Returning to {}\n", name_of(opposite(target))));
    const auto known = those([](const auto& each) { return each.is_known(); });
    if (const auto undone = on_all("undo", moving); !undone)
      return undone;
    if (known.size() < servers_.size())
      return failure{errc::unavailable,
                     "the reachable servers have returned. If one that is unknown comes back, it "
                     "stays stopped: run this command on that server"};
    if (const auto voting = await_voters(known); !voting)
      return voting.error();
    call("release", {known.front()});
    ctx_.out(fmt::format("The move is aborted. All servers run {}.\n", name_of(opposite(target))));
    return {};
  }

  const cli::command_context& ctx_;
  const move_options& options_;
  server_list servers_;
  agent_program target_;
};

}  // namespace

result<void> move_servers(const cli::command_context& ctx, const move_options& options) {
  auto servers = find_servers(ctx, options.unit);
  return servers ? server_move(ctx, options, *std::move(servers)).move() : servers.error();
}

result<void> abort_move(const cli::command_context& ctx, const move_options& options) {
  auto servers = find_servers(ctx, options.unit);
  return servers ? server_move(ctx, options, *std::move(servers)).abort() : servers.error();
}

}  // namespace troupe::agent::migrate
