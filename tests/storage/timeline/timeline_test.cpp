#include "messages/catalog/timeline.hpp"

#include <google/protobuf/text_format.h>

#include "messages/limits/timeline.hpp"
#include "storage/timeline/read_timeline.hpp"
#include "tests/storage/replica.hpp"

namespace troupe::storage::tests::timeline_cases {
namespace {

using lines = std::vector<std::string>;

constexpr std::int64_t noon_ms = 1'800'000'000'000;

m::Command command(const std::string& text) {
  m::Command read;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &read)) << text;
  return read;
}

m::Command node(const std::string& name, const std::string& rest = "") {
  return command("register { node: '" + name + "' address: '10.0.0.1' " + rest + " }");
}

m::Command check(const std::string& id, const std::string& status, const std::string& output,
                 const std::string& rest = "") {
  return node("n1", "checks { node: 'n1' check_id: '" + id + "' status: '" + status +
                        "' output: '" + output + "' " + rest + " }");
}

m::Command without(const std::string& what) {
  return command("deregister { node: 'n1' " + what + " }");
}

m::Command session(const std::string& id, const std::string& rest = "") {
  return command("session_create { session { id: '" + id + "' node: 'n1' ttl: '10s' " + rest +
                 " } }");
}

m::Command lock(const std::string& key, const std::string& owner) {
  return command("kv { verb: LOCK entry { key: '" + key + "' session: '" + owner + "' } }");
}

m::LogEntry entry_of(m::LogEntry::Kind kind, std::uint64_t index, std::string data) {
  m::LogEntry entry;
  entry.set_index(index);
  entry.set_term(3);
  entry.set_kind(kind);
  entry.set_data(std::move(data));
  return entry;
}

class timeline : public testing::Test {
 protected:
  timeline() { store.written_at_ms = noon_ms; }

  m::Timeline read(const m::TimelineQuery& query = {}) {
    m::Timeline found;
    found.mutable_meta()->set_index(read_timeline(
        store.read(), query, [](const auto&) { return true; }, found));
    return found;
  }
  // "check disk on n1: passing -> critical (full)", the newest last.
  lines told() {
    lines all;
    const auto found = read();
    for (auto each = found.entries().rbegin(); each != found.entries().rend(); ++each)
      all.push_back(what_happened(*each) + (each->text().empty() ? "" : " (" + each->text() + ")"));
    return all;
  }
  // What the command has brought.
  lines after(const m::Command& what) {
    const auto before = told().size();
    store.run(what);
    const auto all = told();
    return {all.begin() + static_cast<std::ptrdiff_t>(before), all.end()};
  }
  applied_batch servers(const std::string& text) {
    m::RaftConfiguration configuration;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &configuration));
    return store.run_entries({entry_of(m::LogEntry::CONFIGURATION, store.index() + 1,
                                       configuration.SerializeAsString())});
  }
  void elected(const std::string& id) {
    store.run_entries({entry_of(m::LogEntry::NOOP, store.index() + 1, id)});
  }

  temporary_directory directory;
  replica store{directory.path()};
};

TEST_F(timeline, tells_of_a_check_when_its_status_turns) {
  const struct {
    m::Command command;
    lines told;
  } steps[] = {
      {check("disk", "critical", ""), {}},  // registered, and not run yet
      {check("disk", "passing", "free"), {}},
      {check("disk", "passing", "still free"), {}},
      {check("disk", "warning", "90%"), {"check disk on n1: passing -> warning (90%)"}},
      {check("disk", "critical", "full"), {"check disk on n1: warning -> critical (full)"}},
      {check("disk", "critical", "fuller"), {}},
      {check("disk", "passing", ""), {"check disk on n1: critical -> passing"}},
      {check("disk", "critical", ""), {"check disk on n1: passing -> critical"}},
      {without("check_id: 'disk'"), {"check disk on n1: critical -> removed"}},
      {check("disk", "passing", "free"), {}},
      {without("check_id: 'disk'"), {}},
      {check("new", "critical", ""), {}},
      {check("new", "critical", "refused"), {"check new on n1: critical (refused)"}},
      {check("unborn", "critical", ""), {}},
      {without("check_id: 'unborn'"), {}},
  };
  for (const auto& each : steps)
    EXPECT_EQ(after(each.command), each.told) << each.command.ShortDebugString();
}

