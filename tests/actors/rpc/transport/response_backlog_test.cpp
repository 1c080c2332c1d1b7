#include "actors/rpc/transport/response_backlog.hpp"

#include <string>

#include <gtest/gtest.h>

namespace troupe::actors::link {
namespace {

constexpr std::size_t large_response = 100'000;

messages::LinkAnswer sized_response(std::uint64_t ticket, std::size_t bytes) {
  messages::LinkAnswer made;
  made.set_ticket(ticket);
  made.set_content(std::string(bytes, 'r'));
  return made;
}

TEST(response_backlog_test, a_small_response_passes_large_ones_which_keep_their_order) {
  response_backlog backlog;
  for (std::uint64_t ticket = 1; ticket <= 40; ++ticket)
    backlog.push(sized_response(ticket, large_response), true);
  for (std::uint64_t ticket = 1; ticket <= 10; ++ticket) {
    backlog.push(sized_response(100, 10), true);
    EXPECT_EQ(backlog.pop().ticket(), 100U);
    EXPECT_EQ(backlog.pop().ticket(), ticket);
  }
}

TEST(response_backlog_test, small_responses_do_not_starve_a_large_one) {
  response_backlog backlog;
  backlog.push(sized_response(1, large_response), true);
  int passed = 0;
  for (; passed < 1000; ++passed) {
    backlog.push(sized_response(2, 1000), true);
    if (backlog.pop().ticket() == 1)
      break;
  }
  EXPECT_GT(passed, 100);
  EXPECT_LT(passed, 200);
}

TEST(response_backlog_test, only_large_reads_are_shed_and_the_last_in_line_first) {
  response_backlog backlog;
  backlog.push(sized_response(1, 3 * large_response), false);
  backlog.push(sized_response(2, 2 * large_response), true);
  backlog.push(sized_response(3, large_response), true);
  backlog.push(sized_response(4, 10), true);
  EXPECT_GT(backlog.bytes(), 6 * large_response);
  EXPECT_EQ(backlog.shed(), 2U);
  EXPECT_EQ(backlog.shed(), 3U);
  EXPECT_EQ(backlog.shed(), std::nullopt);
  EXPECT_EQ(backlog.pop().ticket(), 4U);
  EXPECT_EQ(backlog.pop().ticket(), 1U);
  EXPECT_TRUE(backlog.empty());
  EXPECT_EQ(backlog.bytes(), 0U);
}

}  // namespace
}  // namespace troupe::actors::link
