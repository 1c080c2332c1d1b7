#include "actors/health_prober/probes/docker_probe.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/steady_timer.hpp>
#include <fmt/core.h>

#include "actors/health_prober/probes/carry.hpp"
#include "actors/health_prober/probes/docker_output.hpp"
#include "actors/health_prober/probes/http1_call.hpp"
#include "actors/system/target_url.hpp"
#include "messages/agent/agent.pb.h"
#include "messages/agent/docker.pb.h"
#include "messages/go_compat/go_duration.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/limits/checks.hpp"

namespace troupe::actors {

namespace {

namespace asio = boost::asio;
using messages::CheckDefinition;
using stream_ptr = std::shared_ptr<byte_stream>;

constexpr std::string_view socket_scheme = "unix://";
constexpr std::string_view tcp_scheme = "tcp://";
constexpr std::chrono::milliseconds exit_pause{50};

// As Docker names containers; it stands in a path.
bool is_name(std::string_view text) {
  return !text.empty() && std::all_of(text.begin(), text.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
           c == '.' || c == '-';
  });
}

struct connection {
  stream_ptr stream;  // null: see error
  std::string error;
};

connection failed_connection(std::string why) {
  return {nullptr, "Cannot connect to the Docker daemon: " + std::move(why)};
}

asio::awaitable<connection> connect(std::shared_ptr<probe_run> run) {
  const std::string_view where = run->environment().docker_host();
  connection made;
  if (where.starts_with(tcp_scheme)) {
    const auto peer = split_host_port(where.substr(tcp_scheme.size()));
    if (!peer)
      co_return failed_connection(peer.error().detail);
    if (auto error = co_await run->dial(*peer); !error.empty())
      co_return failed_connection(std::move(error));
    made.stream = std::make_shared<layered_stream<asio::ip::tcp::socket&>>(run->socket());
    co_return made;
  }
  if (!where.starts_with(socket_scheme))
    co_return failed_connection("DOCKER_HOST must start with unix:// or tcp://");
  using local = asio::local::stream_protocol;
  const std::string path(where.substr(socket_scheme.size()));
  if (path.size() >= sizeof(sockaddr_un::sun_path))
    co_return failed_connection(path + ": the path is too long");
  const local::endpoint at(path);
  auto layered = std::make_shared<layered_stream<local::socket>>(run->environment().io());
  run->on_abort([layered] {
    boost::system::error_code ignored;
    layered->layer().close(ignored);
  });
  auto [error] = co_await layered->layer().async_connect(at, as_result);
  if (error)
    co_return failed_connection(fmt::format("dial unix {}: {}", path, error.message()));
  made.stream = std::move(layered);
  co_return made;
}

struct docker_response {
  int code = 0;  // 0: there is none, see error
  std::string body;
  std::string error;
};

http_request request_to(std::string method, std::string target, std::string body) {
  http_request asked;
  asked.method = std::move(method);
  asked.host = "docker";
  asked.target = std::move(target);
  asked.headers.emplace_back("Connection", "close");
  if (!body.empty())
    asked.headers.emplace_back("Content-Type", "application/json");
  asked.body = std::move(body);
  return asked;
}

// `output`, if given, takes the body of an answer that is good.
asio::awaitable<docker_response> call_docker(std::shared_ptr<probe_run> run, http_request request,
                                             docker_output* output) {
  docker_response got;
  auto connected = co_await connect(run);
  if (!connected.stream) {
    got.error = std::move(connected.error);
    co_return got;
  }
  http1_call call(request);
  co_await carry(run, connected.stream, call, [output](http_response& response) {
    if (output == nullptr || response.code != 200)
      return response.body.size() > messages::limits::check_body_bytes_max;
    output->append(std::exchange(response.body, {}));
    return output->text().total() > messages::limits::check_body_bytes_max;
  });
  auto& response = call.response();
  got.code = response.code;
  got.body = std::move(response.body);
  got.error = std::move(response.error);
  co_return got;
}

messages::DockerExec parsed(const std::string& body) {
  messages::DockerExec exec;
  if (!messages::from_json(body, exec, {.ignore_unknown = true}))
    exec.Clear();
  return exec;
}

check_result timed_out(const CheckDefinition& definition) {
  return critical(
      fmt::format("Timed out ({}) running check",
                  messages::to_go_duration(std::chrono::nanoseconds{definition.timeout()})));
}

// What the daemon said instead of what was wanted.
check_result docker_error(const char* doing, const docker_response& got) {
  if (got.code == 0)
    return critical(got.error);
  const auto said = parsed(got.body).message();
  return critical(fmt::format("{} failed: {} (status {})", doing,
                              said.empty() ? "no reason given" : said, got.code));
}

std::string output_text(bounded_output& output) {
  const auto& kept = output.text();
  if (output.total() <= kept.size())
    return kept;
  return fmt::format("Captured {} of {} bytes\n...\n{}", kept.size(), output.total(), kept);
}

std::string creation_of(const CheckDefinition& definition) {
  messages::DockerExecRequest wanted;
  wanted.set_attach_stdout(true);
  wanted.set_attach_stderr(true);
  *wanted.mutable_cmd() = definition.args();
  return messages::to_json(wanted);
}

check_result exit_result(std::int64_t exit_code, std::string output) {
  const auto status = exit_code == 0   ? check_status::passing
                      : exit_code == 1 ? check_status::warning
                                       : check_status::critical;
  return {status, std::move(output)};
}

asio::awaitable<check_result> look_in_container(std::shared_ptr<probe_run> run,
                                                std::shared_ptr<const CheckDefinition> definition) {
  const auto& container = definition->docker_container_id();
  if (!is_name(container))
    co_return critical("invalid container name: " + container);
  auto wanted = request_to("POST", "/containers/" + container + "/exec", creation_of(*definition));
  const auto created = co_await call_docker(run, std::move(wanted), nullptr);
  const auto id = created.code == 201 ? parsed(created.body).id() : std::string();
  if (!is_name(id))
    co_return run->timed_out() ? timed_out(*definition) : docker_error("create exec", created);

  docker_output output(static_cast<std::size_t>(definition->output_max_size()));
  wanted = request_to("POST", "/exec/" + id + "/start", R"({"Detach":false,"Tty":false})");
  const auto ran = co_await call_docker(run, std::move(wanted), &output);
  if (ran.code != 200)
    co_return run->timed_out() ? timed_out(*definition) : docker_error("start exec", ran);

  // Its output may end a moment before it does.
  asio::steady_timer pause(run->environment().io());
  while (!run->timed_out()) {
    wanted = request_to("GET", "/exec/" + id + "/json", "");
    const auto ended = co_await call_docker(run, std::move(wanted), nullptr);
    if (ended.code != 200 && !run->timed_out())
      co_return docker_error("inspect exec", ended);
    messages::DockerExec state;
    const auto decoded = messages::from_json(ended.body, state, {.ignore_unknown = true});
    if (!decoded && !run->timed_out())
      co_return critical("inspect exec failed: invalid response: " + decoded.error().detail);
    if (ended.code == 200 && decoded && !state.running())
      co_return exit_result(state.exit_code(), output_text(output.text()));
    pause.expires_after(exit_pause);
    co_await pause.async_wait(as_result);
  }
  co_return timed_out(*definition);
}

}  // namespace

docker_probe::docker_probe(const CheckDefinition& definition, probe_environment& environment)
    : network_probe(look_in_container, definition, environment) {}

}  // namespace troupe::actors
