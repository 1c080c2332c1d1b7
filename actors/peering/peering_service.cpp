#include "actors/peering/peering_service.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "actors/peering/admission_core.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/telemetry/log.hpp"
#include "actors/telemetry/log_limit.hpp"
#include "messages/peering/mesh_trust.hpp"
#include "messages/peering/names.hpp"
#include "storage/peering/read_peering.hpp"

namespace troupe::actors::peering {

peering_service::peering_service(peering_context& context)
    : context_(context),
      names_(context),
      operations_(context, names_),
      acceptor_(
          context, [this](const m::PeerHello& hello) { return check_history(hello); },
          [this](const std::string& id, std::shared_ptr<frame_connection> connection) {
            on_admitted(id, std::move(connection));
          }),
      relays_(context.io),
      notices_(context),
      leader_lost_at_(steady_now()) {}

void peering_service::on_leadership(bool leads, std::uint64_t term, const std::string& leader_id) {
  if (leader_id != leader_id_ && !leader_id_.empty())
    leader_lost_at_ = steady_now();
  if (leader_id != leader_id_)
    relays_.close_all();
  leader_id_ = leader_id;
  if (leads == leads_ && term == term_)
    return;
  leads_ = leads;
  term_ = term;
  is_current_ = false;
  for (const auto& [id, session] : std::exchange(sessions_, {}))
    session->end(goodbye(m::PeerGoodbye::RETRY, "its leader has changed"));
  catch_up();
}

void peering_service::catch_up() {
  if (!leads_ || is_current_ || std::exchange(is_catching_up_, true))
    return;
  context_.catch_up([this, term = term_](const m::result<void>& done) {
    is_catching_up_ = false;
    if (!done || term != term_ || !leads_)
      return;
    is_current_ = true;
    reload();
  });
}

peering_service::stored_peerings peering_service::read_stored(
    const storage::read_transaction& txn) {
  stored_peerings all;
  for (auto& row : storage::read_peerings(txn)) {
    const auto secrets = storage::read_peering_secrets(txn, row.id());
    const auto imports = storage::read_import_counts(txn, row.id());
    auto& stored = all[row.id()];
    stored.secret = row.dials() ? secrets.stream_secret() : secrets.stream_hash();
    stored.needs_purge =
        row.state() == m::Peering::DELETING ||
        (row.state() == m::Peering::TERMINATED && imports.services + imports.instances > 0);
    stored.row = std::move(row);
  }
  return all;
}

void peering_service::reload() {
  auto found = context_.read([this](const auto& txn) {
    if (const auto index = storage::peerings_index(txn);
        std::exchange(reported_index_, index) != index)
      names_.report_soon();
    auto all = read_stored(txn);
    auto own = all.empty() ? m::PeerIdentity() : own_identity(txn, context_.self);
    stored_notices notices;
    for (auto& row : storage::read_deletion_notices(txn)) {
      auto secret = storage::read_peering_secrets(txn, row.id()).stream_secret();
      notices.emplace_back(std::move(row), std::move(secret));
    }
    return std::tuple(std::move(all), std::move(own), std::move(notices));
  });
  needs_reload_ = !found;
  if (!found) {
    static log_limit limit;
    if (limit.may_tell())
      log::error("peering: cannot read the peerings: {}", found.error().detail);
    return;
  }
  auto& [peerings, own, notices] = *found;
  note_deletions(peerings);
  notices_.set_stored(std::move(notices));
  stored_ = std::move(peerings);
  own_ = std::move(own);
  if (leads())
    update_sessions();
}

void peering_service::note_deletions(const stored_peerings& current) {
  for (const auto& [id, before] : stored_) {
    const auto now = current.find(id);
    if (before.row.dials() && m::peering::is_established(before.row) &&
        (now == current.end() || now->second.row.state() == m::Peering::DELETING))
      notices_.add(before.row, before.secret);
  }
  for (const auto& [id, each] : current) {
    if (m::peering::is_established(each.row))
      notices_.cancel(id);
  }
}

void peering_service::update_sessions() {
  std::erase_if(sessions_, [this](const auto& each) {
    const auto stored = stored_.find(each.first);
    if (stored != stored_.end() && m::peering::is_established(stored->second.row))
      return false;
    each.second->end(goodbye(m::PeerGoodbye::DELETED, "the peering was deleted"));
    return true;
  });
  for (const auto& [id, each] : stored_) {
    if (each.needs_purge)
      purge(id);
    if (!m::peering::is_established(each.row))
      continue;
    if (!context_.self.peering_enabled) {
      suspend(each.row);
      continue;
    }
    auto& session = sessions_[id];
    if (!session)
      session = std::make_shared<peer_session>(context_, each.row, each.secret, leader_lost_at_);
    session->update(each.row, each.secret, own_);
  }
}

void peering_service::accept(net::connected_socket socket, bool is_relayed) {
  if (leads_)
    return acceptor_.accept(std::move(socket));
  if (is_relayed || leader_id_.empty())
    return;
  if (const auto leader =
          context_.read([this](const auto& txn) { return listener_of(txn, leader_id_); }))
    relays_.relay(std::move(socket), *leader);
}

m::result<void> peering_service::check_history(const m::PeerHello& hello) {
  reload();
  if (!leads())
    return m::failure{m::errc::not_leader, "this server is not the leader"};
  const auto session = sessions_.find(hello.peering_id());
  return session == sessions_.end() ? m::result<void>() : session->second->admit(hello.position());
}

void peering_service::on_admitted(const std::string& peering_id,
                                  std::shared_ptr<frame_connection> connection) {
  const auto session = sessions_.find(peering_id);
  if (session == sessions_.end())
    return connection->finish(goodbye(m::PeerGoodbye::RETRY, "this server is not the leader"));
  m::PeerFrame welcome;
  *welcome.mutable_welcome()->mutable_position() = context_.position();
  connection->send(welcome);
  session->second->adopt(std::move(connection));
}

void peering_service::purge(const std::string& peering_id) {
  m::PeeringWrite write;
  write.set_verb(m::PeeringWrite::PURGE);
  write.mutable_peering()->set_id(peering_id);
  propose_once(std::move(write));
}

void peering_service::suspend(const m::Peering& peering) {
  if (m::peering::is_suspended(peering))
    return;
  m::PeeringWrite write;
  write.set_verb(m::PeeringWrite::SET_STATE);
  auto& wanted = *write.mutable_peering();
  wanted.set_id(peering.id());
  wanted.set_state(m::Peering::FAILING);
  wanted.set_problem(m::peering::suspended_problem);
  if (peering.state() == m::Peering::ACTIVE)
    wanted.set_synced_until(unix_now_ns());
  propose_once(std::move(write));
}

// One at a time for each peering. After a failure the next tick tries again.
void peering_service::propose_once(m::PeeringWrite write) {
  const auto peering_id = write.peering().id();
  if (!proposing_.insert(peering_id).second)
    return;
  context_.propose(std::move(write), [this, peering_id](const m::result<void>& done) {
    proposing_.erase(peering_id);
    needs_reload_ = true;
    if (done)
      reload();
  });
}

void peering_service::advance() {
  catch_up();
  if (needs_reload_)
    reload();
  operations_.advance();
  acceptor_.advance();
  if (!leads())
    return;
  names_.advance();
  notices_.advance();
  for (const auto& [id, session] : sessions_)
    session->advance();
}

bool peering_service::is_idle() const {
  return !needs_reload_ && operations_.is_idle() && acceptor_.is_idle() &&
         (!leads_ || (is_current_ && stored_.empty() && notices_.is_idle() && names_.is_idle()));
}

void peering_service::describe(m::PeeringList& list) const {
  for (auto& each : *list.mutable_peerings()) {
    if (const auto session = sessions_.find(each.id()); session != sessions_.end())
      session->second->describe(*each.mutable_stream_status());
  }
}

}  // namespace troupe::actors::peering
