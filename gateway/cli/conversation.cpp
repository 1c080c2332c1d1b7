#include "gateway/cli/conversation.hpp"

#include <array>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/beast/core.hpp>
#include <boost/beast/http.hpp>
#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>

#include "actors/net/tls_stream.hpp"
#include "actors/runtime/go_words.hpp"
#include "gateway/cli/blocking_stream.hpp"
#include "messages/limits.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::gateway::cli {

namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = beast::http;
namespace net = actors::net;
using messages::errc;
using messages::failure;
using messages::result;
using stream = blocking_stream;

// Of a conversation that had begun: an agent that ends at once is Go's EOF, one that ends within
// its answer an unexpected one.
failure broken_off(const beast::error_code& why) {
  if (why == http::error::end_of_stream)
    return {errc::io, "EOF"};
  return {errc::io, why == http::error::partial_message ? "unexpected EOF" : actors::go_words(why)};
}

http_answer head_of(const http::response_header<>& head) {
  http_answer answer{
      static_cast<int>(head.result_int()), {}, std::string(head[http::field::location])};
  const auto index = head["X-Consul-Index"];
  std::from_chars(index.data(), index.data() + index.size(), answer.index);
  return answer;
}

result<http_answer> read_whole(stream& from) {
  beast::error_code why;
  beast::flat_buffer buffer;
  http::response_parser<http::string_body> parser;
  parser.body_limit(messages::limits::request_body_bytes_max);
  http::read(from, buffer, parser, why);
  if (why)
    return broken_off(why);
  auto answer = head_of(parser.get());
  answer.body = std::move(parser.get().body());
  return answer;
}

// The head is there; of the body what came with it, the rest is to be read.
result<void> read_pieces(stream& from, beast::flat_buffer& buffer,
                         http::response_parser<http::buffer_body>& parser, const show_text& show,
                         bool may_break_off) {
  std::array<char, std::size_t{64} * 1024> piece;
  beast::error_code why;
  while (!parser.is_done()) {
    parser.get().body().data = piece.data();
    parser.get().body().size = piece.size();
    http::read_some(from, buffer, parser, why);
    const auto left = parser.get().body().size;
    if (left < piece.size())
      show({piece.data(), piece.size() - left});
    if (why == http::error::need_buffer)
      why = {};
    if (may_break_off &&
        (why == http::error::partial_message || why == http::error::end_of_stream ||
         why == asio::error::connection_reset))
      break;  // an agent that ends ends this, too
    if (why)
      return broken_off(why);
  }
  return {};
}

result<http_answer> read_and_show(stream& from, const long_bodies& bodies) {
  beast::error_code why;
  beast::flat_buffer buffer;
  http::response_parser<http::buffer_body> parser;
  parser.body_limit(boost::none);
  http::read_header(from, buffer, parser, why);
  if (why)
    return broken_off(why);
  auto answer = head_of(parser.get());
  const auto keep = [&answer](std::string_view text) {
    if (answer.body.size() < messages::limits::request_body_bytes_max)
      answer.body += text;
  };
  const bool is_good = parser.get().result() == http::status::ok;
  const auto done = read_pieces(from, buffer, parser, is_good ? bodies.show : show_text(keep),
                                bodies.may_break_off);
  if (!done)
    return done.error();
  return answer;
}

beast::error_code send(stream& to, const http_request& what) {
  beast::error_code why;
  http::write(to, what, why);
  return why;
}

beast::error_code send_file(stream& to, const http_request& what,
                            const std::filesystem::path& file) {
  beast::error_code why;
  http::request<http::file_body> with_file(what.base());
  with_file.body().open(file.c_str(), beast::file_mode::scan, why);
  if (why)
    return why;
  with_file.prepare_payload();
  http::write(to, with_file, why);
  return why;
}

