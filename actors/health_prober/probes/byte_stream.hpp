// A connection whose layers (TCP, TLS, TLS inside a proxy's TLS) its user need not know. One read
// and one write at a time, side by side.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <boost/system/error_code.hpp>

namespace troupe::actors {

// Beware in coroutines: GCC 12 destroys temporaries made by braces inside a co_await or co_return
// expression twice. Name such a value first, or have a function make it.

// co_await something(..., as_result) gives the error code (and what else there is) and never
// throws.
inline constexpr auto as_result = boost::asio::as_tuple(boost::asio::use_awaitable);

class byte_stream {
 public:
  struct piece {
    boost::system::error_code error;
    std::size_t bytes = 0;
  };

  byte_stream() = default;
  byte_stream(const byte_stream&) = delete;
  byte_stream& operator=(const byte_stream&) = delete;
  virtual ~byte_stream() = default;

  virtual boost::asio::awaitable<piece> read_some(std::span<char> into) = 0;
  virtual boost::asio::awaitable<boost::system::error_code> write(std::string_view all) = 0;
};

// `Layer`: one of Asio's streams, or a reference to one.
template <class Layer>
class layered_stream : public byte_stream {
 public:
  template <class... Arguments>
  explicit layered_stream(Arguments&&... arguments)
      : layer_(std::forward<Arguments>(arguments)...) {}

  Layer& layer() { return layer_; }

  boost::asio::awaitable<piece> read_some(std::span<char> into) override {
    piece got;
    std::tie(got.error, got.bytes) =
        co_await layer_.async_read_some(boost::asio::buffer(into.data(), into.size()), as_result);
    co_return got;
  }

  boost::asio::awaitable<boost::system::error_code> write(std::string_view all) override {
    auto [error, written] =
        co_await boost::asio::async_write(layer_, boost::asio::buffer(all), as_result);
    co_return error;
  }

 private:
  Layer layer_;
};

}  // namespace troupe::actors
