#include "actors/mesh/mesh_proxy/host/host_process.hpp"

#include <chrono>
#include <csignal>
#include <optional>
#include <utility>
#include <vector>

#include <boost/asio/post.hpp>
#include <boost/asio/signal_set.hpp>
#include <spdlog/sinks/sink.h>
#include <spdlog/spdlog.h>

#include "actors/mesh/mesh_proxy/event_loop.hpp"
#include "actors/mesh/mesh_proxy/host/forwarded_metrics.hpp"
#include "actors/mesh/mesh_proxy/host/sidecar_set.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/runtime/watchdog/thread_watch.hpp"

namespace troupe::actors::mesh_proxy {

namespace {

constexpr std::chrono::milliseconds host_heartbeat_interval{500};
constexpr std::chrono::milliseconds agent_silence_max{10'000};
// Of log lines that wait for an agent which is absent or does not read.
constexpr std::size_t host_backlog_bytes = std::size_t{1} << 20;

// Passes lines from any thread to the context's.
class posting_log_sink final : public spdlog::sinks::sink {
 public:
  posting_log_sink(std::shared_ptr<boost::asio::io_context> context,
                   std::function<void(const host_frame&)> take)
      : context_(std::move(context)), take_(std::move(take)) {}

  void log(const spdlog::details::log_msg& line) override {
    host_frame frame;
    frame.mutable_log()->set_level(line.level);
    frame.mutable_log()->set_text(line.payload.data(), line.payload.size());
    boost::asio::post(*context_, [this, frame = std::move(frame)] { take_(frame); });
  }
  void flush() override {}
  void set_pattern(const std::string& /*pattern*/) override {}
  void set_formatter(std::unique_ptr<spdlog::formatter> /*formatter*/) override {}

 private:
  std::shared_ptr<boost::asio::io_context> context_;
  std::function<void(const host_frame&)> take_;
};

class host_process {
 public:
  void run(const host_directory& directory, owned_descriptor agent) {
    spdlog::default_logger()->sinks() = {std::make_shared<posting_log_sink>(
        context_, std::bind_front(&host_process::forward_log, this))};
    signals_.async_wait([this](const boost::system::error_code&, int) { context_->stop(); });
    if (auto listener = directory.listen()) {
      socket_file_ = directory.socket_of(::getpid());
      listener_.assign(listener->release());
    } else {
      log::error("connect: hosted sidecars will stop with the agent: {}", listener.error().detail);
    }
    connect(std::move(agent));
    timer_.start(host_heartbeat_interval);
    watch_.emplace("proxy", context_.get(), thread_watch::copy::to_stderr);
    context_->run();
    watch_.reset();
  }

 private:
  void connect(owned_descriptor socket) {
    link_ = control_link::open(
        *context_, std::move(socket),
        {std::bind_front(&host_process::on_frame, this), [this] { on_disconnect(); }});
  }

  void on_disconnect() {
    sidecars_.set_agent(nullptr);
    link_.reset();
    if (std::exchange(is_attached_, false))
      orphaned_at_ = steady_now() - silence_;
    if (!expects_agent())
      return context_->stop();
    await_agent();
  }

  // Only while there is none, so that no other connection displaces the agent.
  void await_agent() {
    listener_.async_wait(
        boost::asio::posix::descriptor_base::wait_read, [this](const boost::system::error_code&) {
          if (auto socket = accept_agent(listener_.native_handle()); socket.valid())
            connect(std::move(socket));
          else
            await_agent();
        });
  }

  bool expects_agent() const {
    return !sidecars_.empty() && steady_now() - orphaned_at_ < orphan_timeout_ &&
           ::access(socket_file_.c_str(), F_OK) == 0;
  }

  void on_frame(host_frame& frame, owned_descriptor listener) {
    silence_ = {};
    if (frame.has_attach())
      attach(frame.attach());
    else if (is_attached_)
      sidecars_.on_frame(frame, std::move(listener));
  }

  void attach(const host_frame::Attach& agent) {
    is_attached_ = true;
    expects_pings_ = agent.sends_pings();
    orphan_timeout_ = std::chrono::milliseconds(agent.orphan_timeout_ms());
    if (program_.empty())
      program_ = agent.program();
    host_frame frame;
    frame.mutable_hello()->set_protocol(host_protocol);
    frame.mutable_hello()->set_program(program_);
    sidecars_.set_agent(link_.get());
    sidecars_.describe(*frame.mutable_hello());
    link_->send(frame);
    for (const auto& line : std::exchange(held_lines_, {}))
      link_->send(line);
    held_bytes_ = 0;
    metrics_.restart();
  }

  bool agent_keeps_up() const { return is_attached_ && link_->queued_bytes() < host_backlog_bytes; }

  void forward_log(const host_frame& line) {
    if (agent_keeps_up()) {
      link_->send(line);
    } else if (!is_attached_ && held_bytes_ < host_backlog_bytes) {
      held_bytes_ += line.ByteSizeLong();
      held_lines_.push_back(line);
    } else {
      ++dropped_lines_;
    }
  }

  // Counted in ticks, so that a suspended machine does not take its agent for hung.
  void note_silence() {
    silence_ += host_heartbeat_interval;
    if (silence_ == agent_silence_max) {
      log::warn("connect: the sidecar host has not heard from its agent for {}s",
                silence_ / std::chrono::seconds{1});
      sidecars_.on_silence(silence_);
    }
    if (silence_ >= std::max(agent_silence_max, orphan_timeout_))
      context_->stop();
  }

  void on_timer() {
    watch_->note_progress();
    timer_.start(host_heartbeat_interval);
    if (is_attached_ && expects_pings_)
      note_silence();
    if (!link_ && !expects_agent())
      context_->stop();
    if (!agent_keeps_up())
      return;
    if (dropped_lines_ > 0)
      log::warn("connect: the sidecar host dropped {} log lines", std::exchange(dropped_lines_, 0));
    sidecars_.report_problems();
    host_frame frame;
    frame.mutable_heartbeat()->set_idle(sidecars_.empty());
    metrics_.collect(process_metrics(), *frame.mutable_heartbeat());
    link_->send(frame);
  }

  std::shared_ptr<boost::asio::io_context> context_ = std::make_shared<boost::asio::io_context>(1);
  boost::asio::signal_set signals_{*context_, SIGTERM, SIGINT};
  std::shared_ptr<event_loop> loop_ = event_loop::of(*context_);
  loop_timer timer_{*loop_, [this] { on_timer(); }};
  std::filesystem::path socket_file_;
  boost::asio::posix::stream_descriptor listener_{*context_};
  std::shared_ptr<control_link> link_;
  bool is_attached_ = false;
  bool expects_pings_ = false;
  std::chrono::milliseconds silence_{0};
  std::string program_;
  std::chrono::milliseconds orphan_timeout_{0};
  event_loop::time_point orphaned_at_;
  std::vector<host_frame> held_lines_;
  std::size_t held_bytes_ = 0;
  std::size_t dropped_lines_ = 0;
  metrics_exporter metrics_;
  std::optional<thread_watch> watch_;
  sidecar_set sidecars_{*context_};  // last: its ports are free by the time that the link closes
};

}  // namespace

void run_sidecar_host(const host_directory& directory, storage::owned_descriptor agent) {
  host_process().run(directory, std::move(agent));
}

}  // namespace troupe::actors::mesh_proxy
