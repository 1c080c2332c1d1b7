#include "deploy/agent/logging/audit_sinks.hpp"

#include <atomic>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "actors/agent/condition_kinds.hpp"
#include "actors/runtime/line_writer.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/telemetry/conditions.hpp"
#include "actors/telemetry/log.hpp"
#include "actors/telemetry/log_limit.hpp"
#include "actors/telemetry/metrics.hpp"
#include "deploy/agent/logging/log_file.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/limit_reached.hpp"

namespace troupe::agent {

namespace {

constexpr std::size_t audit_queue_bytes_max = std::size_t{8} << 20;
constexpr std::chrono::seconds audit_flush_timeout{3};

}  // namespace

class audit_file {
 public:
  audit_file(const std::string& name, log_file file)
      : name_(messages::go_quote(name)),
        file_(std::move(file)),
        lost_metric_(actors::process_metrics().counter(
            {"audit.lost", {{"sink", name}}}, "Audit log lines that could not be written.")) {}

  // On the writer's thread.
  void write(const std::vector<std::string>& lines) {
    if (const auto failed = file_.reopen_if_moved())
      return count_lost(lines.size(), failed.message());
    for (const auto& line : lines) {
      // Each line reads the clock: rotated files are named by it, and must not replace each other.
      if (const auto failed =
              file_.write(line, log_file::time_point(duration(actors::unix_now_ns()))))
        count_lost(1, failed.message());
    }
  }

  // Any thread.
  void count_lost(std::size_t lines, std::string_view why) {
    lost_metric_.add(static_cast<double>(lines));
    const auto total = lost_ += lines;
    if (!log_limit_.may_tell())
      return;
    actors::log::error("agent.audit: sink {} is losing lines ({} so far): {}", name_, total, why);
    actors::process_conditions().raise(
        {.kind = actors::condition_kinds::audit_log,
         .subject = name_,
         .title = "The audit log " + name_ + " on {node} loses lines",
         .cause = std::string(why),
         .is_critical = true},
        std::chrono::minutes{1});
  }

  void log_total(std::size_t pending) const {
    if (lost_ + pending > 0)
      actors::log::error("agent.audit: sink {} closed: lost={} pending={}", name_, lost_.load(),
                         pending);
  }

 private:
  std::string name_;
  log_file file_;
  actors::counter_metric& lost_metric_;
  std::atomic<std::size_t> lost_{0};
  actors::log_limit log_limit_;
};

struct audit_sinks::sink {
  sink(const std::string& name, log_file opened)
      : file(std::make_shared<audit_file>(name, std::move(opened))),
        writer(audit_queue_bytes_max, [to = file](const auto& lines) { to->write(lines); }) {}

  std::shared_ptr<audit_file> file;
  actors::line_writer writer;
};

audit_sinks::audit_sinks() = default;

audit_sinks::~audit_sinks() {
  for (const auto& [name, each] : sinks_)
    each->file->log_total(each->writer.stop(audit_flush_timeout));
}

messages::result<void> audit_sinks::open(const std::string& name, const log_file_options& options) {
  const auto key = "audit.sink[" + messages::go_quote(name) + "]: ";
  std::error_code failed;
  const auto directory = std::filesystem::path(options.path).parent_path();
  if (!directory.empty())
    std::filesystem::create_directories(directory, failed);
  if (failed)
    return messages::failure{messages::errc::io,
                             key + "mkdir " + directory.string() + ": " + failed.message()};
  auto file = log_file::open(options);
  if (!file)
    return messages::failure{messages::errc::io, key + file.error().detail};
  sinks_[name] = std::make_unique<sink>(name, *std::move(file));
  return {};
}

void audit_sinks::write(const std::string& line) {
  for (const auto& [name, each] : sinks_) {
    if (!each->writer.push(line)) {
      messages::limit_reached<"audit_queue_bytes_max">();
      each->file->count_lost(1, "the write queue is full");
    }
  }
}

}  // namespace troupe::agent
