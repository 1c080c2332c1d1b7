// kv_shard and catalog on an io_thread, over a real state.
#include <gtest/gtest.h>

#include "actors/config_entry/requests.hpp"
#include "actors/rpc/admission/admission_queue.hpp"
#include "tests/actors/blocking_query/reader_world.hpp"

namespace troupe::actors::reads::readers_cases {
namespace {

using messages::errc;

m::KvGet get_of(const std::string& key, std::uint64_t min_index = 0, std::int64_t wait_ms = 0) {
  m::KvGet get;
  get.set_key(key);
  get.mutable_options()->set_min_index(min_index);
  get.mutable_options()->set_wait_ms(wait_ms);
  return get;
}

m::ServiceHealthQuery health_of(const std::string& service, std::uint64_t min_index = 0,
                                std::int64_t wait_ms = 0) {
  m::ServiceHealthQuery query;
  query.mutable_selection()->set_service(service);
  query.mutable_options()->set_min_index(min_index);
  query.mutable_options()->set_wait_ms(wait_ms);
  return query;
}

class readers : public testing::Test {
 protected:
  template <class Reply, class Request>
  messages::result<Reply> read(const Request& request) {
    return world_.answer_of<Reply>(world_.ask(request));
  }
  reader_world world_;
};

TEST_F(readers, answer_a_key_with_its_index) {
  const auto written = world_.put("a", "1");
  world_.put("b", "2");
  const auto reply = read<m::KvEntries>(get_of("a"));
  ASSERT_TRUE(reply);
  EXPECT_EQ(reply->entries(0).value(), "1");
  EXPECT_EQ(reply->meta().index(), written);
  EXPECT_TRUE(reply->meta().known_leader());
  EXPECT_EQ(reply->meta().consistency(), m::LEADER);
}

TEST_F(readers, never_say_index_zero) {
  EXPECT_EQ(read<m::KvEntries>(get_of("missing"))->meta().index(), 1u);
}

TEST_F(readers, wake_a_blocking_get_by_a_write_of_its_key_only) {
  const auto first = world_.put("a", "1");
  auto waiting = world_.ask(get_of("a", first));
  world_.settle();
  world_.put("ab", "2");
  world_.settle();
  const auto second = world_.put("a", "3");
  const auto reply = world_.answer_of<m::KvEntries>(std::move(waiting));
  ASSERT_TRUE(reply);
  EXPECT_EQ(reply->entries(0).value(), "3");
  EXPECT_EQ(reply->meta().index(), second);
}

TEST_F(readers, wake_a_waiter_for_a_missing_key_by_its_creation) {
  const auto other = world_.put("other", "1");
  auto waiting = world_.ask(get_of("new", other));
  world_.settle();
  const auto made = world_.put("new", "2");
  EXPECT_EQ(world_.answer_of<m::KvEntries>(std::move(waiting))->meta().index(), made);
}

TEST_F(readers, wake_a_prefix_query_by_a_delete_below_it) {
  const auto first = world_.put("p/a", "1");
  m::KvKeys keys;
  keys.set_prefix("p/");
  keys.mutable_options()->set_min_index(first);
  auto waiting = world_.ask(keys);
  world_.settle();
  world_.put("q", "2");
  const auto gone = world_.apply("kv { verb: DELETE entry { key: \"p/a\" } }");
  const auto reply = world_.answer_of<m::KvKeyNames>(std::move(waiting));
  ASSERT_TRUE(reply);
  EXPECT_EQ(reply->keys_size(), 0);
  EXPECT_EQ(reply->meta().index(), gone);
}

m::KvNewsQuery news_of(const std::string& prefix, std::uint64_t after) {
  m::KvNewsQuery query;
  query.set_prefix(prefix);
  query.mutable_options()->set_min_index(after);
  return query;
}

TEST_F(readers, tell_who_follows_keys_of_those_alone_that_have_changed) {
  // More than is looked at in one turn of the thread.
  constexpr int many = 4500;
  for (int i = 0; i < many; ++i)
    world_.put("p/" + std::to_string(i), "1");
  auto news = read<m::KvNews>(news_of("p/", 0));
  ASSERT_TRUE(news);
  EXPECT_TRUE(news->is_whole() && news->meta().is_large());
  ASSERT_EQ(news->entries_size(), many);
  for (const char* value : {"2", "3"}) {
    auto waiting = world_.ask(news_of("p/", news->reached()));
    world_.settle();
    world_.put("q", value);
    world_.settle();
    const auto written = world_.put("p/17", value);
    news = world_.answer_of<m::KvNews>(std::move(waiting));
    ASSERT_TRUE(news);
    EXPECT_FALSE(news->is_whole() || news->meta().is_large()) << "it costs what has changed";
    ASSERT_EQ(news->entries_size(), 1);
    EXPECT_EQ(news->entries(0).modify_index(), written);
    EXPECT_EQ(news->reached(), written);
  }
  world_.apply("kv { verb: DELETE entry { key: \"p/3\" } }");
  const auto last = world_.put("p/17", "4");
  news = read<m::KvNews>(news_of("p/", news->reached()));
  EXPECT_FALSE(news->meta().is_large());
  ASSERT_EQ(news->removals_size(), 1);
  EXPECT_EQ(news->removals(0).key(), "p/3");
  EXPECT_EQ(news->entries(0).modify_index(), last);
}

TEST_F(readers, tell_who_follows_how_far_it_is_when_nothing_has_changed) {
  const auto first = world_.put("p", "1");
  auto query = news_of("p", first);
  query.set_is_one_key(true);
  auto waiting = world_.ask(query);
  world_.settle();
  const auto other = world_.put("p/a", "1");
  world_.settle();
  world_.apply("kv { verb: DELETE entry { key: \"p\" } }");
  auto news = world_.answer_of<m::KvNews>(std::move(waiting));
  ASSERT_EQ(news->removals_size(), 1);
  query.mutable_options()->set_min_index(other + 1);
  query.mutable_options()->set_wait_ms(30);
  news = read<m::KvNews>(query);
  EXPECT_EQ(news->entries_size() + news->removals_size(), 0);
  EXPECT_EQ(news->reached(), other + 1);
}

TEST_F(readers, wake_a_waiter_for_an_empty_folder_by_a_write_beside_it_only) {
  m::KvList list;
  list.set_prefix("config/none/");
  m::KvKeys keys;
  keys.set_prefix("config/none");
  const auto first = world_.put("config/app/x", "1");
  list.mutable_options()->set_min_index(first);
  keys.mutable_options()->set_min_index(first);
  auto waiting = world_.ask(list);
  auto waiting_for_keys = world_.ask(keys);
  world_.settle();
  world_.put("far/away", "1");
  world_.settle();
  const auto beside = world_.put("config/app/x", "2");
  const auto reply = world_.answer_of<m::KvEntries>(std::move(waiting));
  ASSERT_TRUE(reply);
  EXPECT_EQ(reply->entries_size(), 0);
  EXPECT_EQ(reply->meta().index(), beside);
  EXPECT_EQ(world_.answer_of<m::KvKeyNames>(std::move(waiting_for_keys))->meta().index(), beside);
}

TEST_F(readers, answer_with_what_there_is_when_the_wait_is_over) {
  const auto written = world_.put("a", "1");
  const auto reply = read<m::KvEntries>(get_of("a", written, 30));
  ASSERT_TRUE(reply);
  EXPECT_EQ(reply->entries(0).value(), "1");
  EXPECT_EQ(reply->meta().index(), written);
}

TEST_F(readers, wait_the_whole_time_for_an_index_above_the_current_one) {
  const auto written = world_.put("a", "1");
  const auto before = std::chrono::steady_clock::now();
  const auto reply = read<m::KvEntries>(get_of("a", written + 100, 30));
  EXPECT_GE(std::chrono::steady_clock::now() - before, std::chrono::milliseconds(30));
  EXPECT_EQ(reply->meta().index(), written);
}

TEST_F(readers, forget_a_query_whose_client_is_gone) {
  const auto first = world_.put("a", "1");
  auto query = get_of("a", first);
  query.mutable_context()->set_ticket(9);
  auto cancelled = world_.ask(query);
  world_.cancel(9);
  auto kept = world_.ask(get_of("a", first));
  world_.settle();
  const auto second = world_.put("a", "2");
  EXPECT_EQ(world_.answer_of<m::KvEntries>(std::move(kept))->meta().index(), second);
  EXPECT_EQ(world_.answer_of<m::KvEntries>(std::move(cancelled)).error().detail, "cancelled");
}

TEST_F(readers, forget_a_query_that_waits_for_the_leader_when_its_client_is_gone) {
  world_.put("a", "1");
  world_.no_lease();
  world_.raft_peer().read_index = 1000;  // which this server has not applied
  auto query = get_of("a", 1);
  query.mutable_context()->set_ticket(9);
  auto cancelled = world_.ask(query);
  world_.cancel(9);
  EXPECT_EQ(world_.answer_of<m::KvEntries>(std::move(cancelled)).error().detail, "cancelled");
}

TEST_F(readers, answer_thousands_that_wait_for_one_key) {
  const auto first = world_.put("a", "1");
  std::vector<decltype(world_.ask(get_of("a")))> waiting;
  for (int i = 0; i < 2000; ++i)
    waiting.push_back(world_.ask(get_of("a", first)));
  world_.settle();
  const auto second = world_.put("a", "2");
  for (auto& one : waiting)
    ASSERT_EQ(world_.answer_of<m::KvEntries>(std::move(one))->meta().index(), second);
}

// -- more than a turn of the thread looks at --------------------------------------

class large_lists : public readers {
 protected:
  static constexpr int keys = 5000;

