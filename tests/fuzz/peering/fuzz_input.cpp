// The first byte selects what the parts that follow are:
//   'f'  after a write size: PeerFrames, then raw bytes in the last part, sent over a socket pair
//   'i'  SyncMessages to an importer
//   'e'  SyncMessages to an exporter
#include "tests/fuzz/fuzz_input.hpp"

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <sys/socket.h>

#include "actors/peering/admission_core.hpp"
#include "actors/peering/frame_connection.hpp"
#include "actors/peering/sync/export_core.hpp"
#include "actors/peering/sync/import_core.hpp"
#include "actors/peering/sync/import_rules.hpp"
#include "actors/rpc/results/digest.hpp"
#include "tests/fuzz/input_parts.hpp"

namespace troupe::tests::fuzz {

namespace {

namespace peering = actors::peering;
using messages::ensure;

constexpr std::size_t fuzzed_frame_bytes_max = 1024;

void check_peer_hello(const messages::PeerHello& hello) {
  messages::Peering active;
  active.set_state(messages::Peering::ACTIVE);
  active.mutable_peer()->set_peering_id("id");
  messages::PeeringSecrets secrets;
  secrets.set_stream_hash(actors::sha256_digest_of("stream"));
  secrets.set_token_hash(actors::sha256_digest_of("token"));
  if (!peering::refusal_of(hello, active, secrets, 0))
    ensure(hello.stream_secret() == "stream" ||
           (hello.token_secret() == "token" && hello.purpose() == messages::PeerHello::REDEEM));
  const auto identity = peering::checked_identity(hello.identity());
  ensure(!has_control_bytes(identity ? identity->server_name() : identity.error().detail));
}

// The format without any buffering.
std::vector<std::string> reference_peer_frames(std::string_view bytes) {
  std::vector<std::string> frames;
  while (bytes.size() >= 4) {
    std::size_t size = 0;
    for (const unsigned char byte : take_bytes(bytes, 4))
      size = size * 256 + byte;
    messages::PeerFrame frame;
    if (size > std::min(fuzzed_frame_bytes_max, bytes.size()) ||
        !frame.ParseFromString(std::string(take_bytes(bytes, size))))
      break;
    frames.push_back(frame.SerializeAsString());
  }
  return frames;
}

std::vector<std::string> received_peer_frames(std::string_view bytes, std::size_t write_size) {
  static boost::asio::io_context io{1};
  std::array<int, 2> ends{};
  ensure(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()) == 0);
  const actors::net::connected_socket peer(ends[0]);
  const auto connection = std::make_shared<peering::frame_connection>(
      io, actors::net::make_plain_stream(actors::net::connected_socket(ends[1])),
      fuzzed_frame_bytes_max);
  std::vector<std::string> frames;
  int closes = 0;
  const auto on_frame = [&](const messages::PeerFrame& frame) {
    frames.push_back(frame.SerializeAsString());
    if (frame.has_hello())
      check_peer_hello(frame.hello());
  };
  connection->set_handlers({on_frame, [&](const std::string& /*why*/) { ++closes; }});
  connection->start();
  io.restart();
  feed_in_pieces(bytes, write_size, [&](std::string_view piece) {
    ::send(peer.descriptor(), piece.data(), piece.size(), MSG_NOSIGNAL);
    io.poll();
  });
  ::shutdown(peer.descriptor(), SHUT_WR);
  io.run();
  ensure(closes == 1 && connection.use_count() == 1);
  return frames;
}

void check_peer_frames(std::string_view parts) {
  const std::size_t write_size = 1 + take_byte(parts);
  std::string bytes;
  while (!parts.empty()) {
    const auto part = take_part(parts);
    bytes += parts.empty() ? part : with_length(4, wire_bytes<messages::PeerFrame>(part));
  }
  ensure(received_peer_frames(bytes, write_size) == reference_peer_frames(bytes));
}

// The service "web" with its instances.
class web_catalog final : public peering::export_source {
 public:
  explicit web_catalog(int instances) {
    items[peering::service_key("web")] = {};
    while (instances-- > 0)
      items[peering::instance_key("web", "n", std::to_string(instances))] = {1, 100};
    identity.set_datacenter("east");
    identity.set_trust_domain("east.consul");
  }

  std::optional<messages::ImportedInstance> find(std::string_view key) override {
    if (!items.contains(key))
      return std::nullopt;
    messages::ImportedInstance row;
    row.set_service("web");
    if (!peering::is_service_key(key)) {
      auto& instance = *row.mutable_instance();
      instance.mutable_node()->set_node("n");
      instance.mutable_node()->set_address("10.0.0.1");
      instance.mutable_service()->set_service("web");
      instance.mutable_service()->set_id(peering::split_key(key).id());
    }
    return row;
  }
  std::optional<std::string> next_key(std::string_view after) override {
    return peering::key_after(items, after);
  }
  const std::string& trust_domain() const override { return identity.trust_domain(); }

  peering::held_items items;
  messages::PeerIdentity identity;
};

void check_imported(const messages::ImportedInstance& row) {
  const auto& node = row.instance().node();
  const auto& service = row.instance().service();
  ensure(peering::is_valid_key(peering::instance_key(row.service(), node.node(), service.id())));
  ensure(node.datacenter() == "east" && service.proxy().upstreams().empty());
  ensure(!has_control_bytes(node.address() + service.address()));
  for (const auto& id : service.connect().peer_meta().spiffe_id())
    ensure(id.starts_with("spiffe://east.consul/"));
  auto known = row;
  known.DiscardUnknownFields();
  ensure(known.ByteSizeLong() == row.ByteSizeLong());
}

bool take_sync_message(std::string_view& parts, messages::SyncMessage& into) {
  return !parts.empty() &&
         into.ParseFromString(wire_bytes<messages::SyncMessage>(take_part(parts)));
}

void check_importer(std::string_view parts) {
  static const web_catalog stored(80);
  peering::import_core importer(stored.identity);
  importer.start(stored.items);
  for (messages::SyncMessage sent; take_sync_message(parts, sent);) {
    const auto taken =
        sent.has_batch() ? importer.receive(sent.batch()) : importer.receive(sent.expand());
    ensure(!has_control_bytes(taken ? importer.omissions() : taken.error().detail));
    if (!taken)
      return ensure(importer.take_proposals().empty());
    for (const auto& proposal : importer.take_proposals()) {
      std::ranges::for_each(proposal.changes.changed(), check_imported);
      ensure(importer.committed(proposal.number).has_value());
    }
  }
}

// Whatever the peer claims to hold, it is sent only batches that an importer accepts.
void check_exporter(std::string_view parts) {
  static web_catalog exported(4);
  peering::export_core exporter({});
  for (messages::SyncMessage sent; take_sync_message(parts, sent);) {
    if (!(sent.has_ack() ? exporter.receive(sent.ack()) : exporter.receive(sent.summary(), {})))
      return;
    messages::result<bool> has_more = true;
    while (has_more && *has_more)
      has_more = exporter.advance(exported, 3, {});
    if (!has_more)
      return;
    for (const auto& message : exporter.take_messages()) {
      peering::import_core importer(exported.identity);
      importer.start({});
      ensure(importer.receive(message.batch()).has_value());
    }
  }
}

}  // namespace

void fuzz_input(std::string_view bytes) {
  const google::protobuf::LogSilencer no_parser_warnings;
  const auto selector = take_byte(bytes);
  if (selector == 'f')
    check_peer_frames(bytes);
  else if (selector == 'i')
    check_importer(bytes);
  else if (selector == 'e')
    check_exporter(bytes);
}

}  // namespace troupe::tests::fuzz
