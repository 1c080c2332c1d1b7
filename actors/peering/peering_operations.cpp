#include "actors/peering/peering_operations.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>
#include <openssl/rand.h>

#include "actors/peering/link_limits.hpp"
#include "actors/peering/peer_dial.hpp"
#include "actors/rpc/results/digest.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/failure_text.hpp"
#include "messages/peering/limits.hpp"
#include "messages/peering/mesh_trust.hpp"
#include "messages/text/ascii.hpp"
#include "messages/text/base64.hpp"
#include "storage/peering/read_peering.hpp"

namespace troupe::actors::peering {

namespace {

// A new cluster's leader creates the CA in its first moments.
constexpr std::chrono::seconds ca_wait_max{5};
// A server that does not respond must not use up the request's time.
constexpr std::chrono::milliseconds next_address_delay{500};
constexpr std::chrono::milliseconds next_round_delay{300};

m::failure refused(std::string why) {
  return {m::errc::failed, std::move(why)};
}

std::string random_secret() {
  std::array<unsigned char, 32> bytes{};
  m::ensure(RAND_bytes(bytes.data(), bytes.size()) == 1);
  return m::to_base64url({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

// Keeps the name reserved until the operation has ended.
template <class Handler>
Handler holding(const name_reservation& name, const Handler& done) {
  return [name, done](const auto& outcome) { done(outcome); };
}

// The state machine checks the same, but by then the token is spent.
m::result<void> check_establishable(const std::vector<m::Peering>& all, const std::string& name,
                                    const m::PeerIdentity& issuer) {
  const auto domain = m::folded(issuer.trust_domain());
  bool exists = false;
  for (const auto& each : all) {
    const bool is_same_cluster = m::folded(each.peer().trust_domain()) == domain;
    const bool is_established = m::peering::is_established(each);
    if (each.name() != name) {
      if (is_same_cluster && is_established && !m::peering::is_federated_with(each, issuer))
        return refused(fmt::format("that cluster is already peered as \"{}\"", each.name()));
      continue;
    }
    exists = true;
    if (each.state() == m::Peering::DELETING)
      return refused(fmt::format("peering \"{}\" is still being deleted; try again", name));
    if (!each.dials())
      return refused(fmt::format(
          "cannot establish peering \"{}\": this cluster generated a token under that name; "
          "delete the peering first, or use another name",
          name));
    const bool has_moved =
        each.datacenter_only() && each.peer().datacenter() != issuer.datacenter();
    if (is_established && (!is_same_cluster || has_moved))
      return refused(fmt::format("peering \"{}\" is with another cluster; delete it first", name));
  }
  if (!exists && all.size() >= m::peering::peerings_max)
    return refused(fmt::format("a cluster can have at most {} peerings", m::peering::peerings_max));
  return {};
}

}  // namespace

// Presents a token to the peer's servers, to several at once if they are slow: REDEEM with the same
// stream secret may be repeated.
class peering_operations::redemption : public std::enable_shared_from_this<redemption> {
 public:
  redemption(peering_context& context, m::PeeringWrite write, m::PeerHello hello,
             link_time deadline, done_handler done)
      : context_(context),
        write_(std::move(write)),
        hello_(std::move(hello)),
        deadline_(deadline),
        done_(std::move(done)) {}

  bool is_over() const { return done_ == nullptr; }

  void advance() {
    const auto now = steady_now();
    if (is_over() || is_committing_)
      return;
    if (now >= deadline_)
      return give_up();
    const auto& addresses = dial_addresses(write_.peering());
    if (next_ == addresses.size() && may_pass_) {
      next_ = 0;
      may_pass_ = false;
      dial_at_ = now + next_round_delay;
    }
    if (next_ == addresses.size() && dials_.empty())
      return give_up();
    if (next_ < addresses.size() && now >= dial_at_) {
      dial_at_ = now + next_address_delay;
      dial(addresses[next_++]);
    }
  }

 private:
  void dial(const std::string& address) {
    if (dials_.contains(address))
      return;
    errors_.try_emplace(address, "no response");
    const auto made = std::make_shared<peer_dial>(context_, write_.peering().peer(), hello_);
    dials_[address] = made;
    made->start(address, [this, address](const dial_outcome& outcome) {
      dials_.erase(address);
      on_outcome(address, outcome);
    });
  }

  void on_outcome(const std::string& address, const dial_outcome& outcome) {
    if (outcome.connection) {
      outcome.connection->close();
      return commit(outcome.welcome.identity());
    }
    if (outcome.refusal == m::PeerGoodbye::FAILED)
      return end(refused("the peer refused the peering: " + outcome.error));
    if (outcome.refusal)
      return end(refused("a new peering token must be generated: " + outcome.error));
    errors_[address] = outcome.error;
    may_pass_ = may_pass_ || outcome.may_pass;
    dial_at_ = {};
  }

  void commit(const m::PeerIdentity& claimed) {
    dials_.clear();
    auto peer = checked_update(claimed, write_.peering().peer());
    if (!peer)
      return end(refused("invalid peer identity: " + peer.error().detail));
    *write_.mutable_peering()->mutable_peer() = *std::move(peer);
    is_committing_ = true;
    context_.establishing.insert(write_.peering().name());
    context_.propose(write_, [self = shared_from_this()](const m::result<void>& stored) {
      self->context_.establishing.erase(self->write_.peering().name());
      if (!stored)
        return self->end(refused("the token was redeemed, but storing the peering failed: " +
                                 m::text_of(stored.error()) + "; generate a new token"));
      log::info("peering: established: peer={}", self->write_.peering().name());
      self->end({});
    });
  }

  void give_up() {
    end(refused("cannot reach the peer's servers: " + dial_errors_text(errors_) +
                ". Their gRPC TLS port must be reachable from this cluster's servers: check "
                "addresses.grpc_tls there, or generate the token with external addresses"));
  }

  void end(const m::result<void>& outcome) {
    dials_.clear();
    std::exchange(done_, nullptr)(outcome);
  }

  peering_context& context_;
  m::PeeringWrite write_;
  m::PeerHello hello_;
  link_time deadline_;
  done_handler done_;
  std::map<std::string, std::shared_ptr<peer_dial>> dials_;
  std::map<std::string, std::string> errors_;
  int next_ = 0;
  link_time dial_at_ = {};
  bool may_pass_ = false;  // another round is worth it
  bool is_committing_ = false;
};

peering_operations::peering_operations(peering_context& context, name_reporter& names)
    : context_(context), names_(names) {}

peering_operations::~peering_operations() = default;

void peering_operations::generate_token(m::PeeringTokenRequest request, token_handler done) {
  with_identity([this, request = std::move(request),
                 done = std::move(done)](const m::result<m::PeerIdentity>& own) {
    if (!own)
      return done(own.error());
    names_.reserve(request.peer_name(), [this, request, own, done](const auto& name) {
      name ? issue_token(request, *own, holding(*name, done)) : done(name.error());
    });
  });
}

void peering_operations::issue_token(const m::PeeringTokenRequest& request,
                                     const m::PeerIdentity& own, token_handler done) {
  if (context_.self.wan_address.empty())
    return done(
        refused("TLS for gRPC must be enabled when generating peering tokens: the leader does not "
                "listen on ports.grpc_tls"));
  m::PeeringToken token;
  *token.mutable_ca() = own.roots();
  *token.mutable_manual_server_addresses() = request.server_external_addresses();
  *token.mutable_server_addresses() = own.server_addresses();
  token.set_server_name(own.server_name());
  token.set_establishment_secret(random_secret());
  token.mutable_remote()->set_partition("default");
  token.mutable_remote()->set_datacenter(own.datacenter());
  token.set_troupe_protocol(protocol_version);
  m::PeeringWrite write;
  write.set_verb(m::PeeringWrite::ISSUE_TOKEN);
  write.mutable_peering()->set_id(context_.new_uuid());
  write.mutable_peering()->set_name(request.peer_name());
  *write.mutable_peering()->mutable_meta() = request.meta();
  write.mutable_secrets()->set_token_hash(sha256_digest_of(token.establishment_secret()));
  write.mutable_secrets()->set_token_expires_at(
      unix_now_ns() + std::chrono::nanoseconds(limits::peering_token_ttl).count());
  context_.propose(std::move(write), [this, token = std::move(token), name = request.peer_name(),
                                      done = std::move(done)](const auto& stored) mutable {
    if (!stored)
      return done(stored.error());
    // An existing peering keeps its ID.
    const auto id = context_.read([&](const auto& txn) {
      return storage::read_peering(txn, name).value_or(m::Peering()).id();
    });
    if (!id || id->empty())
      return done(id ? refused("the peering was deleted meanwhile") : id.error());
    token.set_peer_id(*id);
    done(encode_token(token));
  });
}

// A write that changes nothing comes first. If this cluster cannot store a peering, as during an
// upgrade, the token must not be spent.
void peering_operations::establish(m::PeeringEstablishRequest request, link_time deadline,
                                   done_handler done) {
  m::PeeringWrite probe;
  probe.set_verb(m::PeeringWrite::PURGE);
  probe.mutable_peering()->set_id(context_.new_uuid());
  if (const auto token = decode_token(request.peering_token()))
    probe.mutable_peering()->set_datacenter_only(has_federated_peering(context_, token->issuer));
  context_.propose(std::move(probe), [this, request = std::move(request), deadline,
                                      done = std::move(done)](const m::result<void>& stored) {
    if (!stored)
      return done(stored);
    names_.reserve(request.peer_name(), [this, request, deadline, done](const auto& name) {
      name ? redeem(request, deadline, holding(*name, done)) : done(name.error());
    });
  });
}

void peering_operations::redeem(m::PeeringEstablishRequest request, link_time deadline,
                                done_handler done) {
  with_identity([this, request = std::move(request), deadline,
                 done = std::move(done)](m::result<m::PeerIdentity> own) {
    const auto token = own ? decode_token(request.peering_token()) : own.error();
    auto write = token ? plan_establishing(request, *token, *own) : token.error();
    if (!write)
      return done(write.error());
    auto hello = hello_for(m::PeerHello::REDEEM, token->issuer, write->secrets().stream_secret());
    hello.set_token_secret(token->secret);
    own->set_peering_id(write->peering().id());
    own->mutable_roots()->DeleteSubrange(1, own->roots_size() - 1);
    *hello.mutable_identity() = *std::move(own);
    auto& started = redemptions_[request.peer_name()];
    started =
        std::make_shared<redemption>(context_, *std::move(write), std::move(hello), deadline, done);
    started->advance();
  });
}

m::result<m::PeeringWrite> peering_operations::plan_establishing(
    const m::PeeringEstablishRequest& request, const decoded_token& token,
    const m::PeerIdentity& own) const {
  const auto& name = request.peer_name();
  const auto peer = as_peer_of(own, token.issuer);
  if (!peer)
    return peer.error();
  if (const auto other = redemptions_.find(name);
      other != redemptions_.end() && !other->second->is_over())
    return refused(fmt::format("peering \"{}\" is already being established", name));
  const auto all = context_.read(storage::read_peerings);
  if (auto possible = all ? check_establishable(*all, name, *peer) : all.error(); !possible)
    return possible.error();
  const auto existing = std::ranges::find(*all, name, &m::Peering::name);
  m::PeeringWrite write;
  write.set_verb(m::PeeringWrite::ESTABLISH);
  auto& peering = *write.mutable_peering();
  peering.set_id(existing == all->end() ? context_.new_uuid() : existing->id());
  peering.set_name(name);
  *peering.mutable_meta() = request.meta();
  *peering.mutable_peer() = *peer;
  peering.set_datacenter_only(has_federated_peering(context_, *peer));
  *peering.mutable_manual_server_addresses() = token.manual_addresses;
  write.mutable_secrets()->set_stream_secret(random_secret());
  return write;
}

void peering_operations::remove(const std::string& name, done_handler done) {
  m::PeeringWrite write;
  write.set_verb(m::PeeringWrite::DELETE);
  write.mutable_peering()->set_name(name);
  write.set_at(unix_now_ns());
  context_.propose(std::move(write), std::move(done));
}

void peering_operations::advance() {
  for (auto& waiter : std::exchange(awaiting_ca_, {}))
    await_ca(std::move(waiter));
  for (const auto& [name, each] : redemptions_)
    each->advance();
  std::erase_if(redemptions_, [](const auto& each) { return each.second->is_over(); });
}

void peering_operations::with_identity(identity_handler then) {
  if (!context_.self.connect_enabled)
    return then(refused("connect.enabled must be set to true in the server's configuration"));
  context_.catch_up([this, then = std::move(then)](const m::result<void>& done) {
    done ? await_ca({steady_now() + ca_wait_max, then}) : then(done.error());
  });
}

void peering_operations::await_ca(ca_waiter waiter) {
  auto own = context_.read([&](const auto& txn) { return own_identity(txn, context_.self); });
  if (!own || !own->roots().empty())
    waiter.then(std::move(own));
  else if (steady_now() >= waiter.deadline)
    waiter.then(
        refused(std::string("CA has not finished initializing") +
                (context_.self.is_secondary
                     ? ": this secondary datacenter has no intermediate from the primary yet"
                     : "")));
  else
    awaiting_ca_.push_back(std::move(waiter));
}

}  // namespace troupe::actors::peering
