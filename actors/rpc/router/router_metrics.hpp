// What a node counts of the requests that it sends to servers.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "actors/telemetry/metrics.hpp"

namespace troupe::actors::router {

class router_metrics {
 public:
  explicit router_metrics(metrics_registry& all)
      : sent(all.counter({"client.rpc"}, "RPC requests that this agent sent to a server.")),
        exceeded(all.counter({"client.rpc.exceeded"},
                             "RPC requests rejected by this agent's limits.rpc_rate.")),
        failed(all.counter({"client.rpc.failed"}, "RPC requests to a server that failed.")),
        refetched(all.counter({"rpc.lists.refetched"},
                              "Lists fetched again in full because a delta could not be applied.")),
        all_(all) {}

  counter_metric& sent;
  counter_metric& exceeded;
  counter_metric& failed;
  counter_metric& refetched;

  // `datacenter` is one that this node knows.
  void sent_to(const std::string& datacenter) {
    auto& counter = to_others_[datacenter];
    if (counter == nullptr)
      counter = &all_.counter({"rpc.cross-dc", {{"datacenter", datacenter}}},
                              "RPC requests that this server forwarded to another datacenter.");
    counter->add();
  }

 private:
  metrics_registry& all_;
  std::map<std::string, counter_metric*> to_others_;
};

}  // namespace troupe::actors::router
