#include "actors/health_prober/probes/docker_probe.hpp"
#include "actors/health_prober/probes/grpc_probe.hpp"
#include "actors/health_prober/probes/h2ping_probe.hpp"
#include "actors/health_prober/probes/http_probe.hpp"
#include "actors/health_prober/probes/probe.hpp"
#include "actors/health_prober/probes/script_probe.hpp"
#include "actors/health_prober/probes/tcp_probe.hpp"
#include "actors/health_prober/probes/udp_probe.hpp"

namespace troupe::actors {

messages::result<std::unique_ptr<probe>> make_probe(const check_plan& plan,
                                                    probe_environment& environment) {
  std::unique_ptr<probe> made;
  switch (plan.kind) {
    case check_kind::http:
      made = std::make_unique<http_probe>(plan.definition, environment);
      break;
    case check_kind::tcp:
      made = std::make_unique<tcp_probe>(plan.definition, environment);
      break;
    case check_kind::udp:
      made = std::make_unique<udp_probe>(plan.definition, environment);
      break;
    case check_kind::grpc:
      made = std::make_unique<grpc_probe>(plan.definition, environment);
      break;
    case check_kind::h2ping:
      made = std::make_unique<h2ping_probe>(plan.definition, environment);
      break;
    case check_kind::docker:
      made = std::make_unique<docker_probe>(plan.definition, environment);
      break;
    case check_kind::script:
      made = std::make_unique<script_probe>(plan.definition, environment);
      break;
    default:
      return messages::failure{messages::errc::failed, "unsupported check type"};
  }
  return made;
}

}  // namespace troupe::actors
