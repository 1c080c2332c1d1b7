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

void deletion_notices::advance() {
  const auto now = steady_now();
  std::erase_if(notices_, [now](const auto& each) { return each.second.expires_at <= now; });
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
