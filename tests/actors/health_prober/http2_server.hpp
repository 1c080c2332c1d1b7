// An HTTP/2 server of the test's own, made of libnghttp2 alone: every request goes to the test's
// function. Lives on the test's io_context.
#pragma once

#include <algorithm>
#include <array>
#include <functional>
#include <map>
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
#include <nghttp2/nghttp2.h>

namespace troupe::actors {

struct http2_message {
  std::map<std::string, std::string> headers;
  std::string body;
  std::map<std::string, std::string> trailers;
};

using http2_answer = std::function<http2_message(const http2_message& request)>;

// The server's half of one connection: bytes in, bytes out. A hint (103) goes before every answer.
class http2_session {
 public:
  explicit http2_session(http2_answer answer) : answer_(std::move(answer)) {
    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(
        callbacks, [](nghttp2_session*, std::uint8_t, std::int32_t, const std::uint8_t* data,
                      std::size_t bytes, void* self) {
          static_cast<http2_session*>(self)->request_.body.append(
              reinterpret_cast<const char*>(data), bytes);
          return 0;
        });
    nghttp2_session_callbacks_set_on_header_callback(
        callbacks,
        [](nghttp2_session*, const nghttp2_frame*, const std::uint8_t* name, std::size_t name_bytes,
           const std::uint8_t* value, std::size_t value_bytes, std::uint8_t, void* self) {
          static_cast<http2_session*>(self)
              ->request_.headers[{reinterpret_cast<const char*>(name), name_bytes}] = {
              reinterpret_cast<const char*>(value), value_bytes};
          return 0;
        });
    nghttp2_session_callbacks_set_on_frame_recv_callback(
        callbacks, [](nghttp2_session*, const nghttp2_frame* frame, void* self) {
          const bool is_message =
              frame->hd.type == NGHTTP2_DATA || frame->hd.type == NGHTTP2_HEADERS;
          if (is_message && (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0)
            static_cast<http2_session*>(self)->respond(frame->hd.stream_id);
          return 0;
        });
    nghttp2_session_server_new(&session_, callbacks, this);
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, nullptr, 0);
  }
  ~http2_session() { nghttp2_session_del(session_); }
  http2_session(const http2_session&) = delete;
  http2_session& operator=(const http2_session&) = delete;

  bool receive(const char* data, std::size_t bytes) {
    return nghttp2_session_mem_recv(session_, reinterpret_cast<const std::uint8_t*>(data), bytes) >=
           0;
  }

  std::string output() {
    std::string out;
    const std::uint8_t* data = nullptr;
    for (ssize_t bytes = 0; (bytes = nghttp2_session_mem_send(session_, &data)) > 0;)
      out.append(reinterpret_cast<const char*>(data), static_cast<std::size_t>(bytes));
    return out;
  }

 private:
  // They point into `headers`.
  static std::vector<nghttp2_nv> fields(const std::map<std::string, std::string>& headers) {
    std::vector<nghttp2_nv> out;
    const auto bytes = [](const std::string& text) {
      return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
    };
    for (const auto& [name, value] : headers)
      out.push_back({bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE});
    return out;
  }

  void respond(std::int32_t stream) {
    response_ = answer_(request_);
    const std::map<std::string, std::string> early{{":status", "103"}, {"location", "/nowhere"}};
    const auto hint = fields(early);
    nghttp2_submit_headers(session_, NGHTTP2_FLAG_NONE, stream, nullptr, hint.data(), hint.size(),
                           nullptr);
    nghttp2_data_provider body{};
    body.source.ptr = this;
    body.read_callback = [](nghttp2_session* session, std::int32_t id, std::uint8_t* out,
                            std::size_t bytes_max, std::uint32_t* flags,
                            nghttp2_data_source* source, void*) -> ssize_t {
      auto& [headers, text, trailers] = static_cast<http2_session*>(source->ptr)->response_;
      const auto bytes = std::min(bytes_max, text.size());
      std::copy_n(text.begin(), bytes, out);
      text.erase(0, bytes);
      if (!text.empty())
        return static_cast<ssize_t>(bytes);
      *flags |= NGHTTP2_DATA_FLAG_EOF;
      if (!trailers.empty()) {
        *flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
        const auto last = fields(trailers);
        nghttp2_submit_trailer(session, id, last.data(), last.size());
      }
      return static_cast<ssize_t>(bytes);
    };
    const auto head = fields(response_.headers);
    const bool is_bare = response_.body.empty() && response_.trailers.empty();
    nghttp2_submit_response(session_, stream, head.data(), head.size(), is_bare ? nullptr : &body);
  }

  http2_answer answer_;
  nghttp2_session* session_ = nullptr;
  http2_message request_;
  http2_message response_;
};

class http2_server {
 public:
  using tcp = boost::asio::ip::tcp;

  http2_server(boost::asio::io_context& io, http2_answer answer,
               boost::asio::ssl::context* tls = nullptr)
      : acceptor_(io, {boost::asio::ip::make_address("127.0.0.1"), 0}),
        answer_(std::move(answer)),
        tls_(tls) {
    if (tls != nullptr)
      choose_http2(*tls);
    boost::asio::co_spawn(io, serve(), boost::asio::detached);
  }

  std::string address() const {
    return "127.0.0.1:" + std::to_string(acceptor_.local_endpoint().port());
  }

 private:
  static constexpr auto as_result = boost::asio::as_tuple(boost::asio::use_awaitable);

  static void choose_http2(boost::asio::ssl::context& tls) {
    SSL_CTX_set_alpn_select_cb(
        tls.native_handle(),
        [](SSL*, const unsigned char** out, unsigned char* bytes, const unsigned char* offered,
           unsigned offered_bytes, void*) {
          return nghttp2_select_next_protocol(const_cast<unsigned char**>(out), bytes, offered,
                                              offered_bytes) == 1
                     ? SSL_TLSEXT_ERR_OK
                     : SSL_TLSEXT_ERR_ALERT_FATAL;
        },
        nullptr);
  }

  boost::asio::awaitable<void> serve() {
    for (;;) {
      auto [error, socket] = co_await acceptor_.async_accept(as_result);
      if (error)
        co_return;
      auto shared = std::make_shared<tcp::socket>(std::move(socket));
      boost::asio::co_spawn(acceptor_.get_executor(), talk(shared), boost::asio::detached);
    }
  }

  boost::asio::awaitable<void> talk(std::shared_ptr<tcp::socket> socket) {
    if (tls_ == nullptr) {
      co_await exchange(*socket);
      co_return;
    }
    boost::asio::ssl::stream<tcp::socket&> stream(*socket, *tls_);
    auto [error] =
        co_await stream.async_handshake(boost::asio::ssl::stream_base::server, as_result);
    if (!error)
      co_await exchange(stream);
  }

  template <class Stream>
  boost::asio::awaitable<void> exchange(Stream& stream) {
    http2_session session(answer_);
    std::array<char, 4096> piece{};
    for (;;) {
      const auto output = session.output();
      co_await boost::asio::async_write(stream, boost::asio::buffer(output), as_result);
      auto [error, bytes] = co_await stream.async_read_some(boost::asio::buffer(piece), as_result);
      if (error || !session.receive(piece.data(), bytes))
        co_return;
    }
  }

  tcp::acceptor acceptor_;
  http2_answer answer_;
  boost::asio::ssl::context* tls_;
};

}  // namespace troupe::actors
