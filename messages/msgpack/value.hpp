// MessagePack values, decoded one at a time from a stream.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "messages/msgpack_token.hpp"
#include "messages/result.hpp"

namespace troupe::messages::msgpack {

struct value {
  // Consul writes text and bytes alike.
  enum class kind : std::uint8_t { nil, boolean, natural, negative, real, bytes, array, map };

  kind is = kind::nil;
  std::uint64_t bits = 0;  // boolean, natural; negative: an int64; real: a double
  std::string bytes;
  std::vector<value> items;
  std::vector<std::string> keys;  // of a map: one for each item

  // Go's zero value, or a struct of them.
  bool is_zero() const;
  double as_double() const;
  // Of a map. Nil: there is no such key.
  const value& operator[](std::string_view key) const;
  // The same, leaving nil in its place.
  value take(std::string_view key);
};

class decoder {
 public:
  using source = std::function<messages::result<void>(char* into, std::size_t size)>;

  // `from` has exactly `size` bytes.
  decoder(source from, std::uint64_t size) : from_(std::move(from)), unread_(size) {}
  explicit decoder(std::string bytes) : buffer_(std::move(bytes)) {}

  std::uint64_t left() const { return unread_ + buffer_.size() - at_; }
  messages::result<std::uint8_t> next_byte();
  messages::result<value> next();
  // Keeps nothing, so the value may have any size.
  messages::result<void> skip();

 private:
  messages::result<void> fill(std::size_t wanted);
  messages::result<void> read_bytes(std::uint64_t size, std::string* into);
  messages::result<messages::msgpack_token> read_head();
  messages::result<void> read_value(value& into, int depth);
  messages::result<void> read_items(value& into, std::uint64_t count, int depth);

  source from_;
  std::uint64_t unread_ = 0;
  std::string buffer_;
  std::size_t at_ = 0;
  std::uint64_t budget_ = 0;  // bytes of memory that the present value may still take
};

}  // namespace troupe::messages::msgpack
