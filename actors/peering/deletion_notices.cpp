#include "actors/peering/deletion_notices.hpp"

#include <algorithm>
#include <utility>

#include "actors/runtime/outside.hpp"
#include "messages/peering/limits.hpp"

namespace troupe::actors::peering {

namespace {

constexpr std::chrono::hours notice_lifetime{72};

}  // namespace

void deletion_notices::add(m::Peering deleted, std::string stream_secret) {
  if (notices_.size() >= m::peering::peerings_max)
    notices_.erase(std::ranges::min_element(
        notices_, {}, [](const auto& each) { return each.second.expires_at; }));
  const auto id = deleted.id();
  notices_.insert_or_assign(
      id, notice{std::move(deleted), std::move(stream_secret), steady_now() + notice_lifetime,
                 dial_schedule(random_seed())});
}

void deletion_notices::set_stored(stored_notices stored) {
  std::erase_if(notices_, [&](const auto& each) {
    const auto is_it = [&](const auto& kept) { return kept.first.id() == each.first; };
    return each.second.is_stored && std::ranges::none_of(stored, is_it);
  });
  for (auto& [peering, secret] : stored) {
    const auto id = peering.id();
    const std::chrono::nanoseconds age(unix_now_ns() - peering.deleted_at());
    if (!notices_.contains(id))
      add(std::move(peering), std::move(secret));
    if (auto& each = notices_.at(id); !std::exchange(each.is_stored, true))
      each.expires_at = std::min(each.expires_at, steady_now() + notice_lifetime - age);
  }
}

// After a failure the notice comes back with the next reload.
void deletion_notices::erase_stored(const std::string& peering_id) {
  m::PeeringWrite write;
  write.set_verb(m::PeeringWrite::TERMINATE);
  write.mutable_peering()->set_id(peering_id);
  context_.propose(std::move(write), [](const m::result<void>& /*done*/) {});
}

void deletion_notices::advance() {
  const auto now = steady_now();
  std::erase_if(notices_, [&](const auto& each) {
    const bool is_over = each.second.expires_at <= now;
    if (is_over && each.second.is_stored)
      erase_stored(each.first);
    return is_over;
  });
  if (!context_.self.peering_enabled)
    return;
  for (auto& [id, each] : notices_) {
    if (const auto address = each.schedule.next(dial_addresses(each.peering), now))
      send(each, *address);
  }
}

void deletion_notices::send(notice& each, const std::string& address) {
  const auto& peer = each.peering.peer();
  each.dial = std::make_shared<peer_dial>(
      context_, peer, hello_for(m::PeerHello::TERMINATE, peer, each.stream_secret));
  each.dial->start(address, [&each](const dial_outcome& outcome) {
    if (outcome.connection)
      outcome.connection->close();
    if (outcome.connection || outcome.refusal)
      each.expires_at = {};
    else
      each.schedule.failed(steady_now());
  });
}

}  // namespace troupe::actors::peering