TEST_F(timeline, names_the_service_of_a_check_and_cuts_its_output_between_characters) {
  store.run(node("n1", "service { id: 'web1' service: 'web' port: 80 }"));
  std::string long_output;
  while (long_output.size() < 2 * m::limits::timeline_text_bytes_max)
    long_output += "€";
  store.run(check("http", "critical", long_output, "service_id: 'web1' name: 'the web'"));
  const auto found = read();
  ASSERT_EQ(found.entries_size(), 1);
  const auto& entry = found.entries(0);
  EXPECT_EQ(what_happened(entry), "check http of web1 (web) on n1: critical");
  EXPECT_EQ(entry.name(), "the web");
  EXPECT_EQ(entry.index(), store.index());
  EXPECT_EQ(entry.number(), 1U);
  EXPECT_EQ(entry.time(), noon_ms * 1'000'000);
  EXPECT_EQ(entry.text(), long_output.substr(0, m::limits::timeline_text_bytes_max / 3 * 3));
}

TEST_F(timeline, tells_of_members_and_maintenance_by_their_checks) {
  EXPECT_EQ(after(check("serfHealth", "passing", "alive")), lines{"member n1: alive (alive)"});
  EXPECT_EQ(after(check("serfHealth", "critical", "lost")),
            lines{"member n1: alive -> failed (lost)"});
  EXPECT_EQ(after(check("serfHealth", "passing", "alive")),
            lines{"member n1: failed -> alive (alive)"});
  EXPECT_EQ(after(check("_node_maintenance", "critical", "", "notes: 'new disk'")),
            lines{"maintenance of n1: on (new disk)"});
  EXPECT_EQ(after(check("_node_maintenance", "critical", "", "notes: 'newer disk'")), lines{});
  EXPECT_EQ(after(without("check_id: '_node_maintenance'")),
            lines{"maintenance of n1: on -> off (newer disk)"});
  store.run(node("n1", "service { id: 'web1' service: 'web' }"));
  EXPECT_EQ(
      after(check("_service_maintenance:web1", "critical", "", "service_id: 'web1' notes: 'v2'")),
      lines{"maintenance of web1 (web) on n1: on (v2)"});
  EXPECT_EQ(after(without("")),
            (lines{"maintenance of web1 (web) on n1: on -> off (v2)", "member n1: alive -> left"}));
  EXPECT_EQ(after(node("external")), lines{}) << "no member";
}

TEST_F(timeline, says_why_a_session_ended) {
  store.run_all({check("serfHealth", "passing", ""), check("c", "passing", ""),
                 session("s1", "name: 'lock'"), session("s2"), session("s3"), session("s4"),
                 session("s5", "node_checks: 'c'"), session("s6", "node_checks: 'serfHealth'"),
                 lock("a", "s2")});
  EXPECT_EQ(after(command("session_destroy { id: 's1' is_expired: true }")),
            lines{"session s1 (lock) on n1: ended (not renewed within its TTL of 10s)"});
  EXPECT_EQ(after(command("session_destroy { id: 's2' }")),
            lines{"session s2 on n1: ended (destroyed)"});
  EXPECT_EQ(after(command("session_destroy { id: 's3' }")), lines{}) << "it held nothing";
  EXPECT_EQ(after(command("session_destroy { id: 's3' }")), lines{}) << "it is gone";
  EXPECT_EQ(after(check("c", "critical", "down")),
            (lines{"check c on n1: passing -> critical (down)",
                   "session s5 on n1: ended (its check c is critical)"}));
  EXPECT_EQ(read().entries(0).check_id(), "c");
  EXPECT_EQ(after(check("serfHealth", "critical", "")),
            (lines{"member n1: alive -> failed", "session s6 on n1: ended (its node has failed)"}));
  EXPECT_EQ(after(without("")),
            (lines{"check c on n1: critical -> removed", "member n1: failed -> left",
                   "session s4 on n1: ended (its node has left)"}));
}

