#include "gateway/cli/commands/exec_job.hpp"

#include <algorithm>
#include <charconv>
#include <csignal>
#include <utility>

#include <fmt/format.h>

#include "gateway/cli/json_text.hpp"
#include "messages/error_reason.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/json/json_codec.hpp"

namespace troupe::gateway::cli {

namespace json = boost::json;
namespace keys = messages::remote_exec;
using messages::failure;
using messages::result;
using namespace std::chrono_literals;
using std::chrono::nanoseconds;

namespace {

constexpr auto job_ttl = "15s";
constexpr auto job_renewal = 5s;
// Before it looks whether the user has had enough.
constexpr auto listing_time_max = 1s;

volatile std::sig_atomic_t was_interrupted = 0;

// The first signal has the job taken back, the next ends the command.
void on_signal(int which) {
  was_interrupted = 1;
  std::signal(which, SIG_DFL);
}

failure could_not(std::string_view what, const failure& why) {
  return with_detail(why, fmt::format("Failed to {}: {}", what, why.detail));
}

}  // namespace

// From before the session exists until it is gone, so that no signal leaves it behind.
exec_job::signal_handlers::signal_handlers() {
  was_interrupted = 0;
  previous_ = {std::signal(SIGINT, on_signal), std::signal(SIGTERM, on_signal),
               std::signal(SIGHUP, on_signal)};
  if (previous_[2] == SIG_IGN)  // under nohup
    std::signal(SIGHUP, SIG_IGN);
}

exec_job::signal_handlers::~signal_handlers() {
  std::signal(SIGINT, previous_[0]);
  std::signal(SIGTERM, previous_[1]);
  std::signal(SIGHUP, previous_[2]);
}

exec_job::~exec_job() {
  // First: no agent can write any more once the session is gone.
  end_session();
  if (folder_.empty())
    return;
  if (const auto gone = client_->expect("DELETE", key_path(folder_), {{"recurse", ""}}); !gone)
    failed_request(*with_, "Failed to destroy data", gone.error());
}

// -- how it begins -------------------------------------------------------------------

result<void> exec_job::begin(const messages::RemoteExecJob& job, const own_agent& asked) {
  auto session = create_session(asked);
  if (!session)
    return could_not("create session", session.error());
  session_ = std::move(*session);
  renewed_ = clock::now();
  folder_ = keys::folder_of(options_->prefix, session_);
  remark("Created remote execution session: " + session_);
  if (const auto written = write_job(job); !written)
    return could_not("create job file", written.error());
  remark("Uploaded remote execution spec");
  // The first listing is there at once. The other waits for a change that does not come: a pause in
  // which the servers that agents ask get the job, too.
  for (const auto time : {nanoseconds::zero(), options_->replication_wait}) {
    if (const auto listed = next_keys(time); !listed)
      return could_not("read the job", listed.error());
  }
  if (was_interrupted != 0)
    return failure{messages::errc::failed, "Interrupted before the job was started"};
  if (const auto fired = fire(); !fired)
    return could_not("fire event", fired.error());
  return {};
}

// A session belongs to a node of its datacenter; in another one that is any server.
result<std::string> exec_job::create_session(const own_agent& asked) const {
  json::object body{{"Name", "Remote Exec"}, {"Behavior", "delete"}, {"TTL", job_ttl}};
  const auto& datacenter = client_->datacenter();
  if (!datacenter.empty() && datacenter != asked.datacenter) {
    const auto servers =
        client_->expect<object_list>("GET", "/v1/health/service/consul", {{"passing", "1"}});
    if (!servers)
      return could_not("find Consul server in remote datacenter", servers.error());
    const auto& all = servers->value;
    if (all.empty())
      return failure{messages::errc::failed, "Failed to find Consul server in remote datacenter"};
    const auto node = text_at(object_at(all.front(), "Node"), "Node");
    remark(fmt::format("Binding session to remote node {}@{}", node, datacenter));
    body["Name"] = fmt::format("Remote Exec via {}@{}", asked.node, asked.datacenter);
    body["Node"] = node;
    body["NodeChecks"] = json::array();
  }
  const auto answer =
      client_->expect<json_object>("PUT", "/v1/session/create", {}, json::serialize(body));
  if (!answer)
    return answer.error();
  return text_at(answer->value, "ID");
}

result<void> exec_job::write_job(const messages::RemoteExecJob& job) const {
  const auto key = folder_ + std::string(keys::job_name);
  const auto answer =
      client_->expect<bool>("PUT", key_path(key), {{"acquire", session_}}, messages::to_json(job));
  if (!answer)
    return answer.error();
  if (!answer->value)
    return failure{messages::errc::failed, "failed to acquire key " + key};
  return {};
}

result<void> exec_job::fire() const {
  messages::RemoteExecEvent event;
  event.set_prefix(options_->prefix);
  event.set_session(session_);
  api_client::parameters query;
  for (const auto& [name, value] :
       {std::pair{"node", &options_->node}, std::pair{"service", &options_->service},
        std::pair{"tag", &options_->tag}}) {
    if (!value->empty())
      query.emplace_back(name, *value);
  }
  const auto answer = client_->expect<json_object>(
      "PUT", "/v1/event/fire/" + std::string(keys::event_name), query, messages::to_json(event));
  if (!answer)
    return answer.error();
  remark("Fired remote execution event: " + text_at(answer->value, "ID"));
  return {};
}

void exec_job::remark(const std::string& text) const {
  if (options_->is_verbose)
    with_->out(text + "\n");
}

void exec_job::end_session() {
  if (session_.empty())
    return;
  const auto gone = client_->expect("PUT", "/v1/session/destroy/" + std::exchange(session_, {}));
  if (!gone)
    failed_request(*with_, "Failed to destroy session", gone.error());
}

// Whatever is wrong then is seen by the next listing, too.
void exec_job::renew_session() {
  if (clock::now() < renewed_ + job_renewal)
    return;
  renewed_ = clock::now();
  (void)client_->expect("PUT", "/v1/session/renew/" + session_);
}

// -- what comes of it ----------------------------------------------------------------

int exec_job::follow() {
  const auto began = clock::now();
  auto last = began;
  int code = 1;
  while (was_interrupted == 0) {
    // Of nodes that are at work it is known that something will come.
    const auto silence = options_->wait * (acknowledged_ > finished_ ? 2 : 1);
    const auto left = last + silence - clock::now();
    if (left <= 0ns) {
      code = sum_up(began);
      break;
    }
    renew_session();
    const auto come = next_keys(std::min<nanoseconds>(left, listing_time_max));
    if (!come) {
      failed_request(*with_, "Failed to read results", come.error());
      break;
    }
    for (const auto& each : *come)
      show(each);
    if (!come->empty())
      last = clock::now();
  }
  return code;
}

result<std::vector<std::string>> exec_job::next_keys(nanoseconds time) {
  api_client::parameters query{{"keys", ""}};
  if (index_ != 0) {
    query.emplace_back("index", std::to_string(index_));
    query.emplace_back("wait", messages::to_go_duration(std::max<nanoseconds>(time, 1ms)));
  }
  const auto listed = client_->expect<string_list>("GET", key_path(folder_), query, {}, {200, 404});
  if (!listed)
    return listed.error();
  index_ = listed->index;
  std::vector<std::string> come;
  for (const auto& key : listed->value) {
    if (key.starts_with(folder_) && key != folder_ + std::string(keys::job_name) &&
        seen_.insert(key).second)
      come.push_back(key);
  }
  const auto rank = [this](const std::string& key) {
    const auto what = keys::parse_told_key(std::string_view(key).substr(folder_.size()));
    return what ? static_cast<int>(what->what) : 0;
  };
  std::stable_sort(come.begin(), come.end(),
                   [&](const auto& a, const auto& b) { return rank(a) < rank(b); });
  return come;
}

void exec_job::show(const std::string& key) {
  const auto what = keys::parse_told_key(std::string_view(key).substr(folder_.size()));
  if (!what)
    return with_->err(fmt::format("Unknown key '{}', ignoring.\n", key));
  const std::string node(what->node);
  if (what->what == keys::told_key::kind::acknowledged) {
    ++acknowledged_;
    if (options_->is_verbose)
      show_lines("==>", node, "acknowledged");
    return;
  }
  const auto value = client_->expect<raw_body>("GET", key_path(key), {{"raw", ""}});
  if (!value) {
    ++failed_;
    return with_->err(fmt::format("Failed to read key '{}': {}\n", key, value.error().detail));
  }
  if (what->what == keys::told_key::kind::ended)
    show_exit(node, value->body);
  else if (!value->body.empty())
    show_lines("   ", node, value->body);
  else if (options_->is_verbose)
    show_lines("==>", node, "heartbeat received");
}

void exec_job::show_exit(const std::string& node, const std::string& text) {
  int code = 0;
  const auto* end = text.data() + text.size();
  if (const auto read = std::from_chars(text.data(), end, code);
      read.ec != std::errc() || read.ptr != end)
    return with_->err(fmt::format("Failed to parse exit code '{}'\n", text));
  ++finished_;
  if (code != 0)
    ++failed_;
  show_lines("==>", node, fmt::format("finished with exit code {}", code));
}

void exec_job::show_lines(std::string_view arrow, const std::string& node,
                          std::string_view text) const {
  std::string out;
  for (bool is_last = false; !is_last;) {
    const auto end = text.find('\n');
    is_last = end == std::string_view::npos;
    out += fmt::format("{} {}: {}\n", arrow, node, text.substr(0, end));
    text.remove_prefix(is_last ? text.size() : end + 1);
  }
  with_->out(out);
}

int exec_job::sum_up(clock::time_point began) const {
  with_->out(fmt::format("{} / {} node(s) completed / acknowledged\n", finished_, acknowledged_));
  remark(fmt::format("Completed in {:.2f} seconds",
                     std::chrono::duration<double>(clock::now() - began).count()));
  return failed_ > 0 || finished_ < acknowledged_ ? 2 : 0;
}

}  // namespace troupe::gateway::cli
