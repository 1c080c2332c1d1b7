#include "actors/telemetry/process_gauges.hpp"

#include <string>

#include "actors/rpc/results/cache_budget.hpp"
#include "actors/runtime/isolation.hpp"
#include "actors/system/process_memory.hpp"
#include "actors/telemetry/actor_meter.hpp"
#include "messages/version.hpp"

namespace troupe::actors {

process_gauges::process_gauges(metrics_registry& metrics)
    : allocated_(metrics.gauge({"runtime.alloc_bytes"},
                               "Anonymous resident memory of the process, in bytes.")),
      from_system_(metrics.gauge({"runtime.sys_bytes"},
                                 "Anonymous memory of the process, including swap, in bytes.")),
      resident_(
          metrics.gauge({"runtime.resident_bytes"}, "Resident memory of the process, in bytes.")),
      state_age_(
          metrics.gauge({"state.age_seconds"},
                        "Age of what this agent knows of its datacenter; 0 while it is current.")),
      cache_limit_(metrics.gauge({"runtime.cache_limit_bytes"},
                                 "The memory budget of all caches, in bytes.")) {
  for (const auto* kind : cache_kind_names)
    cache_bytes_.push_back(&metrics.gauge({"runtime.cache_bytes", {{"cache", kind}}},
                                          "Estimated memory of the caches, in bytes."));
  metrics
      .gauge({"version", {{"version", std::string(messages::consul_version)}, {"pre_release", ""}}},
             "Always 1; the label holds the Consul API version.")
      .set(1);
  register_exception_metrics();
}

void process_gauges::update(std::chrono::milliseconds state_age) {
  actor_meter::publish_all();
  cache_limit_.set(static_cast<double>(process_cache_budget.limit()));
  for (std::size_t kind = 0; kind < cache_bytes_.size(); ++kind)
    cache_bytes_[kind]->set(
        static_cast<double>(process_cache_budget.used(static_cast<cache_kind>(kind))));
  const auto memory = read_process_memory();
  allocated_.set(static_cast<double>(memory.anonymous_bytes));
  from_system_.set(static_cast<double>(memory.anonymous_bytes + memory.swapped_bytes));
  resident_.set(static_cast<double>(memory.resident_bytes));
  state_age_.set(std::chrono::duration<double>(state_age).count());
}

}  // namespace troupe::actors
