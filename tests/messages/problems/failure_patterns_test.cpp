#include "messages/problems/failure_patterns.hpp"

#include <functional>
#include <random>

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::messages {
namespace {

using texts = std::vector<std::string>;
constexpr std::int64_t second_ns = 1'000'000'000;

class fleet {
 public:
  // Attributes are spread evenly, and each node has two instances.
  explicit fleet(int size) {
    evidence.set_service("web");
    evidence.mutable_check_changes();
    evidence.mutable_kv_changes();
    for (int i = 0; i < size; ++i) {
      auto& row = *evidence.mutable_instances()->add_instances();
      row.mutable_node()->set_node(fmt::format("n{}", i / 2));
      row.mutable_node()->mutable_locality()->set_zone(fmt::format("z{}", i / 2 % 3));
      (*row.mutable_node()->mutable_meta())["rack"] = fmt::format("r{}", i / 2 % 20);
      row.mutable_service()->set_id(fmt::format("web-{}", i));
      row.mutable_service()->add_tags("http");
      row.mutable_service()->add_tags(fmt::format("shard-{}", i % 7));
      (*row.mutable_service()->mutable_meta())["version"] = "2.0";
      (*row.mutable_service()->mutable_meta())["pod"] = std::to_string(i);
    }
  }

  CheckServiceNode& at(int i) { return *evidence.mutable_instances()->mutable_instances(i); }

  void fail(int i, const std::string& output = "", const std::string& id = "") {
    auto& check = *at(i).add_checks();
    check.set_node(at(i).node().node());
    check.set_check_id(id.empty() ? at(i).service().id() : id);
    check.set_status("critical");
    check.set_output(output);
  }

  void fail_at(int i, std::int64_t seconds, const std::string& was = "passing") {
    fail(i);
    auto& entry = *evidence.mutable_check_changes()->add_entries();
    entry.set_node(at(i).node().node());
    entry.set_check_id(at(i).service().id());
    entry.set_was(was);
    entry.set_now("critical");
    entry.set_time(seconds * second_ns);
  }

  // Call it for the newest first.
  void change(const std::string& key, std::int64_t seconds, const std::string& event = "apply") {
    auto& entry = *evidence.mutable_kv_changes()->add_entries();
    entry.set_name(key);
    entry.set_now(event);
    entry.set_text("1 key changed by ci (11111111-2222-3333-4444-555555555555)");
    entry.set_time(seconds * second_ns);
  }

  texts said() const {
    texts found;
    const auto result = find_failure_patterns(evidence);
    for (const auto& pattern : result.patterns())
      found.push_back(pattern.text());
    return found;
  }

  FailureEvidence evidence;
};

TEST(failure_patterns, names_a_version_despite_exceptions) {
  fleet web(1000);
  for (int i = 0; i < 30; ++i)
    (*web.at(i * 31).mutable_service()->mutable_meta())["version"] = "2.1";
  for (int i = 0; i < 27; ++i)
    web.fail(i * 31);
  web.fail(1);
  EXPECT_EQ(web.said(),
            texts{"27 of 28 failing instances have `version=2.1`; 3 of 972 healthy ones do"});
}

TEST(failure_patterns, finds_each_kind_of_planted_cause_among_random_failures) {
  const struct {
    const char* kind;
    const char* value;
    std::function<bool(int)> holds;
  } causes[] = {
      {"zone", "z1", [](int i) { return i / 2 % 3 == 1; }},
      {"node-meta", "rack=r4", [](int i) { return i / 2 % 20 == 4; }},
      {"tag", "shard-2", [](int i) { return i % 7 == 2; }},
  };
  for (unsigned seed = 0; seed < 20; ++seed) {
    for (const auto& cause : causes) {
      std::mt19937 random(seed);
      fleet web(400);
      for (int i = 0; i < 400; ++i) {
        if (random() % 100 < (cause.holds(i) ? 80U : 1U))
          web.fail(i);
      }
      const auto found = find_failure_patterns(web.evidence);
      ASSERT_EQ(found.patterns_size(), 1) << seed << found.DebugString();
      EXPECT_EQ(found.patterns(0).kind(), cause.kind) << seed;
      EXPECT_EQ(found.patterns(0).value(), cause.value) << seed;
    }
  }
}

TEST(failure_patterns, is_silent_on_random_failures) {
  int spoke = 0;
  constexpr unsigned seeds = 600;
  for (unsigned seed = 0; seed < seeds; ++seed) {
    std::mt19937 random(seed);
    const int size = std::array{6, 20, 60, 200}[seed % 4];
    const auto percent = std::array{2U, 10U, 50U}[seed % 3];
    fleet web(size);
    for (int i = 0; i < size; ++i) {
      if (random() % 100 < percent)
        web.fail(i);
    }
    spoke += web.said().empty() ? 0 : 1;
  }
  RecordProperty("spoke", spoke);
  EXPECT_LE(spoke, seeds / 200);
}

TEST(failure_patterns, finds_a_clear_cause_in_a_small_service) {
  fleet zones(12);
  for (const int i : {0, 1, 6, 7})
    zones.fail(i);
  EXPECT_EQ(zones.said(),
            texts{"4 of 4 failing instances are in zone `z0`; 0 of 8 healthy ones are"});
  fleet versions(23);
  for (const int i : {0, 9, 17}) {
    (*versions.at(i).mutable_service()->mutable_meta())["version"] = "2.1";
    versions.fail(i);
  }
  EXPECT_EQ(versions.said(),
            texts{"3 of 3 failing instances have `version=2.1`; 0 of 20 healthy ones do"});
}

TEST(failure_patterns, is_silent_without_a_contrast) {
  fleet few(3);
  few.at(0).mutable_service()->add_tags("canary");
  few.fail(0);
  EXPECT_EQ(few.said(), texts{});
  fleet all(50);
  for (int i = 0; i < 50; ++i)
    all.fail(i);
  EXPECT_EQ(all.said(), texts{});
  EXPECT_EQ(fleet(0).said(), texts{});
}

TEST(failure_patterns, names_two_causes_and_attributes_that_coincide) {
  fleet web(1000);
  for (int i = 0; i < 12; ++i) {
    web.at(i * 37).mutable_service()->add_tags("canary");
    (*web.at(i * 37).mutable_service()->mutable_meta())["version"] = "2.1";
    web.fail(i * 37);
  }
  for (int i = 990; i < 996; ++i) {
    web.at(i).mutable_node()->set_node("large");
    web.fail(i);
  }
  EXPECT_EQ(web.said(),
            (texts{"12 of 18 failing instances have `version=2.1`; 0 of 982 healthy ones do",
                   "12 of 18 failing instances have the tag `canary`; 0 of 982 healthy ones do",
                   "6 of 18 failing instances are on node `large`; 0 of 982 healthy ones are"}));
}

TEST(failure_patterns, keeps_dead_hosts_and_maintenance_apart) {
  fleet web(120);
  for (int i = 0; i < 120; ++i) {
    if (i / 2 % 3 == 0) {
      web.fail(i, "Agent not live or unreachable", "serfHealth");
    } else if (i % 12 == 2) {
      web.at(i).mutable_service()->add_tags("canary");
      web.fail(i);
    } else if (i % 12 == 5) {
      web.fail(i, "", "_node_maintenance");
    }
  }
  EXPECT_EQ(
      web.said(),
      (texts{
          "10 of 10 failing instances on live nodes have the tag `canary`; 0 of 60 healthy ones do",
          "40 of 40 instances on failed nodes are in zone `z0`; 0 of 60 healthy ones are"}));
}

TEST(failure_patterns, counts_a_sidecar_with_its_instance) {
  fleet web(100);
  for (int i = 0; i < 100; i += 11) {
    web.at(i).mutable_service()->add_tags("mesh");
    auto& proxy = *web.evidence.mutable_proxies()->add_instances();
    *proxy.mutable_node() = web.at(i).node();
    proxy.mutable_service()->mutable_proxy()->set_destination_service_id(web.at(i).service().id());
    proxy.add_checks()->set_status("critical");
    proxy.mutable_checks(0)->set_service_id("sidecar");
    proxy.mutable_checks(0)->set_output("refused");
  }
  EXPECT_EQ(web.said(),
            (texts{"10 of 10 failing instances have the tag `mesh`; 0 of 90 healthy ones do",
                   "10 of 10 failing instances report `refused` for their sidecar"}));
}

TEST(failure_patterns, compares_output_without_addresses_but_with_the_status) {
  fleet web(4);
  for (int i = 0; i < 4; ++i)
    web.fail(i, fmt::format("HTTP GET http://10.0.0.{}:80/up: {}\n\033`", i, i < 3 ? 503 : 404));
  EXPECT_EQ(web.said(), texts{"3 of 4 failing instances report `HTTP GET http://…/up: 503 '`"});
  web.at(0).mutable_checks(0)->set_output("timeout");
  EXPECT_EQ(web.said(), texts{});
}

fleet failed_at_1000_seconds(const std::string& was = "passing") {
  fleet web(4);
  web.fail_at(0, 100);
  for (int i = 1; i < 4; ++i)
    web.fail_at(i, 999 + i, was);
  return web;
}

TEST(failure_patterns, names_the_change_just_before) {
  auto web = failed_at_1000_seconds();
  web.change("config/web/later", 1010);
  web.change("config/webshop/a", 990);
  web.change("config/web/", 985, "tracked");
  web.change("config/web/pool", 880);
  EXPECT_EQ(web.said(),
            texts{"3 of 4 failing instances failed after a change to `config/web/pool`, the first "
                  "within 2m0s (1 key changed by ci)"});
}

TEST(failure_patterns, names_an_unrelated_change_only_if_it_stands_out) {
  auto web = failed_at_1000_seconds();
  web.change("config/shared", 990);
  EXPECT_EQ(web.said().size(), 1U);
  auto truncated = web;
  truncated.evidence.mutable_kv_changes()->set_last("1.1");
  EXPECT_EQ(truncated.said(), texts{});
  auto partly_hidden = web;
  partly_hidden.evidence.mutable_kv_changes()->mutable_meta()->set_filtered(true);
  EXPECT_EQ(partly_hidden.said(), texts{});
  web.change("config/other", 500);
  EXPECT_EQ(web.said(), texts{});
}

TEST(failure_patterns, blames_no_change_for_late_failures_or_new_instances) {
  auto late = failed_at_1000_seconds();
  late.change("config/web/pool", 600);
  EXPECT_EQ(late.said(), texts{});
  auto starting = failed_at_1000_seconds("");
  starting.change("config/web/pool", 990);
  EXPECT_EQ(starting.said(), texts{});
}

TEST(failure_patterns, says_when_the_timeline_is_missing) {
  fleet web(2);
  EXPECT_TRUE(find_failure_patterns(web.evidence).changes_checked());
  web.evidence.clear_kv_changes();
  EXPECT_FALSE(find_failure_patterns(web.evidence).changes_checked());
}

}  // namespace
}  // namespace troupe::messages
