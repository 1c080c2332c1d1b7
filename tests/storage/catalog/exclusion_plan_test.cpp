#include "storage/catalog/exclusion_plan.hpp"

#include <random>

#include "tests/storage/replica.hpp"

namespace troupe::storage::tests::exclusion_cases {
namespace {

class exclusions : public ::testing::Test {
 protected:
  void add(char node, const std::string& status = "passing", const std::string& destination = {},
           const std::string& check = "own") {
    m::Command command;
    auto& request = *command.mutable_register_();
    request.set_node({node});
    *request.mutable_service() = next_;
    request.mutable_service()->set_service("Web");
    if (!destination.empty()) {
      request.mutable_service()->set_kind("connect-proxy");
      request.mutable_service()->mutable_proxy()->set_destination_service_name(destination);
    }
    request.mutable_check()->set_check_id(check);
    request.mutable_check()->set_service_id("Web");
    request.mutable_check()->set_status(status);
    ASSERT_TRUE(server_.run(command).result.done());
  }

  // Each letter is a node.
  std::string excluded_of(const std::string& nodes, const std::string& output = "why") {
    std::map<std::string, std::string> unresponsive;
    for (const char each : nodes)
      unresponsive[{each}] = output;
    for (writes_ = 0; writes_ < 10; ++writes_) {
      m::Command command;
      *command.mutable_txn() = plan_exclusions(server_.read(), unresponsive, exceptions_).changes;
      if (command.txn().ops().empty())
        break;
      EXPECT_TRUE(server_.run(command).result.done());
    }
    std::string found;
    for (const auto& check : read_exclusions(server_.read()))
      found += check.node();
    return found;
  }

  temporary_directory directory_;
  replica server_{directory_.path() / "data"};
  int writes_ = 0;
  m::NodeService next_;  // its tags and metadata
  exclusion_exceptions exceptions_;
};

TEST_F(exclusions, follow_the_number_of_healthy_instances_and_keep_their_choice) {
  add('b');
  EXPECT_EQ(excluded_of("bx"), "");
  add('a');
  add('c');
  EXPECT_EQ(excluded_of("b"), "b");
  EXPECT_EQ(excluded_of("ab"), "b");
  add('b', "critical");
  EXPECT_EQ(excluded_of("ab"), "ab");
  add('c', "warning");
  EXPECT_EQ(excluded_of("ab"), "b");
  EXPECT_EQ(excluded_of(""), "");
}

TEST_F(exclusions, keep_the_last_proxy_of_each_destination) {
  add('a', "passing", "db");
  for (const char each : {'b', 'c', 'd'})
    add(each, "passing", "api");
  EXPECT_EQ(excluded_of("ab"), "b");
}

TEST_F(exclusions, leave_a_users_check_with_their_id_alone) {
  add('a', "passing", "", "_node_unresponsive:Web");
  add('b', "critical", "", "_node_unresponsive:Web");
  add('c');
  EXPECT_EQ(excluded_of("a"), "");
  EXPECT_EQ(writes_, 0);
}

TEST_F(exclusions, are_kept_but_not_added_without_an_output) {
  for (const char each : std::string("abcd"))
    add(each);
  EXPECT_EQ(excluded_of("a"), "a");
  EXPECT_EQ(excluded_of("ab", ""), "a");
}

TEST_F(exclusions, are_split_to_fit_log_entries) {
  for (const char each : std::string("abcdef"))
    add(each);
  EXPECT_EQ(excluded_of("abc", std::string(800'000, 'x')), "abc");
  EXPECT_EQ(writes_, 2);
}

TEST_F(exclusions, take_as_many_as_the_limits_allow_in_one_write) {
  std::mt19937 random(66);  // NOLINT(cert-msc32-c,cert-msc51-cpp)
  const std::vector<std::string> states{"passing", "passing", "warning", "critical"};
  std::map<char, std::string> status;
  for (int step = 0; step < 150; ++step) {
    const auto changed = static_cast<char>('a' + random() % 8);
    status[changed] = states[random() % states.size()];
    add(changed, status[changed]);
    std::string nodes;
    std::map<std::string, int> all;
    auto wanted = all;
    auto out = all;
    for (const auto& [node, state] : status) {
      ++all[state];
      if (random() % 2 == 0) {
        nodes += node;
        ++wanted[state];
      }
    }
    for (const char each : excluded_of(nodes)) {
      ASSERT_NE(nodes.find(each), std::string::npos);
      ++out[status[each]];
    }
    ASSERT_LE(writes_, 1);
    ASSERT_LE(out["passing"], all["passing"] / 2);
    ASSERT_EQ(out["passing"] + out["warning"],
              std::min((all["passing"] + all["warning"]) / 2,
                       wanted["warning"] + std::min(wanted["passing"], all["passing"] / 2)));
  }
}

TEST_F(exclusions, leave_every_combination_of_tags_an_instance) {
  std::mt19937 random(96);  // NOLINT(cert-msc32-c,cert-msc51-cpp)
  std::map<char, unsigned> tags;
  std::size_t total = 0;
  for (int step = 0; step < 150; ++step) {
    const auto changed = static_cast<char>('a' + random() % 8);
    tags[changed] = random() % 8;
    next_.clear_tags();
    for (const unsigned bit : {1U, 2U, 4U}) {
      if ((tags[changed] & bit) != 0)
        next_.add_tags(std::to_string(bit));
    }
    add(changed);
    std::string nodes;
    for (const auto& [node, own] : tags)
      nodes.append(random() % 2, node);
    const auto out = excluded_of(nodes);
    ASSERT_LE(writes_, 1);
    total += out.size();
    for (const char each : out)
      ASSERT_TRUE(std::ranges::any_of(tags, [&](const auto& other) {
        return out.find(other.first) == std::string::npos && (tags[each] & ~other.second) == 0;
      }));
  }
  EXPECT_GT(total, 150U);
}

TEST_F(exclusions, hold_a_responding_node_only_if_an_equal_instance_remains) {
  add('a');
  (*next_.mutable_meta())["shard"] = "2";
  add('b');
  EXPECT_EQ(excluded_of("b"), "b");
  exceptions_.responding = {"b"};
  EXPECT_EQ(excluded_of("b"), "");
  add('c');
  EXPECT_EQ(excluded_of("b"), "b");
}

}  // namespace
}  // namespace troupe::storage::tests::exclusion_cases
