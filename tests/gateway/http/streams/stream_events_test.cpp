// What ?stream=changes makes of answers.
#include "gateway/http/streams/stream_events.hpp"

#include <random>

#include <gtest/gtest.h>

#include "gateway/http/front_door.hpp"
#include "gateway/http/kv/kv.hpp"
#include "gateway/http/row_array.hpp"
#include "gateway/http/segmented_body.hpp"
#include "gateway/http/streams/list_changes.hpp"
#include "gateway/http/streams/row_changes.hpp"
#include "messages/catalog/catalog.pb.h"

namespace troupe::gateway::stream_events_cases {
namespace {

std::string shown(const std::vector<row_changes::change>& changes) {
  std::string text;
  for (const auto& each : changes)
    text += (each.is_removal ? "-" : "+") + each.data + "\n";
  return text;
}

std::vector<row_changes::change> take_in(row_changes& rows, body_segments body) {
  const auto table = rows.table_of(body);
  auto changes = rows.changes_to(*table, body);
  rows.reset_to(table);
  return changes;
}

std::vector<row_changes::change> take_in(row_changes& rows, std::string_view body) {
  return take_in(rows, std::array{std::make_shared<const std::string>(body)});
}

TEST(row_changes, of_segments_equal_those_of_the_whole_body) {
  std::minstd_rand random(7);
  const auto node = [&](const std::string& name) {
    auto row = std::make_unique<messages::Node>();
    row->set_node(name);
    row->set_address(std::string(random() % 6000, ']'));
    return std::make_shared<const actors::shared_row>(std::move(row));
  };
  std::vector<actors::row_ptr> list;
  while (list.size() < 100)
    list.push_back(node("n" + std::to_string(list.size())));
  row_changes by_segment(node_row);
  row_changes whole(node_row);
  row_array array;
  std::size_t reused = 0;
  for (int step = 0; step < 200; ++step) {
    const auto at = list.begin() + static_cast<int>(random() % list.size());
    const auto other =
        node(step % 2 == 0 ? (*at)->as<messages::Node>().node() : "m" + std::to_string(step));
    std::vector<row_changes::change> news;
    if (const auto edit = random() % 4; edit == 0) {
      std::iter_swap(at, list.end() - 1);
    } else if (edit == 1) {  // a single change, which the next list takes back
      for (auto* each : {&by_segment, &whole})
        each->take_one("[" + other->json() + "]", step % 3 == 0, news);
    } else {
      *at = other;
    }
    api_response response;
    array = row_array::render(list, {}, array, response);
    const auto table = by_segment.table_of(response.segments->all());
    reused += std::ranges::count_if(table->segments(),
                                    [](const auto& each) { return each.use_count() > 1; });
    const auto found = shown(take_in(by_segment, response.segments->all()));
    response.unshare_body();
    ASSERT_TRUE(found == shown(take_in(whole, response.body))) << step;
  }
  EXPECT_GT(reused, 1000U);
}

struct rows_case {
  const char* what;
  row_names names;
  const char* before;
  const char* now;
  const char* changes;
};

TEST(row_changes, names_what_came_changed_and_went) {
  const rows_case cases[] = {
      {"instances", health_row,
       R"([{"Node":{"ID":"1","Node":"n1"},"Service":{"ID":"w1","Port":80},"Checks":[]},)"
       R"({"Node":{"ID":"2","Node":"n2"},"Service":{"ID":"w1","Port":80},"Checks":[]}])",
       R"([{"Node":{"ID":"2","Node":"n2"},"Service":{"ID":"w1","Port":81},"Checks":[]},)"
       R"({"Node":{"ID":"2","Node":"n2"},"Service":{"ID":"w\"2]","Port":80},"Checks":[]}])",
       "-{\"Node\":\"n1\",\"ServiceID\":\"w1\"}\n"
       "+{\"Node\":{\"ID\":\"2\",\"Node\":\"n2\"},\"Service\":{\"ID\":\"w1\",\"Port\":81},"
       "\"Checks\":[]}\n"
       "+{\"Node\":{\"ID\":\"2\",\"Node\":\"n2\"},\"Service\":{\"ID\":\"w\\\"2]\",\"Port\":80},"
       "\"Checks\":[]}\n"},
      {"order alone", node_row, R"([{"Node":"a"},{"Node":"b"}])", R"([{"Node":"b"},{"Node":"a"}])",
       ""},
      {"services", service_row, R"({"consul":[],"web":["blue"],"db":[]})",
       R"({"consul":[],"web":["blue","new"]})",
       "-{\"Service\":\"db\"}\n+{\"web\":[\"blue\",\"new\"]}\n"},
      {"names of keys", {}, R"(["a","b,]"])", R"(["b,]","c"])", "-\"a\"\n+\"c\"\n"},
      {"all", node_row, R"([{"Node":"a"}])", "[]", "-{\"Node\":\"a\"}\n"},
      {"a row without what names it", node_row, "[]", R"([{"X":1}])", "+{\"X\":1}\n"},
  };
  for (const auto& each : cases) {
    row_changes rows(each.names);
    take_in(rows, each.before);
    EXPECT_EQ(shown(take_in(rows, each.now)), each.changes) << each.what;
    EXPECT_EQ(shown(take_in(rows, each.now)), "") << each.what;
  }
}

