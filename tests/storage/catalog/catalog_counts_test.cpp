#include "storage/catalog/catalog_counts.hpp"

#include <map>
#include <random>
#include <set>

#include "storage/meta.hpp"
#include "tests/storage/replica.hpp"

namespace troupe::storage::tests::catalog_counts_cases {
namespace {

using names = std::map<std::string, std::set<std::string>>;

names listed(const read_transaction& txn) {
  m::Services out;
  read_services(txn, {}, out);
  names all;
  for (const auto& [name, tags] : out.services()) {
    EXPECT_TRUE(std::is_sorted(tags.tags().begin(), tags.tags().end())) << name;
    all[name] = {tags.tags().begin(), tags.tags().end()};
    EXPECT_EQ(all[name].size(), static_cast<std::size_t>(tags.tags_size())) << name;
  }
  return all;
}

// By every instance.
names found(const read_transaction& txn) {
  names all;
  for (auto rows = txn.scan<service_table>(); rows.next();) {
    const auto row = rows.value();
    all[row.service()].insert(row.tags().begin(), row.tags().end());
  }
  return all;
}

m::Command at_random(std::minstd_rand& random) {
  const auto one_of = [&](std::initializer_list<const char*> all) {
    return std::string(*(all.begin() + random() % all.size()));
  };
  m::Command command;
  const auto node = one_of({"n1", "n2", "n3"});
  const auto id = one_of({"a", "b", "c"});
  if (random() % 4 == 0) {
    command.mutable_deregister()->set_node(node);
    if (random() % 2 == 0)
      command.mutable_deregister()->set_service_id(id);
    return command;
  }
  auto& request = *command.mutable_register_();
  request.set_node(node);
  request.set_address("10.0.0.1");
  auto& service = *request.mutable_service();
  service.set_id(id);
  // One of them begins another, one differs in case alone, and one holds what ends a part of a key.
  if (random() % 3 == 0)
    service.set_kind("connect-proxy");
  service.mutable_connect()->set_native(random() % 5 == 0);
  for (auto checks = random() % 3; checks > 0; --checks) {
    auto& check = *request.add_checks();
    check.set_node(node);
    check.set_check_id(one_of({"1", "2", "3"}));
    check.set_name(one_of({"http", "disk", ""}));
    check.set_status(one_of({"passing", "warning", "critical"}));
    check.set_service_id(random() % 2 == 0 ? id : "");
  }
  service.set_service(one_of({"web", "web-api", "Web", "w"}) +
                      (random() % 5 == 0 ? std::string("\0\1", 2) : std::string()));
  for (auto tags = random() % 4; tags > 0; --tags)
    service.add_tags(one_of({"", "blue", "v1", "v10", "n", "t"}));
  return command;
}

TEST(catalog_counts, are_those_of_the_instances_whatever_comes_and_goes) {
  for (const unsigned seed : {1U, 2U, 3U}) {
    const temporary_directory here;
    replica store(here.path());
    std::minstd_rand random(seed);
    for (int i = 0; i < 400; ++i) {
      store.run(at_random(random));
      const auto txn = store.read();
      ASSERT_EQ(listed(txn), found(txn)) << "seed " << seed << ", step " << i;
    }
  }
}

// All that is counted, as it is stored.
std::map<std::string, std::string> counted(const transaction& txn) {
  std::map<std::string, std::string> all;
  const auto add = [&](auto rows, const std::string& table) {
    while (rows.next())
      all[table + std::string(rows.key())] = std::string(rows.raw());
  };
  add(txn.scan<service_name_table>(), "names ");
  add(txn.scan<service_list_table>(), "lists ");
  add(txn.scan<usage_table>(), "usage ");
  add(txn.scan<node_count_table>(), "nodes ");
  add(txn.scan<check_count_table>(), "checks ");
  return all;
}

TEST(catalog_counts, kept_at_each_write_are_those_of_the_rows) {
  for (const unsigned seed : {4U, 5U}) {
    const temporary_directory here;
    replica store(here.path());
    std::minstd_rand random(seed);
    for (int i = 0; i < 300; ++i)
      store.run(at_random(random));
    const auto kept = counted(store.read());
    store.close();
    auto directory = data_directory::open(here.path());
    ASSERT_TRUE(directory);
    auto state = environment::open(
        {.path = directory->state(), .map_bytes = 1 << 28, .tables = state_tables});
    ASSERT_TRUE(state);
    auto txn = write_transaction::open(**state);
    ASSERT_TRUE(txn);
    count_catalog(*txn);
    EXPECT_EQ(counted(*txn), kept) << "seed " << seed;
  }
}

TEST(catalog_counts, are_the_list_of_services_as_its_askers_get_it) {
  const temporary_directory here;
  replica store(here.path());
  m::Command command;
  auto& request = *command.mutable_register_();
  request.set_node("n1");
  request.set_address("10.0.0.1");
  request.mutable_service()->set_service("w\"eb");
  for (const auto* tag : {"v1", "blue"})
    request.mutable_service()->add_tags(tag);
  store.run(command);
  EXPECT_EQ(service_names_text(store.read()), R"({"w\"eb":["blue","v1"]})");
  m::DatacenterUsage usage;
  read_usage(store.read(), usage);
  EXPECT_EQ(usage.services(), 1);
  EXPECT_EQ(usage.billable_service_instances(), 1);
  std::string many;  // more than stand ready to be sent
  request.mutable_service()->clear_tags();
  for (int i = 100; i < 200; ++i) {
    request.mutable_service()->add_tags(std::to_string(i));
    many += (many.empty() ? "\"" : ",\"") + std::to_string(i) + "\"";
  }
  store.run(command);
  EXPECT_EQ(service_names_text(store.read()), R"({"w\"eb":[)" + many + "]}");
  command.mutable_deregister()->set_node("n1");
  store.run(command);
  EXPECT_EQ(service_names_text(store.read()), "{}");
  EXPECT_TRUE(counted(store.read()).empty());
}

// As another version leaves it that knows of no counts: it writes, and they stay behind; or it took
// the state from a server that has them, and wrote nothing since.
class counted_by_others : public ::testing::TestWithParam<bool> {};
INSTANTIATE_TEST_SUITE_P(catalog_counts, counted_by_others, ::testing::Bool());

TEST_P(counted_by_others, are_counted_anew) {
  const temporary_directory here;
  replica store(here.path());
  std::minstd_rand random(1);
  for (int i = 0; i < 30; ++i)
    store.run(at_random(random));
  store.close();
  {
    auto directory = data_directory::open(here.path());
    ASSERT_TRUE(directory);
    auto state = environment::open(
        {.path = directory->state(), .map_bytes = 1 << 28, .tables = state_tables});
    ASSERT_TRUE(state);
    auto txn = write_transaction::open(**state);
    ASSERT_TRUE(txn);
    if (GetParam()) {
      txn->erase<meta_table>(meta_rows::catalog_counted);
      txn->put<service_name_table>(composite_key({"gone", "n"}), 7);
    } else {
      for (const auto slot : {service_list_table::slot, usage_table::slot, node_count_table::slot})
        txn->clear(slot);
    }
    ASSERT_TRUE(txn->commit());
  }
  ASSERT_TRUE(store.open());
  const auto txn = store.read();
  EXPECT_EQ(listed(txn), found(txn));
}

}  // namespace
}  // namespace troupe::storage::tests::catalog_counts_cases
