// Blocking queries whose caller already has the current rows.
#include <gtest/gtest.h>

#include "actors/rpc/results/checks_digest.hpp"
#include "tests/actors/blocking_query/reader_world.hpp"

namespace troupe::actors::reads::known_rows_cases {
namespace {

class known_rows : public testing::Test {
 protected:
  std::uint64_t put_check(const std::string& node, const std::string& id,
                          const std::string& status = "passing") {
    return world_.apply("register { node: '" + node +
                        "' address: '10.0.0.1' service { service: 'web' } checks { node: '" + node +
                        "' check_id: '" + id + "' name: 'c' status: '" + status + "' } }");
  }
  template <class Request>
  answer_to<Request> read(const Request& request) {
    return *world_.answer_of<answer_to<Request>>(world_.ask(request));
  }
  m::NodeChecksQuery renewed_watch() {
    m::NodeChecksQuery query;
    query.set_node("own");
    const auto seen = read(query);
    query.mutable_options()->set_min_index(seen.meta().index());
    query.set_known_checks(digest_of_checks(seen));
    return query;
  }
  static m::ServiceHealthQuery resent_watch(std::uint64_t index, std::int64_t wait_ms) {
    m::ServiceHealthQuery query;
    query.mutable_selection()->set_service("web");
    query.mutable_context()->set_may_omit_rows(true);
    query.mutable_options()->set_min_index(index);
    query.mutable_options()->set_wait_ms(wait_ms);
    return query;
  }

  reader_world world_;
};

TEST_F(known_rows, a_watch_of_checks_waits_for_its_own_node) {
  put_check("own", "a");
  auto query = renewed_watch();
  const auto elsewhere = put_check("other", "a");
  auto waiting = world_.ask(query);
  query.clear_known_checks();
  EXPECT_EQ(read(query).meta().index(), elsewhere) << "the HTTP API keeps the table's index";
  put_check("other", "b");
  world_.settle();
  const auto own = put_check("own", "a", "critical");
  EXPECT_EQ(world_.answer_of<m::HealthChecks>(std::move(waiting))->meta().index(), own);
}

TEST_F(known_rows, a_watch_of_checks_sees_each_change_before_its_arrival) {
  put_check("other", "a");
  auto query = renewed_watch();
  const auto expect_response = [&](std::uint64_t changed_at) {
    EXPECT_EQ(read(query).meta().index(), changed_at);
    query = renewed_watch();
  };
  expect_response(put_check("own", "a"));
  expect_response(put_check("own", "b"));
  expect_response(put_check("own", "b", "warning"));
  expect_response(world_.apply("deregister { node: 'own' check_id: 'a' }"));
  expect_response(world_.apply("deregister { node: 'own' }"));
}

TEST_F(known_rows, are_omitted_only_while_unchanged_and_if_the_caller_allows_it) {
  put_check("n1", "a");
  const auto index = put_check("n2", "a");
  auto query = resent_watch(index, 1);
  const auto unchanged = read(query);
  EXPECT_TRUE(unchanged.meta().rows_omitted());
  EXPECT_EQ(unchanged.meta().index(), index);
  EXPECT_EQ(unchanged.instances_size(), 0);
  query.clear_context();
  for (const auto& other : {query, resent_watch(index - 1, 0), resent_watch(0, 0)}) {
    const auto whole = read(other);
    EXPECT_FALSE(whole.meta().rows_omitted());
    EXPECT_EQ(whole.instances_size(), 2);
  }
}

TEST_F(known_rows, a_resent_watch_wakes_with_all_rows) {
  auto waiting = world_.ask(resent_watch(put_check("n1", "a"), 0));
  world_.settle();
  put_check("n2", "a");
  const auto woken = *world_.answer_of<m::ServiceHealth>(std::move(waiting));
  EXPECT_FALSE(woken.meta().rows_omitted());
  EXPECT_EQ(woken.instances_size(), 2);
}

}  // namespace
}  // namespace troupe::actors::reads::known_rows_cases
