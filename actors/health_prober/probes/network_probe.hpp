// What all probes that ask somebody on the network have in common: a run is one coroutine.
#pragma once

#include <functional>
#include <memory>

#include <boost/asio/awaitable.hpp>

#include "actors/health_prober/probes/probe.hpp"
#include "actors/health_prober/probes/probe_run.hpp"

namespace troupe::actors {

class network_probe : public probe {
 public:
  ~network_probe() override { cancel(); }

  void start(std::function<void(check_result)> done) final;
  void cancel() final;

 protected:
  using shared_definition = std::shared_ptr<const messages::CheckDefinition>;
  using look_function = boost::asio::awaitable<check_result> (*)(std::shared_ptr<probe_run> run,
                                                                 shared_definition definition);

  network_probe(look_function look, const messages::CheckDefinition& definition,
                probe_environment& environment);

 private:
  look_function look_;
  shared_definition definition_;  // runs under way share it
  probe_environment* environment_;
  std::weak_ptr<probe_run> run_;
};

}  // namespace troupe::actors
