#include "actors/health_prober/probes/exposed_probe.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "actors/health_prober/probes/tcp_probe.hpp"

namespace troupe::actors {

namespace {

class exposed_probe final : public probe {
 public:
  exposed_probe(std::unique_ptr<probe> listens, std::unique_ptr<probe> rerouted,
                std::unique_ptr<probe> direct)
      : listens_(std::move(listens)), rerouted_(std::move(rerouted)), direct_(std::move(direct)) {}

  void start(std::function<void(check_result)> done) override {
    listens_->start([this, done = std::move(done)](const check_result& result) {
      (result.status == check_status::passing ? rerouted_ : direct_)->start(done);
    });
  }

  void cancel() override {
    listens_->cancel();
    rerouted_->cancel();
    direct_->cancel();
  }

 private:
  std::unique_ptr<probe> listens_;
  std::unique_ptr<probe> rerouted_;
  std::unique_ptr<probe> direct_;
};

}  // namespace

messages::result<std::unique_ptr<probe>> make_exposed_probe(
    const check_plan& direct, const messages::CheckDefinition& rerouted,
    const std::string& listener, probe_environment& environment) {
  // A firewall may drop the connection. The check itself keeps its whole timeout.
  constexpr std::chrono::nanoseconds connect_timeout = std::chrono::seconds{1};
  messages::CheckDefinition connect;
  connect.set_tcp(listener);
  connect.set_timeout(std::min(connect_timeout.count(), direct.definition.timeout()));
  auto through = direct;
  through.definition = rerouted;
  auto first = make_probe(through, environment);
  if (!first)
    return first;
  auto second = make_probe(direct, environment);
  if (!second)
    return second;
  return std::unique_ptr<probe>(std::make_unique<exposed_probe>(
      std::make_unique<tcp_probe>(connect, environment), *std::move(first), *std::move(second)));
}

}  // namespace troupe::actors
