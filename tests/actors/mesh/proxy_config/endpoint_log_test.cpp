#include "actors/mesh/proxy_config/endpoint_log.hpp"

#include <map>
#include <random>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "actors/mesh/mesh_proxy/balancer_core.hpp"

namespace troupe::actors::proxy_config {
namespace {

class endpoint_log_test : public testing::Test {
 protected:
  endpoint_log_test() {
    config.add_upstreams()->mutable_targets()->try_emplace("db");
    log.set_capacity(24);
  }

  int below(int end) { return static_cast<int>(random() % static_cast<unsigned>(end)); }

  // Unsorted, and with duplicates.
  void change_at_random(std::uint64_t build) {
    auto list = config.upstreams(0).targets().at("db").endpoints();
    for (int left = 1 + below(3); left > 0; --left) {
      auto& added = *list.Add();
      added.set_address("10.0.0." + std::to_string(below(3)));
      added.set_port(1 + below(3));
      added.set_weight(1 + below(2));
      added.set_healthy(below(4) > 0);
      list.SwapElements(below(list.size()), list.size() - 1);
      while (list.size() > 1 + below(16))
        list.DeleteSubrange(below(list.size()), 1);
    }
    log.replace(config, 0, "db", std::move(list), build);
  }

  // Over one full round.
  std::map<std::string, int> connections_by(mesh_proxy::balancer& balancer) const {
    std::map<std::string, int> counts;
    for (const auto& each : config.upstreams(0).targets().at("db").endpoints()) {
      for (int left = each.healthy() ? each.weight() : 0; left > 0; --left) {
        mesh_proxy::dial_plan plan{.targets = {"db"}, .tried = {}};
        ++counts[balancer.next(plan, {}).value().address.text()];
      }
    }
    return counts;
  }

  void expect_to_catch_up(messages::ProxyConfig known, const messages::ProxyPatch& patch) const {
    mesh_proxy::balancer patched(1);
    mesh_proxy::balancer fresh(1);
    patched.update(known.upstreams(0));
    fresh.update(config.upstreams(0));
    for (const auto& change : patch.changes())
      patched.update(change, messages::apply_change(change, known).value());
    EXPECT_EQ(known.SerializeAsString(), config.SerializeAsString());
    EXPECT_EQ(connections_by(patched), connections_by(fresh));
  }

 public:
  std::mt19937 random{63};
  messages::ProxyConfig config;
  endpoint_log log;
};

TEST_F(endpoint_log_test, every_earlier_version_gets_an_exact_patch_or_none) {
  std::vector versions{config};
  int patches = 0;
  for (std::uint64_t build = 1; build <= 300; ++build) {
    change_at_random(build);
    for (std::uint64_t known = 0; known < build; ++known) {
      if (const auto patch = log.since(known)) {
        expect_to_catch_up(versions[known], *patch);
        ++patches;
      }
    }
    versions.push_back(config);
  }
  EXPECT_GT(patches, 300);
  EXPECT_FALSE(log.since(200)) << "beyond its capacity";
  EXPECT_FALSE(log.since(301));
}

TEST_F(endpoint_log_test, an_unknown_upstream_is_never_patched) {
  config.mutable_upstreams(0)->set_unknown(true);
  change_at_random(1);
  EXPECT_EQ(log.latest(), 1U);
  EXPECT_FALSE(log.since(0));
}

TEST_F(endpoint_log_test, a_change_that_does_not_fit_is_refused) {
  using change = messages::EndpointChange;
  EXPECT_FALSE(messages::apply_change(change(), config));
  for (const auto set : {&change::set_upstream, &change::set_at, &change::set_removed}) {
    for (const int value : {-1, 0, 1}) {
      change one;
      one.set_target("db");
      (one.*set)(value);
      EXPECT_EQ(messages::apply_change(one, config).has_value(), value == 0);
    }
  }
}

}  // namespace
}  // namespace troupe::actors::proxy_config
