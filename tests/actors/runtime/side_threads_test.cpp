#include "actors/runtime/side_threads.hpp"

#include <set>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <unistd.h>

namespace troupe::actors::side_threads_cases {
namespace {

TEST(side_threads, are_reused_except_for_work_that_keeps_its_priority) {
  boost::asio::io_context owner;
  const auto busy = boost::asio::make_work_guard(owner);
  side_threads workers(
      side_threads::purpose::computation,
      [&](std::function<void()> done) { boost::asio::post(owner, std::move(done)); }, 2);
  std::vector<std::pair<pid_t, int>> ran(200);
  std::size_t finished = 0;
  for (auto& each : ran) {
    if (&each == &ran[100])
      side_threads::keep_priority_once();
    workers.run(
        [&each] {
          each = {::gettid(), ::getpriority(PRIO_PROCESS, 0)};
        },
        [&] { ++finished; });
  }
  while (finished < ran.size())
    owner.run_one();
  EXPECT_LT(std::set(ran.begin(), ran.end()).size(), 10U);
  EXPECT_EQ(std::ranges::count(ran, ran[100]), 1);
  EXPECT_EQ(ran[100].second, ::getpriority(PRIO_PROCESS, 0));
  EXPECT_FALSE(side_threads::are_busy());
}

}  // namespace
}  // namespace troupe::actors::side_threads_cases
