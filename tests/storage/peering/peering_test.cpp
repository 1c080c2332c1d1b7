// The life cycle of a peering, and what a peer can and cannot store.
#include <atomic>
#include <random>

#include <fcntl.h>
#include <gmock/gmock.h>

#include "messages/peering/limits.hpp"
#include "storage/archive/archive.hpp"
#include "storage/cluster/state_hash.hpp"
#include "storage/data_dir/owned_descriptor.hpp"
#include "storage/log_command.hpp"
#include "storage/peering/imported_catalog.hpp"
#include "storage/peering/name_claims.hpp"
#include "storage/peering/read_peering.hpp"
#include "tests/storage/replica.hpp"

namespace troupe::storage::tests::peering_cases {
namespace {

using m::Peering;
using m::PeeringWrite;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
namespace bounds = m::peering;

m::Command write(PeeringWrite::Verb verb, const std::string& name) {
  m::Command command;
  command.mutable_peering()->set_verb(verb);
  command.mutable_peering()->mutable_peering()->set_name(name);
  command.mutable_peering()->mutable_peering()->set_id("id-" + name);
  return command;
}
Peering& row_in(m::Command& command) {
  return *command.mutable_peering()->mutable_peering();
}
m::Command with_peer(PeeringWrite::Verb verb, const std::string& name, const std::string& domain) {
  auto command = write(verb, name);
  row_in(command).mutable_peer()->set_trust_domain(domain + ".consul");
  row_in(command).mutable_peer()->add_roots("root");
  return command;
}
m::Command issue(const std::string& name, const std::string& token) {
  auto command = write(PeeringWrite::ISSUE_TOKEN, name);
  command.mutable_peering()->mutable_secrets()->set_token_hash(token);
  command.mutable_peering()->mutable_secrets()->set_token_expires_at(100);
  return command;
}
m::Command redeem(const std::string& name, const std::string& token, const std::string& stream,
                  const std::string& domain = "far") {
  auto command = with_peer(PeeringWrite::REDEEM, name, domain);
  command.mutable_peering()->mutable_secrets()->set_token_hash(token);
  command.mutable_peering()->mutable_secrets()->set_stream_hash(stream);
  return command;
}
m::Command establish(const std::string& name, const std::string& domain) {
  auto command = with_peer(PeeringWrite::ESTABLISH, name, domain);
  command.mutable_peering()->mutable_secrets()->set_stream_secret("secret");
  return command;
}
m::Command set_state(Peering::State state, std::int64_t synced_until = 0) {
  auto command = write(PeeringWrite::SET_STATE, "east");
  row_in(command).set_state(state);
  row_in(command).set_synced_until(synced_until);
  row_in(command).set_problem("the connection was lost");
  return command;
}

// An IMPORT.
struct changes {
  explicit changes(const std::string& peer = "east") : command(write(PeeringWrite::IMPORT, peer)) {}

  m::ImportChanges& all() { return *command.mutable_peering()->mutable_changes(); }
  m::CheckServiceNode& last() { return *all().mutable_changed()->rbegin()->mutable_instance(); }

  changes& name(const std::string& service) {
    all().add_added_services(service);
    return *this;
  }
  changes& drop(const std::string& service) {
    all().add_removed_services(service);
    return *this;
  }
  changes& put(const std::string& service, const std::string& id,
               const std::string& status = "passing") {
    all().add_changed()->set_service(service);
    last().mutable_node()->set_node("n1");
    last().mutable_service()->set_service(service);
    last().mutable_service()->set_id(id);
    auto& check = *last().add_checks();
    check.set_check_id(id);
    check.set_service_id(id);
    check.set_status(status);
    return *this;
  }
  changes& proxy(const std::string& service, const std::string& id = "gateway") {
    put(service, id);
    auto& row = *last().mutable_service();
    row.set_kind("connect-proxy");
    row.set_service(service + "-sidecar-proxy");
    row.mutable_proxy()->set_destination_service_name(service);
    return *this;
  }
  changes& remove(const std::string& service, const std::string& id) {
    auto& key = *all().add_removed();
    key.set_service(service);
    key.set_node("N1");
    key.set_id(id);
    return *this;
  }

