#include <gtest/gtest.h>

#include "gateway/http/catalog/timeline.hpp"
#include "gateway/http/front_door.hpp"

namespace troupe::gateway::timeline_endpoint_cases {
namespace {

constexpr std::int64_t noon = 1'800'000'000'000'000'000;

api_request asked(const std::string& query) {
  api_request request;
  request.target = "/v1/timeline?" + query;
  (void)admit(request, {});
  settle_since(request, noon);
  return request;
}

m::result<m::TimelineQuery> parsed(const std::string& query) {
  auto request = asked(query);
  return timeline_read::parse(request);
}

TEST(timeline_endpoint, takes_what_narrows_it_down) {
  const auto query =
      parsed("kind=check&kind=member&node=n1&service=web&check=c&limit=5&after=7.1&index=3&new");
  ASSERT_TRUE(query);
  EXPECT_EQ(query->kinds_size(), 2);
  EXPECT_EQ(query->node() + query->service() + query->check(), "n1webc");
  EXPECT_EQ(query->page().limit(), 5U);
  EXPECT_EQ(query->page().after(), "7.1");
  EXPECT_EQ(query->options().min_index(), 3U);
  EXPECT_TRUE(query->only_new());
  EXPECT_FALSE(parsed("")->has_page());
}

TEST(timeline_endpoint, takes_a_time_and_how_long_ago_it_was) {
  constexpr std::int64_t minute = 60'000'000'000;
  EXPECT_EQ(parsed("since=10m")->since(), noon - 10 * minute);
  EXPECT_EQ(parsed("since=0s")->since(), noon);
  EXPECT_EQ(parsed("since=2027-01-15T07:59:00Z")->since(), noon - minute);
  EXPECT_EQ(parsed("since=2027-01-15T08:59:00%2B01:00")->since(), noon - minute);
  EXPECT_EQ(parsed("since=")->since(), 0);
  EXPECT_LT(parsed("since=2562047h")->since(), 0) << "the longest duration there is";
}

TEST(timeline_endpoint, refuses_what_it_cannot_read) {
  constexpr auto bad_since =
      R"(Invalid since "%s": must be a duration such as 10m, or a time such as 2006-01-02T15:04:05Z)";
  const auto since = [&](const std::string& text) {
    std::string expected = bad_since;
    return expected.replace(expected.find("%s"), 2, text);
  };
  const std::pair<const char*, std::string> cases[] = {
      {"kind=checks",
       R"(Invalid kind "checks": must be one of check, member, leader, server, maintenance, session, peering, tag, kv)"},
      {"limit=0", "Invalid limit: must be a positive integer"},
      {"limit=x", "Invalid limit: must be a positive integer"},
      {"after=7", "Invalid after: must be the value of an X-Troupe-After response header"},
      {"since=10", since("10")},
      {"since=-10m", since("-10m")},
      {"since=yesterday", since("yesterday")},
      {"index=x", "Invalid index"},
  };
  for (const auto& [query, why] : cases) {
    const auto read = parsed(query);
    EXPECT_EQ(read ? "" : read.error().detail, why) << query;
    if (!read) {
      EXPECT_EQ(render_failure(read.error()).status, 400U);
    }
  }
}

TEST(timeline_endpoint, shows_the_newest_last_and_where_the_older_ones_are) {
  m::Timeline answer;
  answer.mutable_meta()->set_index(9);
  answer.set_last("8.1");
  for (const std::uint64_t index : {9, 8}) {
    auto& entry = *answer.add_entries();
    entry.set_index(index);
    entry.set_number(1);
    entry.set_time(noon + 120'000'000);
    entry.set_kind("leader");
    entry.set_node("n1");
    entry.set_now("n1");
  }
  const auto response = timeline_read::render(answer, asked("limit=2"));
  const auto entry = [](const std::string& index) {
    return R"({"Index":)" + index +
           R"(,"Number":1,"Time":"2027-01-15T08:00:00.12Z","Kind":"leader","Node":"n1",)"
           R"("ServiceID":"","ServiceName":"","CheckID":"","SessionID":"","Name":"","Was":"",)"
           R"("Now":"n1","Text":""})";
  };
  EXPECT_EQ(response.body, "[" + entry("8") + "," + entry("9") + "]");
  EXPECT_EQ(response.header_value("X-Troupe-After"), "8.1");
  EXPECT_EQ(response.header_value("X-Consul-Index"), "9");
}

}  // namespace
}  // namespace troupe::gateway::timeline_endpoint_cases
