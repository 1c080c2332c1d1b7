#include "messages/catalog/timeline.hpp"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

namespace troupe::messages {
namespace {

TEST(timeline, says_what_happened_in_one_line) {
  const struct {
    const char* entry;
    const char* line;
  } cases[] = {
      {"kind: 'check' node: 'n1' check_id: 'disk' now: 'critical'", "check disk on n1: critical"},
      {"kind: 'check' node: 'n1' check_id: 'c' service_id: 'web' service_name: 'web' "
       "was: 'passing' now: 'critical'",
       "check c of web on n1: passing -> critical"},
      {"kind: 'maintenance' node: 'n1' service_id: 'web1' service_name: 'web' now: 'on'",
       "maintenance of web1 (web) on n1: on"},
      {"kind: 'maintenance' node: 'n1' was: 'on' now: 'off'", "maintenance of n1: on -> off"},
      {"kind: 'member' node: 'n1' check_id: 'serfHealth' was: 'alive' now: 'failed'",
       "member n1: alive -> failed"},
      {"kind: 'leader' node: 'n2' was: 'n1' now: 'n2'", "leader: n1 -> n2"},
      {"kind: 'leader' node: 'n2' was: 'n2' now: 'n2'", "leader: n2"},
      {"kind: 'server' node: 'n2' was: 'voter' now: 'removed'", "server n2: voter -> removed"},
      {"kind: 'session' node: 'n1' session_id: 'ab' name: 'lock' now: 'ended'",
       "session ab (lock) on n1: ended"},
      {"kind: 'later' node: 'n1' now: 'x'", "later n1: x"},
      {"kind: 'check' node: 'n\\n1' check_id: '\\033[2J' now: 'x'", "check [2J on n 1: x"},
  };
  for (const auto& each : cases) {
    TimelineEntry entry;
    ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(each.entry, &entry)) << each.entry;
    EXPECT_EQ(what_happened(entry), each.line);
  }
}

TEST(timeline, shows_nothing_that_a_terminal_obeys) {
  EXPECT_EQ(in_one_line("  a\r\n\tb \x7F c\n"), "  a b  c");
  EXPECT_EQ(in_one_line("\x1B]0;title\x07 gr\xC3\xBC\xC3\x9F"
                        "e \xC2\x9B"
                        "2J"),
            "]0;title  gr\xC3\xBC\xC3\x9F"
            "e 2J");
  EXPECT_EQ(in_one_line("\xFF"), "\xEF\xBF\xBD");
  EXPECT_EQ(in_one_line("\n"), "");
}

TEST(timeline, reads_the_places_that_it_writes) {
  const timeline_place place{12, 3};
  EXPECT_EQ(to_text(place), "12.3");
  EXPECT_EQ(parse_timeline_place("12.3"), place);
  EXPECT_LT(place, (timeline_place{12, 4}));
  EXPECT_LT(place, (timeline_place{13, 1}));
  for (const auto* bad : {"", ".", "12", "12.", ".3", "-1.2", "1.2.3", "1.2 ", "1.4294967296",
                          "18446744073709551616.1"})
    EXPECT_FALSE(parse_timeline_place(bad)) << bad;
}

}  // namespace
}  // namespace troupe::messages
