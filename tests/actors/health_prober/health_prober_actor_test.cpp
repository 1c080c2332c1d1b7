// The prober with a real io_thread; the registry and the request cache are played by the test.
#include "actors/health_prober/health_prober_actor.hpp"

#include <chrono>
#include <initializer_list>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <gtest/gtest.h>

#include "actors/health_prober/probes/probe_environment.hpp"

namespace troupe::actors {
namespace {

using namespace std::chrono_literals;

class health_prober_test : public testing::Test {
 protected:
  health_prober_test() { home_.start(); }

  ~health_prober_test() override {
    if (prober_) {
      registry_->monitor(prober_);
      caf::anon_send_exit(prober_, caf::exit_reason::user_shutdown);
      registry_->receive([](const caf::down_msg&) {},
                         caf::after(10s) >> [] { ADD_FAILURE() << "the prober never ended"; });
      prober_ = nullptr;
    }
    if (cache_)
      caf::anon_send_exit(cache_, caf::exit_reason::user_shutdown);
  }

  void start(messages::CheckDefinition definition) {
    auto plan = plan_check(definition, {.output_bytes_max = 4096, .scripts_from_api = true},
                           check_origin::api);
    ASSERT_TRUE(plan);
    health_prober_needs needs;
    needs.registry = caf::actor_cast<local_registry_actor>(caf::actor{registry_});
    if (cache_)
      needs.cache = caf::actor_cast<request_cache_actor>(cache_);
    needs.probes = &environment_;
    prober_ = spawn_health_prober(
        {.system = &system_, .thread = &home_, .name = "n1", .random_seed = [] { return 7; }},
        {"c1", *plan, {}}, needs);
  }

  // What the registry is told next: "status: output".
  std::string next_update() {
    std::string told = "nothing";
    registry_->receive(
        [&](const messages::CheckUpdate& update) {
          EXPECT_EQ(update.check_id(), "c1");
          told = update.status() + ": " + update.output();
        },
        caf::after(10s) >> [] {});
    return told;
  }

  caf::actor_system_config config_;
  caf::actor_system system_{config_};
  io_thread home_{system_};
  probe_environment environment_{home_.context(), {}};
  caf::scoped_actor registry_{system_};
  caf::actor cache_;
  health_prober_actor prober_;
};

TEST_F(health_prober_test, passes_on_ttl_reports_and_expires_them) {
  messages::CheckDefinition definition;
  definition.set_ttl(std::chrono::nanoseconds{200ms}.count());
  start(definition);
  messages::TtlReport report;
  report.set_status("passing");
  report.set_output("fine");
  caf::anon_send(prober_, report);
  EXPECT_EQ(next_update(), "passing: fine");
  EXPECT_EQ(next_update(), "critical: TTL expired (last output before timeout follows): fine");
}

TEST_F(health_prober_test, leaves_the_cut_of_a_report_to_the_registry) {
  messages::CheckDefinition definition;
  definition.set_ttl(std::chrono::nanoseconds{10s}.count());
  definition.set_output_max_size(4);
  start(definition);
  messages::TtlReport report;
  report.set_status("passing");
  report.set_output("fine ... (captured 4 of 9 bytes)");
  caf::anon_send(prober_, report);
  EXPECT_EQ(next_update(), "passing: fine ... (captured 4 of 9 bytes)");
}

TEST_F(health_prober_test, runs_its_probe_and_tells_the_result) {
  messages::CheckDefinition definition;
  definition.set_tcp("127.0.0.1:1");
  definition.set_interval(std::chrono::nanoseconds{1s}.count());
  start(definition);
  EXPECT_EQ(next_update(), "critical: dial tcp 127.0.0.1:1: connect: connection refused");
}

TEST_F(health_prober_test, ends_in_the_middle_of_a_run) {
  messages::CheckDefinition definition;
  for (const auto* argument : {"sleep", "300"})
    definition.add_args(argument);
  definition.set_interval(std::chrono::nanoseconds{1s}.count());
  start(definition);
  registry_->receive([](const messages::CheckUpdate&) { ADD_FAILURE() << "it cannot have ended"; },
                     caf::after(1200ms) >> [] {});
}

TEST_F(health_prober_test, mirrors_what_the_registry_says_of_a_local_alias) {
  messages::CheckDefinition definition;
  definition.set_alias_service("web");
  start(definition);
  messages::CheckStates states;
  auto& check = *states.add_checks();
  check.set_service_id("web");
  check.set_name("http");
  check.set_status("warning");
  check.set_output("slow");
  caf::anon_send(prober_, states);
  EXPECT_EQ(next_update(), "warning: Aliased check \"http\" failing: slow");
}

// A catalog of one node, as the test changes it, and the queries that wait for that.
class played_catalog {
 public:
  caf::behavior make_behavior(caf::event_based_actor* self) {
    return {
        [this, self](const messages::NodeChecksQuery& query) {
          return answer(self, query, checks_);
        },
        [this, self](const messages::NodeServicesQuery& query) {
          return answer(self, query, services_);
        },
        [this](const messages::HealthChecks& checks) { change(checks_, checks); },
        [this](const messages::NodeServices& services) { change(services_, services); },
    };
  }

