#include "actors/agent/remote_exec/remote_executor.hpp"

#include <future>
#include <map>
#include <utility>

#include "actors/telemetry/log.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/limit_reached.hpp"
#include "messages/text/uuid.hpp"

namespace troupe::actors::remote_exec {

// On the io_thread.
struct remote_executor::parts : std::enable_shared_from_this<parts> {
  parts(io_thread& thread, std::string name) : home(&thread), node(std::move(name)) {}

  void run(const std::string& payload) {
    if (!call)
      return;
    messages::RemoteExecEvent event;
    const auto read = messages::from_json(payload, event, {.ignore_unknown = true});
    if (!read || !messages::is_uuid(event.session()))
      return log::error("agent: remote exec: failed to decode event: {}",
                        read ? "the session is not a UUID" : read.error().detail);
    if (jobs.size() >= jobs_max) {
      messages::limit_reached<"exec_jobs_max">();
      return log::warn("agent: remote exec: job rejected, {} jobs are already running: session={}",
                       jobs.size(), event.session());
    }
    const auto number = ++last_job;
    // Later: a job calls it while it is at work.
    const auto over = [weak = weak_from_this(), thread = home, number] {
      thread->post([weak, number] {
        if (const auto self = weak.lock())
          self->jobs.erase(number);
      });
    };
    const auto job = std::make_shared<remote_job>(*home, node, event, call, over);
    jobs.emplace(number, job);
    job->begin();
  }

  io_thread* home;
  std::string node;
  call_function call;
  std::map<std::uint64_t, std::shared_ptr<remote_job>> jobs;
  std::uint64_t last_job = 0;
};

remote_executor::remote_executor(io_thread& home, std::string node)
    : parts_(std::make_shared<parts>(home, std::move(node))) {}

remote_executor::~remote_executor() = default;

void remote_executor::begin(call_function call) {
  parts_->home->post(
      [own = parts_, call = std::move(call)]() mutable { own->call = std::move(call); });
}

void remote_executor::run(std::string payload) {
  parts_->home->post([own = parts_, payload = std::move(payload)] { own->run(payload); });
}

void remote_executor::end() {
  std::promise<void> over;
  parts_->home->post([this, &over] {
    parts_->jobs.clear();
    parts_->call = nullptr;
    over.set_value();
  });
  over.get_future().wait();
}

}  // namespace troupe::actors::remote_exec
