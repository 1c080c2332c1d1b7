// The first byte selects what the parts that follow are:
//   'h'       HTTP/2 frames to an echo service: type, flags, stream (a byte each) and payload.
//             Type 'T' expires all deadlines, 'S' shuts down, and 'R' is followed by raw bytes.
//   'm'       a piece size and gRPC messages, in one part
//   'd', 's'  steps of a delta or state-of-the-world xDS stream, by their first byte: '0' to '5' a
//             request for that resource type, 'c' a new configuration, 't' a pause, else a request
#include "tests/fuzz/fuzz_input.hpp"

#include <array>
#include <chrono>
#include <memory>
#include <string>

#include "gateway/grpc/http2_session.hpp"
#include "gateway/xds/ads/stream_core.hpp"
#include "messages/envoy/discovery.pb.h"
#include "messages/text/utf8.hpp"
#include "tests/fuzz/input_parts.hpp"

namespace troupe::tests::fuzz {

namespace {

namespace discovery = envoy::service::discovery::v3;
namespace grpc = gateway::grpc;
namespace xds = gateway::xds;
using messages::ensure;

class echo_handler final : public grpc::call_handler {
 public:
  explicit echo_handler(grpc::call& call) : call_(call) {}

  void on_message(std::string_view message) override {
    ensure(!is_finished_);
    call_.keep_open();
    call_.send(message.starts_with('L') ? std::string(100'000, 'x') : std::string(message));
    if (message.ends_with('!'))
      finish({grpc::status_code::aborted, std::string(message)});
  }
  void on_half_close() override { finish({}); }
  void on_writable() override { ensure(call_.is_writable()); }

 private:
  void finish(const grpc::status& how) {
    is_finished_ = true;
    call_.finish(how);
  }

  grpc::call& call_;
  bool is_finished_ = false;
};

struct socketless_owner final : grpc::call_owner {
  const std::string& peer_address() const override { return address; }
  void flush_soon() override {}
  std::string address = "127.0.0.1";
};

void send_frame(grpc::http2_session& session, std::string_view part) {
  const auto type = static_cast<char>(take_byte(part));
  if (type == 'T')
    return session.expire_calls(grpc::time_point::max());
  if (type == 'S')
    return session.shut_down();
  if (type == 'R')
    return session.receive(part);
  const auto flags = static_cast<char>(take_byte(part));
  const auto stream = static_cast<char>(take_byte(part));
  session.receive(with_length(3, part).insert(3, std::string{type, flags, 0, 0, 0, stream}));
}

void check_grpc_session(std::string_view parts) {
  actors::gauge_metric streams;
  actors::counter_metric calls;
  grpc::session_context context{{}, 0, &streams, &calls};
  context.methods["/echo"] = [](grpc::call& call) { return std::make_unique<echo_handler>(call); };
  socketless_owner owner;
  {
    grpc::http2_session session(context, owner);
    session.receive("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    send_frame(session, "\4");  // SETTINGS
    ensure(session.is_established());
    while (!parts.empty() && !session.is_over()) {
      const auto part = take_part(parts);
      send_frame(session, part);
      // Some frames arrive in one read with the next.
      for (bool has_more = part.size() % 4 != 0; has_more;) {
        std::string output;
        session.produce(output);
        has_more = !output.empty();
      }
    }
  }
  ensure(context.pending_bytes == 0 && streams.value() == 0);
}

void check_grpc_messages(std::string_view input) {
  const std::size_t piece_size = 1 + take_byte(input);
  grpc::message_reader reader;
  std::string framed;
  bool is_refused = false;
  feed_in_pieces(input, piece_size, [&](std::string_view piece) {
    while (!piece.empty() && !is_refused) {
      const auto step = reader.read(piece);
      is_refused = step.refusal.has_value();
      if (step.message)
        framed += grpc::message_prefix(step.message->size()) + *step.message;
    }
  });
  ensure(input.starts_with(framed) && reader.is_inside_message() == (framed != input));
  ensure(!has_control_bytes(grpc::encode_status_message(input)));
}

// Each byte is a resource: its type, one of four names, and its content.
xds::resource_set resources_of(std::string_view bytes) {
  xds::resource_set set;
  set.set_partial(bytes.ends_with('?'));
  for (const unsigned char byte : bytes) {
    const auto type = xds::all_resource_types[byte % xds::resource_types];
    const std::string name(1, "abcd"[byte / xds::resource_types % 4]);
    auto& added = set.of(type)[name] = {std::to_string(byte), {}, byte > 127};
    if (type == xds::resource_type::cluster || type == xds::resource_type::listener)
      added.children = {name};
  }
  return set;
}

template <class Request, class Response>
class xds_client {
 public:
  explicit xds_client(xds::protocol_variant variant) : stream_(variant) {}

  void run(std::string_view parts) {
    while (!parts.empty()) {
      auto part = take_part(parts);
      const auto step = take_byte(part);
      if (step == 'c')
        stream_.set_store({resources_of(part), pool_});
      else if (step == 't')
        now_ += std::chrono::seconds(take_byte(part));
      else if (!send(completed(wire_bytes<Request>(part), step - '0')))
        return;
      receive_all();
    }
  }

 private:
  // Adds the type URL and the last nonce, which mutations would rarely get right.
  std::string completed(const std::string& bytes, std::size_t type) const {
    Request added;
    if (type < xds::resource_types) {
      added.set_type_url(std::string(xds::type_url_of(xds::all_resource_types[type])));
      added.set_response_nonce(nonces_[type]);
    }
    return bytes + added.SerializeAsString();
  }

  bool send(const std::string& bytes) {
    xds::client_node node;
    const auto as_first = xds::parse_request(stream_.variant(), bytes, &node);
    const auto request = xds::parse_request(stream_.variant(), bytes, nullptr);
    // Skipping the node changes nothing else.
    if (as_first)
      ensure(request && request->type == as_first->type && request->nonce == as_first->nonce &&
             request->subscribe == as_first->subscribe && messages::is_utf8(node.software));
    if (!request)
      return false;
    const auto error = request->error.value_or("");
    ensure(messages::is_utf8(error) && error.find("-----BEGIN") == std::string::npos);
    if (request->type)
      is_requested_[static_cast<std::size_t>(*request->type)] = true;
    return stream_.on_request(*request, 0).has_value();
  }

  void receive_all() {
    int responses = 0;
    while (const auto response = stream_.next_response(now_)) {
      const auto type = static_cast<std::size_t>(response->type);
      ensure(is_requested_[type] && ++responses < 1000);
      ensure(std::exchange(nonces_[type], response->nonce) != response->nonce);
      ensure(Response().ParseFromString(xds::encode_response(stream_.variant(), *response)));
      for (const auto& name : response->removed)
        ensure(!stream_.store().has(response->type, name));
    }
    ensure(stream_.has_rejections() == !stream_.rejections().empty());
  }

  xds::resource_pool pool_;
  xds::stream_core stream_;
  xds::stream_core::time_point now_;
  std::array<std::string, xds::resource_types> nonces_;
  std::array<bool, xds::resource_types> is_requested_{};
};

using delta_client =
    xds_client<discovery::DeltaDiscoveryRequest, discovery::DeltaDiscoveryResponse>;
using sotw_client = xds_client<discovery::DiscoveryRequest, discovery::DiscoveryResponse>;

}  // namespace

void fuzz_input(std::string_view bytes) {
  const google::protobuf::LogSilencer no_parser_warnings;
  const auto selector = take_byte(bytes);
  if (selector == 'h')
    check_grpc_session(bytes);
  else if (selector == 'm')
    check_grpc_messages(bytes);
  else if (selector == 'd')
    delta_client(xds::protocol_variant::delta).run(bytes);
  else if (selector == 's')
    sotw_client(xds::protocol_variant::sotw).run(bytes);
}

}  // namespace troupe::tests::fuzz
