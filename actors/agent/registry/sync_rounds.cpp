#include "actors/agent/registry/sync_rounds.hpp"

#include <utility>

#include "messages/catalog/owned_tags.hpp"

namespace troupe::actors {

namespace m = messages;

namespace {

// Commands of one round under way at once: enough to hide the round trip, few enough that a node
// with a thousand services does not crowd out the others.
constexpr std::size_t commands_under_way_max = 32;

}  // namespace

void sync_rounds::begin(const local_state& state, const m::Node& node, std::uint64_t tag_fence) {
  round_ = {};
  round_.steps = pending_steps(state, node);
  for (auto& step : round_.steps) {
    if (!m::owned_tags(step.command.register_().service()).empty())
      step.command.mutable_register_()->set_tag_fence(tag_fence);
  }
  round_.left = join_steps(round_.steps);
  round_.needs_second_round = needs_second_round(state);
  round_.with_acls = state.acls_enabled();
  ++begun_;
  sending_now_ = true;
}

std::optional<step_group> sync_rounds::take_next() {
  if (round_.left.empty() || round_.under_way >= commands_under_way_max)
    return std::nullopt;
  ++round_.under_way;
  auto group = std::move(round_.left.front());
  round_.left.pop_front();
  return group;
}

void sync_rounds::retry_separately(const step_group& group) {
  for (const auto step : group)
    round_.left.push_back({step});
}

void sync_rounds::note_failure(const m::failure& why) {
  round_.outcome = send_outcome::failed;
  round_.why = why;
}

bool sync_rounds::try_end() {
  if (round_.under_way > 0)
    return false;
  sending_now_ = false;
  return true;
}

}  // namespace troupe::actors
