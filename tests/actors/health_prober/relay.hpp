// A proxy of the test's own that leads every connection to one server, whatever it is asked for.
// Lives on the test's io_context.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/context.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>

namespace troupe::actors {

class relay {
 public:
  using tcp = boost::asio::ip::tcp;
  // What a client is answered before its bytes are passed on, one answer to each message of it.
  using greeting = std::vector<std::string>;

  relay(boost::asio::io_context& io, std::string server_port, greeting answers,
        boost::asio::ssl::context* tls = nullptr)
      : acceptor_(io, {boost::asio::ip::make_address("127.0.0.1"), 0}),
        server_({boost::asio::ip::make_address("127.0.0.1"),
                 static_cast<unsigned short>(std::stoi(server_port))}),
        answers_(std::move(answers)),
        tls_(tls) {
    boost::asio::co_spawn(io, serve(), boost::asio::detached);
  }

  std::string address() const {
    return "127.0.0.1:" + std::to_string(acceptor_.local_endpoint().port());
  }
  const std::vector<std::string>& messages() const { return messages_; }

 private:
  static constexpr auto as_result = boost::asio::as_tuple(boost::asio::use_awaitable);

  boost::asio::awaitable<void> serve() {
    auto [error, socket] = co_await acceptor_.async_accept(as_result);
    const auto client = std::make_shared<tcp::socket>(std::move(socket));
    if (tls_ == nullptr) {
      co_await lead(client);
      co_return;
    }
    const auto stream =
        std::make_shared<boost::asio::ssl::stream<tcp::socket>>(std::move(*client), *tls_);
    co_await stream->async_handshake(boost::asio::ssl::stream_base::server, as_result);
    co_await lead(stream);
  }

  template <class Stream>
  boost::asio::awaitable<void> lead(std::shared_ptr<Stream> client) {
    for (const auto& answer : answers_) {
      std::array<char, 4096> piece{};
      auto [error, bytes] = co_await client->async_read_some(boost::asio::buffer(piece), as_result);
      messages_.emplace_back(piece.data(), bytes);
      co_await boost::asio::async_write(*client, boost::asio::buffer(answer), as_result);
    }
    const auto server = std::make_shared<tcp::socket>(acceptor_.get_executor());
    co_await server->async_connect(server_, as_result);
    boost::asio::co_spawn(acceptor_.get_executor(), pass_on(server, client), boost::asio::detached);
    co_await pass_on(client, server);
  }

  template <class From, class To>
  static boost::asio::awaitable<void> pass_on(std::shared_ptr<From> from, std::shared_ptr<To> to) {
    std::array<char, 4096> piece{};
    for (;;) {
      auto [error, bytes] = co_await from->async_read_some(boost::asio::buffer(piece), as_result);
      if (error)
        break;
      co_await boost::asio::async_write(*to, boost::asio::buffer(piece, bytes), as_result);
    }
    boost::system::error_code ignored;
    to->lowest_layer().close(ignored);
  }

  tcp::acceptor acceptor_;
  tcp::endpoint server_;
  greeting answers_;
  boost::asio::ssl::context* tls_;
  std::vector<std::string> messages_;
};

}  // namespace troupe::actors
