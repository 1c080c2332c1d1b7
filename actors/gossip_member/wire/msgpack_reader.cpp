#include "actors/gossip_member/wire/msgpack_reader.hpp"

#include <bit>

#include "messages/limits/gossip.hpp"

namespace troupe::actors::gossip::wire {

namespace {

using kind = msgpack_token::kind;

}  // namespace

// -- msgpack_reader --------------------------------------------------------------

// The next head, taken, if the body that follows it is there too.
msgpack_token msgpack_reader::token() {
  const auto found = failed_ ? std::nullopt : messages::read_msgpack_token(bytes_);
  if (!found || found->what == kind::invalid ||
      found->body_bytes > bytes_.size() - found->head_bytes) {
    failed_ = true;
    return {};
  }
  bytes_.remove_prefix(found->head_bytes);
  return *found;
}

// nil is taken for a zero of `what`.
msgpack_token msgpack_reader::expect(kind what) {
  const msgpack_token found = token();
  if (found.what == what)
    return found;
  if (found.what != kind::nil)
    failed_ = true;
  return {.what = what};
}

bool msgpack_reader::is_nil() const {
  return !bytes_.empty() && bytes_.front() == '\xc0';
}

bool msgpack_reader::boolean() {
  return expect(kind::boolean).bits != 0;
}

double msgpack_reader::real() {
  const msgpack_token found = token();
  switch (found.what) {
    case kind::real:
      return std::bit_cast<double>(found.bits);
    case kind::integer:
      return found.is_negative ? static_cast<double>(static_cast<std::int64_t>(found.bits))
                               : static_cast<double>(found.bits);
    case kind::nil:
      return 0;
    default:
      failed_ = true;
      return 0;
  }
}

std::uint64_t msgpack_reader::unsigned_number(std::uint64_t max) {
  const msgpack_token found = expect(kind::integer);
  if (found.is_negative || found.bits > max) {
    failed_ = true;
    return 0;
  }
  return found.bits;
}

std::int64_t msgpack_reader::signed_number() {
  const msgpack_token found = expect(kind::integer);
  if (!found.is_negative && found.bits > static_cast<std::uint64_t>(INT64_MAX)) {
    failed_ = true;
    return 0;
  }
  return static_cast<std::int64_t>(found.bits);
}

std::string_view msgpack_reader::long_raw() {
  const msgpack_token found = expect(kind::raw);
  if (failed_)
    return {};
  const std::string_view body = bytes_.substr(0, found.body_bytes);
  bytes_.remove_prefix(found.body_bytes);
  return body;
}

std::size_t msgpack_reader::array() {
  const std::uint64_t elements = expect(kind::array).bits;
  if (elements > bytes_.size())
    failed_ = true;
  return failed_ ? 0 : elements;
}

std::size_t msgpack_reader::map() {
  const std::uint64_t pairs = expect(kind::map).bits;
  if (pairs > bytes_.size() / 2)
    failed_ = true;
  return failed_ ? 0 : pairs;
}

void msgpack_reader::skip() {
  for (std::uint64_t left = 1; left > 0 && !failed_; --left) {
    const msgpack_token found = token();
    if (failed_)
      return;
    bytes_.remove_prefix(found.body_bytes);
    left += found.children();
    if (left > bytes_.size() + 1)  // each value still to come has a byte at least
      failed_ = true;
  }
}

// -- body_scanner ------------------------------------------------------------------

void body_scanner::start(shape what) {
  *this = body_scanner{};
  shape_ = what;
}

body_scanner::progress body_scanner::scan_values(std::string_view body) {
  while (values_left_ > 0) {
    const auto found = messages::read_msgpack_token(body.substr(at_));
    if (found && found->what == kind::invalid)
      return progress::broken;
    if (!found || found->body_bytes > body.size() - at_ - found->head_bytes)
      return progress::more;
    at_ += found->head_bytes + found->body_bytes;
    --values_left_;
    values_left_ += found->children();
    if (values_left_ > messages::limits::gossip_stream_bytes_max)
      return progress::broken;
  }
  return progress::whole;
}

bool body_scanner::read_header(std::string_view header) {
  std::uint64_t nodes = 0;
  std::uint64_t bytes = 0;
  msgpack_reader in{header};
  in.fields([&](std::string_view key) {
    if (shape_ == shape::push_pull && key == "Nodes")
      nodes = in.u64();
    else if (key == (shape_ == shape::push_pull ? "UserStateLen" : "UserMsgLen"))
      bytes = in.u64();
    else
      return false;
    return true;
  });
  values_left_ = nodes;
  bytes_left_ = bytes;
  return !in.failed() && nodes <= messages::limits::pool_members_max &&
         bytes <= messages::limits::gossip_stream_bytes_max;
}

body_scanner::progress body_scanner::scan(std::string_view body) {
  const progress values = scan_values(body);
  if (values != progress::whole || shape_ == shape::one_value)
    return values;
  if (!header_done_) {
    if (!read_header(body.substr(0, at_)))
      return progress::broken;
    header_done_ = true;
    if (const progress records = scan_values(body); records != progress::whole)
      return records;
  }
  if (body.size() - at_ < bytes_left_)
    return progress::more;
  at_ += bytes_left_;
  bytes_left_ = 0;
  return progress::whole;
}

}  // namespace troupe::actors::gossip::wire