  large_lists() {
    for (int n = 0; n < keys; ++n)
      last_ = world_.put("many/" + std::to_string(n), "1");
  }
  m::KvList many(std::uint64_t min_index = 0, std::int64_t wait_ms = 0) const {
    m::KvList list;
    list.set_prefix("many/");
    list.mutable_options()->set_min_index(min_index);
    list.mutable_options()->set_wait_ms(wait_ms);
    return list;
  }
  std::uint64_t last_ = 0;
};

TEST_F(large_lists, are_answered_whole_and_say_that_they_are_large) {
  world_.no_lease();
  world_.raft_peer().read_index = last_;
  for (const bool has_lease : {false, true}) {
    if (has_lease)
      world_.leads().grant_lease(leadership::clock::time_point::max());
    const auto reply = read<m::KvEntries>(many());
    ASSERT_TRUE(reply);
    EXPECT_EQ(reply->entries_size(), keys);
    EXPECT_EQ(reply->meta().index(), last_);
    EXPECT_TRUE(reply->meta().is_large());
  }
  EXPECT_FALSE(read<m::KvEntries>(get_of("many/1"))->meta().is_large());
}

TEST_F(large_lists, wake_by_a_change_below_them_only) {
  auto waiting = world_.ask(many(last_));
  world_.settle();
  world_.put("other", "1");
  world_.settle();
  const auto changed = world_.put("many/1", "2");
  const auto reply = world_.answer_of<m::KvEntries>(std::move(waiting));
  ASSERT_TRUE(reply);
  EXPECT_EQ(reply->entries_size(), keys);
  EXPECT_EQ(reply->meta().index(), changed);
}

TEST_F(large_lists, are_answered_unchanged_when_the_wait_is_over) {
  const auto reply = read<m::KvEntries>(many(last_, 30));
  ASSERT_TRUE(reply);
  EXPECT_EQ(reply->entries_size(), keys);
  EXPECT_EQ(reply->meta().index(), last_);
}

TEST_F(large_lists, are_shed_after_a_long_wait_for_a_worker_unless_they_block) {
  std::promise<void> release;
  world_.occupy_workers(release.get_future().share());
  auto plain = world_.ask(many());
  auto watch = many(1);
  watch.set_prefix("many");  // the same query would share the first one's job
  auto blocking = world_.ask(watch);
  world_.settle();
  // A blocking query without a change measures the wait.
  const auto too_long = std::chrono::milliseconds(admission::admission_wait_max).count() + 100;
  EXPECT_TRUE(read<m::KvEntries>(get_of("many/1", last_, too_long)));
  release.set_value();

  const auto shed = world_.answer_of<m::KvEntries>(std::move(plain));
  const auto served = world_.answer_of<m::KvEntries>(std::move(blocking));
  ASSERT_FALSE(shed);
  EXPECT_EQ(shed.error().detail, admission::shed_failure(admission::request_class::read).detail);
  ASSERT_TRUE(served);
  EXPECT_EQ(served->entries_size(), keys);
  EXPECT_TRUE(read<m::KvEntries>(many()));
}

// -- consistency -----------------------------------------------------------------

TEST_F(readers, confirm_by_a_read_index_without_a_lease) {
  world_.put("a", "1");
  world_.no_lease();
  world_.raft_peer().read_index = 1;
  EXPECT_EQ(read<m::KvEntries>(get_of("a"))->entries(0).value(), "1");
  EXPECT_EQ(world_.raft_peer().asked, 1);
}

// The state machine announces a batch before the raft_peer, on another thread, says that it is
// applied.
TEST_F(readers, believe_the_raft_peer_that_the_state_is_new_enough) {
  const auto written = world_.put("a", "1");
  world_.settle();
  world_.leads().applied(written - 1);
  world_.no_lease();
  world_.raft_peer().read_index = written;
  const auto reply =
      world_.answer_of<m::KvEntries>(world_.ask(get_of("a"), std::chrono::seconds(2)));
  ASSERT_TRUE(reply) << reply.error().detail;
  EXPECT_EQ(reply->entries(0).value(), "1");
}

TEST_F(readers, confirm_under_a_lease_what_another_server_may_have_shown) {
  const auto written = world_.put("a", "1");
  world_.leads().announces(written + 1);
  world_.raft_peer().read_index = written + 1;
  EXPECT_TRUE(read<m::KvEntries>(get_of("a")));
  EXPECT_EQ(world_.raft_peer().asked, 1);
}

TEST_F(readers, ask_for_a_consistent_read_even_under_a_lease) {
  world_.put("a", "1");
  world_.raft_peer().read_index = 1;
  auto get = get_of("a");
  get.mutable_options()->set_consistency(m::CONSISTENT);
  EXPECT_EQ(read<m::KvEntries>(get)->meta().consistency(), m::CONSISTENT);
  EXPECT_EQ(world_.raft_peer().asked, 1);
}

TEST_F(readers, say_that_there_is_no_leader) {
  world_.no_lease();
  const auto reply = read<m::KvEntries>(get_of("a"));
  ASSERT_FALSE(reply);
  EXPECT_EQ(reply.error().code, errc::no_leader);
  EXPECT_EQ(reply.error().detail, "No cluster leader");
}

TEST_F(readers, serve_a_stale_read_without_a_leader) {
  world_.put("a", "1");
  world_.no_lease();
  world_.leads().leader_is("");
  world_.leads().leads(false);
  auto get = get_of("a");
  get.mutable_options()->set_consistency(m::STALE);
  const auto reply = read<m::KvEntries>(get);
  ASSERT_TRUE(reply);
  EXPECT_FALSE(reply->meta().known_leader());
  EXPECT_EQ(reply->meta().consistency(), m::STALE);
}

// -- catalog -----------------------------------------------------------------------

constexpr const char* web_on_n1 = R"(register { node: "n1" address: "1.1.1.1"
    node_meta { key: "rack" value: "r1" }
    service { id: "web1" service: "web" tags: "Blue" tags: "v2" port: 80 }
    checks { check_id: "c1" name: "c1" status: "passing" service_id: "web1" } })";

