#include "actors/peering/peer_acceptor.hpp"

#include <utility>

#include "actors/net/tls_memory.hpp"
#include "actors/peering/admission_core.hpp"
#include "actors/peering/link_limits.hpp"
#include "actors/rpc/results/digest.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/telemetry/log.hpp"
#include "actors/telemetry/log_limit.hpp"
#include "messages/ca/leaf.hpp"
#include "messages/ca/lifecycle.hpp"
#include "messages/ca/parts.hpp"
#include "messages/failure_text.hpp"
#include "messages/limit_reached.hpp"
#include "messages/peering/names.hpp"
#include "messages/text/uuid.hpp"
#include "storage/ca/read_authority.hpp"
#include "storage/peering/read_peering.hpp"

namespace troupe::actors::peering {

namespace {

constexpr std::int64_t certificate_renewal_s = m::certificates::seconds_a_day;
constexpr std::int64_t certificate_ttl_s = 3 * m::certificates::seconds_a_day;

void refuse(frame_connection& from, m::PeerGoodbye why) {
  static log_limit limit;
  if (why.cause() != m::PeerGoodbye::RETRY && limit.may_tell())
    log::warn("peering: refused a connection: address={} error={}", from.peer().text(),
              why.reason());
  from.finish(std::move(why));
}

m::PeerGoodbye goodbye_for(const m::failure& why) {
  const bool is_final = why.code == m::errc::failed || why.code == m::errc::conflict;
  return goodbye(is_final ? m::PeerGoodbye::FAILED : m::PeerGoodbye::RETRY, m::text_of(why));
}

}  // namespace

peer_acceptor::peer_acceptor(peering_context& context, history_check check_history,
                             admit_handler on_admitted)
    : context_(context),
      check_history_(std::move(check_history)),
      on_admitted_(std::move(on_admitted)) {}

peer_acceptor::~peer_acceptor() {
  for (const auto& each : pending_)
    each.open->close();
}

void peer_acceptor::accept(net::connected_socket socket) {
  if (const auto renewed = renew_certificate(); !renewed) {
    static log_limit limit;
    if (limit.may_tell())
      log::warn("peering: cannot issue the server certificate: {}", renewed.error().detail);
    return;
  }
  // The oldest gives way, so that idle connections cannot lock a peer out.
  if (pending_.size() >= limits::peering_handshakes_max) {
    m::limit_reached<"peering_handshakes_max">();
    pending_.front().open->close();
    pending_.pop_front();
  }
  auto made = std::make_shared<frame_connection>(
      context_.io, net::accept_tls(tls_)(std::move(socket)), limits::peering_hello_bytes_max);
  const auto forget = [this, open = made.get()](const std::string& /*why*/) {
    std::erase_if(pending_, [open](const auto& each) { return each.open.get() == open; });
  };
  made->set_handlers(
      {.on_frame = [this, open = made.get()](
                       m::PeerFrame& frame) { on_hello(open->shared_from_this(), frame); },
       .on_closed = forget});
  made->start();
  pending_.push_back({std::move(made), steady_now() + limits::peering_timeout_factor *
                                                          limits::peering_handshake_timeout});
}

void peer_acceptor::advance() {
  const auto now = steady_now();
  while (!pending_.empty() && pending_.front().deadline <= now) {
    pending_.front().open->close();
    pending_.pop_front();
  }
}

// The chain includes the cross-signed roots, so a peer that missed a rotation still verifies it.
m::result<void> peer_acceptor::renew_certificate() {
  const auto signer = context_.read(storage::signing_root);
  if (!signer)
    return signer.error();
  const auto& ca = *signer;
  if (!ca)
    return m::failure{m::errc::failed, "CA has not finished initializing"};
  auto public_part = ca->cluster_id() + ca->root().root_cert();
  for (const auto& link : ca->root().intermediate_certs())
    public_part += link;
  const auto now_s = unix_now_ns() / m::certificates::ns_a_second;
  if (public_part == signer_ && now_s >= signed_at_s_ &&
      now_s - signed_at_s_ < certificate_renewal_s)
    return {};
  const auto request = m::certificates::make_leaf_request();
  if (!request)
    return request.error();
  const auto name =
      m::peering::peering_server_name(context_.self.datacenter, ca->cluster_id() + ".consul");
  const auto leaf =
      m::certificates::sign_leaf(ca->root(), request->request,
                                 {.uri = peering_server_uri(name),
                                  .names = {name},
                                  .now_unix_s = now_s,
                                  .valid_s = certificate_ttl_s,
                                  .clock_slack_s = m::certificates::clock_slack_of_nodes_s,
                                  .server_only = true});
  auto made = leaf ? net::server_context_of(leaf->cert_pem(), request->key) : leaf.error();
  if (!made)
    return made.error();
  tls_->store(*std::move(made));
  signer_ = std::move(public_part);
  signed_at_s_ = now_s;
  return {};
}

// A deposed or lagging leader would take a new peering for a deleted one.
void peer_acceptor::on_hello(const connection& from, const m::PeerFrame& frame) {
  if (!frame.has_hello())
    return refuse(*from, goodbye(m::PeerGoodbye::FAILED, "expected a hello"));
  from->set_handlers({.on_frame = [open = from.get()](m::PeerFrame& /*early*/) { open->close(); },
                      .on_closed = [](const std::string& /*why*/) {}});
  context_.catch_up([this, from, hello = frame.hello()](const m::result<void>& done) {
    if (!from->is_open())
      return;
    if (!done)
      return from->finish(goodbye(m::PeerGoodbye::RETRY, m::text_of(done.error())));
    authenticate(from, hello);
  });
}

void peer_acceptor::authenticate(const connection& from, const m::PeerHello& hello) {
  const auto& id = hello.peering_id();
  if (!m::is_uuid(id))
    return refuse(*from, goodbye(m::PeerGoodbye::FAILED, "the peering ID is not a UUID"));
  const auto refusal = context_.read([&](const auto& txn) {
    return refusal_of(hello, storage::read_peering_by_id(txn, id),
                      storage::read_peering_secrets(txn, id), unix_now_ns());
  });
  if (!refusal || refusal->has_value()) {
    auto why = refusal ? refusal->value_or(m::PeerGoodbye()) : goodbye_for(refusal.error());
    if (why.cause() == m::PeerGoodbye::DELETED)
      *why.mutable_position() = context_.position();
    return refuse(*from, std::move(why));
  }
  if (hello.purpose() == m::PeerHello::REDEEM) {
    auto own = context_.read([&](const auto& txn) { return own_identity(txn, context_.self); });
    return own ? redeem(from, hello, *std::move(own)) : refuse(*from, goodbye_for(own.error()));
  }
  if (const auto known = check_history_(hello); !known)
    return refuse(*from, goodbye(m::PeerGoodbye::RETRY, known.error().detail));
  if (hello.purpose() == m::PeerHello::CONNECT) {
    std::erase_if(pending_, [&](const auto& each) { return each.open == from; });
    return on_admitted_(id, from);
  }
  m::PeeringWrite write;
  write.set_verb(m::PeeringWrite::TERMINATE);
  write.mutable_peering()->set_id(id);
  write.mutable_peering()->set_problem(deleted_by_peer);
  write.mutable_secrets()->set_stream_hash(sha256_digest_of(hello.stream_secret()));
  m::PeerFrame welcome;
  welcome.mutable_welcome();
  commit(from, std::move(write), std::move(welcome));
}

void peer_acceptor::redeem(const connection& from, const m::PeerHello& hello, m::PeerIdentity own) {
  const auto claimed = checked_identity(hello.identity());
  auto peer = claimed ? as_peer_of(own, *claimed) : claimed;
  if (!peer)
    return refuse(*from,
                  goodbye(m::PeerGoodbye::FAILED, "invalid identity: " + peer.error().detail));
  m::PeeringWrite write;
  write.set_verb(m::PeeringWrite::REDEEM);
  write.set_at(unix_now_ns());
  write.mutable_peering()->set_id(hello.peering_id());
  write.mutable_peering()->set_datacenter_only(has_federated_peering(context_, *peer));
  *write.mutable_peering()->mutable_peer() = *std::move(peer);
  write.mutable_secrets()->set_token_hash(sha256_digest_of(hello.token_secret()));
  write.mutable_secrets()->set_stream_hash(sha256_digest_of(hello.stream_secret()));
  own.set_peering_id(hello.peering_id());
  m::PeerFrame welcome;
  *welcome.mutable_welcome()->mutable_identity() = std::move(own);
  commit(from, std::move(write), std::move(welcome));
}

void peer_acceptor::commit(const connection& from, m::PeeringWrite write, m::PeerFrame welcome) {
  context_.propose(std::move(write), [from, welcome = std::move(welcome)](const auto& done) {
    if (!done)
      return refuse(*from, goodbye_for(done.error()));
    from->send(welcome);
    from->finish();
  });
}

}  // namespace troupe::actors::peering