TEST_F(timeline, tells_of_servers_and_their_leader) {
  servers("servers { id: 'a' node: 'n1' address: '10.0.0.1:8300' }");
  elected("a");
  servers(
      "servers { id: 'a' node: 'n1' address: '10.0.0.1:8300' }"
      "servers { id: 'b' node: 'n2' address: '10.0.0.2:8300' non_voter: true }");
  servers(
      "servers { id: 'a' node: 'n1' address: '10.0.0.9:8300' }"
      "servers { id: 'b' node: 'n2' address: '10.0.0.2:8300' }");
  elected("b");
  elected("");  // within a term
  servers("servers { id: 'b' node: 'n2' address: '10.0.0.2:8300' }");
  elected("b");
  elected("\xFF");
  EXPECT_EQ(
      told(),
      (lines{"server n1: voter (10.0.0.1:8300)", "leader: n1 (elected in term 3)",
             "server n2: non-voter (10.0.0.2:8300)",
             "server n2: non-voter -> voter (10.0.0.2:8300)",
             "leader: n1 -> n2 (elected in term 3)", "server n1: voter -> removed (10.0.0.9:8300)",
             "leader: n2 (elected in term 3)", "leader: n2 -> \xEF\xBF\xBD (elected in term 3)"}));
}

TEST_F(timeline, leaves_out_what_a_refused_transaction_did) {
  store.run_all({check("a", "passing", ""), check("b", "passing", "")});
  const std::string fails = "check { verb: 'set' check { node: 'n1' check_id: ";
  const auto both =
      fails + "'a' status: 'critical' } } } ops { " + fails + "'b' status: 'critical' } } }";
  const auto refused =
      store.run(command("txn { ops { " + both + " ops { kv { verb: 'cas' key: 'k' index: 9 } } }"));
  EXPECT_EQ(refused.result.txn().errors_size(), 1);
  EXPECT_TRUE(refused.changes.told.empty());
  EXPECT_EQ(told(), lines{});
  const auto made = store.run(command("txn { ops { " + both + " }"));
  EXPECT_EQ(made.changes.told.size(), 2U);
  EXPECT_EQ(told(),
            (lines{"check a on n1: passing -> critical", "check b on n1: passing -> critical"}));
  const auto found = read();
  EXPECT_EQ(to_text(place_of(found.entries(0))), std::to_string(store.index()) + ".2");
  EXPECT_EQ(to_text(place_of(found.entries(1))), std::to_string(store.index()) + ".1");
}

TEST_F(timeline, tells_nothing_where_the_leader_does_not_say_when) {
  store.written_at_ms = 0;
  const auto silent = store.run_all({check("c", "passing", ""), check("c", "critical", "x")});
  EXPECT_TRUE(silent.changes.told.empty());
  EXPECT_FALSE(silent.changes.touches(topics::timeline));
  servers("servers { id: 'a' node: 'n1' }");
  elected("a");
  EXPECT_EQ(told(), lines{});
}

TEST_F(timeline, keeps_the_latest_ten_thousand) {
  constexpr auto most = m::limits::timeline_entries_max;
  constexpr std::uint64_t more = 7;
  store.run(check("c", "passing", ""));
  for (std::uint64_t made = 0; made < most + more;) {
    std::vector<m::Command> some;
    for (; some.size() < 500 && made < most + more; ++made)
      some.push_back(check("c", made % 2 == 0 ? "critical" : "passing", ""));
    store.run_all(some);
  }
  const auto found = read();
  ASSERT_EQ(static_cast<std::size_t>(found.entries_size()), most);
  EXPECT_EQ(found.entries(0).index(), store.index());
  EXPECT_EQ(found.entries().rbegin()->index(), store.index() - most + 1);
}

