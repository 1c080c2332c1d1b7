#include "actors/agent/registry/service_reaper.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "actors/cluster_view/reaped_instance.hpp"

namespace troupe::actors {

std::vector<std::string> service_reaper::take_due(const local_state& state, time_point now) {
  if (now < reap_due_)
    return {};
  reap_due_ = now + interval_;
  report_reaped(state, now);
  return state.to_be_reaped(now);
}

bool service_reaper::dismiss(const std::string& id, const name_test& may_write) {
  return std::erase_if(reaped_, [&](const auto& each) {
           return each.second.id == id && may_write(each.first);
         }) > 0;
}

// A round ahead of the reaping, so that the servers have the report when the outage leaves the
// catalog.
void service_reaper::report_reaped(const local_state& state, time_point now) {
  constexpr std::size_t reaped_services_max = 50;  // half of a report
  constexpr std::chrono::seconds report_margin{5};
  auto due = state.to_be_reaped(reap_due_ + report_margin);
  std::erase_if(due, [&](const auto& id) {
    return state.health_of(*state.find_service(id)).aggregated_status() == "maintenance";
  });
  std::erase_if(reaped_, [&](const auto& each) {
    const auto& id = each.second.id;
    return each.second.until <= now ||
           (state.services().contains(id) && !std::ranges::binary_search(due, id));
  });
  for (const auto& id : due) {
    const auto& service = state.find_service(id)->service();
    if (reaped_.size() == reaped_services_max && !reaped_.contains(service))
      reaped_.erase(std::ranges::min_element(reaped_, {},
                                             [](const auto& each) { return each.second.until; }));
    auto reaped = reaped_instance(service, id);
    reaped.subject = id;
    reaped.title += ", on {node}";
    reaped_[service] = {id, now + lost_service_lifetime, table_->hold({std::move(reaped)})};
  }
}

}  // namespace troupe::actors
