#include "storage/consul_snapshot/msgpack.hpp"

#include <algorithm>
#include <bit>
#include <utility>

namespace troupe::storage::consul {

using messages::result;

namespace {

constexpr std::size_t read_ahead_bytes = std::size_t{64} << 10;
// Far above the largest row that the log takes.
constexpr std::uint64_t record_memory_bytes = std::uint64_t{256} << 20;
constexpr int deepest_nesting = 64;

messages::failure malformed(const char* why) {
  return {messages::errc::failed, why};
}

std::uint64_t sign_extended(std::uint64_t bits, unsigned width) {
  const unsigned unused = 64 - (8 * width);
  return static_cast<std::uint64_t>(static_cast<std::int64_t>(bits << unused) >> unused);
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

result<void> decoder::read_bytes(std::uint64_t size, std::string* into) {
  if (size > left())
    return malformed("unexpected EOF: the file is truncated or damaged");
  while (size > 0) {
    if (at_ == buffer_.size()) {
      buffer_.resize(std::min<std::uint64_t>(unread_, read_ahead_bytes));
      unread_ -= buffer_.size();
      at_ = 0;
      if (auto filled = from_(buffer_.data(), buffer_.size()); !filled)
        return filled;
    }
    const auto count = std::min<std::uint64_t>(size, buffer_.size() - at_);
    if (into != nullptr)
      into->append(buffer_, at_, count);
    at_ += count;
    size -= count;
  }
  return {};
}

result<std::uint8_t> decoder::next_byte() {
  if (at_ < buffer_.size())
    return static_cast<std::uint8_t>(buffer_[at_++]);
  std::string byte;
  if (auto read = read_bytes(1, &byte); !read)
    return read.error();
  return static_cast<std::uint8_t>(byte.front());
}

result<decoder::head> decoder::read_sized(value::kind is, unsigned width) {
  head found{is, 0};
  for (unsigned i = 0; i < width; ++i) {
    const auto byte = next_byte();
    if (!byte)
      return byte.error();
    found.number = found.number << 8U | *byte;
  }
  if (is == value::kind::negative) {
    found.number = sign_extended(found.number, width);
    if (static_cast<std::int64_t>(found.number) >= 0)
      found.is = value::kind::natural;
  } else if (is == value::kind::real && width == sizeof(float)) {
    const double widened = std::bit_cast<float>(static_cast<std::uint32_t>(found.number));
    found.number = std::bit_cast<std::uint64_t>(widened);
  }
  return found;
}

// An extension is taken for its bytes: the only one in use is the timestamp.
result<decoder::head> decoder::read_head() {
  using enum value::kind;
  const auto byte = next_byte();
  if (!byte)
    return byte.error();
  const unsigned tag = *byte;
  const auto in = [tag](unsigned first, unsigned last) { return tag >= first && tag <= last; };
  if (tag < 0x80)
    return head{natural, tag};
  if (tag < 0xa0)
    return head{tag < 0x90 ? map : array, tag & 0x0fU};
  if (tag < 0xc0)
    return head{bytes, tag & 0x1fU};
  if (tag >= 0xe0)
    return head{negative, sign_extended(tag, 1)};
  if (tag == 0xc0)
    return head{nil, 0};
  if (in(0xc2, 0xc3))
    return head{boolean, tag & 1U};
  if (in(0xc4, 0xc6) || in(0xd9, 0xdb))
    return read_sized(bytes, 1U << (tag - (tag < 0xd9 ? 0xc4 : 0xd9)));
  if (in(0xca, 0xcb))
    return read_sized(real, 4U << (tag & 1U));
  if (in(0xcc, 0xd3))
    return read_sized(tag < 0xd0 ? natural : negative, 1U << (tag & 3U));
  if (in(0xdc, 0xdf))
    return read_sized(tag < 0xde ? array : map, 2U << (tag & 1U));
  if (tag == 0xc1)
    return malformed("invalid MessagePack");
  auto extension = tag < 0xd4 ? read_sized(bytes, 1U << (tag - 0xc7))
                              : result<head>(head{bytes, 1U << (tag - 0xd4)});
  const auto type = extension ? next_byte() : extension.error();
  return type ? extension : type.error();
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
  into.is = found->is;
  if (into.is < value::kind::bytes) {
    into.bits = found->number;
    return {};
  }
  if (found->number > left())
    return malformed("unexpected EOF: the file is truncated or damaged");
  const auto memory = found->number * (into.is == value::kind::bytes ? 1 : sizeof(value));
  if (memory > budget_ || depth > deepest_nesting)
    return malformed("it is too large or too deeply nested");
  budget_ -= memory;
  return into.is == value::kind::bytes ? read_bytes(found->number, &into.bytes)
                                       : read_items(into, found->number, depth + 1);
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
    if (found->is == value::kind::bytes) {
      if (auto read = read_bytes(found->number, nullptr); !read)
        return read;
    } else if (found->is > value::kind::bytes) {
      pending += found->number * (found->is == value::kind::map ? 2 : 1);
    }
    if (pending - 1 > left())
      return malformed("unexpected EOF: the file is truncated or damaged");
  }
  return {};
}

}  // namespace troupe::storage::consul
