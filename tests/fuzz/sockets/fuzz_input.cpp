// The first byte selects what follows:
//   's', 'p'  a piece size and the responses of a SOCKS5 proxy; with 'p' the client has a password
//   'h'       parts that are HTTP/2 frames to the API listener: type, flags, stream (a byte each)
//             and payload. Type 'A' completes the blocking queries, 'T' expires the deadlines of
//             requests, 'S' shuts down, and 'R' is followed by raw bytes.
#include "tests/fuzz/fuzz_input.hpp"

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/co_spawn.hpp>
#include <sys/socket.h>

#include "actors/health_prober/probes/socks5.hpp"
#include "gateway/http/server/http2_connection.hpp"
#include "gateway/http/server/lane.hpp"
#include "messages/ensure.hpp"
#include "tests/fuzz/input_parts.hpp"

namespace troupe::tests::fuzz {

namespace {

namespace asio = boost::asio;
using namespace std::literals;
using messages::ensure;

struct scripted_proxy final : actors::byte_stream {
  asio::awaitable<piece> read_some(std::span<char> into) override {
    piece got;
    got.bytes =
        take_bytes(unread, std::min(into.size(), piece_size)).copy(into.data(), into.size());
    if (got.bytes == 0)
      got.error = asio::error::eof;
    co_return got;
  }
  asio::awaitable<boost::system::error_code> write(std::string_view all) override {
    received += all;
    co_return boost::system::error_code();
  }

  std::size_t piece_size = 1;
  std::string_view unread;
  std::string received;
};

// What follows a handshake that Go's client accepts. Unset: it rejects it.
std::optional<std::string_view> reference_tunnel(std::string_view input, bool has_password) {
  const auto version = take_byte(input);
  const auto method = take_byte(input);
  if (version != 5 || method == 0xff)
    return std::nullopt;
  if (has_password && method != 0 && (method != 2 || take_bytes(input, 2) != "\1\0"sv))
    return std::nullopt;
  if (take_bytes(input, 3) != "\5\0\0"sv)
    return std::nullopt;
  const auto type = take_byte(input);
  const std::size_t size = 2 + (type == 1 ? 4 : type == 4 ? 16 : take_byte(input));
  if ((type != 1 && type != 3 && type != 4) || input.size() < size)
    return std::nullopt;
  return input.substr(size);
}

void check_socks5(asio::io_context& io, std::string_view input, bool has_password) {
  const auto proxy = std::make_shared<scripted_proxy>();
  proxy->piece_size += take_byte(input);
  proxy->unread = input;
  std::optional<std::string_view> tunnel;
  asio::co_spawn(io, actors::greet_socks5(proxy, has_password ? "me:secret" : "", {"db", "443"}),
                 [&](const std::exception_ptr& thrown, const std::string& error) {
                   ensure(!thrown && !has_control_bytes(error));
                   if (error.empty())
                     tunnel = proxy->unread;
                 });
  io.restart();
  io.run();
  ensure(tunnel == reference_tunnel(input, has_password));
  ensure(input.starts_with("\5\2") || proxy->received.find("secret") == std::string::npos);
}

struct three_pieces final : gateway::body_stream {
  explicit three_pieces(state last) : end(last) {}
  void start(std::function<void()> /*more*/) override {}
  std::string take() override { return left-- > 0 ? std::string(9000, 'x') : ""; }
  state now() const override { return left > 0 ? state::goes_on : end; }

  state end;
  int left = 3;
};

// The path selects the response: /early, /blocking, /stream, /truncated, /large, else an echo. Its
// first letter is enough.
struct stub_gateway final : gateway::http_gateway {
  static constexpr std::size_t body_bytes_max = 200;

