#include "messages/msgpack/value.hpp"

#include <algorithm>
#include <bit>
#include <utility>

namespace troupe::messages::msgpack {

namespace {

constexpr std::size_t read_ahead_bytes = std::size_t{64} << 10;
// Far above the largest row that the log takes.
constexpr std::uint64_t record_memory_bytes = std::uint64_t{256} << 20;
constexpr int deepest_nesting = 64;

messages::failure malformed(const char* why) {
  return {messages::errc::failed, why};
}

// An extension is taken for its bytes: the only one in use is the timestamp.
value::kind kind_of_token(const msgpack_token& head) {
  using enum value::kind;
  constexpr value::kind by_token_kind[] = {nil, boolean, natural, real, bytes, array, map, bytes};
  return head.is_negative ? negative : by_token_kind[static_cast<std::size_t>(head.what)];
}

}  // namespace

bool value::is_zero() const {
  return bits == 0 && bytes.empty() &&
         (is == kind::map ? std::ranges::all_of(items, &value::is_zero) : items.empty());
}

double value::as_double() const {
  if (is == kind::real)
    return std::bit_cast<double>(bits);
  return is == kind::negative ? static_cast<double>(static_cast<std::int64_t>(bits))
                              : static_cast<double>(bits);
}

const value& value::operator[](std::string_view key) const {
  static const value nil;
  const auto found = std::ranges::find(keys, key);
  return found == keys.end() ? nil : items[found - keys.begin()];
}

value value::take(std::string_view key) {
  const auto found = std::ranges::find(keys, key);
  return found == keys.end() ? value() : std::exchange(items[found - keys.begin()], {});
}

// Buffers `wanted` bytes, or all that are left.
result<void> decoder::fill(std::size_t wanted) {
  if (buffer_.size() - at_ >= wanted || unread_ == 0)
    return {};
  const auto count = std::min<std::uint64_t>(unread_, read_ahead_bytes);
  buffer_.erase(0, std::exchange(at_, 0)).append(count, '\0');
  unread_ -= count;
  return from_(&buffer_[buffer_.size() - count], count);
}

result<void> decoder::read_bytes(std::uint64_t size, std::string* into) {
  if (size > left())
    return malformed("unexpected EOF: the file is truncated or damaged");
  while (size > 0) {
    if (auto filled = fill(1); !filled)
      return filled;
    const auto count = std::min<std::uint64_t>(size, buffer_.size() - at_);
    if (into != nullptr)
      into->append(buffer_, at_, count);
    at_ += count;
    size -= count;
  }
  return {};
}

result<std::uint8_t> decoder::next_byte() {
  std::string byte;
  if (auto read = read_bytes(1, &byte); !read)
    return read.error();
  return static_cast<std::uint8_t>(byte.front());
}

result<msgpack_token> decoder::read_head() {
  if (auto filled = fill(msgpack_token::head_bytes_max); !filled)
    return filled.error();
  const auto head = messages::read_msgpack_token(std::string_view(buffer_).substr(at_));
  if (!head || head->head_bytes + head->body_bytes + head->children() > left())
    return malformed("unexpected EOF: the file is truncated or damaged");
  if (head->what == msgpack_token::kind::invalid)
    return malformed("invalid MessagePack");
  at_ += head->head_bytes;
  return *head;
}

result<void> decoder::read_items(value& into, std::uint64_t count, int depth) {
  into.items.resize(count);
  for (auto& item : into.items) {
    if (into.is == value::kind::map) {
      value key;
      if (auto read = read_value(key, depth); !read)
        return read;
      into.keys.push_back(std::move(key.bytes));
    }
    if (auto read = read_value(item, depth); !read)
      return read;
  }
  return {};
}

result<void> decoder::read_value(value& into, int depth) {
  const auto found = read_head();
  if (!found)
    return found.error();
  into.is = kind_of_token(*found);
  if (into.is < value::kind::bytes) {
    into.bits = found->bits;
    return {};
  }
  const auto memory = found->body_bytes + (found->bits * sizeof(value));
  if (memory > budget_ || depth > deepest_nesting)
    return malformed("it is too large or too deeply nested");
  budget_ -= memory;
  return into.is == value::kind::bytes ? read_bytes(found->body_bytes, &into.bytes)
                                       : read_items(into, found->bits, depth + 1);
}

result<value> decoder::next() {
  budget_ = record_memory_bytes;
  value decoded;
  if (auto read = read_value(decoded, 0); !read)
    return read.error();
  return decoded;
}

result<void> decoder::skip() {
  for (std::uint64_t pending = 1; pending > 0; --pending) {
    const auto found = read_head();
    if (!found)
      return found.error();
    if (auto read = read_bytes(found->body_bytes, nullptr); !read)
      return read;
    pending += found->children();
    if (pending - 1 > left())
      return malformed("unexpected EOF: the file is truncated or damaged");
  }
  return {};
}

}  // namespace troupe::messages::msgpack
