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
    return {all, true, 1min, now_};
  }
  void list(const std::vector<std::string>& names) {
    m::LookupSources listing;
    listing.mutable_datacenters()->Assign(names.begin(), names.end());
    listing.set_grants(grants_);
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
    found.meta.mutable_position()->set_rights(rights_);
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

    return core_.meta().index();
  }

  time_point now_{1h};
  std::uint64_t grants_ = 1;
  std::uint64_t rights_ = 1;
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
  EXPECT_GT(core_.meta().index(), whole) << "its rows are marked now";
  EXPECT_EQ(*due(core_.meta().index()), now_ + 1h);
  EXPECT_TRUE(core_.take_duties(now_).fetches.empty());
  now_ += 1s;
  EXPECT_EQ(fetch_of("dc2").min_index, 0U);
  fail("dc2", m::errc::forbidden);
  EXPECT_FALSE(core_.sources()[1].last.rows);
  EXPECT_EQ(*due(whole), now_);
  fail("dc1", m::errc::forbidden);
  EXPECT_EQ(due(whole).error().code, m::errc::forbidden);
}

TEST_F(watched_lookup, continues_on_another_agent_whatever_that_lacks) {
  const auto whole = restart(7, 9);
  const auto without_dc2 = restart(0, 9);
  const auto without_both = restart(0, 0);
  restart(7000, 0);
  EXPECT_EQ(*due(whole), now_);
  EXPECT_EQ(*due(without_dc2), now_);
  EXPECT_FALSE(due(whole, false));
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
  EXPECT_EQ(*due(whole), now_ + 1h);
  respond("dc1", 6);
  EXPECT_EQ(*due(whole), now_);
}

TEST_F(watched_lookup, drops_last_known_rows_at_their_age_limit) {
  restart(7, 9);
  fail("dc2");
  const auto marked = core_.meta().index();
  core_.on_time(now_ += 59s);
  fail("dc2");
  EXPECT_TRUE(core_.sources()[1].shows_rows && core_.sources()[1].is_marked);
  core_.on_time(now_ += 1s);
  EXPECT_FALSE(core_.sources()[1].shows_rows);
  EXPECT_EQ(*due(marked), now_);
}

TEST_F(watched_lookup, keeps_no_rows_of_former_permissions) {
  restart(7, 9);
  fail("dc2");
  ++grants_;
  list({"dc1", "dc2", "dc3"});
  EXPECT_FALSE(core_.sources()[1].shows_rows);
  fail("dc3");  // it may have been cut off before the change
  EXPECT_TRUE(core_.meta().gaps().last_known().empty());
}

TEST_F(watched_lookup, keeps_rows_that_the_new_permissions_have_filtered) {
  restart(7, 9);
  fail("dc2");
  rights_ = ++grants_;
  respond("dc3", 10);
  EXPECT_FALSE(core_.sources()[1].shows_rows);
  EXPECT_EQ(fetch_of("dc3").rights, rights_);
  list({"dc1", "dc2", "dc3"});
  fail("dc3");
  EXPECT_EQ(m::sources_text(core_.meta().gaps().last_known()), "dc3");
}

}  // namespace
}  // namespace troupe::actors::lookup::core_cases