  m::Command command;
};

m::ServiceSelection selected(const std::string& service, bool by_connect = false) {
  m::ServiceSelection selection;
  selection.set_service(service);
  selection.set_by(by_connect ? m::ServiceSelection::CONNECT : m::ServiceSelection::NAME);
  return selection;
}

class peering : public testing::Test {
 protected:
  std::string error(const m::Command& command) { return store.run(command).result.error(); }
  outcome apply(const m::Command& command) {
    auto done = store.run(command);
    EXPECT_EQ(done.result.error(), "");
    return done;
  }
  void expect_refused(const m::Command& command, const std::string& why) {
    const auto before = hash_of(store);
    const auto done = store.run(command);
    EXPECT_THAT(done.result.error(), HasSubstr(why));
    EXPECT_TRUE(done.changes.empty()) << why;
    EXPECT_EQ(hash_of(store), before) << why;
  }
  static std::string hash_of(const replica& of) {
    return hash_state(of.read(), std::atomic<bool>()).value();
  }
  Peering::State state() const { return read_peering(store.read(), "east").value().state(); }
  std::vector<m::CheckServiceNode> rows(const std::string& service, bool by_connect = false) const {
    std::vector<m::CheckServiceNode> found;
    const auto txn = store.read();
    imported_catalog(txn, "East").for_each(selected(service, by_connect), [&](auto& row) {
      found.push_back(row);
    });
    return found;
  }
  std::uint64_t index(const import_scope& scope) const {
    const auto txn = store.read();
    return imported_catalog(txn, "east").index(scope);
  }
  std::string virtual_ip(const std::string& service) const {
    return rows(service, true).at(0).service().tagged_addresses().at("consul-virtual").address();
  }
  std::size_t rows_in(std::size_t slot) const {
    std::size_t count = 0;
    store.read().for_each_stored(slot, [&](auto, auto) { ++count; });
    return count;
  }

