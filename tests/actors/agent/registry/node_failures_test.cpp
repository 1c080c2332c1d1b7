#include "actors/agent/registry/node_failures.hpp"

#include <gtest/gtest.h>

namespace troupe::actors {
namespace {

messages::HealthCheck node_health(std::uint64_t created, std::uint64_t modified,
                                  const char* status = "passing") {
  messages::HealthCheck row;
  row.set_create_index(created);
  row.set_modify_index(modified);
  row.set_status(status);
  return row;
}

TEST(node_failures, counts_each_failure_once_even_if_it_was_missed) {
  using enum node_failures::failure;
  node_failures node;
  EXPECT_EQ(node.on_catalog({}), none);
  EXPECT_EQ(node.on_catalog(node_health(5, 5)), none);
  node.on_outage();
  EXPECT_EQ(node.on_catalog(node_health(5, 5)), none);
  EXPECT_EQ(node.on_catalog(node_health(5, 6, "critical")), certain);
  EXPECT_EQ(node.on_catalog(node_health(5, 7)), none);
  EXPECT_EQ(node.on_catalog(node_health(5, 9)), certain);
  EXPECT_EQ(node.on_catalog({}), certain);
  EXPECT_EQ(node.on_catalog(node_health(20, 20)), certain) << "it may have been pruned meanwhile";
}

TEST(node_failures, trusts_the_results_of_a_new_process_unless_it_was_cut_off) {
  using enum node_failures::failure;
  EXPECT_EQ(node_failures().on_catalog(node_health(5, 6, "critical")), none);
  node_failures cut_off;
  cut_off.on_outage();
  EXPECT_EQ(cut_off.on_catalog(node_health(5, 7)), unless_tags_remain);
}

}  // namespace
}  // namespace troupe::actors
