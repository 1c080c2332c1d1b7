// Queries that select from cached lists, against the same queries without a cache.
#include "actors/blocking_query/list_cache.hpp"

#include <deque>
#include <random>
#include <set>
#include <thread>

#include <google/protobuf/text_format.h>

#include "actors/blocking_query/acl_view.hpp"
#include "actors/catalog/catalog_queries.hpp"
#include "actors/catalog/requests.hpp"
#include "actors/kv_shard/kv_queries.hpp"
#include "actors/kv_shard/requests.hpp"
#include "actors/prepared_query/prepared_queries.hpp"
#include "actors/prepared_query/requests.hpp"
#include "messages/acl/built_in.hpp"
#include "messages/json/json_codec.hpp"
#include "storage/catalog/check_tally.hpp"
#include "storage/catalog/read_catalog.hpp"
#include "storage/catalog/read_overview.hpp"
#include "tests/storage/replica.hpp"

namespace troupe::actors::reads::list_cache_cases {
namespace {

using storage::read_transaction;
using texts = std::vector<std::string>;

template <class Message>
Message parse(const std::string& text) {
  Message message;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &message)) << text;
  return message;
}

struct evaluation {
  std::string response;  // with its index and filtered flag
  std::vector<row_ptr> shared;
};

template <class Request>
evaluation evaluate(const read_transaction& txn, const Request& request, list_cache* cache,
                    const caller* who = nullptr) {
  m::filter::expression filter;
  if (const auto* root = query<Request>::filter_root())
    filter = *m::filter::expression::compile(request.options().filter(), *root);
  acl_view view(nullptr, who);
  answer_to<Request> reply;
  row_list rows;
  const list_sharing sharing{cache, &rows, request.options().min_index() != 0};
  const auto index = query<Request>::run(txn, request, filter, view, {reply, sharing});
  rows.copy_into(reply);
  return {std::to_string(index) + (view.is_filtered() ? " filtered " : " ") + m::to_json(reply),
          std::move(rows.rows)};
}

caller_ptr token(std::string_view accessor, const char* rules) {
  m::AclRights rights;
  rights.set_accessor_id(std::string(accessor));
  rights.add_sources()->set_rules(rules);
  return caller_with(rights, true);
}

class cached_lists : public testing::Test {
 protected:
  // Replaces each <a|b> with one of its alternatives, the innermost first.
  std::string expand(std::string text) {
    for (auto end = text.find('>'); end != std::string::npos; end = text.find('>')) {
      const auto start = text.rfind('<', end);
      texts choices(1);
      for (const char letter : text.substr(start + 1, end - start - 1)) {
        if (letter == '|')
          choices.emplace_back();
        else
          choices.back() += letter;
      }
      text.replace(start, end - start + 1, choices[random_() % choices.size()]);
    }
    return text;
  }

  void write(const std::string& command) {
    std::vector entries{
        storage::tests::command_entry(store_.index() + 1, parse<m::Command>(command))};
    ASSERT_TRUE(store_.machine().apply(entries));
  }