api_request asked(std::string target) {
  api_request request;
  request.target = std::move(target);
  (void)admit(request, {});
  return request;
}

std::string told(event_maker& events, const std::string& body, answer_indexes indexes,
                 unsigned status = 200) {
  api_response answer;
  answer.status = status;
  answer.body = body;
  share_body(answer);
  return *events.events_of(answer, indexes);
}

TEST(stream_events, frame_any_data) {
  using namespace std::string_literals;
  const std::pair<std::string, std::string> cases[] = {
      {"", "id: 1\ndata: \n\n"},
      {" a\0"s, "id: 1\ndata:  a\0\n\n"s},
      {"a\n\nid: 9\n", "id: 1\ndata: a\ndata: \ndata: id: 9\ndata: \n\n"},
      {"a\r\n", "event: base64\nid: 1\ndata: YQ0K\n\n"},
      {"\xff", "event: base64\nid: 1\ndata: /w==\n\n"},
  };
  for (const auto& [data, framed] : cases) {
    std::string event;
    add_event(event, "", 1, data);
    EXPECT_EQ(event, framed);
  }
  EXPECT_EQ(comment_event("a\rdata: b"), ": a\n\n");
}

TEST(stream_events, a_keep_alive_comes_well_within_a_minute) {
  using namespace std::chrono_literals;
  EXPECT_EQ(keep_alive_interval(asked("/v1/kv/a?stream")), 15s);
  EXPECT_EQ(keep_alive_interval(asked("/v1/kv/a?stream&wait=10m")), 15s);
  EXPECT_EQ(keep_alive_interval(asked("/v1/kv/a?stream&wait=2s")), 2s);
  EXPECT_EQ(keep_alive_interval(asked("/v1/kv/a?stream&wait=1ns")), 100ms);
}

TEST(stream_events, are_shared_only_by_streams_that_had_the_same_rows) {
  const auto response = [](const char* body) {
    api_response made;
    made.body = body;
    share_body(made);
    return made;
  };
  const auto before = response(R"([{"Node":"a"}])");
  const auto wider = response(R"([{"Node":"a"},{"Node":"secret"}])");
  const auto now = response(R"([{"Node":"a"},{"Node":"b"}])");
  const auto stream_at = [](const api_response& first) {
    auto events = make_events(asked("/v1/catalog/nodes?stream=changes"), node_row);
    events->events_of(first, {0, 5});
    return events;
  };
  const auto other = stream_at(wider);
  EXPECT_NE(other->events_of(now, {5, 6})->find("secret"), std::string::npos);
  const auto first = stream_at(before);
  const auto second = stream_at(before);
  EXPECT_TRUE(first->reads_body(now, {5, 6}));
  const auto events = first->events_of(now, {5, 6});
  EXPECT_EQ(*events, "event: put\nid: 6\ndata: {\"Node\":\"b\"}\n\n");
  EXPECT_FALSE(second->reads_body(now, {5, 6}));
  EXPECT_EQ(second->events_of(now, {5, 6}), events);
}

