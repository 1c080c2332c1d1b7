#include "actors/mesh/topology/traffic_requests.hpp"

#include <mutex>
#include <utility>

#include <fmt/format.h>

#include "actors/authorization/authorize_writes.hpp"
#include "actors/mesh/topology/queries.hpp"
#include "actors/mesh/topology/traffic_core.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "actors/runtime/outside.hpp"
#include "messages/limit_reached.hpp"
#include "messages/mesh/intention_limits.hpp"
#include "messages/mesh/traffic_limits.hpp"

namespace troupe::actors {

namespace {

constexpr std::size_t traffic_reports_per_second_max = 1'000;

// Like the metrics it belongs to the process: the routers and readers of all threads share it.
struct shared_traffic {
  std::mutex lock;
  topology::traffic_core core;
  rate_limit reports{traffic_reports_per_second_max,
                     traffic_reports_per_second_max* m::traffic_report_interval.count()};
};

shared_traffic& process_traffic() {
  static shared_traffic traffic;
  return traffic;
}

std::chrono::seconds traffic_time() {
  return std::chrono::floor<std::chrono::seconds>(steady_now().time_since_epoch());
}

}  // namespace

bool refer_to_leader(router::router_state& router) {
  const auto* server = router.own_node().leads;
  if (server == nullptr || server->leads())
    return false;
  const auto leader = server->leader();
  router.fail({m::errc::not_leader, leader ? *leader : ""});
  return true;
}

early_response<m::TrafficRecorded> rule<m::TrafficReport>::settle(m::TrafficReport& request,
                                                                  const router::settling& here) {
  using m::intentions::is_observable_name;
  if (std::cmp_greater(request.counts_size(), m::traffic_service_rows_max))
    return m::failure{m::errc::bad_request, fmt::format("a report can have at most {} counts",
                                                        m::traffic_service_rows_max)};
  bool is_valid = !request.service().empty() && is_observable_name(request.service());
  for (auto& each : *request.mutable_counts()) {
    auto& other = *each.mutable_other();
    if (other.datacenter() == here.datacenter || !other.peer().empty())
      other.clear_datacenter();
    is_valid = is_valid && !other.name().empty() && is_observable_name(other.name()) &&
               is_observable_name(other.datacenter()) && is_observable_name(other.peer());
  }
  if (is_valid)
    return std::nullopt;
  return m::failure{
      m::errc::bad_request,
      fmt::format("a name must have 1 to {} bytes, and no '*', '/' or control character",
                  m::intentions::observed_name_bytes_max)};
}

m::result<void> rule<m::TrafficReport>::permit(const m::TrafficReport& request, const asking& who) {
  return authorize_name_write(who.by, resource::service, request.service());
}

bool rule<m::TrafficReport>::route(m::TrafficReport& request, router::router_state& router) {
  if (refer_to_leader(router))
    return true;
  auto& traffic = process_traffic();
  const std::lock_guard held(traffic.lock);
  if (traffic.reports.take(steady_now())) {
    traffic.core.record(request, traffic_time());
    router.response(m::TrafficRecorded());
  } else {
    m::limit_reached<"traffic_reports_per_second_max">();
    traffic.core.note_dropped(traffic_time());
    router.fail({m::errc::too_many_requests, "too many traffic reports"});
  }
  return true;
}

std::uint64_t reads::query<m::TrafficQuery>::run(const storage::read_transaction& txn,
                                                 const m::TrafficQuery& /*request*/,
                                                 const m::filter::expression& /*filter*/,
                                                 m::Traffic& out) {
  auto& traffic = process_traffic();
  std::unique_lock held(traffic.lock);
  if (txn.spend(traffic.core.rows() *
                static_cast<std::size_t>(topology::traffic_history.count()))) {
    // Routers wait for the lock, and a copy takes far less time than the response.
    const auto copy = traffic.core;
    held.unlock();
    copy.read(traffic_time(), out);
  }
  return 1;
}

}  // namespace troupe::actors