  gateway::beginning begin(gateway::exchange& what) override {
    const auto& request = what.request;
    ensure(!request.method_text.empty() && !has_control_bytes(request.target));
    ensure((request.token + request.authorization).find_first_of("\r\n\0"sv) == std::string::npos);
    if (request.target.starts_with("/e"))
      return {0, gateway::text_response(404, "no route")};
    return {body_bytes_max, std::nullopt};
  }
  gateway::api_response too_large(const gateway::exchange& /*what*/,
                                  std::size_t bytes) const override {
    ensure(bytes > body_bytes_max);
    return gateway::text_response(413, "too large");
  }
  void handle(gateway::exchange& what) override {
    const auto& request = what.request;
    const auto route = request.target.substr(0, 2);
    ensure(std::exchange(what.ticket, 1) == 0 && route != "/e");
    ensure(request.body.size() <= body_bytes_max);
    ensure(request.body_bytes_told == 0 || request.body_bytes_told == request.body.size());
    what.may_block = route == "/b";
    if (what.may_block)
      return blocked.push_back(&what);
    using enum gateway::body_stream::state;
    if (route == "/s" || route == "/t")
      return what.respond_with({}, std::make_unique<three_pieces>(route == "/s" ? ended : broken));
    what.respond(
        gateway::text_response(200, route == "/l" ? std::string(100'000, 'x') : request.body));
  }
  void abandon(gateway::exchange& what) override { ensure(std::erase(blocked, &what) == 1); }
  void finish(gateway::api_response& response, const gateway::api_request& request) const override {
    response.header("X-Echo", request.accept);
  }

  std::vector<gateway::exchange*> blocked;
};

// Runs the server until it is idle, and discards its output if the client reads.
void run_server(asio::io_context& io, int client, bool reads) {
  static std::array<char, 65'536> ignored;
  do {
    io.restart();
    io.poll();
  } while (reads && ::recv(client, ignored.data(), ignored.size(), 0) > 0);
}

void send_frame(int client, char type, std::string_view part) {
  std::string bytes(part);
  if (type != 'R') {
    const auto flags = static_cast<char>(take_byte(part));
    const auto stream = static_cast<char>(take_byte(part));
    bytes = with_length(3, part).insert(3, std::string{type, flags, 0, 0, 0, stream});
  }
  ::send(client, bytes.data(), bytes.size(), MSG_NOSIGNAL);
}

void check_api_http2(asio::io_context& io, std::string_view parts) {
  constexpr std::size_t unfetched_bytes_max = 250'000;
  gateway::unfetched_answers unfetched(unfetched_bytes_max);
  gateway::connection_options options;
  options.header_bytes_max = 1000;
  options.header_timeout = options.body_timeout = -1s;  // overdue at the first sweep
  const auto stub = std::make_shared<stub_gateway>();
  gateway::lane lane(io, stub, options, unfetched, nullptr);
  std::array<int, 2> ends{};
  ensure(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()) == 0);
  const actors::net::connected_socket client(ends[0]);
  std::vector<char> buffer(512);
  const auto server = std::make_shared<gateway::http2_connection>(
      lane, actors::net::make_plain_stream(actors::net::connected_socket(ends[1])), buffer);
  server->start("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0"sv);
  // An open connection has a pending operation, which shares its ownership.
  while (!parts.empty() && server.use_count() > 1) {
    auto part = take_part(parts);
    const auto type = static_cast<char>(take_byte(part));
    if (type == 'A') {
      for (auto* each : std::exchange(stub->blocked, {}))
        each->respond(gateway::empty_response());
    } else if (type == 'T') {
      server->sweep();
    } else if (type == 'S') {
      server->close_when_answered();
    } else {
      send_frame(client.descriptor(), type, part);
      if (part.size() % 4 == 0)
        continue;  // it arrives in one read with the next
    }
    run_server(io, client.descriptor(), part.size() % 4 != 1);
  }
  run_server(io, client.descriptor(), true);
  ::shutdown(client.descriptor(), SHUT_RDWR);
  run_server(io, client.descriptor(), true);
  const gateway::unfetched_answers::share all_but_one(unfetched, unfetched_bytes_max - 1);
  ensure(server.use_count() == 1 && stub->blocked.empty() && !unfetched.are_too_many());
}

}  // namespace

void fuzz_input(std::string_view bytes) {
  static asio::io_context io{1};
  const auto selector = take_byte(bytes);
  if (selector == 'h')
    check_api_http2(io, bytes);
  else if (selector == 's' || selector == 'p')
    check_socks5(io, bytes, selector == 'p');
}

}  // namespace troupe::tests::fuzz
