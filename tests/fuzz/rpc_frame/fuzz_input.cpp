// The first byte selects the frame limit and the size of each write; the rest is what a peer sends:
// an optional greeting, then frames. The channel reads them from a socket pair and echoes them.
// After the selector 'L' come two parts instead: EncodedAnswers with a list, and a delta to it.
#include "tests/fuzz/fuzz_input.hpp"

#include <array>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <google/protobuf/stubs/logging.h>
#include <sys/socket.h>

#include "actors/net/byte_stream.hpp"
#include "actors/net/connected_socket.hpp"
#include "actors/rpc/results/list_delta.hpp"
#include "actors/rpc/results/received_list.hpp"
#include "actors/rpc/transport/frame_channel.hpp"
#include "actors/rpc/transport/frame_delta.hpp"
#include "actors/rpc/transport/greeting.hpp"
#include "messages/catalog/catalog.pb.h"
#include "messages/cluster/link.pb.h"
#include "messages/ensure.hpp"
#include "messages/limits/rpc.hpp"
#include "tests/fuzz/input_parts.hpp"

namespace troupe::tests::fuzz {

namespace {

namespace link = actors::link;
namespace net = actors::net;
using messages::ensure;

struct decoded_frames {
  std::vector<std::string> frames;  // serialized again
  std::string end;
};

void check_rpc_greeting(const messages::LinkGreeting& greeting) {
  ensure(greeting.protocol() > 0 && !greeting.node_id().empty() && !greeting.process().empty());
  messages::LinkGreeting ours;
  ours.set_protocol(link::link_protocol);
  ours.set_oldest_protocol(link::link_protocol_oldest);
  const auto common = link::common_protocol(ours, greeting);
  ensure(common == link::common_protocol(greeting, ours));
  ensure(common == 0 || (common >= link::link_protocol_oldest && common <= link::link_protocol &&
                         common <= greeting.protocol()));
  if (greeting.ByteSizeLong() > messages::limits::link_greeting_bytes_max)
    return;
  const auto framed = link::frame_greeting(greeting);
  const auto length = link::greeting_body_length(framed.substr(0, link::greeting_header_bytes));
  const auto reparsed = link::parse_greeting(framed.substr(link::greeting_header_bytes));
  ensure(length && *length == framed.size() - link::greeting_header_bytes);
  ensure(reparsed && reparsed->SerializeAsString() == greeting.SerializeAsString());
}

// Returns what follows the greeting, or everything if there is none.
std::string_view take_rpc_greeting(std::string_view bytes) {
  const auto length = link::greeting_body_length(bytes.substr(0, link::greeting_header_bytes));
  if (!length)
    return bytes;
  ensure(*length <= messages::limits::link_greeting_bytes_max);
  const auto body = bytes.substr(link::greeting_header_bytes, *length);
  if (const auto greeting = link::parse_greeting(body))
    check_rpc_greeting(*greeting);
  if (const auto verdict = link::parse_verdict(body))
    check_rpc_greeting(verdict->from());
  return bytes.substr(link::greeting_header_bytes + body.size());
}

// The format without any buffering, to compare the channel with.
decoded_frames reference_frames(std::string_view bytes, std::size_t frame_bytes_max) {
  decoded_frames out{{}, "EOF"};
  link::frame_delta delta;
  while (bytes.size() >= link::frame_header_bytes) {
    std::size_t length = 0;
    for (const char byte : bytes.substr(0, link::frame_header_bytes))
      length = length << 8U | static_cast<unsigned char>(byte);
    bytes.remove_prefix(link::frame_header_bytes);
    if (length > frame_bytes_max)
      return {out.frames, "RPC frame is too large"};
    if (length > bytes.size())
      break;
    messages::LinkFrame frame;
    if (!frame.ParseFromArray(bytes.data(), static_cast<int>(length)))
      return {out.frames, "malformed RPC frame"};
    delta.decode(frame);
    out.frames.push_back(frame.SerializeAsString());
    bytes.remove_prefix(length);
  }
  return out;
}

// Runs the channel, and reads what it sends, until neither has anything left to do.
void exchange_frames(boost::asio::io_context& io, int peer, std::string& echoed) {
  std::array<char, 4096> buffer;
  for (bool progressed = true; progressed;) {
    io.restart();
    progressed = io.poll() > 0;
    for (ssize_t count = 0; (count = ::recv(peer, buffer.data(), buffer.size(), 0)) > 0;) {
      echoed.append(buffer.data(), count);
      progressed = true;
    }
  }
}

void check_frame_channel(std::string_view bytes, link::frame_limits limits, std::size_t step) {
  static boost::asio::io_context io{1};
  std::array<int, 2> ends{};
  ensure(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()) == 0);
  const net::connected_socket peer(ends[0]);
  decoded_frames received;
  link::frame_channel channel(
      io, net::make_plain_stream(net::connected_socket(ends[1])), limits,
      {.on_frame =
           [&](const messages::LinkFrame& frame) {
             ensure(received.end.empty());
             received.frames.push_back(frame.SerializeAsString());
             channel.send(messages::LinkFrame(frame));
           },
       .on_end =
           [&](const std::string& why) { ensure(std::exchange(received.end, why).empty()); }});
  std::string echoed;
  for (auto rest = bytes; !rest.empty() && received.end.empty();) {
    const auto piece = rest.substr(0, step);
    const auto sent = ::send(peer.descriptor(), piece.data(), piece.size(), MSG_NOSIGNAL);
    ensure(sent > 0);
    rest.remove_prefix(sent);
    exchange_frames(io, peer.descriptor(), echoed);
  }
  ::shutdown(peer.descriptor(), SHUT_WR);
  exchange_frames(io, peer.descriptor(), echoed);

