#include "gateway/cli/process_table.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace troupe::gateway::cli {
namespace {

std::vector<pid_t> pids_of(const std::vector<process_row>& rows) {
  std::vector<pid_t> pids;
  pids.reserve(rows.size());
  for (const auto& row : rows)
    pids.push_back(row.pid);
  return pids;
}

TEST(process_table, a_name_cannot_forge_the_fields_after_it) {
  const auto row = parse_process_stat("12 (a) S 1 1 1\n) R 7 8 9 0 -1").value_or(process_row{});
  EXPECT_THAT((std::vector{row.pid, row.parent, row.group, row.session}),
              ::testing::ElementsAre(12, 7, 8, 9));
  EXPECT_FALSE(parse_process_stat(""));
  EXPECT_FALSE(parse_process_stat("12 (a) S 7"));
}

TEST(process_table, descendants_are_found_in_any_order_and_cycles_terminate) {
  const std::vector<process_row> table{{2, 9}, {9, 5}, {5, 2}, {6, 1}, {7, 5}};
  EXPECT_THAT(pids_of(with_descendants({table[2]}, table)),
              ::testing::UnorderedElementsAre(5, 9, 7, 2));
}

}  // namespace
}  // namespace troupe::gateway::cli