  // Some are refused, transactions after their first writes.
  void write_at_random() {
    const auto node = expand(" node: '<n1|N1|n2|n3|n10>' ");
    const auto id = expand("'<a|A|ab|c>' ");
    const auto key = " key: '<a|a/|a/b/|b/|a/" + std::string(500, 'k') + "><|1|2|3>' ";
    const auto check = " check { " + node + "check_id: '<1|2|x|X>' service_id: <''|" + id + "|" +
                       id + "> status: '<passing|passing|warning|critical>' output: '<|o>' } ";
    const auto service =
        " service { id: " + id +
        "service: '<web|web|Web|db>' <|tags: 'x'> <|tags: 'Y'> port: <1|2> <||connect { native: "
        "true }|kind: 'connect-proxy' proxy { destination_service_name: '<web|db>' }> } ";
    const auto on_node = "register { " + node + "address: '10.0.0.<1|2>' ";
    const auto only = on_node + "skip_node_update: true ";
    const texts commands = {
        on_node +
            "<||id: '11111111-2222-3333-4444-555555555555'> <|node_meta { key: 'r' value: '1' }> }",
        only + service + "}",
        only + service + check + "}",
        only + check + "}",
        only + check + "}",
        "deregister { " + node + "<|service_id: " + id + "|check_id: '1'|check_id: 'x'> }",
        "kv { entry { " + key + "value: '<1|2>' } }",
        "kv { verb: <DELETE|DELETE_TREE|LOCK|LOCK|UNLOCK> entry { " + key + "session: 's' } }",
        "<session_create { session { id: 's' " + node +
            "behavior: '<release|delete>' } }|session_destroy { id: 's' }>",
        "txn { ops { kv { verb: 'set' " + key + "} } ops { check { verb: '<set|delete>' " + check +
            "} } <|ops { kv { verb: 'cas' key: 'a' index: 1 } }> }",
        "<reap_tombstones { up_to_index: 9999 }|coordinates { updates { " + node +
            "coord { vec: [0, 0.00<1|4|9>] } } }>"};
    write(expand(commands[random_() % commands.size()]));
  }

  template <class Request>
  void compare(read_transaction& txn, list_cache& cache, const std::string& fields,
               const std::string& filter) {
    const auto text = expand(fields +
                             " options { <|min_index: 1> <||near: 'n2'> <||||merge_central_config: "
                             "true> <||||node_meta { key: 'r' value: '1' }> <|||filter: '" +
                             filter + "'> }");
    const auto request = parse<Request>(text);
    const auto* who = callers_[random_() % callers_.size()].get();
    const auto plain = evaluate(txn, request, nullptr, who);
    txn.limit_rows(random_() % 3 == 0 ? random_() % 30 : SIZE_MAX);
    auto found = evaluate(txn, request, &cache, who);
    const bool is_aborted = txn.rows_left() == 0;
    txn.limit_rows(SIZE_MAX);
    if (is_aborted)
      found = evaluate(txn, request, &cache, who);
    EXPECT_EQ(found.response, plain.response) << request.GetTypeName() << ' ' << text;
    shared_rows_[request.GetTypeName()] += found.shared.size();
  }

  void compare_all(read_transaction& txn, list_cache& cache) {
    const std::string selection =
        "selection { service: '<web|WEB|db>' <||by: CONNECT> <|||tags: 'X'|tags: ['x', 'y']> }";
    compare<m::ServiceHealthQuery>(txn, cache, selection + "<||only_passing: true>",
                                   "Service.Port == 1");
    compare<m::ServiceNodesQuery>(txn, cache, selection, "ServicePort == 1");
    compare<m::NodesQuery>(txn, cache, "", "Node != n2");
    compare<m::ServiceChecksQuery>(txn, cache, "service: '<web|WEB|db>'", "Output == o");
    compare<m::ChecksInStateQuery>(txn, cache, "state: '<any|ANY|passing|Critical>'",
                                   "Output == o");
    compare<m::KvList>(txn, cache, "prefix: '<|a|a/|a/b/>'", "");
  }

  void put_instance(int number, const std::string& status = "passing") {
    const auto id = "'" + std::to_string(number) + "'";
    write("register { node: 'n' address: '10.0.0.1' service { service: 'web' id: " + id +
          " } check { node: 'n' check_id: " + id + " service_id: " + id + " status: '" + status +
          "' } }");
  }
  void put_instances(int count) {
    for (int number = 0; number < count; ++number)
      put_instance(number);
  }
  std::vector<row_ptr> shared_web(list_cache& cache) {
    const auto txn = store_.read();
    auto found = evaluate(txn, web_, &cache);
    EXPECT_EQ(found.response, evaluate(txn, web_, nullptr).response);
    return std::move(found.shared);
  }
  storage::write_transaction begin_write() {
    return std::move(*storage::write_transaction::open(
        const_cast<storage::environment&>(store_.machine().state())));
  }