TEST_F(readers, wake_a_service_query_by_its_own_check_and_not_by_another_service) {
  const auto first = world_.apply(web_on_n1);
  auto waiting = world_.ask(health_of("web", first));
  world_.settle();
  world_.apply(R"(register { node: "n2" address: "1.1.1.2" service { service: "db" } })");
  world_.settle();
  const auto failed = world_.apply(R"(register { node: "n1" address: "1.1.1.1"
      skip_node_update: true
      checks { check_id: "c1" name: "c1" status: "critical" service_id: "web1" } })");
  const auto reply = world_.answer_of<m::ServiceHealth>(std::move(waiting));
  ASSERT_TRUE(reply);
  EXPECT_EQ(reply->meta().index(), failed);
  EXPECT_EQ(reply->instances(0).checks(0).status(), "critical");
}

TEST_F(readers, wake_who_waits_for_a_service_that_is_not_there_by_another_one) {
  const auto first = world_.apply(R"(register { node: "n1" address: "1.1.1.1" })");
  m::ServiceNodesQuery nodes;
  nodes.mutable_selection()->set_service("none");
  nodes.mutable_options()->set_min_index(first);
  m::ServiceChecksQuery checks;
  checks.set_service("none");
  checks.mutable_options()->set_min_index(first);
  auto waiting_for_nodes = world_.ask(nodes);
  auto waiting_for_health = world_.ask(health_of("none", first));
  auto waiting_for_checks = world_.ask(checks);
  world_.settle();
  const auto other = world_.apply(web_on_n1);
  EXPECT_EQ(world_.answer_of<m::ServiceNodes>(std::move(waiting_for_nodes))->meta().index(), other);
  EXPECT_EQ(world_.answer_of<m::ServiceHealth>(std::move(waiting_for_health))->meta().index(),
            other);
  EXPECT_EQ(world_.answer_of<m::HealthChecks>(std::move(waiting_for_checks))->meta().index(),
            other);
}