  const auto expected = reference_frames(bytes, limits.frame_bytes_max);
  ensure(received.frames == expected.frames && received.end == expected.end);
  // After an error the channel discards what it has not sent yet.
  if (received.end == "EOF")
    ensure(reference_frames(echoed, limits.frame_bytes_max).frames == expected.frames);
}

// Corrects the size and the digest first. Null: it is refused.
actors::received_list_ptr check_list_delta(std::string_view part,
                                           const actors::received_list* base) {
  constexpr int field = messages::ServiceHealth::kInstancesFieldNumber;
  messages::EncodedAnswer encoded;
  if (!encoded.ParseFromString(wire_bytes<messages::EncodedAnswer>(part)))
    return nullptr;
  encoded.set_size(encoded.data().size());
  messages::ServiceHealth parsed;
  const auto sent = actors::split_rows(encoded.data(), field);
  if (parsed.ParseFromString(encoded.data()))
    ensure(sent && std::ssize(sent->rows) == parsed.instances_size());
  const auto known = base != nullptr ? base->row_digests : std::vector<actors::row_digest>();
  std::vector<actors::row_digest> rows;
  const auto keep = [&](std::size_t from, std::size_t count) {
    while (count-- > 0)
      rows.push_back(known.at(from++));
  };
  const auto add = [&](std::string_view row) { rows.push_back(actors::digest_of_row(row)); };
  if (sent && actors::walk_delta(encoded.copies(), known.size(), *sent, keep, add))
    encoded.set_digest(actors::list_digest(field, sent->head, rows));
  auto list = actors::decode_list(encoded, parsed, base);
  ensure(!list || (list->row_digests == rows && rows.size() <= known.size() + sent->rows.size()));
  return list;
}

}  // namespace

void fuzz_input(std::string_view bytes) {
  const google::protobuf::LogSilencer no_utf8_warnings;
  if (bytes.empty())
    return;
  const auto selector = static_cast<unsigned char>(bytes.front());
  if (selector == 'L') {
    bytes.remove_prefix(1);
    const auto base = check_list_delta(take_part(bytes), nullptr);
    check_list_delta(bytes, base.get());
    return;
  }
  std::string frames(take_rpc_greeting(bytes.substr(1)));
  link::frame_limits limits;
  if ((selector & 1U) != 0)
    limits.frame_bytes_max = 64;
  const std::size_t step = std::size_t{1} << (selector >> 1U & 15U);
  // The buffers grow and shrink only for frames far larger than a fuzzer's inputs.
  if (selector == 0xfe) {
    messages::LinkFrame large;
    large.add_requests()->set_content(std::string(300'000 + frames.size(), 'x'));
    frames.insert(0, with_length(4, large.SerializeAsString()));
  }
  check_frame_channel(frames, limits, step);
}

}  // namespace troupe::tests::fuzz
