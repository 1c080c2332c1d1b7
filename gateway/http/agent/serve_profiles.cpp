// /debug/pprof/ and /v1/agent/crashes: profiles and crash reports, for troubleshooting.
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "actors/runtime/outside.hpp"
#include "actors/system/crash/saved_reports.hpp"
#include "actors/telemetry/profiles/cpu_profile.hpp"
#include "actors/telemetry/profiles/process_facts.hpp"
#include "actors/telemetry/profiles/thread_trace.hpp"
#include "gateway/http/gateway.hpp"
#include "gateway/http/serve.hpp"
#include "gateway/http/url.hpp"
#include "messages/limits.hpp"

namespace troupe::gateway {

namespace {

using namespace std::chrono_literals;
namespace profiles = actors::profiles;

constexpr std::uint64_t usual_seconds = 30;
constexpr std::uint64_t seconds_max = 600;
constexpr auto trace_step = 10ms;

constexpr std::string_view index_text =
    "profile?seconds=30   CPU profile, for pprof\ntrace?seconds=30     thread scheduling trace, "
    "for a trace viewer (Perfetto)\ngoroutine            threads and their stacks\nheap       "
    "          memory usage\n";

api_response file_response(std::string body) {
  api_response response;
  response.content_type = "application/octet-stream";
  response.header("X-Content-Type-Options", "nosniff");
  response.body = std::move(body);
  return response;
}

std::chrono::seconds time_in(const api_request& request) {
  const auto given = parse_uint(request.value("seconds"));
  return std::chrono::seconds(given && *given > 0 ? std::min(*given, seconds_max) : usual_seconds);
}

// Answers the exchange with what `text` gives once the time is over. Whoever has hung up by then
// gets nothing.
void answer_after(gateway& self, exchange& what, std::chrono::seconds time,
                  std::function<std::string()> text) {
  const auto ticket = self.wait(what, time + answer_margin);
  self.thread().post_after(time, [&self, alive = self.entry(), ticket, text = std::move(text)] {
    if (auto* waiting = self.take(ticket))
      self.respond(*waiting, file_response(text()));
  });
}

void respond_from_worker(gateway& self, exchange& what, api_response (*make)()) {
  const auto response = std::make_shared<api_response>();
  self.run_on_worker(
      self.wait(what, messages::limits::large_answer_timeout),
      [response, make] { *response = make(); },
      [&self, response](exchange& waiting) { self.respond(waiting, std::move(*response)); });
}

api_response crash_reports_response() {
  auto reports = actors::crash::read_saved_reports();
  return reports ? text_response(200, *std::move(reports)) : render_failure(reports.error());
}

void look_again(actors::io_thread& home, const std::weak_ptr<profiles::thread_trace>& trace) {
  if (const auto alive = trace.lock()) {
    alive->look(actors::steady_now().time_since_epoch());
    home.post_after(trace_step, [&home, trace] { look_again(home, trace); });
  }
}

void give_profile(gateway& self, exchange& what) {
  const auto name = what.request.path_tail();
  const auto time = time_in(what.request);
  if (name.empty())
    return self.respond(what, text_response(200, std::string(index_text)));
  if (name == "heap")
    return self.respond(what, file_response(profiles::memory_profile()));
  if (name == "goroutine" || name == "threadcreate")
    return respond_from_worker(self, what,

                               [] { return file_response(profiles::thread_profile()); });
  if (name == "profile") {
    const std::shared_ptr<profiles::cpu_profile> profile = profiles::cpu_profile::begin();
    if (!profile)
      return self.respond(what, text_response(500,
                                              "Could not enable CPU profiling: "
                                              "cpu profiling already in use\n"));
    return answer_after(self, what, time, [profile] { return profile->text(); });
  }
  if (name == "trace") {
    const auto trace = std::make_shared<profiles::thread_trace>();
    look_again(self.thread(), trace);
    return answer_after(self, what, time, [trace] { return trace->text(); });
  }
  self.respond(what, text_response(404, "Unknown profile\n"));
}

}  // namespace

void serve_profile(gateway& self, exchange& what) {
  if (self.options().profiles_enabled || self.options().acl_enabled)
    return self.when_allowed(what, actors::resource::operator_, {}, actors::access::read,
                             [&self](exchange& allowed) { give_profile(self, allowed); });
  api_response nothing;
  nothing.status = 404;
  self.respond(what, std::move(nothing));
}

void serve_crash_reports(gateway& self, exchange& what) {
  self.when_allowed(
      what, actors::resource::operator_, {}, actors::access::read,
      [&self](exchange& allowed) { respond_from_worker(self, allowed, crash_reports_response); });
}

}  // namespace troupe::gateway