TEST_F(readers, wait_on_for_checks_of_a_service_of_which_the_filter_shows_none) {
  m::ServiceChecksQuery query;
  query.set_service("web");
  query.mutable_options()->set_filter("Status == critical");
  query.mutable_options()->set_min_index(world_.apply(web_on_n1));
  auto waiting = world_.ask(query);
  world_.settle();
  world_.apply(R"(register { node: "n2" address: "1.1.1.2" checks { check_id: "other" } })");
  world_.settle();
  const auto failed = world_.apply(R"(register { node: "n1" address: "1.1.1.1"
      skip_node_update: true
      checks { check_id: "c1" name: "c1" status: "critical" service_id: "web1" } })");
  EXPECT_EQ(world_.answer_of<m::HealthChecks>(std::move(waiting))->meta().index(), failed);
}

TEST_F(readers, choose_instances_by_state_meta_tags_and_filter) {
  world_.apply(web_on_n1);
  world_.apply(R"(register { node: "n2" address: "1.1.1.2"
      service { id: "web2" service: "web" tags: "blue" port: 81 }
      checks { check_id: "c2" name: "c2" status: "critical" service_id: "web2" } })");
  const auto count = [&](auto&& change) {
    auto query = health_of("web");
    change(query);
    const auto reply = read<m::ServiceHealth>(query);
    return reply ? reply->instances_size() : -1;
  };
  EXPECT_EQ(count([](auto&) {}), 2);
  EXPECT_EQ(count([](auto& q) { q.set_only_passing(true); }), 1);
  EXPECT_EQ(count([](auto& q) { q.mutable_selection()->add_tags("BLUE"); }), 2);
  EXPECT_EQ(count([](auto& q) { (*q.mutable_options()->mutable_node_meta())["rack"] = "r1"; }), 1);
  EXPECT_EQ(count([](auto& q) { q.mutable_options()->set_filter("Service.Port == 81"); }), 1);
  EXPECT_EQ(count([](auto& q) { q.mutable_options()->set_filter("Service.Foo == 81"); }), -1);
}