TEST(stream_events, of_states_are_what_they_were) {
  const auto events = make_events(asked("/v1/health/service/web?stream"), health_row);
  EXPECT_EQ(told(*events, "[1]", {0, 5}), "id: 5\ndata: [1]\n\n");
  EXPECT_EQ(told(*events, "[1]", {5, 5}), ":\n\n");
  EXPECT_EQ(told(*events, "[1]", {5, 6}), "id: 6\n\n");
  EXPECT_EQ(told(*events, "", {6, 7}, 404), "id: 7\ndata: null\n\n");
  api_response refusal;
  refusal.status = 403;
  EXPECT_EQ(events->last_event(refusal), "");
}

TEST(stream_events, a_state_that_differs_at_the_same_index_is_sent_unless_it_is_incremental) {
  const auto events = make_events(asked("/v1/kv/a?keys&stream"), {});
  EXPECT_TRUE(parse_position(events->parameters().substr(sizeof("&position"))).whole_only());
  EXPECT_EQ(told(*events, "[1]", {5, 5}), ":\n\n");
  EXPECT_EQ(told(*events, "[2]", {5, 5}), "id: 5\ndata: [2]\n\n");
  const auto timeline = make_events(asked("/v1/timeline?stream&new"), {});
  told(*timeline, "[1]", {0, 5});
  EXPECT_EQ(told(*timeline, "[]", {5, 5}), ":\n\n");
}

TEST(stream_events, of_changes_begin_with_all_and_name_then_what_is_another) {
  const auto events = make_events(asked("/v1/catalog/nodes?stream=changes"), node_row);
  EXPECT_FALSE(events->asks_for_changes());
  EXPECT_EQ(told(*events, R"([{"Node":"a"}])", {0, 5}),
            "event: snapshot\nid: 5\ndata: [{\"Node\":\"a\"}]\n\n");
  EXPECT_EQ(told(*events, R"([{"Node":"b"}])", {5, 8}),
            "event: delete\nid: 5\ndata: {\"Node\":\"a\"}\n\n"
            "event: put\nid: 8\ndata: {\"Node\":\"b\"}\n\n")
      << "whoever has seen the first alone begins before it";
  EXPECT_EQ(told(*events, R"([{"Node":"b"}])", {8, 9}), "id: 9\n\n");
  EXPECT_EQ(told(*events, R"([{"Node":"b"}])", {9, 9}), ":\n\n");
}

TEST(stream_events, tell_each_change_that_the_servers_know_and_say_when_some_may_be_missing) {
  const auto events = make_events(asked("/v1/catalog/nodes?stream=changes"), node_row);
  told(*events, R"([{"Node":"a"}])", {0, 5});
  m::QueryMeta meta;
  *meta.mutable_position() = parse_position("12.34");
  auto changes = changes_response(meta);
  add_change(changes, {6, false, R"([{"Node":"a"}])"});
  add_change(changes, {7, true, R"([{"Node":"never told"}])"});
  add_change(changes, {9, false, R"([{"Node":"A"}])"});
  add_change(changes, {10, true, R"([{"Node":"a"}])"});
  share_body(changes);
  EXPECT_EQ(*events->events_of(changes, {5, 10}),
            "event: delete\nid: 8\ndata: {\"Node\":\"a\"}\n\n"
            "event: put\nid: 9\ndata: {\"Node\":\"A\"}\n\n"
            "event: delete\nid: 10\ndata: {\"Node\":\"A\"}\n\n");
  EXPECT_EQ(events->parameters(), "&position=12.34");
  EXPECT_EQ(told(*events, R"([{"Node":"b"}])", {10, 99}),
            std::string(compacted_word) + "event: put\nid: 99\ndata: {\"Node\":\"b\"}\n\n");
}

