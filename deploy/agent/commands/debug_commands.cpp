// debug: gathers what an agent says of itself over a while, for whoever looks for a fault.
#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <future>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "actors/runtime/outside.hpp"
#include "deploy/agent/commands/commands.hpp"
#include "deploy/agent/commands/packed_folder.hpp"
#include "gateway/cli/api_client.hpp"
#include "gateway/cli/attention.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/user_program.hpp"
#include "messages/go_compat/go_duration.hpp"

namespace troupe::agent {

namespace {

using namespace std::chrono_literals;
using gateway::cli::api_client;
using gateway::cli::attention;
using gateway::cli::caught_signals;
using gateway::cli::command;
using gateway::cli::command_context;
using gateway::cli::object_at;
using gateway::cli::syntax;
using gateway::cli::terminal;
using gateway::cli::text_at;
using messages::errc;
using messages::failure;
using messages::result;
using messages::to_go_duration;

constexpr std::chrono::nanoseconds duration_min = 10s;
constexpr std::chrono::nanoseconds interval_min = 5s;
constexpr int journal_lines_max = 100'000;

// As Consul names them, which lacks the last.
constexpr std::array targets{"metrics", "logs", "pprof", "host", "agent", "members", "crashes"};

// As Consul names them, too.
constexpr std::array profiles{
    std::pair{"heap", "heap.prof"}, std::pair{"goroutine", "goroutine.prof"},
    std::pair{"profile", "profile.prof"}, std::pair{"trace", "trace.out"}};

// What is asked once, and where it is kept.
struct fact {
  std::string_view target;
  const char* path;
  api_client::parameters query;
};
const std::array facts{fact{"host", "/v1/agent/host", {}}, fact{"agent", "/v1/agent/self", {}},
                       fact{"members", "/v1/agent/members", {{"wan", "1"}}}};

constexpr auto longest_name = "metrics.json";

std::string default_output() {
  const auto now = static_cast<std::time_t>(actors::unix_now_ns() / 1'000'000'000);
  return fmt::format("troupe-debug-{:%Y-%m-%dT%H-%M-%SZ}", fmt::gmtime(now));
}

struct capture_wishes {
  std::vector<std::string> captured;
  std::chrono::nanoseconds duration = 5min;
  std::chrono::nanoseconds interval = 30s;
  std::optional<std::chrono::nanoseconds> since;
  std::string output = default_output();
  bool is_packed = true;

  void add_flags(messages::go_flags& flags) {
    flags
        .add("capture", &captured,
             fmt::format("Data to capture: {}. Can be repeated. Default: all.",
                         fmt::join(targets, ", ")))
        .add("duration", &duration, "Total time to capture logs and metrics; at least 10s.")
        .add("interval", &interval, "Time between metric samples; at least 5s.")
        .add("since", &since,
             "Also save the logs of this past period, such as 1h, from this host's systemd "
             "journal. -duration then defaults to one interval.")
        .add("output", &output, "Output directory, and the archive's name without .tar.gz.")
        .shown_default("troupe-debug-TIMESTAMP")
        .add("archive", &is_packed,
             "Compress the output directory into a .tar.gz archive and remove the directory.");
  }

  bool has(std::string_view target) const {
    return std::find(captured.begin(), captured.end(), target) != captured.end();
  }

  std::string result_name() const { return output + (is_packed ? ".tar.gz" : ""); }

  result<void> check() const {
    const auto wrong = [](const std::string& why) { return failure{errc::bad_request, why}; };
    if (since && *since < 1s)
      return wrong("since must be at least 1s");
    if (duration < duration_min)
      return wrong("duration must be longer than " + to_go_duration(duration_min));
    if (interval < interval_min)
      return wrong("interval must be longer than " + to_go_duration(interval_min));
    if (duration < interval)
      return wrong(fmt::format("duration ({}) must be longer than interval ({})",
                               to_go_duration(duration), to_go_duration(interval)));
    for (const auto& each : captured) {
      if (std::find(targets.begin(), targets.end(), each) == targets.end())
        return wrong("target not found: " + each);
    }
    const auto name = std::filesystem::path(output).filename() / longest_name;
    if (!std::filesystem::path(output).has_filename() ||
        name.string().size() > packed_name_bytes_max)
      return wrong("invalid output directory name: " + output);
    std::error_code unknown;
    for (const auto& each : {output, result_name()}) {
      if (std::filesystem::exists(each, unknown))
        return wrong("output already exists: " + each);
    }
    return {};
  }
};

class capture {
 public:
  capture(const api_client& client, const capture_wishes& wanted, const terminal& with)
      : client_(client), wanted_(&wanted), with_(&with), folder_(wanted.output) {}

  // False: every capture failed.
  bool carry_out(const std::string& version) {
    for (const auto& each : facts) {
      if (wanted_->has(each.target))
        keep_answer(each);
    }
    if (wanted_->has("crashes"))
      save_crash_reports();
    if (const auto since = wanted_->since)
      save_journal(*since);
    if (wanted_->has("metrics") || wanted_->has("logs") || wanted_->has("pprof"))
      follow();
    boost::json::object index{{"Version", 1},
                              {"AgentVersion", version},
                              {"Interval", to_go_duration(wanted_->interval)},
                              {"Duration", to_go_duration(wanted_->duration)}};
    index["Targets"] = boost::json::array(captured_.begin(), captured_.end());
    write("index.json", boost::json::serialize(index));
    return !captured_.empty() || !has_failure_;
  }

 private:
  void warn(std::string_view target, const std::string& why) {
    has_failure_ = true;
    with_->err(fmt::format("==> {} could not be captured: {}\n", target, why));
  }

  void write(const std::string& name, std::string_view json) {
    std::ofstream file(folder_ / name);
    file << gateway::cli::indented_json(json, "\t") << '\n';
    if (!file.flush())
      warn(name, "failed to write the file");
  }

  void keep_answer(const fact& which) {
    const auto answer = client_.expect("GET", which.path, which.query);
    if (!answer)
      return warn(which.target, answer.error().detail);
    write(fmt::format("{}.json", which.target), answer->body);
    captured_.emplace(which.target);
  }

  void save_crash_reports() {
    const auto reports = client_.expect<gateway::cli::raw_body>("GET", "/v1/agent/crashes");
    if (!reports)
      return warn("crashes", reports.error().detail);
    if (reports->body.empty())
      return;
    if (!(std::ofstream(folder_ / "crashes.txt") << reports->body << std::flush))
      return warn("crashes", "failed to write the file");
    captured_.emplace("crashes");
  }

  // An agent keeps no past log. A migrated host may still run it under Consul's unit name.
  void save_journal(std::chrono::nanoseconds since) {
    const auto script = fmt::format(
        R"(exec journalctl --no-pager --unit=troupe --unit=consul --since=-{}s --lines={} >"$1")",
        std::chrono::ceil<std::chrono::seconds>(since).count(), journal_lines_max);
    const auto reader = gateway::cli::user_program::start(
        {"/bin/sh", "-c", script, "sh", (folder_ / "journal.log").string()}, false, {});
    const auto error = reader ? (*reader)->wait() : reader.error().detail;
    if (!error.empty())
      return warn("journal", "journalctl: " + error);
    captured_.emplace("journal");
  }

  // The log as it occurs, and meanwhile the metrics of each interval; until the time is over or the
  // user has enough.
  void follow() {
    const caught_signals signals{SIGINT, SIGTERM};
    const auto end = attention::clock::now() + wanted_->duration;
    std::ofstream metrics;
    if (wanted_->has("metrics"))
      metrics.open(folder_ / longest_name);
    attention minding{.descriptors = {signals.descriptor()}, .until = attention::clock::now()};
    minding.when_due = [&]() -> std::optional<attention::clock::time_point> {
      const auto now = attention::clock::now();
      if (metrics.is_open())
        look_at_metrics(metrics);
      if (now >= end)
        return std::nullopt;
      return std::min(
          end, now + std::chrono::duration_cast<attention::clock::duration>(wanted_->interval));
    };
    std::future<bool> profiled;
    if (wanted_->has("pprof"))
      profiled =
          std::async(std::launch::async, [this, &signals] { return keep_profiles(signals); });
    if (wanted_->has("logs"))
      follow_log(minding, end);
    // Without the log, or once the agent has ended it.
    if (!minding.is_called() && attention::clock::now() < end)
      wait_for(-1, 0, minding);
    if (minding.is_called())
      with_->err("==> Stopped before the end of the duration\n");
    if (profiled.valid() && profiled.get())
      captured_.emplace("pprof");
  }

  // Of the first interval, beside what is followed. Whether there is any.
  bool keep_profiles(const caught_signals& signals) const {
    attention minding{.descriptors = {signals.descriptor()}};
    auto asker = client_;
    asker.mind(&minding);
    const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(wanted_->interval) / 2;
    bool has_any = false;
    for (const auto& [name, file] : profiles) {
      const auto answer =
          asker.expect<gateway::cli::raw_body>("GET", std::string("/debug/pprof/") + name,
                                               {{"seconds", std::to_string(seconds.count())}});
      if (!answer)
        continue;
      std::ofstream(folder_ / file, std::ios::binary) << answer->body;
      has_any = true;
    }
    return has_any;
  }

  void look_at_metrics(std::ofstream& into) {
    const auto answer = client_.expect("GET", "/v1/agent/metrics");
    if (!answer)
      return warn("metrics", answer.error().detail);
    into << answer->body << (answer->body.ends_with('\n') ? "" : "\n") << std::flush;
    captured_.emplace("metrics");
  }

  void follow_log(attention& minding, attention::clock::time_point end) {
    std::ofstream log(folder_ / "consul.log", std::ios::binary);
    auto follower = client_;
    follower.mind(&minding);
    const auto ended = follower.follow("/v1/agent/monitor", {{"loglevel", "TRACE"}},
                                       [&log](std::string_view text) { log << text; });
    log.flush();
    const bool is_over = minding.is_called() || attention::clock::now() >= end;
    if (ended || is_over || log.tellp() > 0)
      captured_.emplace("logs");
    if (!ended && !is_over)
      warn("logs", ended.error().detail);
  }

  api_client client_;
  const capture_wishes* wanted_;
  const terminal* with_;
  std::filesystem::path folder_;
  std::set<std::string> captured_;
  bool has_failure_ = false;
};

int debug(command_context& ctx) {
  capture_wishes wanted;
  wanted.add_flags(ctx.flags);
  if (const auto done = ctx.parse())
    return *done;
  const auto refuse = [&ctx](const std::string& why) {
    return ctx.fail(fmt::format("==> {}", why));
  };
  if (wanted.captured.empty())
    wanted.captured.assign(targets.begin(), targets.end());
  if (wanted.since && !ctx.flags.given("duration"))
    wanted.duration = std::max(duration_min, wanted.interval);
  if (const auto valid = wanted.check(); !valid)
    return refuse("Capture validation failed: " + valid.error().detail);
  const auto agent = ctx.client.expect<boost::json::object>("GET", "/v1/agent/self");
  if (!agent)
    return refuse("Capture validation failed: error querying target agent: " +
                  agent.error().detail);
  if (wanted.has("pprof") &&
      !ctx.client.expect<gateway::cli::raw_body>("GET", "/debug/pprof/heap")) {
    std::erase(wanted.captured, "pprof");
    if (wanted.captured.empty())
      return refuse(
          "Capture validation failed: profiling is disabled: set enable_debug on the agent");
    ctx.out("    Skipping pprof: set enable_debug on the agent to capture profiles\n");
  }
  const auto version = text_at(object_at(agent->value, "Config"), "Version");
  std::signal(SIGPIPE, SIG_IGN);  // it asks from several threads
  std::error_code failed;
  std::filesystem::create_directories(wanted.output, failed);
  if (failed)
    return refuse("could not create output directory: " + failed.message());
  // Logs and settings are nobody else's business.
  std::filesystem::permissions(wanted.output, std::filesystem::perms::owner_all, failed);
  const auto archive = wanted.result_name();
  ctx.out(
      fmt::format("==> Starting debugger and capturing static information...\n"
                  "     Agent Version: '{}'\n          Interval: '{}'\n"
                  "          Duration: '{}'\n            Output: '{}'\n           Capture: '{}'\n",
                  version, to_go_duration(wanted.interval), to_go_duration(wanted.duration),
                  archive, fmt::join(wanted.captured, ", ")));
  if (!capture(ctx.client, wanted, ctx).carry_out(version)) {
    std::filesystem::remove_all(wanted.output, failed);
    return refuse("Nothing was captured");
  }
  if (wanted.is_packed) {
    if (const auto packed = pack_folder(wanted.output, archive); !packed)
      return refuse("Archive creation failed: " + packed.error().detail);
    std::filesystem::remove_all(wanted.output, failed);
  }
  ctx.out(fmt::format("    Saved debug archive: {}\n", archive));
  return 0;
}

}  // namespace

std::vector<command> debug_commands() {
  return {{"debug", "Capture a debug archive from an agent", syntax::strict("[options]"),
           "Captures an agent's logs, metrics, profiles, crash reports, configuration, host "
           "information and "
           "member list into an archive for troubleshooting. If interrupted, it saves what it has "
           "captured. Review the archive before you share it: it contains node and service names.",
           "$0 debug -duration=1m -interval=10s\n$0 debug -capture=agent -capture=members", debug}};
}

}  // namespace troupe::agent
