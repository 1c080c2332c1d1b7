#include <chrono>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "messages/go_compat/go_time.hpp"
#include "tests/gateway/cli/played_agent.hpp"

namespace troupe::gateway::cli {
namespace {

using testing::command_test;
using ::testing::HasSubstr;
using ::testing::MatchesRegex;
using namespace std::chrono_literals;

std::string told_entry(const std::string& time, const std::string& rest) {
  return R"({"Index":7,"Number":1,"Time":")" + time + R"(",)" + rest + "}";
}

const std::string turned =
    R"("Kind":"check","Node":"n3","ServiceID":"web","ServiceName":"web","CheckID":"http",)"
    R"("Was":"passing","Now":"critical","Text":"refused\n\u001b[2J")";
const std::string elected = R"("Kind":"leader","Node":"n2","Was":"n1","Now":"n2")";

std::string time_before(std::chrono::nanoseconds ago) {
  std::string text;
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  messages::append_go_time(text, std::chrono::nanoseconds(now - ago).count());
  return text;
}

class timeline_command : public command_test {};

TEST_F(timeline_command, shows_when_how_long_ago_what_and_why) {
  agent_.answers({200, "[" + told_entry("2027-01-15T08:00:00.02Z", elected) + "," +
                           told_entry(time_before(3h + 12min + 5s), turned) + "]"});
  const auto seen = run({"timeline"});
  EXPECT_EQ(seen.exit_code, 0);
  EXPECT_EQ(agent_.asked(), lines{"GET /v1/timeline?limit=50"});
  EXPECT_THAT(seen.out, HasSubstr("2027-01-15T08:00:00.020Z  "));
  EXPECT_THAT(seen.out,
              MatchesRegex("Time +Ago +What +Why\n"
                           ".*leader: n1 -> n2 +\n"
                           ".*Z  3h12m +check http of web on n3: passing -> critical  refused "
                           "\\[2J\n"));
}

TEST_F(timeline_command, asks_for_what_is_wanted) {
  agent_.answers({200, "[]"});
  EXPECT_EQ(run({"timeline", "-since=2h", "-kind=check", "-kind=member", "-node=n1", "-service=web",
                 "-check=c"})
                .err,
            "No events match.\n");
  run({"timeline", "-since=2h", "-limit=3"});
  EXPECT_EQ(agent_.asked(),
            (lines{"GET /v1/timeline?kind=check&kind=member&since=2h&node=n1&service=web&check=c",
                   "GET /v1/timeline?since=2h&limit=3"}));
}

TEST_F(timeline_command, follows_what_comes_after_what_it_has_shown) {
  agent_.answers({200, "[" + told_entry("2027-01-15T08:00:00Z", elected) + "]"});
  agent_.answers({200, "id: 7\n\n:\n\nid: 9\ndata: [" + told_entry("2027-01-15T08:00:01Z", turned) +
                           "," + told_entry("2027-01-15T08:00:02Z", elected) + "]\n\n"});
  const auto seen = run({"timeline", "-follow", "-kind=check", "-limit=1"});
  EXPECT_EQ(seen.exit_code, 1) << "the agent has ended it";
  EXPECT_EQ(seen.out,
            "2027-01-15T08:00:00.000Z  leader: n1 -> n2\n"
            "2027-01-15T08:00:01.000Z  check http of web on n3: passing -> critical  refused [2J\n"
            "2027-01-15T08:00:02.000Z  leader: n1 -> n2\n");
  EXPECT_EQ(agent_.asked(), (lines{"GET /v1/timeline?kind=check&limit=1",
                                   "GET /v1/timeline?kind=check&stream=&index=7"}));
}

TEST_F(timeline_command, gives_programs_the_agents_json) {
  agent_.answers({200, "[\n    {\n        \"Index\": 7\n    }\n]"});
  EXPECT_EQ(run({"timeline", "-format=json"}).out, "[\n    {\n        \"Index\": 7\n    }\n]\n");
  agent_.answers({200, "[" + told_entry("2027-01-15T08:00:00Z", elected) + "]"});
  EXPECT_THAT(run({"timeline", "-format=json", "-follow"}).out,
              MatchesRegex(R"(\{"Index":7,.*"Time":"2027-01-15T08:00:00Z".*"Now":"n2".*\})"
                           "\n"));
  EXPECT_EQ(run({"timeline", "-format=xml"}).err, "Unknown format: xml\n");
}

TEST_F(timeline_command, passes_a_refusal_on) {
  agent_.answers({400, "Invalid kind \"x\""});
  const auto seen = run({"timeline", "-kind=x"});
  EXPECT_EQ(seen.exit_code, 1);
  EXPECT_EQ(seen.err,
            "Error reading the timeline: Unexpected response code: 400 (Invalid kind \"x\")\n");
}

}  // namespace
}  // namespace troupe::gateway::cli
