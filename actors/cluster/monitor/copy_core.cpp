#include "actors/cluster/monitor/copy_core.hpp"

#include <algorithm>
#include <utility>

namespace troupe::actors::cluster_monitor {

std::string address_in(const messages::RaftConfiguration& configuration, const std::string& id) {
  const auto& servers = configuration.servers();
  const auto found = std::ranges::find(servers, id, &messages::RaftServer::id);
  return found == servers.end() ? std::string() : found->address();
}

namespace {

bool is_live_member(const server_survey& survey, const surveyed_server& other) {
  return !survey.is_foreign(other) && other.report().is_live();
}

bool has_later_configuration(const surveyed_server& one, const surveyed_server& other) {
  return one.status.configuration_index() > other.status.configuration_index();
}

}  // namespace

copy_core::copy_core(std::string address, std::string former, bool is_moving)
    : address_(std::move(address)), former_(std::move(former)), is_moving_(is_moving) {}

std::string copy_core::address_elsewhere(const server_survey& survey) const {
  for (const auto& other : survey.others) {
    auto address = address_in(other.status.configuration(), survey.own.id);
    if (address.empty() || address == address_ || !is_live_member(survey, other))
      continue;
    // A server that has had a leader does not take the word of copies.
    const bool is_witness = address_in(other.status.configuration(), other.id) ==
                                address_in(survey.own.status.configuration(), other.id) &&
                            has_later_configuration(other, survey.own);
    if (is_witness || !was_live_)
      return address;
  }
  return {};
}

// The others may commit a move without this server, and then stop its former host.
std::string copy_core::configured_address(const server_survey& survey) const {
  const bool has_moved = std::ranges::any_of(survey.others, [&](const surveyed_server& other) {
    return is_live_member(survey, other) && has_later_configuration(other, survey.own) &&
           address_in(other.status.configuration(), survey.own.id) == address_;
  });
  return has_moved ? address_ : address_in(survey.own.status.configuration(), survey.own.id);
}

std::string copy_core::next_probe(const server_survey& survey, gossip::id_status status) {
  using enum gossip::id_status;
  auto configured = configured_address(survey);
  const bool was_moving = std::exchange(is_moving_, !configured.empty() && configured != address_);
  was_live_ = was_live_ || survey.own.report().is_live();
  is_taken_ = status == taken;
  const auto servers = survey.own.status.configuration().servers_size();
  if (first_servers_ == 0)
    first_servers_ = servers;
  if (status == in_use || servers > first_servers_)
    former_.clear();
  auto address = address_elsewhere(survey);
  probes_former_ = address.empty() && !is_moving_;
  has_found_id_ = has_found_id_ && !probes_former_;
  if (!address.empty())
    return address;
  if (is_moving_)
    return configured;
  if (status == uncontested)
    return {};
  // One more probe, in case it was a quorum of copies that committed the move.
  return was_moving ? std::exchange(former_, {}) : former_;
}

bool copy_core::must_stop(found other) {
  // This server may have writes of its own. If the former site has returned, the operator chooses.
  if (probes_former_) {
    if (other == found::newer_process)
      former_.clear();
    return other == found::older_process;
  }
  const bool found_before = std::exchange(has_found_id_, other != found::nothing || is_taken_);
  // Both may be probing while a move commits. The one that has moved then stops first, unless the
  // other may have started after this survey, and after the commit.
  return has_found_id_ && (found_before || (is_moving_ && other != found::newer_process));
}

}  // namespace troupe::actors::cluster_monitor
