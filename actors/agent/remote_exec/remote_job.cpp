#include "actors/agent/remote_exec/remote_job.hpp"

#include <utility>

#include "actors/runtime/outside.hpp"
#include "actors/runtime/side_threads.hpp"
#include "actors/system/http_text.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/agent/remote_exec.hpp"
#include "messages/json/json_codec.hpp"

namespace troupe::actors::remote_exec {

namespace keys = messages::remote_exec;
using messages::result;

namespace {

// As Consul's agents say that a program could not be started.
constexpr int not_started = 255;

std::string target_of(const std::string& key) {
  return "/v1/kv/" + percent_encoded(key);
}

}  // namespace

remote_job::remote_job(io_thread& home, std::string node, const messages::RemoteExecEvent& event,
                       call_function call, std::function<void()> over)
    : home_(&home),
      node_(std::move(node)),
      session_(event.session()),
      folder_(keys::folder_of(event.prefix(), event.session())),
      call_(std::move(call)),
      over_(std::move(over)),
      next_(home.context()),
      deadline_(home.context()) {}

remote_job::~remote_job() {
  if (const auto child = child_.lock())
    child->kill();
}

// The answer is taken later: it may come while the request is still being made.
void remote_job::call(api_call what, void (remote_job::*then)(const api_reply&)) {
  request_ = call_(what, [weak = weak_from_this(), home = home_, then](api_reply reply) {
    home->post([weak, then, reply = std::move(reply)] {
      if (const auto self = weak.lock()) {
        self->request_.reset();
        (self.get()->*then)(reply);
      }
    });
  });
}

// -- what is to be run ---------------------------------------------------------------

// All nodes ask at once, so any server is good enough for a start; it may not have the key yet.
void remote_job::read_job(bool from_any_server) {
  reads_any_server_ = from_any_server;
  call({target_of(folder_ + std::string(keys::job_name)) +
        (from_any_server ? "?raw&stale" : "?raw")},
       &remote_job::on_job);
}

void remote_job::on_job(const api_reply& reply) {
  if (reply.status == 404 && reads_any_server_)
    return read_job(false);
  if (reply.status != 200) {
    log::error("agent: remote exec: failed to read the job: session={} status={} error={}",
               session_, reply.status, reply.body);
    return over_();
  }
  if (const auto read = messages::from_json(reply.body, job_, {.ignore_unknown = true}); !read) {
    log::error("agent: remote exec: failed to decode the job: session={} error={}", session_,
               read.error().detail);
    return over_();
  }
  report_.emplace(std::chrono::nanoseconds(job_.wait()), steady_now());
  if (job_.args_size() > 0 || job_.script().empty())
    return tell_next();
  const auto made = std::make_shared<result<script_file>>(script_file());
  run_disk_work([made, text = job_.script()] { *made = script_file::make(text); },
                [made, weak = weak_from_this()] {
                  if (const auto self = weak.lock()) {
                    self->script_ = std::move(*made);
                    self->tell_next();
                  }
                });
}

// -- what comes of it ----------------------------------------------------------------

void remote_job::tell_next() {
  if (request_ || !is_heard_)
    return;
  if (auto entry = report_->next(steady_now()))
    return call({target_of(folder_ + node_ + "/" + entry->key) + "?acquire=" + session_,
                 std::move(entry->value)},
                &remote_job::on_told);
  if (report_->is_over())
    return over_();
  next_.expires_at(report_->due());
  next_.async_wait([weak = weak_from_this()](const boost::system::error_code& cancelled) {
    const auto self = weak.lock();
    if (self && !cancelled)
      self->tell_next();
  });
}

// A key is written as long as the command's session is there.
void remote_job::on_told(const api_reply& reply) {
  is_heard_ = reply.status == 200 && reply.body.starts_with("true");
  if (!is_heard_)
    log::warn(
        "agent: remote exec: failed to write the job's result: session={} status={} response={}",
        session_, reply.status, reply.body);
  if (is_heard_ && program_ == program_state::to_come)
    start_program();
  if (!is_heard_ && program_ != program_state::runs)
    return over_();
  tell_next();
}

// -- the program -----------------------------------------------------------------------

void remote_job::start_program() {
  if (const auto started = try_to_start(); !started) {
    report_->add_output(started.error().detail + "\n", steady_now());
    on_exit(not_started);
    return;
  }
  program_ = program_state::runs;
  log::info("agent: remote exec: running command: session={}", session_);
  limit_time();
}

result<void> remote_job::try_to_start() {
  const auto words = arguments();
  if (!words)
    return words.error();
  const auto weak = weak_from_this();
  auto child = child_run::start(home_->context(), *words, {},
                                {.on_output =
                                     [weak](std::string_view text) {
                                       if (const auto self = weak.lock()) {
                                         self->report_->add_output(text, steady_now());
                                         self->tell_next();
                                       }
                                     },
                                 .on_exit =
                                     [weak](int code) {
                                       if (const auto self = weak.lock()) {
                                         self->on_exit(code);
                                         self->tell_next();
                                       }
                                     }});
  if (!child)
    return child.error();
  child_ = *child;
  return {};
}

result<std::vector<std::string>> remote_job::arguments() {
  if (job_.args_size() > 0)
    return std::vector<std::string>(job_.args().begin(), job_.args().end());
  if (job_.script().empty())
    return std::vector<std::string>{"/bin/sh", "-c", job_.command()};
  if (!script_)
    return script_.error();
  return std::vector<std::string>{"/bin/sh", "-c", script_->path()};
}

void remote_job::on_exit(int code) {
  program_ = program_state::ended;
  deadline_.cancel();
  report_->end(code);
  if (!is_heard_)
    over_();
}

void remote_job::limit_time() {
  deadline_.expires_after(time_max);
  deadline_.async_wait([weak = weak_from_this()](const boost::system::error_code& cancelled) {
    const auto self = weak.lock();
    if (!self || cancelled)
      return;
    log::warn("agent: remote exec: command killed after the 1h timeout: session={}",
              self->session_);
    if (const auto child = self->child_.lock())
      child->kill();  // on_exit() follows
  });
}

}  // namespace troupe::actors::remote_exec