TEST_F(readers, list_only_services_of_which_an_instance_matches) {
  world_.apply(web_on_n1);
  world_.apply(R"(register { node: "n2" address: "1.1.1.2" service { service: "db" } })");
  m::ServicesQuery query;
  query.mutable_options()->set_filter("ServicePort == 80");
  const auto reply = read<m::Services>(query);
  ASSERT_TRUE(reply);
  ASSERT_EQ(reply->services_size(), 1);
  EXPECT_EQ(reply->services().at("web").tags_size(), 2);
}

TEST_F(readers, keep_a_node_whose_services_are_all_filtered_out) {
  world_.apply(web_on_n1);
  m::NodeServicesQuery query;
  query.set_node("n1");
  query.mutable_options()->set_filter("Service == db");
  const auto reply = read<m::NodeServices>(query);
  ASSERT_TRUE(reply);
  EXPECT_EQ(reply->node().node(), "n1");
  EXPECT_EQ(reply->services_size(), 0);
}

TEST_F(readers, wake_a_waiter_for_an_unknown_node) {
  const auto first = world_.apply(web_on_n1);
  m::NodeServicesQuery query;
  query.set_node("n9");
  query.mutable_options()->set_min_index(first);
  auto waiting = world_.ask(query);
  world_.settle();
  const auto made = world_.apply(R"(register { node: "n9" address: "1.1.1.9" })");
  EXPECT_EQ(world_.answer_of<m::NodeServices>(std::move(waiting))->meta().index(), made);
}

// -- configuration entries ---------------------------------------------------------

TEST_F(readers, wake_who_waits_for_an_entry_by_a_change_of_one) {
  const auto first = world_.apply(
      "config_entry_set { entry { service_resolver { kind: 'service-resolver' name: 'web' } } }");
  m::ConfigEntriesQuery query;
  query.set_kind("service-resolver");
  query.mutable_options()->set_min_index(first);
  auto waiting = world_.ask(query);
  world_.settle();
  world_.apply(web_on_n1);
  world_.settle();
  const auto gone = world_.apply("config_entry_delete { kind: 'service-resolver' name: 'web' }");
  const auto reply = world_.answer_of<m::ConfigEntries>(std::move(waiting));
  ASSERT_TRUE(reply);
  EXPECT_EQ(reply->meta().index(), gone);
  EXPECT_TRUE(reply->entries().empty());
}

