// What the indexes find, and what streams are told, against a look at every row.
#include <map>
#include <random>
#include <set>

#include "messages/network/ip_address.hpp"
#include "storage/catalog/catalog_rows.hpp"
#include "storage/state_migration.hpp"
#include "tests/storage/replica.hpp"

namespace troupe::storage::tests::catalog_indexes_cases {
namespace {

using texts = std::vector<std::string>;

const texts addresses = {"10.0.0.1",      "::ffff:10.0.0.1", "2001:db8::1",
                         "2001:DB8:0::1", "10.0.0.2",        "host.example"};
const texts services = {"web", "Web", "db"};
const texts states = {"passing", "warning", "critical"};

// Instances and nodes change their names, checks their instances.
m::Command at_random(std::minstd_rand& random) {
  const auto one_of = [&](const texts& all) { return all[random() % all.size()]; };
  const auto node = one_of({"n1", "N1", "n2", "n3"});
  const auto id = one_of({"a", "b", "c"});
  m::Command command;
  if (random() % 6 == 0) {
    command.mutable_deregister()->set_node(node);
    command.mutable_deregister()->set_service_id(one_of({"", id, id}));
    return command;
  }
  auto& request = *command.mutable_register_();
  request.set_node(node);
  request.set_id(one_of({"", "", "11111111-2222-3333-4444-555555555555"}));
  request.set_address(one_of(addresses));
  request.mutable_service()->set_id(id);
  request.mutable_service()->set_service(one_of(services));
  request.mutable_service()->set_address(one_of(addresses));
  for (auto checks = random() % 3; checks > 0; --checks) {
    auto& check = *request.add_checks();
    check.set_check_id(one_of({"1", "2", "3", "4"}));
    check.set_status(one_of(states));
    check.set_service_id(one_of({"", id, id}));
  }
  return command;
}

template <class Table, class Wanted>
texts rows_where(const transaction& txn, Wanted wanted) {
  texts found;
  for (auto rows = txn.scan<Table>(); rows.next();) {
    if (wanted(rows.value()))
      found.push_back(rows.value().ShortDebugString());
  }
  return found;
}

template <class Rows>
texts shown(const Rows& rows) {
  texts all;
  for (const auto& row : rows)
    all.push_back(row.ShortDebugString());
  return all;
}

void expect_checks_found(const read_transaction& txn) {
  for (const auto& name : services) {
    m::HealthChecks found;
    read_service_checks(txn, name, found);
    EXPECT_EQ(shown(found.checks()), rows_where<check_table>(txn, [&](const auto& row) {
                return folded(row.service_name()) == folded(name);
              }));
    EXPECT_EQ(has_checks(txn, name), !found.checks().empty());
  }
  for (const auto& state : states) {
    m::HealthChecks found;
    read_checks_in_state(txn, state, found);
    EXPECT_EQ(shown(found.checks()),
              rows_where<check_table>(txn, [&](const auto& row) { return row.status() == state; }));
  }
}

void expect_addresses_found(const read_transaction& txn) {
  for (const auto* address : {"10.0.0.1", "2001:db8::1", "10.0.0.3"}) {
    const auto is_there = [&](const auto& row) {
      return m::ip_address_bytes(row.address()) == m::ip_address_bytes(address);
    };
    m::Nodes nodes;
    read_nodes_at(txn, address, nodes);
    EXPECT_EQ(shown(nodes.nodes()), rows_where<node_table>(txn, is_there));
    m::Services names;
    read_services_at(txn, address, names);
    for (const auto& name : services) {
      const auto is_named = [&](const auto& row) { return is_there(row) && row.service() == name; };
      EXPECT_EQ(names.services().contains(name), !rows_where<service_table>(txn, is_named).empty());
    }
  }
}

// No addresses, and every check by its status and its service.
void make_format_2(write_transaction& txn) {
  txn.clear(address_table::slot);
  for (auto rows = txn.scan<check_table>(); rows.next();) {
    const auto row = rows.value();
    txn.put<check_by_status_table>(
        check_by_status_table::key(row.status(), row.node(), row.check_id()), {});
    txn.put<check_by_service_table>(
        check_by_service_table::key(row.service_name(), row.node(), row.check_id()), {});
  }
}

TEST(catalog_indexes, find_what_a_look_at_every_row_finds_also_after_a_migration) {
  const temporary_directory here;
  replica store(here.path());
  std::minstd_rand random(1);
  for (int step = 1; step <= 800 && !HasFailure(); ++step) {
    SCOPED_TRACE(step);
    store.run(at_random(random));
    if (step % 50 == 0) {
      auto txn = write_transaction::open(const_cast<environment&>(store.machine().state()));
      make_format_2(*txn);
      migrate(*txn);
      EXPECT_FALSE(txn->scan<check_by_status_table>("passing").next());
      ASSERT_TRUE(txn->commit());
    }
    expect_checks_found(store.read());
    expect_addresses_found(store.read());
  }
}

using instances = std::map<std::string, std::string>;

void take_in(m::CheckServiceNode row, instances& known) {
  const auto key = service_table::key(row.node().node(), row.service().id());
  row.clear_changed_at();
  if (row.is_gone())
    known.erase(key);
  else
    known[key] = row.ShortDebugString();
}

instances instances_of_web(const read_transaction& txn) {
  m::ServiceSelection web;
  web.set_service("web");
  m::ServiceHealth all;
  read_service_health(txn, web, all);
  instances there;
  for (const auto& row : all.instances())
    take_in(row, there);
  return there;
}

TEST(followed_catalog, of_one_batch_tells_each_state_that_single_entries_leave) {
  const temporary_directory here;
  replica at_once(here.path() / "a");
  replica singly(here.path() / "b");
  std::minstd_rand random(2);
  std::vector<m::Command> commands(400);
  std::ranges::generate(commands, [&] { return at_random(random); });
  at_once.machine().follow_catalog(true);
  const auto told = at_once.run_all(commands).changes;
  EXPECT_FALSE(told.lacks_catalog_rows);
  instances followed;
  auto next = told.rows.begin();
  for (const auto& command : commands) {
    singly.run(command);
    for (; next != told.rows.end() && next->index() == singly.index(); ++next) {
      m::CheckServiceNode row;
      if (next->topic() == topics::service("web") && row.ParseFromString(next->row()))
        take_in(row, followed);
    }
    ASSERT_EQ(followed, instances_of_web(singly.read())) << singly.index();
  }
  EXPECT_EQ(at_once.dump(), singly.dump()) << "to be followed changes nothing of the state";
}

}  // namespace
}  // namespace troupe::storage::tests::catalog_indexes_cases
