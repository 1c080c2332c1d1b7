// The life cycle of a peering: its token, its peer's identity, its state and its deletion.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <utility>

#include <fmt/core.h>
#include <google/protobuf/util/message_differencer.h>

#include "messages/go_compat/go_quote.hpp"
#include "messages/limit_reached.hpp"
#include "messages/peering/limits.hpp"
#include "messages/peering/mesh_trust.hpp"
#include "messages/peering/names.hpp"
#include "messages/text/utf8.hpp"
#include "storage/ca/tables.hpp"
#include "storage/config_entry/commands.hpp"
#include "storage/peering/apply_imports.hpp"
#include "storage/peering/commands.hpp"
#include "storage/peering/name_claims.hpp"
#include "storage/peering/read_peering.hpp"
#include "storage/peering/tables.hpp"
#include "storage/timeline/timeline_rows.hpp"

namespace troupe::storage {

using messages::CommandResult;
using messages::go_quote;
using messages::PeerIdentity;
using messages::Peering;
using messages::PeeringSecrets;
using messages::PeeringWrite;
using messages::peering::is_established;

namespace {

namespace bounds = messages::peering;

constexpr const char* marked_for_deletion = "cannot write to peering that is marked for deletion";

// -- validation: each returns why it is refused, or nothing ---------------------------

// One label before ".consul", so that no trust domain is a suffix of another in an SNI.
bool is_trust_domain(std::string_view text) {
  constexpr std::string_view suffix = ".consul";
  return text.ends_with(suffix) &&
         bounds::is_valid_peer_name(folded(text.substr(0, text.size() - suffix.size())));
}

std::string check_peer_addresses(const google::protobuf::RepeatedPtrField<std::string>& addresses) {
  if (static_cast<std::size_t>(addresses.size()) > bounds::peer_addresses_max) {
    messages::limit_reached<"peer_addresses_max">();
    return fmt::format("the peer has more than {} server addresses", bounds::peer_addresses_max);
  }
  for (const auto& each : addresses) {
    if (each.size() > bounds::peer_text_bytes_max)
      return fmt::format("a server address is longer than {} bytes", bounds::peer_text_bytes_max);
  }
  return {};
}

std::string check_peer_identity(const PeerIdentity& peer) {
  if (std::max({peer.peering_id().size(), peer.datacenter().size(), peer.server_name().size(),
                peer.trust_domain().size()}) > bounds::peer_text_bytes_max)
    return fmt::format("a name of the peer is longer than {} bytes", bounds::peer_text_bytes_max);
  if (!is_trust_domain(peer.trust_domain()))
    return "the peer's trust domain " + go_quote(peer.trust_domain()) + " is not valid";
  if (!std::ranges::all_of(peer.datacenter(), [](char c) {
        return messages::is_alphanumeric(c) || c == '-' || c == '_';
      }))
    return "the peer's datacenter " + go_quote(peer.datacenter()) + " is not a valid name";
  if (peer.roots().empty())
    return "the peer has no CA roots";
  if (static_cast<std::size_t>(peer.roots_size()) > bounds::peer_roots_max) {
    messages::limit_reached<"peer_roots_max">();
    return fmt::format("the peer has more than {} CA roots", bounds::peer_roots_max);
  }
  for (const auto& each : peer.roots()) {
    if (each.size() > bounds::peer_root_bytes_max) {
      messages::limit_reached<"peer_root_bytes_max">();
      return fmt::format("a CA root is larger than {} bytes", bounds::peer_root_bytes_max);
    }
  }
  return check_peer_addresses(peer.server_addresses());
}

// The peer may see this error, so it does not name the other peering.
std::string check_trust_domain(const transaction& txn, const Peering& row, const Peering& wanted) {
  const auto& peer = wanted.peer();
  const auto domain = folded(peer.trust_domain());
  if (is_established(row)) {
    if (row.datacenter_only() && peer.datacenter() != row.peer().datacenter())
      return "the peering is with the datacenter " + row.peer().datacenter();
    if (peer.trust_domain() == row.peer().trust_domain())
      return {};
    return fmt::format(
        "the peer's trust domain changed from {} to {}: delete the peering to peer "
        "with another cluster",
        row.peer().trust_domain(), peer.trust_domain());
  }
  const auto own = txn.get<ca_root_table>("active");
  if (own && folded(own->cluster_id()) + ".consul" == domain)
    return "the peer has this cluster's own trust domain " + domain;
  for (const auto& other : read_peerings(txn)) {
    if (bounds::has_trust_domain_of(other, peer) &&
        !(wanted.datacenter_only() && bounds::is_federated_with(other, peer)))
      return "the trust domain " + domain + " already belongs to another peering";
  }
  return {};
}

std::string check_peer(const transaction& txn, const Peering& row, const Peering& wanted) {
  auto why = check_peer_identity(wanted.peer());
  return why.empty() ? check_trust_domain(txn, row, wanted) : why;
}

std::string check_new_peering(const transaction& txn, const Peering& wanted) {
  if (wanted.id().empty() || wanted.id().size() > bounds::peer_text_bytes_max)
    return "Missing Peering ID";
  if (const auto other = read_peering_by_id(txn, wanted.id()))
    return fmt::format("A peering already exists with the ID {} and a different name {}",
                       go_quote(wanted.id()), go_quote(other->name()));
  std::size_t count = 0;
  for (auto rows = txn.scan<peering_table>(); rows.next();)
    ++count;
  if (count < bounds::peerings_max)
    return {};
  messages::limit_reached<"peerings_max">();
  return fmt::format("cannot create more than {} peerings", bounds::peerings_max);
}

// The stored row of that name or a new one, with the command's meta.
messages::result<Peering> peering_to_write(const transaction& txn, const Peering& wanted,
                                           bool dials) {
  const auto refusal = [](std::string why) {
    return messages::failure{messages::errc::failed, std::move(why)};
  };
  if (!bounds::is_valid_peer_name(wanted.name()))
    return refusal(bounds::invalid_peer_name_error(wanted.name()));
  auto row = read_peering(txn, wanted.name());
  if (!row) {
    if (auto why = check_new_peering(txn, wanted); !why.empty())
      return refusal(std::move(why));
    row.emplace().set_id(wanted.id());
    row->set_name(wanted.name());
    row->set_dials(dials);
  }
  if (row->state() == Peering::DELETING)
    return refusal(marked_for_deletion);
  if (row->dials() != dials)
    return refusal("cannot create peering with name: " + go_quote(row->name()) +
                   (dials ? "; there is an existing peering expecting to be dialed"
                          : "; there is already an established peering"));
  if (!wanted.meta().empty())
    *row->mutable_meta() = wanted.meta();
  return *std::move(row);
}

// -- rows -------------------------------------------------------------------------------

void announce_peerings(apply_context& batch) {
  batch.bump(index_names::peerings);
  batch.touch(topics::peerings);
}

void put_peering(apply_context& batch, Peering row) {
  auto& txn = batch.txn();
  const auto before = read_peering(txn, row.name()).value_or(Peering());
  if (google::protobuf::util::MessageDifferencer::Equivalent(before, row))
    return;
  if (row.create_index() == 0) {
    row.set_create_index(batch.log_index());
    txn.put<import_index_table>(import_index_table::name_of(row.id()), row.name());
  }
  row.set_modify_index(batch.log_index());
  txn.put<peering_table>(peering_table::key(row.name()), row);
  announce_peerings(batch);
  if (is_established(before) != is_established(row) ||
      before.synced_until() != row.synced_until()) {
    batch.bump(index_names::peering(row.name()));
    batch.touch(topics::peering(row.name()));
  }
  if (is_established(before) != is_established(row) ||
      bounds::is_suspended(before) != bounds::is_suspended(row))
    announce_imported_names(batch);
  if (before.state() != row.state())
    note_peering(batch, before.state(), &row, row.name());
}

void put_peering_secrets(apply_context& batch, const std::string& id,
                         const PeeringSecrets& secrets) {
  if (read_peering_secrets(batch.txn(), id).SerializeAsString() == secrets.SerializeAsString())
    return;
  batch.txn().put<peering_secrets_table>(peering_secrets_table::key(id), secrets);
  announce_peerings(batch);
}

void erase_deletion_notice(apply_context& batch, const std::string& id) {
  auto& txn = batch.txn();
  if (!txn.contains<import_index_table>(import_index_table::notice_of(id)))
    return;
  txn.erase<import_index_table>(import_index_table::notice_of(id));
  txn.erase<peering_secrets_table>(peering_secrets_table::key(id));
  announce_peerings(batch);
}

// An acceptor cannot dial, so it keeps its imports until the dialer tells it. The oldest gives way.
void put_deletion_notice(apply_context& batch, Peering row) {
  if (const auto all = read_deletion_notices(batch.txn()); all.size() >= bounds::peerings_max)
    erase_deletion_notice(batch, std::ranges::min_element(all, {}, &Peering::modify_index)->id());
  row.clear_meta();  // a map has no fixed serialization
  batch.txn().put<import_index_table>(import_index_table::notice_of(row.id()),
                                      row.SerializeAsString());
}

void erase_peering(apply_context& batch, const Peering& row) {
  auto& txn = batch.txn();
  txn.erase<peering_table>(peering_table::key(row.name()));
  if (read_peering_secrets(txn, row.id()).stream_secret().empty())
    txn.erase<peering_secrets_table>(peering_secrets_table::key(row.id()));
  else
    put_deletion_notice(batch, row);
  txn.erase<import_index_table>(import_index_table::name_of(row.id()));
  batch.drop_index(index_names::peering(row.name()));
  announce_peerings(batch);
  note_peering(batch, row.state(), nullptr, row.name());
}

// The next peer may be another cluster, so nothing of the former one may become visible again.
void forget_former_peer(apply_context& batch, Peering& row) {
  if (row.state() == Peering::TERMINATED)
    purge_imports(batch, row, std::numeric_limits<std::size_t>::max());
  row.clear_peer();
  row.clear_datacenter_only();
  row.clear_problem();
}

// It lasts when one of them is deleted, whose callers must not become those of another.
void limit_to_datacenters(apply_context& batch, Peering& row, const PeerIdentity& peer) {
  for (auto& other : read_peerings(batch.txn())) {
    if (!bounds::has_trust_domain_of(other, peer))
      continue;
    row.set_datacenter_only(true);
    other.set_datacenter_only(true);
    put_peering(batch, std::move(other));
  }
}

// ACTIVE and FAILING describe the connection and the age of the imports, so they stay.
void establish_with(apply_context& batch, Peering row, const PeerIdentity& peer) {
  if (!is_established(row)) {
    forget_former_peer(batch, row);
    limit_to_datacenters(batch, row, peer);
    row.set_state(Peering::ESTABLISHING);
  }
  *row.mutable_peer() = peer;
  put_peering(batch, std::move(row));
}

void set_peering_problem(Peering& row, const std::string& problem) {
  row.set_problem(std::string(messages::utf8_front(problem, bounds::peer_text_bytes_max)));
}

// -- verbs ------------------------------------------------------------------------------

// The stream secret stays valid until the new token is redeemed.
CommandResult issue_peering_token(apply_context& batch, const PeeringWrite& command) {
  if (command.secrets().token_hash().empty())
    return refused("a peering token needs a secret");
  auto row = peering_to_write(batch.txn(), command.peering(), false);
  if (!row)
    return refused(row.error().detail);
  auto secrets = read_peering_secrets(batch.txn(), row->id());
  secrets.set_token_hash(command.secrets().token_hash());
  secrets.set_token_expires_at(command.secrets().token_expires_at());
  put_peering_secrets(batch, row->id(), secrets);
  if (!is_established(*row)) {
    forget_former_peer(batch, *row);
    row->set_state(Peering::PENDING);
  }
  put_peering(batch, *std::move(row));
  return done();
}

CommandResult redeem_peering_token(apply_context& batch, const PeeringWrite& command) {
  const auto invalid = [](const std::string& why) {
    return refused("invalid peering establishment secret: " + why);
  };
  const auto& presented = command.secrets();
  const auto& peer = command.peering().peer();
  auto row = read_peering_by_id(batch.txn(), command.peering().id());
  if (!row || row->dials() || row->state() == Peering::DELETING)
    return invalid("the token's peering does not exist or was deleted");
  if (presented.stream_hash().empty())
    return invalid("the stream secret is missing");
  const auto stored = read_peering_secrets(batch.txn(), row->id());
  const bool is_unused =
      !stored.token_hash().empty() && stored.token_hash() == presented.token_hash();
  const bool is_repeated = is_established(*row) && stored.stream_hash() == presented.stream_hash();
  if (!is_unused && !is_repeated)
    return invalid("the token was already used, or a newer one has replaced it");
  if (is_unused && stored.token_expires_at() != 0 && command.at() >= stored.token_expires_at())
    return invalid("the token has expired");
  if (auto why = check_peer(batch.txn(), *row, command.peering()); !why.empty())
    return refused(std::move(why));
  if (is_unused) {
    PeeringSecrets secrets;
    secrets.set_stream_hash(presented.stream_hash());
    put_peering_secrets(batch, row->id(), secrets);
  }
  establish_with(batch, *std::move(row), peer);
  return done();
}

CommandResult establish_peering(apply_context& batch, const PeeringWrite& command) {
  const auto& wanted = command.peering();
  if (command.secrets().stream_secret().empty())
    return refused("a peering needs a stream secret");
  auto row = peering_to_write(batch.txn(), wanted, true);
  if (!row)
    return refused(row.error().detail);
  for (const auto& why : {check_peer(batch.txn(), *row, wanted),
                          check_peer_addresses(wanted.manual_server_addresses())}) {
    if (!why.empty())
      return refused(why);
  }
  PeeringSecrets secrets;
  secrets.set_stream_secret(command.secrets().stream_secret());
  put_peering_secrets(batch, row->id(), secrets);
  *row->mutable_manual_server_addresses() = wanted.manual_server_addresses();
  establish_with(batch, *std::move(row), wanted.peer());
  return done();
}

CommandResult update_peer(apply_context& batch, Peering row, const Peering& wanted) {
  if (auto why = check_peer(batch.txn(), row, wanted); !why.empty())
    return refused(std::move(why));
  auto peer = wanted.peer();
  if (peer.peering_id().empty())
    peer.set_peering_id(row.peer().peering_id());
  *row.mutable_peer() = std::move(peer);
  put_peering(batch, std::move(row));
  return done();
}

CommandResult set_peering_state(apply_context& batch, Peering row, const Peering& wanted) {
  if (wanted.state() == Peering::ACTIVE) {
    row.clear_synced_until();
    row.clear_problem();
  } else if (wanted.state() == Peering::FAILING) {
    if (wanted.synced_until() != 0)
      row.set_synced_until(wanted.synced_until());
    set_peering_problem(row, wanted.problem());
  } else {
    return refused("only the states ACTIVE and FAILING can be set");
  }
  row.set_state(wanted.state());
  put_peering(batch, std::move(row));
  return done();
}

CommandResult write_established(apply_context& batch, PeeringWrite& command) {
  auto row = read_peering_by_id(batch.txn(), command.peering().id());
  if (!row)
    return refused("unknown peering " + go_quote(command.peering().id()));
  if (row->state() == Peering::DELETING)
    return refused(marked_for_deletion);
  if (!is_established(*row))
    return refused("the peering " + go_quote(row->name()) + " is not established");
  if (command.verb() == PeeringWrite::IMPORT)
    return apply_imports(batch, *row, *command.mutable_changes());
  if (command.verb() == PeeringWrite::UPDATE_PEER)
    return update_peer(batch, *std::move(row), command.peering());
  return set_peering_state(batch, *std::move(row), command.peering());
}

// The stream secret stays: the peer is still to be told.
CommandResult delete_peering(apply_context& batch, const PeeringWrite& command) {
  auto row = read_peering(batch.txn(), command.peering().name());
  if (!row || row->state() == Peering::DELETING)
    return done();
  auto secrets = read_peering_secrets(batch.txn(), row->id());
  secrets.clear_token_hash();
  secrets.clear_token_expires_at();
  put_peering_secrets(batch, row->id(), secrets);
  row->set_state(Peering::DELETING);
  row->set_deleted_at(command.at());
  row->clear_synced_until();
  row->clear_problem();
  put_peering(batch, *std::move(row));
  return done();
}

// An unused token stays valid: it may have been issued to establish the peering again.
// For a removed peering it ends the deletion notice.
CommandResult terminate_peering(apply_context& batch, const PeeringWrite& command) {
  const auto& wanted = command.peering();
  auto row = read_peering_by_id(batch.txn(), wanted.id());
  if (!row)
    erase_deletion_notice(batch, wanted.id());
  if (!row || !is_established(*row))
    return done();
  auto secrets = read_peering_secrets(batch.txn(), row->id());
  // A new token may have been redeemed since the former dialer was authenticated.
  if (const auto& hash = command.secrets().stream_hash();
      !hash.empty() && hash != secrets.stream_hash())
    return done();
  secrets.clear_stream_hash();
  secrets.clear_stream_secret();
  put_peering_secrets(batch, row->id(), secrets);
  row->set_state(Peering::TERMINATED);
  row->clear_synced_until();
  set_peering_problem(*row, wanted.problem());
  put_peering(batch, *std::move(row));
  return done();
}

// A peering may have been established again since the PURGE was proposed.
CommandResult purge_peering(apply_context& batch, const std::string& id) {
  const auto row = read_peering_by_id(batch.txn(), id);
  if (!row || (row->state() != Peering::DELETING && row->state() != Peering::TERMINATED))
    return done();
  if (!purge_imports(batch, *row, bounds::purge_batch_rows))
    return done(false);
  if (row->state() == Peering::DELETING)
    erase_peering(batch, *row);
  return done();
}

CommandResult set_namesakes(apply_context& batch, const Peering& wanted) {
  if (auto row = read_peering_by_id(batch.txn(), wanted.id())) {
    *row->mutable_namesakes() = wanted.namesakes();
    put_peering(batch, *std::move(row));
    batch.may_reduce_access();
    touch_config_entries(batch, "exported-services", "default");  // its meaning has changed
  }
  return done();
}

}  // namespace

CommandResult command_traits<PeeringWrite>::apply(apply_context& batch, PeeringWrite& command) {
  switch (command.verb()) {
    case PeeringWrite::ISSUE_TOKEN:
      return issue_peering_token(batch, command);
    case PeeringWrite::REDEEM:
      return redeem_peering_token(batch, command);
    case PeeringWrite::ESTABLISH:
      return establish_peering(batch, command);
    case PeeringWrite::UPDATE_PEER:
    case PeeringWrite::SET_STATE:
    case PeeringWrite::IMPORT:
      return write_established(batch, command);
    case PeeringWrite::DELETE:
      return delete_peering(batch, command);
    case PeeringWrite::TERMINATE:
      return terminate_peering(batch, command);
    case PeeringWrite::PURGE:
      return purge_peering(batch, command.peering().id());
    case PeeringWrite::CLAIM_NAMES:
      apply_name_claims(batch.txn(), command.names());
      return done();
    case PeeringWrite::SET_NAMESAKES:
      return set_namesakes(batch, command.peering());
    default:
      return refused("the peering write has no operation");
  }
}

}  // namespace troupe::storage