 private:
  template <class Answer>
  struct kept {
    Answer now;
    std::vector<caf::response_promise> waiting;
  };

  template <class Query, class Answer>
  caf::response_promise answer(caf::event_based_actor* self, const Query& query,
                               kept<Answer>& about) {
    EXPECT_EQ(query.node(), "n2");
    auto promise = self->make_response_promise();
    if (about.now.meta().index() > query.options().min_index())
      promise.deliver(about.now);
    else
      about.waiting.push_back(promise);
    return promise;
  }

  template <class Answer>
  void change(kept<Answer>& about, Answer to) {
    to.mutable_meta()->set_index(about.now.meta().index() + 1);
    about.now = std::move(to);
    for (auto& promise : std::exchange(about.waiting, {}))
      promise.deliver(about.now);
  }

  kept<messages::HealthChecks> checks_ = first<messages::HealthChecks>();
  kept<messages::NodeServices> services_ = first<messages::NodeServices>();

  template <class Answer>
  static kept<Answer> first() {
    kept<Answer> made;
    made.now.mutable_meta()->set_index(5);
    return made;
  }
};

class alias_elsewhere_test : public health_prober_test {
 protected:
  alias_elsewhere_test() {
    cache_ = system_.spawn([](caf::event_based_actor* self) -> caf::behavior {
      const auto catalog = std::make_shared<played_catalog>();
      self->attach_functor([catalog] {});  // lives as long
      return catalog->make_behavior(self);
    });
  }

  void alias(const std::string& service) {
    messages::CheckDefinition definition;
    definition.set_alias_node("n2");
    definition.set_alias_service(service);
    start(definition);
  }

  void set_services(std::initializer_list<const char*> ids) {
    messages::NodeServices services;
    services.mutable_node()->set_node("n2");
    for (const auto* id : ids)
      services.add_services()->set_id(id);
    caf::anon_send(cache_, services);
  }

  void set_check(const char* service, const char* status) {
    messages::HealthChecks checks;
    auto& check = *checks.add_checks();
    check.set_service_id(service);
    check.set_name("http");
    check.set_status(status);
    caf::anon_send(cache_, checks);
  }
};

TEST_F(alias_elsewhere_test, follows_the_checks_of_its_service) {
  set_services({"web"});
  set_check("web", "critical");
  alias("web");
  EXPECT_EQ(next_update(), "critical: Aliased check \"http\" failing: ");
  set_check("web", "passing");
  EXPECT_EQ(next_update(), "passing: All checks passing.");
}

TEST_F(alias_elsewhere_test, sees_a_service_without_checks_come_and_go) {
  alias("web");
  EXPECT_EQ(next_update(), "critical: Service web could not be found on node n2");
  set_services({"db", "web"});
  EXPECT_EQ(next_update(), "passing: No checks found.");
  set_services({"db"});
  EXPECT_EQ(next_update(), "critical: Service web could not be found on node n2");
}

TEST_F(alias_elsewhere_test, sees_a_node_come) {
  alias("");
  EXPECT_EQ(next_update(), "critical: Node n2 could not be found");
  set_services({});
  EXPECT_EQ(next_update(), "passing: No checks found.");
}

}  // namespace
}  // namespace troupe::actors
