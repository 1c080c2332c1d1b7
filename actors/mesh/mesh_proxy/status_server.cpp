#include "actors/mesh/mesh_proxy/status_server.hpp"

#include "actors/mesh/mesh_proxy/socket_stream.hpp"
#include "actors/runtime/isolation.hpp"
#include "actors/telemetry/metrics_report.hpp"

namespace troupe::actors::mesh_proxy {

namespace {

constexpr std::size_t status_clients_max = 16;
constexpr std::size_t status_request_bytes_max = std::size_t{16} * 1024;
constexpr std::chrono::seconds status_timeout{10};

std::string http_response(std::string_view status, const std::string& body, bool is_head = false) {
  return fmt::format(
      "HTTP/1.1 {}\r\nContent-Type: text/plain; version=0.0.4; charset=utf-8\r\n"
      "X-Content-Type-Options: nosniff\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{}",
      status, body.size(), is_head ? "" : body);
}

}  // namespace

struct status_server::client {
  explicit client(status_server& server)
      : socket(*server.loop_, [this, &server] { server.serve(*this); }),
        deadline(*server.loop_, [this, &server] { server.drop(*this); }) {}

  socket_stream socket;
  loop_timer deadline;
  std::string request;
  bool is_answered = false;
};

status_server::status_server(boost::asio::io_context& context, const socket_address& address,
                             const std::string& owner, probe readiness, probe liveness)
    : loop_(event_loop::of(context)),
      readiness_(std::move(readiness)),
      liveness_(std::move(liveness)),
      listener_(*loop_, address, owner + ": the metrics listener",
                [this](int descriptor, const native_address&) { accept(descriptor); }) {}

status_server::~status_server() = default;

void status_server::accept(int descriptor) {
  if (clients_.size() >= status_clients_max)
    clients_.pop_front();
  auto& added = clients_.emplace_back(*this);
  added.socket.adopt(descriptor, false);
  added.deadline.start(status_timeout);
}

void status_server::serve(client& asking) {
  auto& buffer = loop_->buffers.received;
  while (!asking.is_answered) {
    const auto read = asking.socket.read(buffer);
    if (read == read_status::would_block)
      return;
    asking.request += buffer.take();
    if (read != read_status::data || asking.request.size() > status_request_bytes_max)
      return drop(asking);
    asking.is_answered = asking.request.find("\r\n\r\n") != std::string::npos;
    const auto answer = [&] { asking.socket.write(respond(asking.request)); };
    if (asking.is_answered && !completes(fault_area::proxy, "a status request", answer))
      return drop(asking);
  }
  asking.socket.flush();
  if (asking.socket.pending_bytes() == 0)
    drop(asking);
}

void status_server::drop(const client& done) {
  clients_.remove_if([&done](const client& each) { return &each == &done; });
}

std::string status_server::respond(std::string_view request) const {
  const bool is_head = request.starts_with("HEAD ");
  if (!is_head && !request.starts_with("GET "))
    return http_response("405 Method Not Allowed\r\nAllow: GET, HEAD", "");
  request.remove_prefix(request.find(' ') + 1);
  const auto path = request.substr(0, request.find_first_of(" ?"));
  if (path == "/metrics")
    return http_response("200 OK", to_prometheus(process_metrics().totals(), {}), is_head);
  if (path != "/ready" && path != "/live")
    return http_response("404 Not Found", "the paths are /metrics, /live and /ready\n", is_head);
  const auto& check = path == "/ready" ? readiness_ : liveness_;
  const auto problem = check ? check() : "";
  return problem.empty() ? http_response("200 OK", fmt::format("{}\n", path.substr(1)), is_head)
                         : http_response("503 Service Unavailable", problem + '\n', is_head);
}

}  // namespace troupe::actors::mesh_proxy