  troupe::tests::temporary_directory folder_;
  storage::tests::replica store_{folder_.path()};
  std::minstd_rand random_{1};
  std::map<std::string, std::size_t> shared_rows_;
  const m::ServiceHealthQuery web_ = parse<m::ServiceHealthQuery>("selection { service: 'web' }");
  const std::vector<caller_ptr> callers_ = {
      nullptr, token("all", ""),
      token("one", R"(node "n1" { policy = "deny" } key_prefix "a/b" { policy = "deny" })"),
      token("two", R"(service "web" { policy = "deny" } key "a1" { policy = "deny" })"),
      token(m::acl::anonymous_accessor, R"(node "n2" { policy = "deny" })")};
};

TEST_F(cached_lists, equal_a_plain_evaluation_after_every_random_write) {
  constexpr std::size_t tiny_bytes = 12'000;
  list_cache roomy(process_cache_budget, 0);
  cache_budget budget(tiny_bytes * 8 / 5);  // the rest is reserved
  list_cache tiny(budget, 4);
  std::deque<read_transaction> snapshots;
  std::optional<storage::snapshot_file> saved;
  for (int step = 1; step <= 1500 && !HasFailure(); ++step) {
    SCOPED_TRACE(step);
    write_at_random();
    if (step % 300 == 200)
      saved = *store_.machine().take_snapshot();
    if (step % 300 == 250) {
      ASSERT_TRUE(store_.machine().restore(*saved));
    }
    while (random_() % 10 == 0)
      store_.machine().state().journal().sweep();
    if (step % 6 == 0)
      tiny.sweep();
    snapshots.push_front(store_.read());
    if (snapshots.size() > 8)
      snapshots.pop_back();
    compare_all(snapshots.front(), roomy);
    compare_all(snapshots[random_() % snapshots.size()], step % 2 == 0 ? roomy : tiny);
    EXPECT_LE(tiny.bytes(), tiny_bytes);
  }
  for (const auto& [type, rows] : shared_rows_)
    EXPECT_GT(rows, 500U) << type;
}

TEST_F(cached_lists, give_a_prepared_query_the_same_instances_in_the_same_order) {
  list_cache cache(process_cache_budget, 0);
  for (int step = 0; step < 500; ++step) {
    write_at_random();
    auto txn = store_.read();
    compare<m::PreparedQueryExecute>(
        txn, cache,
        "shuffle_seed: <1|2|3> limit: <0|0|2> definition { service { service: '<web|db>' "
        "<|only_passing: true> <||tags: '!x'> <||connect: true> } }",
        "");
  }
  EXPECT_GT(cache.bytes(), 0U);
}

TEST_F(cached_lists, the_selected_services_are_those_of_the_selected_instances) {
  std::size_t listed = 0;
  for (int step = 0; step < 500; ++step) {
    write_at_random();
    const auto txn = store_.read();
    const auto* who = callers_[random_() % callers_.size()].get();
    const auto request =
        parse<m::ServicesQuery>(expand("options { <node_meta { key: 'r' value: '1' } <|filter: "
                                       "'ServicePort == 1'>|filter: 'Node != n2'> }"));
    const auto filter =
        *m::filter::expression::compile(request.options().filter(), *m::ServiceNode::descriptor());
    acl_view plain(nullptr, who);
    std::map<std::string, std::set<std::string>> wanted;
    m::ServiceNodes all;
    for (const auto* selection : {"service: 'web'", "service: 'db'"})
      storage::read_service_nodes(txn, parse<m::ServiceSelection>(selection), all);
    plain.filter(all);
    for (const auto& row : all.nodes()) {
      if (filter.matches(row) &&
          (request.options().node_meta().empty() || row.node_meta().contains("r")))
        wanted[row.service_name()].insert(row.service_tags().begin(), row.service_tags().end());
    }
    acl_view view(nullptr, who);
    m::Services reply;
    query<m::ServicesQuery>::run(txn, request, filter, view, reply);
    decltype(wanted) found;
    for (const auto& [name, tags] : reply.services())
      found[name].insert(tags.tags().begin(), tags.tags().end());
    ASSERT_EQ(found, wanted) << step;
    ASSERT_EQ(view.is_filtered(), plain.is_filtered()) << step;
    listed += found.size();
  }
  EXPECT_GT(listed, 300U);
}

