#include "deploy/agent/migrate/cutover/server_steps.hpp"

#include <algorithm>
#include <cerrno>
#include <map>

#include <fcntl.h>
#include <fmt/format.h>

#include "actors/runtime/outside.hpp"
#include "deploy/agent/commands/commands.hpp"
#include "deploy/agent/migrate/check_step.hpp"
#include "deploy/agent/migrate/cutover/agent_host.hpp"
#include "deploy/agent/migrate/cutover/server_data.hpp"
#include "deploy/agent/migrate/cutover/step_call.hpp"
#include "deploy/agent/migrate/export/export_files.hpp"
#include "deploy/agent/migrate/final_snapshot.hpp"
#include "deploy/agent/migrate/members.hpp"
#include "deploy/agent/migrate/responses.hpp"
#include "deploy/agent/node/consul_state.hpp"
#include "gateway/cli/attention.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/response_check.hpp"
#include "messages/cluster/consul_member.hpp"
#include "messages/version.hpp"
#include "storage/data_dir/data_directory.hpp"
#include "storage/snapshot.hpp"

namespace troupe::agent::migrate {

namespace {

namespace cli = gateway::cli;
namespace fs = std::filesystem;
namespace json = boost::json;
using messages::errc;
using messages::failure;
using messages::result;

bool send_message(const json::object& message) {
  return storage::write_all(STDOUT_FILENO,
                            fmt::format("\n{}{}\n", step_prefix, json::serialize(message)));
}

// Unbuffered, since a snapshot may follow.
result<json::object> read_step_request() {
  std::string line;
  for (char each = 0; ::read(STDIN_FILENO, &each, 1) == 1 && each != '\n';)
    line += each;
  auto request = cli::parse_object(line);
  if (!request)
    return failure{errc::bad_request,
                   "there is no request on standard input, which the command of -run must forward"};
  if (cli::text_at(*request, "Version") != messages::troupe_version)
    return failure{errc::bad_request,
                   fmt::format("troupe {} is installed here; install {}", messages::troupe_version,
                               cli::text_at(*request, "Version"))};
  return request;
}

bool copy_stream(int from, int to) {
  std::string piece(std::size_t{256} << 10, '\0');
  for (;;) {
    const auto count = ::read(from, piece.data(), piece.size());
    if (count <= 0)
      return count == 0;
    if (!storage::write_all(to, {piece.data(), static_cast<std::size_t>(count)}))
      return false;
  }
}

class server_step {
 public:
  server_step(const cli::command_context& ctx, json::object request, agent_host host)
      : ctx_(ctx.self, {}, {.out = say, .err = say, .read_input = {}, .program = ctx.program}),
        request_(std::move(request)),
        host_(std::move(host)) {}

  result<void> run() {
    using step = result<void> (server_step::*)();
    static const std::map<std::string, step> steps{
        {"status", &server_step::status},       {"check", &server_step::check},
        {"prepare", &server_step::prepare},     {"save", &server_step::save},
        {"stop", &server_step::stop_guarded},   {"fetch", &server_step::fetch},
        {"install", &server_step::install},     {"start", &server_step::start},
        {"progress", &server_step::progress},   {"finish", &server_step::finish},
        {"halt", &server_step::halt},           {"resume", &server_step::resume},
        {"undo", &server_step::undo},           {"release", &server_step::release},
        {"guard", &server_step::guard_sessions}};
    const auto name = cli::text_at(request_, "Step");
    if (!steps.contains(name))
      return failure{errc::bad_request, "unknown step"};
    // Only these may meet a server without a move.
    const bool is_first =
        name == "status" || name == "check" || name == "progress" || name == "release";
    if (const auto own = cli::text_at(host_.record, "ID");
        !is_first && own != (name == "prepare" ? "" : cli::text_at(request_, "ID")))
      return failure{errc::conflict, "another command has begun or ended a move here"};
    auto done = load(name == "status" && host_.record.empty() && host_.pid == 0);
    done = done ? (this->*steps.at(name))() : done;
    if (done && name != "fetch")
      send_message({{"Result", result_}});
    return done;
  }

 private:
  static void say(std::string_view text) { send_message({{"Text", text}}); }

