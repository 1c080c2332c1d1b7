#include "actors/rpc/consul/wire/values.hpp"

#include <algorithm>
#include <bit>
#include <numeric>

#include "messages/msgpack/writer.hpp"
#include "messages/msgpack_token.hpp"

namespace troupe::actors::consul {

using messages::msgpack_token;

namespace {

using value_writer = messages::msgpack::msgpack_writer<messages::msgpack::byte_sink>;

void write_value(const value& from, value_writer& out) {
  switch (from.is) {
    case value::kind::nil:
      return out.nil();
    case value::kind::boolean:
      return out.boolean(from.bits != 0);
    case value::kind::natural:
      return out.number(from.bits);
    case value::kind::negative:
      return out.signed_number(static_cast<std::int64_t>(from.bits));
    case value::kind::real:
      return out.real(from.as_double());
    case value::kind::bytes:
      return out.raw(from.bytes);
    case value::kind::array:
      out.array(from.items.size());
      for (const auto& item : from.items)
        write_value(item, out);
      return;
    case value::kind::map:
      break;
  }
  std::vector<std::size_t> order(from.keys.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::sort(order, {}, [&](std::size_t i) { return std::string_view(from.keys[i]); });
  out.map(order.size());
  for (const auto i : order) {
    out.key(from.keys[i]);
    write_value(from.items[i], out);
  }
}

}  // namespace

literal::literal(double number) {
  is = kind::real;
  bits = std::bit_cast<std::uint64_t>(number);
}

value object(std::initializer_list<std::pair<std::string_view, literal>> members) {
  value made;
  made.is = value::kind::map;
  for (const auto& [key, member] : members)
    set(made, key, member);
  return made;
}

void set(value& map, std::string_view key, literal member) {
  if (const auto found = std::ranges::find(map.keys, key); found != map.keys.end()) {
    map.items.erase(map.items.begin() + (found - map.keys.begin()));
    map.keys.erase(found);
  }
  if (member.is != value::kind::map && member.is_zero())
    return;
  map.keys.emplace_back(key);
  map.items.push_back(std::move(member));
}

std::string to_bytes(const value& from) {
  std::string bytes;
  messages::msgpack::byte_sink sink(bytes);
  value_writer out(sink);
  write_value(from, out);
  return bytes;
}

messages::result<value> parse_values(std::string_view bytes) {
  value all;
  all.is = value::kind::array;
  for (messages::msgpack::decoder from{std::string(bytes)}; from.left() > 0;) {
    auto next = from.next();
    if (!next)
      return next;
    all.items.push_back(*std::move(next));
  }
  return all;
}

messages::result<std::size_t> value_scanner::scan(std::string_view bytes, std::size_t size_max) {
  while (pending_ > 0 && at_ < bytes.size()) {
    const auto head = messages::read_msgpack_token(bytes.substr(at_));
    if (!head)
      break;
    if (head->what == msgpack_token::kind::invalid)
      return messages::failure{messages::errc::io, "malformed response: invalid MessagePack"};
    at_ += head->head_bytes + head->body_bytes;
    pending_ += head->children() - 1;
    if (at_ + pending_ > size_max)
      return messages::failure{messages::errc::io, "the response is too large"};
  }
  return pending_ == 0 && at_ <= bytes.size() ? at_ : 0;
}

std::string_view take_value(std::string_view& bytes) {
  const auto size = value_scanner(1).scan(bytes, bytes.size());
  const auto first = bytes.substr(0, size && *size > 0 ? *size : bytes.size());
  bytes.remove_prefix(first.size());
  return first;
}

std::map<std::string_view, std::string_view> split_map(std::string_view map) {
  std::map<std::string_view, std::string_view> members;
  const auto head = messages::read_msgpack_token(map);
  if (!head || head->what != msgpack_token::kind::map)
    return {};
  for (map.remove_prefix(head->head_bytes); !map.empty();) {
    const auto name = take_value(map);
    const auto member = take_value(map);
    if (const auto text = messages::read_msgpack_token(name))
      members[name.substr(text->head_bytes)] = member;
  }
  return members;
}

std::string_view find_member(std::string_view map, std::string_view key) {
  return split_map(map)[key];
}

}  // namespace troupe::actors::consul