result<net::connected_socket> connect_by_path(asio::io_context& io, const std::string& path) {
  if (path.size() >= sizeof(sockaddr_un::sun_path))
    return failure{errc::io, fmt::format("dial unix {}: path is too long", path)};
  asio::local::stream_protocol::socket socket(io);
  beast::error_code why;
  socket.connect(asio::local::stream_protocol::endpoint(path), why);
  if (why)
    return failure{errc::io, actors::go_dial_error("unix", path, why)};
  socket.native_non_blocking(true, why);
  return net::connected_socket(socket.release());
}

std::string text_of(const asio::ip::tcp::endpoint& endpoint) {
  return messages::host_port(endpoint.address().to_string(), endpoint.port());
}

// As socket.connect(), which minds nothing else.
beast::error_code connect(asio::ip::tcp::socket& socket, const asio::ip::tcp::endpoint& to,
                          attention& minding) {
  beast::error_code why;
  socket.open(to.protocol(), why);
  if (!why)
    socket.native_non_blocking(true, why);
  if (why)
    return why;
  const auto address_size = static_cast<socklen_t>(to.size());
  int failed = ::connect(socket.native_handle(), to.data(), address_size) == 0 ? 0 : errno;
  if (failed == EINPROGRESS) {
    if ((why = error_of(wait_for(socket.native_handle(), POLLOUT, minding))))
      return why;
    socklen_t size = sizeof failed;
    ::getsockopt(socket.native_handle(), SOL_SOCKET, SO_ERROR, &failed, &size);
  }
  return {failed, boost::system::system_category()};
}

result<net::connected_socket> connect_by_name(asio::io_context& io, const agent_place& to,
                                              attention& minding) {
  beast::error_code why;
  asio::ip::tcp::resolver resolver(io);
  const auto endpoints = resolver.resolve(to.host, to.port, why);
  if (why)
    return failure{errc::io, actors::go_lookup_error("tcp", to.host, why)};
  asio::ip::tcp::socket socket(io);
  std::string refused;  // by the first of them, as Go says it
  for (const auto& each : endpoints) {
    beast::error_code ignored;
    socket.close(ignored);
    why = connect(socket, each.endpoint(), minding);
    if (!why)
      return net::connected_socket(std::move(socket));
    if (refused.empty())
      refused = actors::go_dial_error("tcp", text_of(each.endpoint()), why);
  }
  return failure{errc::io, refused};
}

}  // namespace

result<http_answer> converse(const agent_place& with, const http_request& what,
                             const long_bodies& bodies) {
  attention nothing;
  attention& minding = with.minding != nullptr ? *with.minding : nothing;
  asio::io_context io;
  auto connected = with.unix_path.empty() ? connect_by_name(io, with, minding)
                                          : connect_by_path(io, with.unix_path);
  if (!connected)
    return connected.error();
  std::string rejection;
  const auto on_rejection = [&rejection](const net::peer_identity&, const std::string& why) {
    rejection = why;
  };
  const auto make =
      with.tls ? net::dial_tls(std::make_shared<actors::latest<net::tls_context>>(with.tls),
                               with.server_name, on_rejection)
               : net::stream_maker(net::make_plain_stream);
  stream agent(make(std::move(*connected)), minding);
  beast::error_code why;
  // An agent that hangs up is an error to be told; OpenSSL would have a signal end the command.
  const auto before = std::signal(SIGPIPE, SIG_IGN);
  why = bodies.sent.empty() ? send(agent, what) : send_file(agent, what, bodies.sent);
  std::signal(SIGPIPE, before);
  if (!rejection.empty())
    return failure{errc::io, rejection};
  // Who refuses a long body answers before it has all of it.
  const bool may_be_refused = !bodies.sent.empty() && (why == asio::error::broken_pipe ||
                                                       why == asio::error::connection_reset);
  if (why && !may_be_refused)
    return broken_off(why);
  return bodies.show ? read_and_show(agent, bodies) : read_whole(agent);
}

}  // namespace troupe::gateway::cli