std::string resolver(const std::string& name, const std::string& more = "") {
  return "config_entry_set { entry { service_resolver { kind: 'service-resolver' name: '" + name +
         "' " + more + " } } }";
}

TEST_F(readers, wake_queries_of_entries_only_by_their_kind_and_name) {
  const auto first = world_.apply(resolver("web", "redirect { service: 'app' }"));
  m::ConfigEntriesQuery of_kind;
  of_kind.set_kind("service-resolver");
  of_kind.mutable_options()->set_min_index(first);
  auto of_name = of_kind;
  of_name.set_name("WEB");
  m::DiscoveryChainQuery of_chain;
  of_chain.set_service("web");
  of_chain.set_datacenter("dc1");
  of_chain.mutable_options()->set_min_index(first);
  auto kind = world_.ask(of_kind);
  auto name = world_.ask(of_name);
  auto chain = world_.ask(of_chain);
  const auto apply = [&](const std::string& command) {
    world_.settle();
    return world_.apply(command);
  };
  apply("config_entry_set { entry { mesh { kind: 'mesh' } } }");
  const auto other = apply(resolver("db"));
  const auto target = apply(resolver("app"));
  const auto own = apply(resolver("web"));
  EXPECT_EQ(world_.answer_of<m::ConfigEntries>(std::move(kind))->meta().index(), other);
  EXPECT_EQ(world_.answer_of<m::DiscoveryChains>(std::move(chain))->meta().index(), target);
  EXPECT_EQ(world_.answer_of<m::ConfigEntries>(std::move(name))->meta().index(), own);
}

// -- the timeline ------------------------------------------------------------------

std::string check_is(const std::string& id, const std::string& status) {
  return "register { node: 'n1' address: '10.0.0.1' checks { node: 'n1' check_id: '" + id +
         "' status: '" + status + "' } }";
}

TEST_F(readers, wake_who_waits_for_one_check_by_its_turns_alone) {
  for (const auto* id : {"a", "b"})
    world_.apply(check_is(id, "passing"));
  const auto first = world_.apply(check_is("a", "critical"));
  m::TimelineQuery query;
  query.set_check("A");
  EXPECT_EQ(read<m::Timeline>(query)->meta().index(), first);
  query.mutable_options()->set_min_index(first);
  query.set_only_new(true);
  auto waiting = world_.ask(query);
  world_.settle();
  world_.apply(check_is("b", "critical"));
  world_.settle();
  const auto second = world_.apply(check_is("a", "passing"));
  const auto reply = world_.answer_of<m::Timeline>(std::move(waiting));
  ASSERT_TRUE(reply);
  EXPECT_EQ(reply->meta().index(), second);
  ASSERT_EQ(reply->entries_size(), 1);
  EXPECT_EQ(reply->entries(0).was(), "critical");
}

TEST_F(readers, keep_of_the_timeline_what_is_asked_for) {
  world_.apply(check_is("serfHealth", "passing"));
  world_.apply(check_is("disk", "passing"));
  world_.apply(check_is("disk", "critical"));
  world_.apply(check_is("disk", "warning"));
  const auto count = [this](const std::string& text) {
    m::TimelineQuery query;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &query)) << text;
    const auto reply = read<m::Timeline>(query);
    return reply ? reply->entries_size() : -1;
  };
  EXPECT_EQ(count(""), 3);
  EXPECT_EQ(count("kinds: 'member'"), 1);
  EXPECT_EQ(count("kinds: 'member' kinds: 'check'"), 3);
  EXPECT_EQ(count("node: 'N1' check: 'DISK'"), 2);
  EXPECT_EQ(count("node: 'n2'"), 0);
  EXPECT_EQ(count("service: 'web'"), 0);
  EXPECT_EQ(count("since: 9000000000000000000"), 0);
  EXPECT_EQ(count("options { filter: 'Now == critical' }"), 1);
  EXPECT_EQ(count("page { limit: 2 }"), 2);
  EXPECT_EQ(count("options { filter: 'Time == 1' }"), -1);
}

}  // namespace
}  // namespace troupe::actors::reads::readers_cases
