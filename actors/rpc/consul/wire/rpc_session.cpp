#include "actors/rpc/consul/wire/rpc_session.hpp"

#include <algorithm>
#include <array>

#include <boost/endian/conversion.hpp>

#include "messages/failure_text.hpp"
#include "messages/legacy_errors.hpp"
#include "messages/text/utf8.hpp"

namespace troupe::actors::consul {

namespace {

constexpr std::uint16_t syn_flag = 1;
constexpr std::uint16_t ack_flag = 2;
constexpr std::uint16_t fin_flag = 4;
constexpr std::uint16_t rst_flag = 8;

constexpr std::size_t unacknowledged_streams_max = 128;  // the server resets those beyond 256
constexpr std::size_t idle_streams_max = 32;
constexpr std::size_t accepted_streams_max = 65'536;

messages::failure malformed_frame(const std::string& why) {
  return {messages::errc::io, "malformed yamux frame: " + why};
}

}  // namespace

std::string encode_call(std::string_view method, const value& arguments) {
  return to_bytes(object({{"ServiceMethod", method}, {"Seq", 1}})) + to_bytes(arguments);
}

call_result decode_response(std::string response) {
  std::string_view body = response;
  const auto head = messages::msgpack::decoder(std::string(take_value(body))).next();
  if (!head || (*head)["Error"].is != value::kind::bytes)
    return messages::failure{messages::errc::corrupt, "malformed response: invalid header"};
  if (const auto& error = (*head)["Error"].bytes; !error.empty())
    return messages::consul_rpc_failure(messages::to_valid_utf8(error));
  response.erase(0, response.size() - body.size());
  return response;
}

std::string encode_response(std::uint64_t sequence, const call_result& outcome) {
  auto head = object({{"Seq", sequence}});
  const auto error = outcome ? std::string() : messages::text_of(outcome.error());
  head.keys.emplace_back("Error");
  head.items.push_back(literal(!outcome && error.empty() ? "the request failed" : error));
  return to_bytes(head) + (outcome ? *outcome : to_bytes(object()));
}

rpc_session rpc_session::accepted(std::size_t request_bytes_max) {
  rpc_session made(request_bytes_max);
  made.is_accepted_ = true;
  return made;
}

void rpc_session::respond(std::uint32_t stream_id, const std::string& response) {
  const auto found = streams_.find(stream_id);
  if (found == streams_.end())
    return;
  found->second.call = 0;
  found->second.unsent += response;
  unsent_bytes_ += response.size();
  flush(stream_id, found->second);
}

void rpc_session::call(std::uint64_t id, std::string request) {
  queued_.emplace_back(id, std::move(request));
  start_queued();
}

void rpc_session::ping() {
  write({.type = frame_type::ping, .flags = syn_flag});
}

void rpc_session::write(const header& head) {
  std::array<unsigned char, yamux_header_bytes> bytes{0, static_cast<unsigned char>(head.type)};
  boost::endian::store_big_u16(&bytes[2], head.flags);
  boost::endian::store_big_u32(&bytes[4], head.stream);
  boost::endian::store_big_u32(&bytes[8], head.length);
  output_.append(bytes.begin(), bytes.end());
}

void rpc_session::start_queued() {
  for (; !queued_.empty(); queued_.pop_front()) {
    if (idle_.empty()) {
      if (unacknowledged_ >= unacknowledged_streams_max)
        return;
      ++unacknowledged_;
      while (streams_.contains(next_stream_))  // IDs wrap
        next_stream_ += 2;
      write({.type = frame_type::window, .flags = syn_flag, .stream = next_stream_});
      idle_.push_back(std::exchange(next_stream_, next_stream_ + 2));
    }
    auto& chosen = streams_[idle_.back()];
    chosen.call = queued_.front().first;
    chosen.unsent = std::move(queued_.front().second);
    unsent_bytes_ += chosen.unsent.size();
    flush(idle_.back(), chosen);
    idle_.pop_back();
  }
}

void rpc_session::flush(std::uint32_t id, stream& to) {
  const auto size = static_cast<std::uint32_t>(std::min(to.unsent.size(), to.send_window));
  if (size == 0)
    return;
  write({.stream = id, .length = size});
  output_.append(to.unsent, 0, size);
  to.unsent.erase(0, size).shrink_to_fit();
  to.send_window -= size;
  unsent_bytes_ -= size;
}

messages::result<void> rpc_session::receive(std::string_view bytes, events& out) {
  std::string_view left = input_.append(bytes);
  while (left.size() >= yamux_header_bytes) {
    const auto* raw = reinterpret_cast<const unsigned char*>(left.data());
    const header head{frame_type{raw[1]}, boost::endian::load_big_u16(raw + 2),
                      boost::endian::load_big_u32(raw + 4), boost::endian::load_big_u32(raw + 8)};
    if (raw[0] != 0 || head.type > frame_type::go_away)
      return malformed_frame("unknown version or type");
    const std::size_t size = head.type == frame_type::data ? head.length : 0;
    if (size > initial_window)
      return malformed_frame("it is too large for the window");
    if (left.size() < yamux_header_bytes + size)
      break;
    if (auto handled = on_frame(head, left.substr(yamux_header_bytes, size), out); !handled)
      return handled;
    left.remove_prefix(yamux_header_bytes + size);
  }
  input_.erase(0, input_.size() - left.size());
  start_queued();
  return {};
}

messages::result<void> rpc_session::on_frame(const header& head, std::string_view data,
                                             events& out) {
  if (head.type == frame_type::go_away)
    return messages::failure{messages::errc::io, "the server has closed the session"};
  if (head.type == frame_type::ping) {
    if ((head.flags & syn_flag) != 0)
      write({.type = frame_type::ping, .flags = ack_flag, .length = head.length});
    else
      out.has_pong = true;
    return {};
  }
  if ((head.flags & syn_flag) != 0) {
    if (!is_accepted_)
      return malformed_frame("the server has opened a stream");
    const bool has_room = streams_.size() < accepted_streams_max;
    write({frame_type::window, has_room ? ack_flag : rst_flag, head.stream});
    if (has_room)
      streams_[head.stream].is_acknowledged = true;
  }
  const auto found = streams_.find(head.stream);
  if (found == streams_.end())  // this side has closed it
    return {};
  if (!std::exchange(found->second.is_acknowledged, true))
    --unacknowledged_;
  if (head.type == frame_type::window) {
    found->second.send_window += head.length;
    flush(head.stream, found->second);
  }
  auto taken = data.empty() ? messages::result<void>() : on_data(head.stream, data, out);
  if ((head.flags & (fin_flag | rst_flag)) != 0)
    remove(head.stream, out);
  return taken;
}

messages::result<void> rpc_session::on_data(std::uint32_t id, std::string_view data, events& out) {
  auto& from = streams_.at(id);
  if (data.size() > from.receive_window)
    return malformed_frame("it is too large for the window");
  from.receive_window -= static_cast<std::uint32_t>(data.size());
  if (from.receive_window < initial_window / 2)
    write({frame_type::window, 0, id,
           initial_window - std::exchange(from.receive_window, initial_window)});
  const auto size = from.scanner.scan(from.received.append(data), message_bytes_max_);
  if (!size)
    return size.error();
  if ((from.call != 0) == is_accepted_ || (*size != 0 && *size != from.received.size()))
    return malformed_frame("it has data that no call requested");
  if (*size == 0)
    return {};
  from.scanner = value_scanner(2);
  if (is_accepted_) {
    from.call = 1;
    out.requests.emplace_back(id, std::exchange(from.received, {}));
    return {};
  }
  auto response = decode_response(std::exchange(from.received, {}));
  if (!response && response.error().code == messages::errc::corrupt)
    return response.error();
  // The server closes a stream after arguments that it cannot decode.
  const bool is_reusable =
      response && from.unsent.empty() && idle_.size() < idle_streams_max + queued_.size();
  out.responses.emplace_back(std::exchange(from.call, 0), std::move(response));
  if (is_reusable)
    idle_.push_back(id);
  else
    remove(id, out);
  return {};
}

void rpc_session::remove(std::uint32_t id, events& out) {
  const auto removed = streams_.extract(id);
  if (!removed)
    return;
  std::erase(idle_, id);
  write({.type = frame_type::window, .flags = fin_flag, .stream = id});
  unsent_bytes_ -= removed.mapped().unsent.size();
  if (removed.mapped().call != 0 && is_accepted_)
    out.canceled.push_back(id);
  else if (removed.mapped().call != 0)
    out.responses.emplace_back(removed.mapped().call,
                               messages::failure{messages::errc::maybe_done, "EOF"});
}

}  // namespace troupe::actors::consul