  const temporary_directory folder;
  replica store{folder.path() / "a"};
};

TEST_F(peering, a_trust_domain_is_shared_only_by_datacenters_with_a_common_root) {
  apply(establish("east", "far"));
  auto second = establish("west", "far");
  row_in(second).mutable_peer()->set_datacenter("dc2");
  expect_refused(second, "another peering");  // as 0.11.0 has logged it
  row_in(second).set_datacenter_only(true);
  EXPECT_EQ(needed_vocabulary(second), 8U);
  auto other = second;
  row_in(other).mutable_peer()->set_roots(0, "its own");
  expect_refused(other, "another peering");
  other = second;
  row_in(other).mutable_peer()->clear_datacenter();
  expect_refused(other, "another peering");
  apply(second);
  expect_refused(other, "is with the datacenter dc2");
}

TEST_F(peering, an_unused_token_does_not_make_an_established_namesake_ambiguous) {
  const auto has_namesake = [&](const char* datacenter, bool is_used) {
    auto command = write(PeeringWrite::CLAIM_NAMES, "");
    auto& report = *command.mutable_peering()->mutable_names();
    report.set_datacenter(datacenter);
    is_used ? report.add_used("east") : report.add_pending("east");
    apply(command);
    const auto plan = plan_name_claims(store.read(), report);
    EXPECT_THAT(plan.rows, IsEmpty());
    return plan.namesakes.contains("east");
  };
  EXPECT_FALSE(has_namesake("dc2", false));
  EXPECT_FALSE(has_namesake("dc1", true));
  EXPECT_TRUE(has_namesake("dc2", false));
  EXPECT_TRUE(has_namesake("dc2", true));
  EXPECT_TRUE(has_namesake("dc1", true));
}

TEST_F(peering, a_token_works_once_and_until_it_expires) {
  apply(issue("east", "first"));
  apply(issue("east", "second"));
  EXPECT_EQ(state(), Peering::PENDING);
  expect_refused(redeem("east", "first", "s1"), "a newer one has replaced it");
  expect_refused(redeem("west", "second", "s1"), "does not exist");
  expect_refused(redeem("east", "second", ""), "stream secret is missing");
  auto late = redeem("east", "second", "s1");
  late.mutable_peering()->set_at(100);
  expect_refused(late, "has expired");
  expect_refused(changes().name("web").command, "is not established");

  apply(redeem("east", "second", "s1"));
  EXPECT_EQ(state(), Peering::ESTABLISHING);
  EXPECT_TRUE(apply(late).changes.empty()) << "the dialer repeats it";
  expect_refused(redeem("east", "second", "s2"), "already used");
  expect_refused(redeem("east", "", "s2"), "already used");

  apply(issue("east", "third"));
  EXPECT_EQ(read_peering_secrets(store.read(), "id-east").stream_hash(), "s1");
  expect_refused(redeem("east", "third", "s2", "other"), "trust domain changed");
  apply(redeem("east", "third", "s2"));
  EXPECT_EQ(read_peering_secrets(store.read(), "id-east").stream_hash(), "s2");
}

TEST_F(peering, names_roles_and_trust_domains_are_exclusive) {
  m::Command authority;
  authority.mutable_ca_root()->set_cluster_id("own");
  apply(authority);
  apply(establish("east", "far"));
  apply(issue("west", "token"));
  expect_refused(issue("East", "token"), "East is not a valid peer name");
  expect_refused(issue("east", "token"), "there is already an established peering");
  expect_refused(establish("west", "other"), "expecting to be dialed");
  expect_refused(establish("north", "FAR"), "already belongs to another peering");
  expect_refused(redeem("west", "token", "s"), "already belongs to another peering");
  expect_refused(establish("north", "own"), "this cluster's own trust domain");
  expect_refused(establish("north", "internal.own"), "is not valid");
  expect_refused(with_peer(PeeringWrite::UPDATE_PEER, "east", "other"), "trust domain changed");
  auto same_id = issue("north", "token");
  row_in(same_id).set_id("id-east");
  expect_refused(same_id, "a different name");
  auto many = with_peer(PeeringWrite::UPDATE_PEER, "east", "far");
  for (std::size_t n = 0; n < bounds::peer_roots_max; ++n)
    row_in(many).mutable_peer()->add_roots("root");
  expect_refused(many, "more than 64 CA roots");

  apply(write(PeeringWrite::DELETE, "east"));
  expect_refused(establish("east", "far"), "marked for deletion");
  apply(establish("north", "far"));
  for (std::size_t n = 3; n < bounds::peerings_max; ++n)
    apply(issue("p" + std::to_string(n), "token"));
  expect_refused(issue("south", "token"), "more than 256 peerings");
}

TEST_F(peering, a_peer_writes_only_its_own_rows) {
  apply(establish("east", "far"));
  auto claims = changes().name("web").put("web", "w1");
  claims.last().mutable_node()->set_peer_name("west");
  claims.last().mutable_service()->set_modify_index(999);
  claims.last().mutable_service()->mutable_connect()->set_native(true);
  (*claims.last().mutable_service()->mutable_tagged_addresses())["consul-virtual"].set_port(1);
  apply(claims.command);
  const auto row = rows("WEB").at(0);
  EXPECT_EQ(row.node().peer_name() + row.service().peer_name() + row.checks(0).peer_name(),
            "easteasteast");
  EXPECT_EQ(row.service().modify_index(), store.index());
  EXPECT_TRUE(row.service().tagged_addresses().empty());
  EXPECT_THAT(rows("web", true), IsEmpty());
  EXPECT_EQ(rows_in(node_table::slot) + rows_in(service_table::slot), 0U);

  expect_refused(changes().put("web", "w2").put("db", "d1").command, "does not export");
  expect_refused(changes().drop("web").put("web", "w2").command, "does not export");
  expect_refused(changes().put("web", "").command, "has no name");
  expect_refused(changes().name(std::string(1'025, 'x')).command, "longer than 1024 bytes");
  auto other = changes().put("web", "w2");
  other.last().mutable_service()->set_service("db");
  expect_refused(other.command, "belongs to another service");
  auto proxy = changes().proxy("web");
  auto& meta = *proxy.last().mutable_service()->mutable_connect()->mutable_peer_meta();
  meta.add_spiffe_id("spiffe://own.consul/ns/default/dc/dc1/svc/web");
  expect_refused(proxy.command, "outside the peer's trust domain");
  meta.set_spiffe_id(0, "spiffe://far.consul/ns/default/dc/dc1/svc/web");
  meta.add_sni("web.default.dc1.internal.own.consul");
  expect_refused(proxy.command, "outside the peer's trust domain");
  meta.set_sni(0, "web.default.default.us.external.far.consul");
  apply(proxy.command);
  proxy.last().mutable_service()->mutable_proxy()->set_destination_service_name("db");
  expect_refused(proxy.command, "a proxy for another service");
}

TEST_F(peering, a_change_wakes_only_its_own_service) {
  apply(establish("east", "far"));
  apply(changes().name("web").name("db").put("web", "w1").put("db", "d1").proxy("web").command);
  const auto imported_at = store.index();
  EXPECT_EQ(rows("web").size(), 1U);
  EXPECT_EQ(rows("web-sidecar-proxy").size(), 1U);

  auto same = changes().name("web").remove("web", "w1").put("web", "w1").remove("web", "none");
  same.all().mutable_changed(0)->set_digest(7);
  EXPECT_TRUE(apply(same.command).changes.empty());
  EXPECT_EQ(read_imported_digests(store.read(), "id-east", "web").at(1).digest, 7U);

  EXPECT_THAT(apply(changes().put("web", "w1", "critical").command).changes.topics,
              ElementsAre("imported/east/web", "imports/east"));
  EXPECT_EQ(index(import_scope::selection("east", selected("web"))), store.index());
  EXPECT_EQ(index(import_scope::selection("east", selected("web", true))), imported_at);
  EXPECT_EQ(index(import_scope::selection("east", selected("db"))), imported_at);
  EXPECT_EQ(index(import_scope::listing("east")), imported_at);
  EXPECT_EQ(rows("web").at(0).service().modify_index(), imported_at);
  EXPECT_EQ(rows("web").at(0).checks(0).modify_index(), store.index());
}

TEST_F(peering, a_virtual_ip_lasts_as_long_as_the_export) {
  apply(establish("east", "far"));
  apply(changes().name("web").name("db").name("api").proxy("web").command);
  apply(changes().remove("web", "gateway").proxy("db").command);
  apply(changes().proxy("web", "other").command);
  EXPECT_EQ(virtual_ip("web"), "240.0.0.1");
  EXPECT_EQ(virtual_ip("db"), "240.0.0.2");
  apply(changes().drop("web").command);
  apply(changes().proxy("api").command);
  EXPECT_EQ(virtual_ip("api"), "240.0.0.1");
}

TEST_F(peering, deletion_hides_at_once_and_purges_in_batches) {
  store.written_at_ms = 1;
  apply(establish("east", "far"));
  auto many = changes().name("web").proxy("web");
  for (std::size_t n = 0; n < bounds::purge_batch_rows; ++n)
    many.put("web", std::to_string(n));
  apply(many.command);
  EXPECT_TRUE(apply(write(PeeringWrite::PURGE, "east")).changes.empty()) << "it is established";
  const auto failing = apply(set_state(Peering::FAILING, 5));
  EXPECT_TRUE(failing.wakes(topics::peering("east")));
  EXPECT_EQ(failing.changes.told.at(0).now(), "failing");
  EXPECT_EQ(failing.changes.told.at(0).text(), "the connection was lost");
  EXPECT_TRUE(apply(set_state(Peering::FAILING, 5)).changes.empty());
  EXPECT_EQ(rows("web").size(), bounds::purge_batch_rows);

  apply(write(PeeringWrite::DELETE, "east"));
  EXPECT_THAT(rows("web"), IsEmpty());
  expect_refused(set_state(Peering::ACTIVE), "marked for deletion");
  EXPECT_FALSE(apply(write(PeeringWrite::PURGE, "east")).result.done());
  const auto last = apply(write(PeeringWrite::PURGE, "east"));
  EXPECT_TRUE(last.result.done());
  EXPECT_EQ(last.changes.told.at(0).now(), "removed");
  apply(write(PeeringWrite::PURGE, "east"));
  EXPECT_EQ(read_deletion_notices(store.read()).at(0).peer().trust_domain(), "far.consul");
  EXPECT_EQ(read_peering_secrets(store.read(), "id-east").stream_secret(), "secret");
  apply(write(PeeringWrite::TERMINATE, "east"));
  for (auto slot = peering_table::slot; slot <= import_index_table::slot; ++slot)
    EXPECT_EQ(rows_in(slot), 0U) << state_tables.at(slot);
  EXPECT_THAT(store.dump(), testing::Not(HasSubstr(".east")));
  EXPECT_THAT(store.dump(), testing::Not(HasSubstr("id-east")));
}

TEST_F(peering, the_oldest_deletion_notice_gives_way) {
  for (std::size_t n = 0; n <= bounds::peerings_max; ++n) {
    const auto name = std::to_string(n);
    apply(establish(name, "far"));
    apply(write(PeeringWrite::DELETE, name));
    apply(write(PeeringWrite::PURGE, name));
  }
  EXPECT_EQ(read_deletion_notices(store.read()).size(), bounds::peerings_max);
  EXPECT_EQ(read_peering_secrets(store.read(), "id-0").stream_secret(), "");
}

TEST_F(peering, a_former_dialer_cannot_terminate_it) {
  apply(issue("east", "first"));
  apply(redeem("east", "first", "s1"));
  apply(issue("east", "second"));
  apply(redeem("east", "second", "s2"));
  auto notice = write(PeeringWrite::TERMINATE, "east");
  notice.mutable_peering()->mutable_secrets()->set_stream_hash("s1");
  EXPECT_TRUE(apply(notice).changes.empty());
  notice.mutable_peering()->mutable_secrets()->set_stream_hash("s2");
  apply(notice);
  EXPECT_EQ(state(), Peering::TERMINATED);
}

TEST_F(peering, a_terminated_one_starts_again_without_its_imports) {
  apply(issue("east", "first"));
  apply(redeem("east", "first", "s1"));
  apply(changes().name("web").put("web", "w1").command);
  apply(write(PeeringWrite::TERMINATE, "east"));
  EXPECT_THAT(rows("web"), IsEmpty());
  expect_refused(redeem("east", "first", "s1"), "already used");
  apply(issue("east", "second"));
  EXPECT_EQ(state(), Peering::PENDING);
  apply(redeem("east", "second", "s2", "other"));
  EXPECT_THAT(rows("web"), IsEmpty());
  EXPECT_EQ(read_import_counts(store.read(), "id-east").services, 0U);
}

TEST_F(peering, imports_are_bounded) {
  apply(establish("east", "far"));
  changes names;
  for (std::size_t n = 0; n < bounds::imported_services_max; ++n)
    names.name(std::to_string(n));
  apply(names.command);
  expect_refused(changes().name("web").command, "more than 20000 services");
  apply(changes().drop("0").name("web").command);

  const auto large = [](const std::string& id, std::size_t bytes) {
    auto one = changes().put("web", id);
    one.last().mutable_service()->add_tags(std::string(bytes, 'x'));
    return one.command;
  };
  expect_refused(large("a", bounds::imported_instance_bytes_max), "larger than 262144 bytes");
  std::string why;
  for (int n = 0; why.empty() && n < 600; ++n)
    why = error(large(std::to_string(n), 250'000));
  EXPECT_THAT(why, HasSubstr("more than 134217728 bytes"));
  apply(changes().drop("web").name("web").command);
  EXPECT_EQ(read_import_counts(store.read(), "id-east").bytes, 0U);

  for (std::size_t n = 0; n < bounds::imported_instances_max;) {
    changes more;
    for (const auto end = n + 10'000; n < end; ++n)
      more.put("web", std::to_string(n));
    apply(more.command);
  }
  EXPECT_THAT(error(changes().put("web", "a").command), HasSubstr("more than 100000 instances"));
  apply(changes().remove("web", "0").put("web", "a").command);
}

m::Command random_write(std::mt19937& random) {
  const auto any = [&](const std::vector<std::string>& of) { return of[random() % of.size()]; };
  const std::vector<std::string> services{"web", "WEB", "db", "web-sidecar-proxy"};
  switch (random() % 40) {
    case 0:
      return write(random() % 2 == 0 ? PeeringWrite::DELETE : PeeringWrite::TERMINATE, "east");
    case 1:
    case 2:
    case 3:
      return write(PeeringWrite::PURGE, "east");
    case 4:
    case 5:
    case 6:
      return establish("east", "far");
    default:
      break;
  }
  changes made;
  for (auto left = 1 + random() % 4; left > 0; --left) {
    const auto service = any(services);
    const auto id = any({"a", "b"});
    const auto kind = random() % 7;
    if (kind == 0)
      made.drop(service);
    else if (kind == 1)
      made.name(service);
    else if (kind == 2)
      made.remove(service, id);
    else if (kind == 3)
      made.name(service).proxy(service, id);
    else
      made.put(service, id, any({"passing", "critical"}));
  }
  return made.command;
}

TEST_F(peering, a_changed_result_always_wakes_and_has_a_higher_index) {
  std::mt19937 random(1);
  std::map<std::string, std::pair<std::string, std::uint64_t>> seen;
  for (int step = 0; step < 1'000; ++step) {
    const auto done = store.run(random_write(random));
    for (const auto* service : {"web", "db", "web-sidecar-proxy"}) {
      for (const bool by_connect : {false, true}) {
        const auto scope = import_scope::selection("east", selected(service, by_connect));
        std::string text;
        for (const auto& row : rows(service, by_connect))
          text += row.DebugString();
        auto& [text_before, index_before] = seen[service + std::to_string(by_connect ? 1 : 0)];
        const bool has_changed = text != std::exchange(text_before, text);
        const auto now = index(scope);
        ASSERT_GE(now, std::exchange(index_before, now) + (has_changed ? 1 : 0)) << step;
        const auto wakes = [&](const auto& topic) { return done.wakes(topic); };
        ASSERT_TRUE(!has_changed || std::ranges::any_of(scope.topics, wakes)) << step;
      }
    }
    const auto txn = store.read();
    std::size_t bytes = 0;
    for (auto stored = txn.scan<imported_instance_table>(); stored.next();)
      bytes += stored.raw().size();
    const auto counts = read_import_counts(txn, "id-east");
    ASSERT_EQ(counts.bytes, bytes) << step;
    ASSERT_EQ(counts.instances, rows_in(imported_instance_table::slot)) << step;
    ASSERT_EQ(counts.services, rows_in(imported_service_table::slot)) << step;
  }
}

TEST_F(peering, a_restore_brings_back_the_same_state) {
  apply(establish("east", "far"));
  apply(changes().name("web").put("web", "w1").proxy("web").command);
  const auto saved = hash_of(store);
  const auto file = folder.path() / "saved";
  {
    const owned_descriptor out(::open(file.c_str(), O_WRONLY | O_CREAT, 0600));
    ASSERT_TRUE(write_archive(store.read(), out.value(), 0));
  }
  apply(changes().put("web", "w1", "critical").command);
  EXPECT_NE(hash_of(store), saved);

  m::Command command;
  auto& step = *command.mutable_restore();
  step.set_id("r1");
  step.mutable_begin();
  apply(command);
  auto reader = archive_reader::open(file);
  ASSERT_TRUE(reader);
  std::uint64_t pieces = 0;
  for (auto piece = (*reader)->next(100); piece && *piece; piece = (*reader)->next(100)) {
    step.mutable_rows()->set_number(pieces++);
    *step.mutable_rows()->mutable_rows() = **piece;
    apply(command);
  }
  step.mutable_finish()->set_pieces(pieces);
  apply(command);
  EXPECT_EQ(hash_of(store), saved);
  EXPECT_EQ(rows("web").at(0).checks(0).status(), "passing");
  EXPECT_EQ(virtual_ip("web"), "240.0.0.1");
}

}  // namespace
}  // namespace troupe::storage::tests::peering_cases