  result<void> load(bool is_unconfigured) {
    if (is_unconfigured)
      return {};
    auto config = host_.config();
    if (!config)
      return config.error();
    config_ = *std::move(config);
    if (!config_.server || config_.node_name != cli::text_at(request_, "Node"))
      return failure{errc::bad_request,
                     fmt::format("-run has reached the {} {} instead",
                                 config_.server ? "server" : "client", config_.node_name)};
    messages::go_flags flags;
    ctx_.client.add_flags(flags);
    const auto parsed = flags.parse(cli::strings_in(request_, "Client"));
    auto client = parsed ? agent_host::api_of(config_, ctx_.client) : parsed.error();
    if (!client)
      return client.error();
    ctx_.client = *std::move(client);
    return {};
  }

  agent_program target() const {
    return parse_program(cli::text_at(host_.record.empty() ? request_ : host_.record, "To"))
        .value_or(agent_program::troupe);
  }
  bool goes_back() const { return target() == agent_program::consul; }
  move_phase phase() const {
    return static_cast<move_phase>(std::stoi(cli::number_at(host_.record, "Phase")));
  }
  fs::path data_dir() const { return config_.data_dir; }
  fs::path final_snapshot() const { return host_.unit.state_folder() / "final.snap"; }
  // The unit's sandbox lets the agent read it there.
  fs::path own_copy() const { return data_dir() / "migration.snap"; }

  result<void> enter(move_phase next) {
    host_.record["Phase"] = static_cast<int>(next);
    return host_.save_record();
  }

  result<void> require(move_phase earliest) const {
    if (phase() < earliest || cli::bool_at(host_.record, "Aborting"))
      return failure{errc::conflict, "another command is aborting this move"};
    return {};
  }

  // -- reading ------------------------------------------------------------------------------

  result<void> status() {
    std::error_code ignored;
    const bool has_data = !config_.data_dir.empty();
    result_ = {{"Program", flag_value_of(host_.unit.program())},
               {"Running", host_.pid != 0},
               {"TroupeCluster", has_data && has_troupe_cluster(data_dir())},
               {"ConsulLog", has_data && !consul_log_stamp(data_dir()).empty()},
               {"Snapshot", !host_.record.empty() && fs::exists(final_snapshot(), ignored)}};
    for (const auto* name : {"ID", "To", "Phase", "Aborting", "Restarted"}) {
      if (host_.record.contains(name))
        result_[name] = host_.record[name];
    }
    return {};
  }

  result<void> progress() {
    if (auto runs = host_.unit.check_started(); !runs)
      return runs;
    const auto peers =
        read_briefly(with_flags(ctx_.client, {"-stale=false"}), "/v1/operator/raft/configuration");
    json::array voters;
    result_["Denied"] = !peers && peers.error().code == errc::forbidden;
    result_["Problem"] = peers ? "" : peers.error().detail;
    for (const auto& each : peers && peers->is_object()
                                ? cli::objects_in(peers->get_object(), "Servers")
                                : cli::object_list()) {
      if (cli::bool_at(each, "Voter"))
        voters.emplace_back(cli::text_at(each, "Node"));
      if (cli::bool_at(each, "Leader"))
        result_["Leader"] = cli::text_at(each, "Node");
      if (cli::text_at(each, "Node") == config_.node_name)
        result_["Address"] = cli::text_at(each, "Address");
    }
    result_["Ready"] =
        result_.contains("Leader") &&
        (config_.read_replica || std::ranges::count(voters, config_.node_name.c_str()) > 0);
    result_["Voter"] = !config_.read_replica;
    return {};
  }

  // The leader also checks the datacenter.
  result<void> check() {
    findings found;
    const bool leads = cli::text_at(request_, "Leader") == config_.node_name;
    if (leads) {
      const auto version = goes_back() ? host_.consul_version() : std::string();
      auto report = check_next_step(ctx_, {.paths = {},
                                           .goes_back = goes_back(),
                                           .consul_version = version ? *version : "",
                                           .accepts_loss = cli::bool_at(request_, "AcceptLoss"),
                                           .consul_binary = host_.unit.consul_binary()});
      if (!report)
        return report.error();
      if (!report->servers_are_next)
        report->found.add({severity::blocker, "order", "These servers cannot move yet.",
                           "First " + report->found.next_step});
      found = std::move(report->found);
      found.next_step.clear();
      result_["WouldFail"] =
          !report->has_snapshot || found.blocks("loss") || found.blocks("access");
      if (const auto read = check_remaining_agents(found); !read)
        return read;
    }
    host_.check_program(target(), config_, found);
    check_leftovers(found);
    const auto flags = lasting_flags(cli::bool_at(leads ? result_ : request_, "ServeConsul"));
    result_["Change"] = host_.unit.describe(target(), flags);
    result_["Ready"] = found.is_ready();
    found.drop_notes();
    if (leads || !found.is_ready())
      found.print(false, ctx_, goes_back() ? "move back" : "move");
    return {};
  }