TEST_F(cached_lists, the_catalog_overview_counts_each_instance_by_its_worst_check) {
  for (int step = 0; step < 500; ++step) {
    write_at_random();
    const auto txn = store_.read();
    m::ServiceHealth all;
    for (const auto* selection : {"service: 'web'", "service: 'db'"})
      storage::read_service_health(txn, parse<m::ServiceSelection>(selection), all);
    std::map<std::string, storage::check_tally> wanted;
    for (const auto& row : all.instances()) {
      storage::check_tally checks;
      for (const auto& check : row.checks())
        checks.add(check.status());
      wanted[row.service().service()].add(checks.worst());
    }
    m::CatalogOverview found;
    storage::read_catalog_overview(txn, found);
    ASSERT_TRUE(std::ranges::equal(found.services(), wanted, [](const auto& row, const auto& each) {
      const auto& [name, tally] = each;
      return row.name() == name && row.passing() == tally.passing &&
             row.warning() == tally.warning && row.critical() == tally.critical;
    })) << step;
  }
}

TEST_F(cached_lists, nodes_are_found_by_meta_values_of_any_length) {
  for (const int length : {0, 1, 2, 127, 128, 129, 512}) {
    const auto pair = " node_meta { key: 'r' value: '" + std::string(length, 'v') + "' } }";
    write("register { address: '10.0.0.1' node: 'n" + std::to_string(length) + "'" + pair);
    texts found;
    storage::for_each_node(store_.read(),
                           parse<m::NodesQuery>("options {" + pair).options().node_meta(),
                           [&](const m::Node& node) { found.push_back(node.node()); });
    EXPECT_EQ(found, texts{"n" + std::to_string(length)});
  }
}

TEST_F(cached_lists, hold_only_large_lists_that_are_read_again_and_go_when_idle) {
  list_cache cache;
  put_instances(3);
  shared_web(cache);
  shared_web(cache);
  EXPECT_EQ(cache.bytes(), 0U);
  put_instances(60);
  EXPECT_TRUE(shared_web(cache).empty());
  const std::weak_ptr row = shared_web(cache).at(59);
  cache.sweep();
  EXPECT_FALSE(row.expired());
  cache.sweep();
  EXPECT_TRUE(row.expired());
  EXPECT_EQ(cache.bytes(), 0U);
}

