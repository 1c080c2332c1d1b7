#include "actors/gossip_member/gossip_member_join.hpp"

#include <utility>

#include <fmt/format.h>

#include "actors/gossip_member/endpoint.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/gossip.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::actors::gossip {

namespace limits = messages::limits;
using messages::errc;
using messages::failure;
using messages::result;

result<join_address> parse_join_address(std::string_view text, std::uint16_t port) {
  if (text.empty())
    return failure{errc::bad_request, "Failed to resolve : lookup : no such host"};
  const auto slash = text.find('/');
  const auto place = messages::split_optional_port(
      slash == std::string_view::npos ? text : text.substr(slash + 1), port);
  if (!place)
    return failure{errc::bad_request, fmt::format("\"{}\" is not a valid join address", text)};
  return join_address{std::string(text), std::string(place->first), place->second};
}

join_round::join_round(const messages::JoinPool& request, std::uint16_t default_port)
    : ignores_old_events_(!request.replay_old_events()) {
  for (const auto& text : request.addresses()) {
    auto address = parse_join_address(text, default_port);
    if (!address) {
      result_.add_errors(address.error().detail);
    } else if (waiting_.size() >= limits::pool_join_addresses_max) {
      messages::limit_reached<"pool_join_addresses_max">();
      result_.add_errors(fmt::format("Failed to join {}: too many addresses at once", text));
    } else {
      waiting_.push_back(std::move(*address));
    }
  }
}

std::vector<join_address> join_round::take_next() {
  std::vector<join_address> next;
  while (!waiting_.empty() && under_way_ < limits::pool_join_parallel_max) {
    ++under_way_;
    next.push_back(std::move(waiting_.front()));
    waiting_.pop_front();
  }
  return next;
}

void join_round::on_joined(const join_address&) {
  --under_way_;
  result_.set_joined(result_.joined() + 1);
}

void join_round::on_failed(const join_address& at, const std::string& why) {
  --under_way_;
  result_.add_errors(fmt::format("Failed to join {}: {}", at.text, why));
}

void join_round::on_resolved(std::size_t addresses) {
  under_way_ = under_way_ - 1 + addresses;
}

}  // namespace troupe::actors::gossip
