#include "actors/mesh/mesh_proxy/host/host_supervisor.hpp"

#include <algorithm>
#include <csignal>
#include <utility>

#include <sys/wait.h>

#include "actors/mesh/mesh_proxy/host/host_launch.hpp"
#include "actors/telemetry/log.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::actors::mesh_proxy {

host_supervisor::host_supervisor(boost::asio::io_context& context, host_directory directory,
                                 supervisor_core& core, events handlers)
    : context_(context),
      directory_(std::move(directory)),
      core_(core),
      handlers_(std::move(handlers)) {
  log_standard_error();
  adopt();
}

void host_supervisor::log_standard_error() const {
  const auto text = storage::read_small_file(directory_.error_file());
  if (text.empty())
    return;
  log::error("connect: a sidecar host wrote to standard error: {:?}", text);
  std::error_code ignored;
  std::filesystem::resize_file(directory_.error_file(), 0, ignored);
}

void host_supervisor::adopt() {
  auto found = directory_.connect();
  if (!found) {
    if (std::exchange(adoption_, found.error()))
      log::error("connect: cannot adopt the sidecar hosts; retrying: {}", found.error().detail);
    return;
  }
  adoption_ = {};
  for (auto& each : *found)
    connect(std::move(each), false);
  carry_out();
}

void host_supervisor::carry_out() {
  const auto output = core_.take_output();
  for (const auto& [to, frame] : output.frames)
    send(to, frame);
  if (output.launch)
    launch();
  for (const auto& [host, fault] : output.kills) {
    if (!fault.empty())  // an idle one exits when its link closes
      processes_.at(host).connection.signal(SIGKILL);
    forget(host, fault);
  }
  if (output.launch || !output.kills.empty())
    carry_out();
  running_.set(static_cast<double>(processes_.size()));
}

void host_supervisor::tick() {
  std::erase_if(unreaped_, [](pid_t pid) {
    int status = 0;
    const auto reaped = ::waitpid(pid, &status, WNOHANG);
    if (reaped > 0 && WIFSIGNALED(status))
      log::warn("connect: the sidecar host was killed: pid={} signal={}", pid, WTERMSIG(status));
    return reaped != 0;
  });
  if (!adoption_)
    adopt();
  host_frame ping;
  ping.set_ping(true);
  for (const auto& [host, each] : processes_)
    each.link->send(ping);
  core_.tick();
  carry_out();
}

void host_supervisor::launch() {
  if (!handlers_.may_launch())
    return core_.on_failure("the agent is stopping");
  auto launched = launch_host(directory_);
  if (launched)
    return connect(*std::move(launched), true);
  const auto why = "cannot start the sidecar host: " + launched.error().detail;
  log::error("connect: {}", why);
  failures_.add();
  core_.on_failure(why);
}

void host_supervisor::connect(host_connection connection, bool is_launched) {
  log::info("connect: {} a sidecar host: pid={}", is_launched ? "started" : "adopted",
            connection.pid);
  const auto host = core_.on_connect(is_launched);
  const auto on_end = [this, host] {
    forget(host, "has exited");
    carry_out();
  };
  auto link = control_link::open(context_, owned_descriptor(connection.socket.release()),
                                 {std::bind_front(&host_supervisor::on_frame, this, host), on_end});
  processes_.emplace(host, process{std::move(connection), std::move(link)});
}

void host_supervisor::on_frame(host_id from, host_frame& frame, owned_descriptor listener) {
  if (!processes_.contains(from))
    return;
  core_.on_frame(from, frame);
  if (frame.has_log()) {
    const auto level = std::min(static_cast<log_level>(frame.log().level()), log_level::error);
    log::write(level, "{}", fmt::make_format_args(frame.log().text()));
  } else if (frame.has_heartbeat()) {
    metrics_.add(from, frame.heartbeat());
  } else if (frame.has_problem()) {
    handlers_.on_problem(frame.id());
  } else if (frame.has_observed() || frame.has_traffic()) {
    handlers_.on_report(frame, [this, from, number = frame.report_number()](bool succeeded) {
      host_frame response;
      response.set_report_number(number);
      response.set_reported(succeeded);
      send(from, response);
    });
  } else if (const auto successor = core_.successor_for(frame.id());
             successor && listener.valid()) {
    send(*successor, frame, std::move(listener));
  }
  carry_out();
}

void host_supervisor::send(host_id to, const host_frame& frame, owned_descriptor listener) {
  if (const auto found = processes_.find(to); found != processes_.end())
    found->second.link->send(frame, std::move(listener));
}

// Without its socket a host exits, should it still be running.
void host_supervisor::forget(host_id ended, const std::string& fault) {
  const auto found = processes_.extract(ended);
  if (!found)
    return;
  const auto& connection = found.mapped().connection;
  ::unlink(connection.file.c_str());
  if (connection.pid > 0)
    unreaped_.push_back(connection.pid);
  if (fault.empty()) {
    log::info("connect: a replaced sidecar host has no connections left: pid={}", connection.pid);
  } else {
    log::error("connect: the sidecar host {}: pid={}", fault, connection.pid);
    failures_.add();
  }
  log_standard_error();
  metrics_.forget(ended);
  core_.on_end(ended);
}

}  // namespace troupe::actors::mesh_proxy