TEST_F(cached_lists, that_are_in_use_keep_their_room) {
  cache_budget budget(96'000);
  list_cache cache(budget, 0);
  write("kv { entry { key: 'b' } }");  // a scan also pays for the row after its last
  for (const std::string key : {"a", "c"})
    write("kv { entry { key: '" + key + "' value: '" + std::string(10'000, 'v') + "' } }");
  const auto shared = [&](const std::string& prefix) {
    const auto list = parse<m::KvList>("prefix: '" + prefix + "' options { min_index: 1 }");
    return evaluate(store_.read(), list, &cache).shared;
  };
  const auto first = shared("a");
  EXPECT_EQ(first.size(), 1U);
  EXPECT_TRUE(shared("c").empty());
  EXPECT_EQ(shared("a"), first);
  cache.sweep();
  cache.sweep();
  EXPECT_EQ(shared("c").size(), 1U);
}

TEST_F(cached_lists, read_only_the_changed_row_again) {
  list_cache cache;
  put_instances(60);
  shared_web(cache);
  const auto before = shared_web(cache);
  put_instance(1, "critical");
  write("register { node: 'n' address: '10.0.0.1' service { service: 'db' id: 'db' } }");
  auto after = shared_web(cache);
  EXPECT_NE(std::exchange(after.at(1), before.at(1)), before.at(1));
  EXPECT_EQ(after, before);
}

TEST_F(cached_lists, leave_large_responses_to_a_worker) {
  list_cache cache;
  put_instances(60);
  shared_web(cache);
  shared_web(cache);
  auto txn = store_.read();
  txn.limit_rows(100);
  evaluate(txn, web_, &cache);
  EXPECT_EQ(txn.rows_left(), 0U);
}

TEST_F(cached_lists, notice_a_write_that_has_left_the_journal) {
  list_cache cache(process_cache_budget, 0);
  const auto list = parse<m::KvList>("prefix: 'a' options { min_index: 1 }");
  write("kv { entry { key: 'a1' } }");
  EXPECT_EQ(evaluate(store_.read(), list, &cache).shared.size(), 1U);
  write("kv { entry { key: 'a2' } }");
  auto txn = begin_write();
  const std::string other(400, 'b');
  for (std::size_t bytes = 0; bytes < m::limits::write_journal_bytes_max; bytes += other.size())
    txn.put<storage::kv_table>(other, {});
  ASSERT_TRUE(txn.commit());
  EXPECT_TRUE(evaluate(store_.read(), list, &cache).shared.empty());
  EXPECT_EQ(evaluate(store_.read(), list, &cache).shared.size(), 2U);
}

TEST_F(cached_lists, in_use_outlast_the_sweeps_that_empty_the_journal) {
  list_cache cache(process_cache_budget, 0);
  auto& journal = store_.machine().state().journal();
  const auto list = parse<m::KvList>("prefix: 'a' options { min_index: 1 }");
  write("kv { entry { key: 'a0' } }");
  const auto start = store_.read().moment();
  const auto first_row = evaluate(store_.read(), list, &cache).shared.at(0);
  for (std::size_t key = 1; key <= 3; ++key) {
    write("kv { entry { key: 'a" + std::to_string(key) + "' } }");
    write("kv { entry { key: 'b' } }");
    journal.sweep();
    const auto rows = evaluate(store_.read(), list, &cache).shared;
    ASSERT_EQ(rows.size(), key + 1);
    EXPECT_EQ(rows[0], first_row);
  }
  EXPECT_FALSE(journal.keys(storage::kv_table::slot, {}, {start, store_.read().moment()}));
}

TEST_F(cached_lists, notice_a_switch_to_the_other_tables) {
  list_cache cache;
  put_instances(60);
  shared_web(cache);
  EXPECT_EQ(shared_web(cache).size(), 60U);
  auto txn = begin_write();
  txn.change_tables();
  txn.put<storage::kv_table>("a", {});
  ASSERT_TRUE(txn.commit());
  EXPECT_TRUE(shared_web(cache).empty());
}

TEST_F(cached_lists, keep_nothing_of_a_failed_read) {
  list_cache cache;
  put_instances(60);
  shared_web(cache);
  shared_web(cache);
  put_instance(1, "critical");
  const auto txn = store_.read();
  txn.fail_damaged("checks", "1");
  evaluate(txn, web_, &cache);
  EXPECT_EQ(shared_web(cache).size(), 60U);
}

TEST_F(cached_lists, serve_several_threads_during_writes) {
  list_cache cache(process_cache_budget, 0);
  std::atomic<int> reads = 0;
  const auto read = [&] {
    while (++reads < 1000)
      shared_web(cache);
  };
  put_instances(5);
  const std::jthread one(read);
  const std::jthread other(read);
  while (reads < 1000)
    write_at_random();
}

}  // namespace
}  // namespace troupe::actors::reads::list_cache_cases