  // A Consul client that is down may return, and another datacenter may move back.
  result<void> check_remaining_agents(findings& found) {
    const auto lan = read_members(ctx_.client, false);
    const auto wan = config_.ports.serf_wan > 0 ? read_members(ctx_.client, true) : lan;
    if (!lan || !wan)
      return (lan ? wan : lan).error();
    const bool is_asked = cli::bool_at(request_, "ServeConsul");
    bool serves = is_asked;
    for (const auto& each : *lan) {
      if (goes_back() || !messages::is_consul_client(each))
        continue;
      serves = true;
      // Their settings are not visible from here, so the operator must confirm them.
      if (each.status() == messages::Member::ALIVE && !is_asked)
        found.add({severity::blocker, "clients", "These clients would stay on Consul.",
                   "Switch them first, or give -serve-consul once each has use_streaming_backend = "
                   "false and the servers' acl settings."},
                  each.name());
      else if (each.status() == messages::Member::LEFT)
        found.add(
            {severity::warning, "clients", "These clients have left, and may return as Consul.",
             "The servers will serve them. Switch them when they return."},
            each.name());
    }
    for (const auto& each : *wan) {
      if (each.status() == messages::Member::LEFT)
        continue;
      const auto datacenter = messages::tag_of(each, "dc");
      serves = serves || datacenter != config_.datacenter;
      if (datacenter != config_.datacenter && config_.datacenter == config_.primary_datacenter &&
          !messages::runs_consul(each))
        result_["Then"] = fmt::format(
            "Now, in each secondary that runs troupe:\n  troupe operator replication resume "
            "-source={}\n",
            config_.datacenter);
    }
    result_["ServeConsul"] = serves;
    return {};
  }

  void check_leftovers(findings& found) const {
    std::error_code ignored;
    if (goes_back() ? fs::is_directory(data_dir() / "raft", ignored)
                    : has_troupe_cluster(data_dir()))
      found.add({severity::blocker, "data-dir",
                 fmt::format("{} has the state of an earlier {} server.", config_.data_dir,
                             name_of(target())),
                 goes_back()
                     ? "Move raft out of it."
                     : "Move log, state, state.trusted, snapshots and cluster-id out of it."});
    if (config_.acl.enabled && config_.primary_datacenter != config_.datacenter &&
        config_.acl.tokens.replication.empty() && !config_.acl.enable_token_persistence)
      found.add({severity::blocker, "tokens", "The replication token would be lost at the restart.",
                 "Set acl.tokens.replication."});
  }

  std::vector<std::string> lasting_flags(bool serves_consul) const {
    return serves_consul && !goes_back() ? std::vector<std::string>{"-serve-consul"}
                                         : std::vector<std::string>();
  }

  // -- moving -------------------------------------------------------------------------------

  result<void> prepare() {
    // Not even -force may let a later step take earlier data for this move's.
    std::error_code ignored;
    if (goes_back() ? fs::is_directory(data_dir() / "raft", ignored)
                    : has_troupe_cluster(data_dir()))
      return failure{errc::conflict, config_.data_dir + " has the state of an earlier move"};
    for (const auto& each : {final_snapshot(), responses_beside(final_snapshot())}) {
      if (::unlink(each.c_str()) != 0 && errno != ENOENT)
        return storage::file_failure(errno, "removing", each);
    }
    for (const auto* name : {"ID", "To", "Servers", "Voters", "VoterAddresses", "ServeConsul",
                             "AcceptLoss", "Force", "Then"})
      host_.record[name] = request_[name];
    host_.record["ServedConsul"] = host_.unit.has_flag("-serve-consul");
    const auto saved = enter(move_phase::prepared);
    return saved ? host_.unit.hold(true) : saved;
  }