TEST_F(timeline, is_the_same_however_its_entries_came_and_goes_with_a_snapshot) {
  const std::vector<m::Command> commands = {check("serfHealth", "passing", ""),
                                            check("c", "critical", "no"),
                                            session("s"),
                                            lock("k", "s"),
                                            check("c", "passing", ""),
                                            without("")};
  store.run_all(commands);
  const temporary_directory other_directory;
  replica other{other_directory.path()};
  other.written_at_ms = noon_ms;
  for (const auto& each : commands)
    other.run(each);
  EXPECT_EQ(store.dump(), other.dump());

  const auto before = told();
  EXPECT_EQ(before.size(), 5U);
  const auto snapshot = store.machine().take_snapshot();
  ASSERT_TRUE(snapshot);
  store.run(check("serfHealth", "passing", ""));
  EXPECT_NE(told(), before);
  ASSERT_TRUE(store.machine().restore(*snapshot));
  EXPECT_EQ(told(), before);
}

// -- reading ------------------------------------------------------------------------

TEST_F(timeline, is_read_in_pages_whose_ends_are_the_same_on_every_server) {
  store.run(check("c", "passing", ""));
  for (const auto* status : {"critical", "passing", "critical", "passing", "critical"})
    store.run(check("c", status, ""));
  m::TimelineQuery query;
  query.mutable_page()->set_limit(2);
  std::vector<std::uint64_t> seen;
  for (int pages = 0; pages < 4; ++pages) {
    const auto page = read(query);
    for (const auto& entry : page.entries())
      seen.push_back(entry.index());
    query.mutable_page()->set_after(page.last());
    if (page.last().empty())
      break;
  }
  EXPECT_EQ(seen, (std::vector<std::uint64_t>{6, 5, 4, 3, 2}));
  query.mutable_page()->set_after("3.7");
  EXPECT_EQ(read(query).entries(0).index(), 3U);
  query.mutable_page()->set_after("no place");
  EXPECT_TRUE(read(query).entries().empty());
}

TEST_F(timeline, has_the_index_of_what_was_asked_for) {
  EXPECT_EQ(read().meta().index(), 1U);
  store.run_all({check("a", "passing", ""), check("b", "passing", ""), check("a", "critical", ""),
                 check("b", "critical", ""), put("k", "v")});
  const auto of_check = [&](const std::string& id, std::uint64_t min_index, bool only_new = false) {
    m::TimelineQuery query;
    query.mutable_options()->set_min_index(min_index);
    query.set_only_new(only_new);
    m::Timeline found;
    const auto index = read_timeline(
        store.read(), query, [&](const auto& entry) { return entry.check_id() == id; }, found);
    return std::pair(index, found.entries_size());
  };
  EXPECT_EQ(of_check("a", 0), std::pair(std::uint64_t{3}, 1));
  EXPECT_EQ(of_check("b", 0), std::pair(std::uint64_t{4}, 1));
  EXPECT_EQ(of_check("none", 0), std::pair(std::uint64_t{4}, 0));
  // Nobody who waits is woken by what is another's, or told of an index beyond all that there is.
  EXPECT_EQ(of_check("none", 2), std::pair(std::uint64_t{2}, 0));
  EXPECT_EQ(of_check("none", 99), std::pair(std::uint64_t{4}, 0));
  EXPECT_EQ(of_check("a", 2, true), std::pair(std::uint64_t{3}, 1));
  EXPECT_EQ(of_check("a", 3, true), std::pair(std::uint64_t{3}, 0));
}

}  // namespace
}  // namespace troupe::storage::tests::timeline_cases
