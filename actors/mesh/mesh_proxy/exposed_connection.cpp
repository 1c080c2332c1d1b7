#include "actors/mesh/mesh_proxy/exposed_connection.hpp"

namespace troupe::actors::mesh_proxy {

namespace {

// Envoy's default for a route.
constexpr std::chrono::seconds exposed_timeout{15};

}  // namespace

void exposed_connection::start(int descriptor) {
  peer_ = "_exposed";
  move_to(state_.handshaking);
  timer_.start(exposed_timeout);
  remote_.adopt(descriptor, false);
  if (remote_.is_broken())
    fail("descriptors", remote_.error());
}

void exposed_connection::set_up() {
  if (server_address_.empty())
    read_request();
  else
    relay_response();
}

void exposed_connection::read_request() {
  auto& buffer = state_.loop->buffers.received;
  const auto read = remote_.read(buffer);
  if (read == read_status::would_block)
    return;
  if (read != read_status::data)
    return abort("closed");
  input_ += buffer.take();
  if (const auto client = parse_socket_address(client_address_);
      !client || !path_.admits(client->host))
    return refuse("refused", "403 Only For The Agent's Address");
  const auto request = read_exposed_request(input_, path_.path);
  if (!request.status.empty())
    return refuse("refused", request.status);
  if (request.forwarded.empty())
    return remote_.yield();
  count_established(state_.metrics_of(direction::inbound, peer_));
  server_address_ = path_.local.text();
  local_.connect(path_.local);
  receive(request.forwarded);
  relay_response();
}

void exposed_connection::relay_response() {
  if (local_.is_broken() && !local_.is_connected())
    return refuse("local_connect", "503 Service Unavailable");
  local_.flush();
  remote_.flush();
  if (remote_.is_broken())
    return abort("remote_reset", remote_.error());
  if (remote_.pending_bytes() > 0)
    return;
  auto& buffer = state_.loop->buffers.received;
  const auto read = local_.read(buffer);
  if (read == read_status::data) {
    send(buffer.take());
    local_.yield();
  } else if (read == read_status::end) {
    local_.close();
    remote_.close();
    abort("closed");
  } else if (read == read_status::failed) {
    abort("local_reset", local_.error());
  }
}

void exposed_connection::refuse(std::string_view cause, std::string_view status) {
  remote_.write(
      fmt::format("HTTP/1.1 {}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n", status));
  remote_.close();
  fail(cause, status);
}

}  // namespace troupe::actors::mesh_proxy