TEST(stream_events, go_on_without_a_snapshot_where_nothing_has_changed) {
  const auto events = make_events(asked("/v1/catalog/nodes?stream=changes"), node_row);
  EXPECT_EQ(told(*events, R"([{"Node":"a"}])", {5, 5}), ":\n\n");
  EXPECT_EQ(told(*events, "[]", {5, 6}), "event: delete\nid: 6\ndata: {\"Node\":\"a\"}\n\n");
}

TEST(stream_events, end_with_a_word_for_who_may_not_ask_any_more) {
  const auto events = make_events(asked("/v1/kv/a?stream=changes"), {});
  api_response refusal;
  refusal.status = 403;
  refusal.body = "Permission denied: \"a\"";
  EXPECT_EQ(events->last_event(refusal), "event: end\ndata: \"Permission denied: \\\"a\\\"\"\n\n");
  for (const unsigned status : {429U, 500U, 503U}) {
    refusal.status = status;
    EXPECT_EQ(events->last_event(refusal), "") << "it will be asked again";
  }
}

TEST(stream_events, of_keys_ask_for_their_changes_but_not_of_names_and_pages) {
  EXPECT_TRUE(make_events(asked("/v1/kv/a?recurse&stream=changes"), {})->asks_for_changes());
  EXPECT_TRUE(make_events(asked("/v1/kv/a?stream=changes"), {})->asks_for_changes());
  for (const char* target :
       {"/v1/kv/a?keys&stream=changes", "/v1/kv/a?recurse&limit=5&stream=changes",
        "/v1/kv/a?recurse&after=b&stream=changes", "/v1/kv/a?recurse&stream"})
    EXPECT_FALSE(make_events(asked(target), {})->asks_for_changes()) << target;
}

m::KvEntry entry(const std::string& key, std::uint64_t modify_index) {
  m::KvEntry made;
  made.set_key(key);
  made.set_modify_index(modify_index);
  return made;
}

TEST(kv_news, come_in_the_order_of_their_indexes) {
  m::KvNews news;
  *news.add_entries() = entry("a", 7);
  *news.add_entries() = entry("b", 5);
  *news.add_entries() = entry("c", 7);
  auto& gone = *news.add_removals();
  gone.set_key("d\xff");
  gone.set_index(6);
  news.set_reached(9);
  const auto request = asked("/v1/kv/?recurse&stream=changes");
  const auto response = kv_news::render(news, request);
  EXPECT_EQ(response.header_value("X-Consul-Index"), "9");
  const auto row = [&](const char* key, std::uint64_t index) {
    return m::to_json(entry(key, index));
  };
  EXPECT_EQ(response.body,
            "event: put\nid: 5\ndata: " + row("b", 5) +
                "\n\n"
                "event: delete\nid: 6\ndata: {\"Key\":\"d\\ufffd\",\"KeyBytes\":\"ZP8=\"}\n\n"
                "event: put\nid: 6\ndata: " +
                row("a", 7) + "\n\nevent: put\nid: 7\ndata: " + row("c", 7) + "\n\n");
}

TEST(kv_news, that_are_all_there_is_are_a_snapshot) {
  m::KvNews news;
  news.set_is_whole(true);
  news.set_reached(9);
  const auto request = asked("/v1/kv/?recurse&stream=changes");
  EXPECT_EQ(kv_news::render(news, request).body, "event: snapshot\nid: 9\ndata: []\n\n");
  *news.add_entries() = entry("a", 7);
  EXPECT_EQ(kv_news::render(news, request).body,
            "event: snapshot\nid: 9\ndata: [" + m::to_json(entry("a", 7)) + "]\n\n");
}

}  // namespace
}  // namespace troupe::gateway::stream_events_cases