  result<void> save() {
    save_options options;
    options.file = final_snapshot();
    options.check = [this] { return require(move_phase::prepared); };
    options.stop = [this](const std::string& name) -> result<void> {
      if (name == config_.node_name)
        return stop();
      send_message({{"Stop", name}});
      return {};
    };
    // ssh outlives a killed caller, and notices only when it has output to deliver.
    options.is_abandoned = [] { return !send_message({}); };
    return save_final_snapshot(ctx_, options);
  }

  result<void> stop() {
    if (auto allowed = require(move_phase::prepared); !allowed || phase() > move_phase::prepared)
      return allowed;
    if (auto stopped = host_.unit.stop(); !stopped)
      return stopped;
    host_.record["Log"] = consul_log_stamp(data_dir());
    return enter(move_phase::stopped);
  }

  bool may_have_sessions() const {
    const auto found = read_briefly(with_flags(ctx_.client, {"-stale"}), "/v1/session/list");
    return !found || !found->is_array() ||
           std::ranges::any_of(found->get_array(), [this](const json::value& each) {
             return each.is_object() && ends_with_node(each.get_object(), config_.node_name);
           });
  }

  result<void> stop_guarded() {
    if (phase() == move_phase::prepared && !cli::bool_at(host_.record, "Force") &&
        may_have_sessions()) {
      auto guard = request_;
      guard["Step"] = "guard";
      guard.erase("Client");  // it has the token
      if (auto begun = host_.unit.detach_step(json::serialize(guard)); !begun)
        return begun;
    }
    return stop();
  }

  // A server that cannot be probed does not count, so only a minority ever starts again.
  bool others_have_quorum() const {
    const auto& voters = cli::object_at(host_.record, "VoterAddresses");
    const auto running = std::ranges::count_if(voters, [this](const auto& each) {
      const std::string name(each.key());
      const auto runs = name != config_.node_name && each.value().is_string()
                            ? is_listening(name, each.value().get_string().c_str(),
                                           std::chrono::milliseconds{300})
                            : false;
      return runs && *runs;
    });
    return 2 * running > std::ssize(voters);
  }

  // It begins when `stop` has ended. A quorum that goes on without this server would declare it
  // failed, which ends its sessions, so it starts again first. That fails the move.
  result<void> guard_sessions() {
    constexpr std::chrono::milliseconds absence_max{2500};  // gossip needs at least 5 s
    if (phase() > move_phase::stopped)
      return {};
    for (const auto deadline = actors::steady_now() + absence_max; others_have_quorum();
         cli::pause_for(std::chrono::milliseconds{50})) {
      if (actors::steady_now() < deadline)
        continue;
      host_.record["Restarted"] = true;
      const auto entered = enter(move_phase::prepared);
      return entered ? host_.unit.start() : entered;
    }
    return {};
  }

  result<void> fetch() {
    const auto digest = storage::file_digest(final_snapshot());
    if (!digest)
      return digest.error();
    const storage::owned_descriptor file(::open(final_snapshot().c_str(), O_RDONLY | O_CLOEXEC));
    send_message({{"Result",
                   json::object{{"Bytes", fs::file_size(final_snapshot())}, {"Digest", *digest}}}});
    return copy_stream(file.value(), STDOUT_FILENO)
               ? result<void>()
               : storage::file_failure(errno, "sending", final_snapshot());
  }

  // The agent's user may write to the folder, so no link of its is followed.
  result<void> receive_snapshot() const {
    ::unlink(own_copy().c_str());
    const storage::owned_descriptor file(
        ::open(own_copy().c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR));
    if (!file.valid() || !copy_stream(STDIN_FILENO, file.value()))
      return storage::file_failure(errno, "writing", own_copy());
    const auto synced = storage::sync_descriptor(file.value(), own_copy());
    const auto digest = synced ? storage::file_digest(own_copy()) : synced.error();
    if (digest && *digest != cli::text_at(request_, "Digest"))
      return failure{errc::io,
                     "the snapshot arrived changed; the command of -run must not use a terminal"};
    return digest ? adopt_owner(own_copy()) : digest.error();
  }

  result<void> take_over() {
    // Empty after an earlier run of this step.
    if (const auto log = consul_log_stamp(data_dir());
        !log.empty() && log != cli::text_at(host_.record, "Log"))
      return failure{errc::conflict, "Consul has run since it was stopped for the snapshot"};
    const auto aside = set_consul_state_aside(data_dir());
    auto flags = lasting_flags(cli::bool_at(host_.record, "ServeConsul"));
    if (!config_.read_replica)
      flags.insert(flags.end(), {"-bootstrap=false",
                                 "-bootstrap-expect=" + cli::number_at(host_.record, "Voters"),
                                 "-bootstrap-snapshot=" + own_copy().string()});
    return aside ? host_.unit.configure(target(), flags, true) : aside;
  }

