#include "actors/lookup/lookup_core.hpp"

#include <map>

#include <gtest/gtest.h>

#include "messages/catalog/catalog.pb.h"

namespace troupe::actors::lookup::core_cases {
namespace {

using namespace std::chrono_literals;

class watched_lookup : public testing::Test {
 protected:
  lookup_core fresh() const {
    m::source_list all;
    all.Add("*");
    return {all, true, now_};
  }
  void list(const std::vector<std::string>& names) {
    m::LookupSources listing;
    listing.mutable_datacenters()->Assign(names.begin(), names.end());
    core_.on_listing(listing, now_);
  }
  lookup_core::fetch_order fetch_of(const std::string& name) {
    for (const auto& order : core_.take_duties(now_).fetches)
      fetches_.insert_or_assign(order.source, order);
    return fetches_.at(name);
  }
  void respond(const std::string& name, std::uint64_t index) {
    source_rows found{std::make_shared<m::ServiceHealth>(), {}};
    found.meta.set_index(index);
    core_.on_fetched(fetch_of(name).fetch, found, now_);
  }
  void fail(const std::string& name, m::errc code = m::errc::no_server) {
    core_.on_fetched(fetch_of(name).fetch, m::failure{code, {}}, now_);
  }
  m::result<time_point> due(std::uint64_t index, bool allows_partial = true) const {
    return core_.response_time({index, 0, allows_partial, 2s, now_ - 2s, now_ + 1h}, now_);
  }
  // The index of an agent that has just started. A datacenter with the index 0 is cut off.
  std::uint64_t restart(std::uint64_t dc2, std::uint64_t dc3) {
    core_ = fresh();
    list({"dc1", "dc2", "dc3"});
    respond("dc1", 5);
    dc2 == 0 ? fail("dc2") : respond("dc2", dc2);
    dc3 == 0 ? fail("dc3") : respond("dc3", dc3);
    core_.note_served();
    return core_.meta().index();
  }

  time_point now_{1h};
  lookup_core core_ = fresh();
  std::map<std::string, lookup_core::fetch_order> fetches_;
};

TEST_F(watched_lookup, waits_for_a_silent_datacenter_only_until_the_deadline) {
  list({"dc1", "dc2"});
  respond("dc1", 5);
  EXPECT_EQ(*due(0), now_ + 2s);
  now_ += 2s;
  EXPECT_EQ(*due(0), now_);
  EXPECT_EQ(m::sources_text(core_.meta().gaps().unreachable()), "dc2");
  EXPECT_EQ(due(0, false).error().code, m::errc::unavailable);
  const auto partial = core_.meta().index();
  respond("dc2", 1);
  EXPECT_GT(core_.meta().index(), partial);
}

TEST_F(watched_lookup, keeps_rows_through_an_outage_but_not_through_a_denial) {
  const auto whole = restart(7, 9);
  EXPECT_EQ(fetch_of("dc2").min_index, 7U);
  fail("dc2");
  EXPECT_EQ(m::sources_text(core_.meta().gaps().last_known()), "dc2");
  EXPECT_EQ(*due(whole), now_ + 1h);
  EXPECT_TRUE(core_.take_duties(now_).fetches.empty());
  now_ += 1s;
  EXPECT_EQ(fetch_of("dc2").min_index, 0U);
  fail("dc2", m::errc::forbidden);
  EXPECT_FALSE(core_.sources()[1].last.rows);
  EXPECT_EQ(*due(whole), now_);
  fail("dc1", m::errc::forbidden);
  EXPECT_EQ(due(whole).error().code, m::errc::forbidden);
}

TEST_F(watched_lookup, continues_on_another_agent_only_if_that_lacks_nothing_more) {
  const auto whole = restart(7, 9);
  const auto without_dc2 = restart(0, 9);
  const auto without_both = restart(0, 0);
  restart(7000, 0);
  EXPECT_FALSE(due(whole));
  EXPECT_FALSE(due(without_dc2));
  EXPECT_TRUE(due(without_both));
  EXPECT_TRUE(due(1));
  EXPECT_EQ(restart(7, 9), whole);
  EXPECT_TRUE(due(without_dc2));
}

TEST_F(watched_lookup, forgets_an_unlisted_datacenter_only_after_a_while) {
  const auto whole = restart(7, 9);
  const auto revision = core_.revision();
  list({"dc1", "dc3"});
  EXPECT_EQ(core_.revision(), revision);
  now_ += 5min;
  list({"dc1", "dc3"});
  EXPECT_EQ(core_.sources().size(), 2U);
  EXPECT_EQ(*due(whole), now_);
}

TEST_F(watched_lookup, goes_on_when_an_unreachable_datacenter_joins) {
  const auto whole = restart(7, 9);
  list({"dc1", "dc2", "dc3", "dc4"});
  fail("dc4");
  EXPECT_EQ(*due(whole), now_);
}

}  // namespace
}  // namespace troupe::actors::lookup::core_cases