  result<void> undo_export() const {
    const auto aside = cli::text_at(host_.record, "Aside");
    return aside.empty() ? result<void>() : restore_troupe_state(data_dir(), aside);
  }

  result<void> hand_back() {
    const auto version = host_.consul_version();
    auto done = version ? undo_export() : version.error();
    if (!done)
      return done;
    host_.record["Aside"] = next_export_folder(data_dir()).string();
    done = host_.save_record();
    if (!done)
      return done;
    std::string text;
    const auto collect = [&](std::string_view more) { text += more; };
    const auto all = migrate_commands();
    const auto* loss = cli::bool_at(host_.record, "AcceptLoss") ? "true" : "false";
    if (std::ranges::find(all, "migrate export", &cli::command::name)
            ->run({"-consul-version=" + *version, "-data-dir=" + config_.data_dir,
                   fmt::format("-accept-loss={}", loss), own_copy()},
                  {.out = collect, .err = collect, .read_input = {}}) != 0)
      return failure{errc::failed, text};
    // Consul's first election would otherwise take 5 to 10 seconds.
    return host_.unit.configure(target(), {"-hcl=performance { raft_multiplier = 1 }"}, true);
  }

  result<void> install() {
    if (auto allowed = require(move_phase::stopped); !allowed || phase() > move_phase::stopped)
      return allowed;
    auto done = receive_snapshot();
    if (done)
      done = goes_back() ? hand_back() : take_over();
    return done ? enter(move_phase::installed) : done;
  }

  result<void> start() {
    auto done = require(move_phase::installed);
    done = done ? enter(move_phase::started) : done;
    return done ? host_.unit.start() : done;
  }

  result<void> finish() {
    std::error_code ignored;
    if (fs::exists(final_snapshot(), ignored))
      result_["Snapshot"] = final_snapshot().string();
    result_["Then"] = host_.record["Then"];
    auto done = require(move_phase::started);
    const auto flags = lasting_flags(cli::bool_at(host_.record, "ServeConsul"));
    done = done ? host_.unit.configure(target(), flags, false) : done;
    if (done)
      fs::remove(own_copy(), ignored);
    return done ? host_.remove_record() : done;
  }

  // -- aborting -----------------------------------------------------------------------------

  result<void> halt() {
    host_.record["Aborting"] = true;
    auto saved = host_.save_record();
    if (!saved || phase() < move_phase::started)
      return saved;
    const auto held = host_.unit.hold(true);  // `finish` may have been interrupted
    return held ? host_.unit.stop() : held;
  }

  result<void> resume() {
    host_.record["Aborting"] = false;
    const auto saved = host_.save_record();
    return saved && phase() == move_phase::started ? host_.unit.start() : saved;
  }

  result<void> undo() {
    result<void> done;
    if (phase() >= move_phase::stopped)
      done = goes_back() ? undo_export() : restore_consul_state(data_dir());
    // From here on, the data directory belongs to the old program again.
    host_.record.erase("Aside");
    done = done ? enter(move_phase::prepared) : done;
    std::vector<std::string> flags;
    if (cli::bool_at(host_.record, "ServedConsul"))
      flags.emplace_back("-serve-consul");
    done = done ? host_.unit.configure(opposite(target()), flags, false) : done;
    done = done ? host_.unit.start() : done;
    if (std::error_code ignored; done)
      fs::remove(own_copy(), ignored);
    return done ? host_.remove_record() : done;
  }

  result<void> release() { return announce_migration(ctx_.client, false); }

  cli::command_context ctx_;
  json::object request_;
  agent_host host_;
  agent_config config_;
  json::object result_;
};

}  // namespace

int serve_step(const cli::command_context& ctx) {
  const auto request = read_step_request();
  auto host = request ? agent_host::open(cli::text_at(*request, "Unit")) : request.error();
  const auto done = host ? server_step(ctx, *request, *std::move(host)).run() : host.error();
  if (!done)
    send_message({{"Error", done.error().detail}});
  return done ? 0 : 1;
}

}  // namespace troupe::agent::migrate
