// An exporter and an importer over a link that delays and is cut, with a catalog that changes.
#include <algorithm>
#include <deque>
#include <functional>
#include <random>

#include <gtest/gtest.h>

#include "actors/peering/sync/export_core.hpp"
#include "actors/peering/sync/import_core.hpp"
#include "actors/peering/sync/import_rules.hpp"
#include "actors/peering/sync/sync_window.hpp"

namespace troupe::actors::peering {
namespace {

using messages::ImportedInstance;
using rows = std::map<std::string, ImportedInstance, std::less<>>;

const std::string domain = "11111111-2222-3333-4444-555555555555.consul";

messages::PeerIdentity exporter_identity() {
  messages::PeerIdentity peer;
  peer.set_datacenter("east");
  peer.set_trust_domain(domain);
  return peer;
}

ImportedInstance plain_row(const std::string& service, int number,
                           const std::string& status = "passing") {
  ImportedInstance row;
  row.set_service(service);
  auto& node = *row.mutable_instance()->mutable_node();
  node.set_node("Node-" + std::to_string(number / 3));
  node.set_address("10.0.0.1");
  node.set_datacenter("east");
  auto& instance = *row.mutable_instance()->mutable_service();
  instance.set_id("Id-" + std::to_string(number));
  instance.set_service(service);
  instance.set_port(80);
  auto& check = *row.mutable_instance()->add_checks();
  check.set_node(node.node());
  check.set_check_id("alive");
  check.set_status(status);
  return row;
}

ImportedInstance proxy_row() {
  auto row = plain_row("web", 1);
  auto& service = *row.mutable_instance()->mutable_service();
  service.set_kind("connect-proxy");
  service.set_service("web-sidecar-proxy");
  service.set_address("gateway.example");
  service.mutable_proxy()->set_destination_service_name("web");
  auto& meta = *service.mutable_connect()->mutable_peer_meta();
  meta.add_sni("web.default.default.west.external." + domain);
  meta.add_spiffe_id("spiffe://" + domain + "/ns/default/dc/east/svc/web");
  meta.set_protocol("http");
  return row;
}

std::string key_of(const ImportedInstance& row) {
  return instance_key(row.service(), row.instance().node().node(), row.instance().service().id());
}

void erase_service(rows& from, const std::string& key) {
  std::erase_if(from, [&](const auto& each) { return each.first.starts_with(key); });
}

class two_peers final : public export_source {
 public:
  explicit two_peers(import_capacity capacity = {}) : capacity_(capacity) { reconnect(); }

  std::optional<ImportedInstance> find(std::string_view key) override {
    ++reads;
    const auto found = exported.find(key);
    return found == exported.end() ? std::nullopt : std::optional(found->second);
  }
  std::optional<std::string> next_key(std::string_view after) override {
    return key_after(exported, after);
  }
  const std::string& trust_domain() const override { return domain; }

  void put(const ImportedInstance& row) {
    const auto service = service_key(row.service());
    if (!exported.contains(service)) {
      exported[service].set_service(row.service());
      exporter->touch(service, {});
    }
    exported[key_of(row)] = row;
    exporter->touch(key_of(row), {});
  }
  void erase(const ImportedInstance& row) {
    exported.erase(key_of(row));
    exporter->touch(key_of(row), {});
  }
  // As after a ChangeSet without rows.
  void erase_untold(const ImportedInstance& row) {
    exported.erase(key_of(row));
    exporter->touch_range(service_key(row.service()), {});
  }
  void unexport(const std::string& service) {
    erase_service(exported, service_key(service));
    exporter->touch(service_key(service), {});
    exporter->touch_range(service_key(service), {});
  }

  // Of the proposals in flight, the first `surviving` are still committed.
  void reconnect(std::size_t surviving = 0) {
    for (std::size_t i = 0; i < std::min(surviving, proposals_.size()); ++i)
      apply(proposals_[i].changes);
    proposals_.clear();
    to_importer_.clear();
    to_exporter_.clear();
    exporter.emplace(sync_time(), capacity_);
    importer.emplace(exporter_identity());
    held_items held;
    for (const auto& [key, row] : imported) {
      held[key] = row.has_instance() ? held_item{row.digest(), row.ByteSizeLong()}
                                     : held_item{service_digest(row.service()), 0};
    }
    importer->start(std::move(held));
    bytes = 0;
  }

  void restore(const rows& snapshot) {
    imported = snapshot;
    reconnect();
  }

  // Each step returns whether it did anything.
  bool read(std::size_t keys) {
    const auto has_more = exporter->advance(*this, keys, {});
    EXPECT_TRUE(has_more) << has_more.error().detail;
    return transmit(exporter->take_messages(), to_importer_) || (has_more && *has_more);
  }
  bool deliver_to_importer() {
    if (to_importer_.empty())
      return false;
    const auto& message = to_importer_.front();
    expect_ok(message.has_batch() ? importer->receive(message.batch())
                                  : importer->receive(message.expand()));
    to_importer_.pop_front();
    for (auto& proposal : importer->take_proposals())
      proposals_.push_back(std::move(proposal));
    return true;
  }
  bool commit() {
    if (proposals_.empty())
      return false;
    apply(proposals_.front().changes);
    expect_ok(importer->committed(proposals_.front().number));
    proposals_.pop_front();
    return true;
  }
  bool deliver_to_exporter() {
    transmit(importer->take_messages(), to_exporter_);
    if (to_exporter_.empty())
      return false;
    const auto& message = to_exporter_.front();
    expect_ok(message.has_ack() ? exporter->receive(message.ack())
                                : exporter->receive(message.summary(), {}));
    to_exporter_.pop_front();
    return true;
  }
  void settle() {
    while (read(256) || deliver_to_importer() || commit() || deliver_to_exporter()) {
    }
    EXPECT_TRUE(importer->has_caught_up());
    EXPECT_FALSE(exporter->oldest_change());
  }

  // Each import is current, and each export is imported or counted as withheld.
  void expect_agreement() const {
    for (auto [key, row] : imported) {
      row.clear_digest();
      const auto own = exported.find(key);
      ASSERT_NE(own, exported.end()) << row.DebugString();
      ASSERT_EQ(row.SerializeAsString(), own->second.SerializeAsString());
    }
    const auto missing = std::ranges::count_if(exported, [&](const auto& each) {
      return !imported.contains(each.first) &&
             (is_service_key(each.first) || imported.contains(service_key_of(each.first)));
    });
    EXPECT_EQ(static_cast<std::size_t>(missing), exporter->withheld_count());
    EXPECT_EQ(importer->omissions(), exporter->omissions());
  }

  std::size_t undelivered() const { return to_importer_.size(); }

  rows exported;
  rows imported;
  std::optional<export_core> exporter;
  std::optional<import_core> importer;
  std::size_t bytes = 0;  // in both directions
  std::size_t reads = 0;

 private:
  static void expect_ok(const messages::result<void>& outcome) {
    EXPECT_TRUE(outcome) << outcome.error().detail;
  }

  bool transmit(const std::vector<messages::SyncMessage>& sent,
                std::deque<messages::SyncMessage>& link) {
    for (const auto& message : sent) {
      EXPECT_LE(message.ByteSizeLong(), received_message_bytes);
      bytes += message.ByteSizeLong();
      link.push_back(message);
    }
    return !sent.empty();
  }

  void apply(const messages::ImportChanges& changes) {
    for (const auto& name : changes.removed_services())
      erase_service(imported, service_key(name));
    for (const auto& name : changes.added_services())
      imported[service_key(name)].set_service(name);
    for (const auto& key : changes.removed())
      imported.erase(instance_key(key.service(), key.node(), key.id()));
    for (const auto& row : changes.changed()) {
      EXPECT_TRUE(imported.contains(service_key(row.service())));
      imported[key_of(row)] = row;
    }
    const auto services = static_cast<std::size_t>(std::ranges::count_if(
        imported, [](const auto& each) { return !each.second.has_instance(); }));
    EXPECT_LE(services, capacity_.services);
    EXPECT_LE(imported.size() - services, capacity_.instances);
  }

  import_capacity capacity_;
  std::deque<messages::SyncMessage> to_importer_;
  std::deque<messages::SyncMessage> to_exporter_;
  std::deque<import_core::proposal> proposals_;
};

void run_randomly(two_peers& peers, unsigned seed) {
  std::mt19937 random(seed);
  const auto below = [&](unsigned bound) { return static_cast<int>(random() % bound); };
  rows snapshot;
  for (int step = 0; step < 3000; ++step) {
    auto row = plain_row("Svc" + std::to_string(below(6)), below(60),
                         below(2) == 0 ? "passing" : "critical");
    if (below(20) == 0)
      row.mutable_instance()->mutable_service()->set_address("not an address");
    const auto action = below(1000);
    if (action < 350)
      peers.put(row);
    else if (action < 400)
      peers.erase(row);
    else if (action < 420)
      peers.erase_untold(row);
    else if (action < 423)
      peers.unexport(row.service());
    else if (action < 427)
      peers.reconnect(below(4));
    else if (action < 429)
      snapshot = peers.imported;
    else if (action < 430)
      peers.restore(snapshot);
    else if (action < 600)
      peers.read(1 + below(40));
    else if (action < 740)
      peers.deliver_to_importer();
    else if (action < 870)
      peers.commit();
    else
      peers.deliver_to_exporter();
  }
  peers.settle();
  peers.expect_agreement();
}

TEST(peering_sync, random_changes_cuts_and_restores_end_in_agreement) {
  for (unsigned seed = 0; seed < 20 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    two_peers peers;
    run_randomly(peers, seed);
    const auto invalid = std::ranges::count_if(peers.exported, [](const auto& each) {
      return !each.second.instance().service().address().empty();
    });
    EXPECT_EQ(peers.exporter->withheld_count(), static_cast<std::size_t>(invalid));
  }
}

TEST(peering_sync, an_export_above_the_limits_fills_them_and_stays_current) {
  for (unsigned seed = 0; seed < 20 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    two_peers peers({.services = 4, .instances = 40});
    run_randomly(peers, seed);
    EXPECT_EQ(peers.imported.size(), 44U);
  }
}

TEST(peering_sync, a_withheld_instance_is_reported_and_follows_when_there_is_room) {
  two_peers peers({.bytes = 900});
  for (int i = 0; i < 3; ++i)
    peers.put(plain_row("web", i));
  peers.settle();
  EXPECT_EQ(
      peers.importer->omissions(),
      R"(instance "Id-2" of service "web" on node "Node-0": a peering carries at most 0 MiB)");
  peers.erase(plain_row("web", 0));
  peers.settle();
  peers.expect_agreement();
  EXPECT_EQ(peers.importer->omissions(), "");
}

TEST(peering_sync, the_cost_of_a_change_and_of_a_heal_follows_the_difference) {
  for (const int services : {1, 10'000}) {
    const auto row = [&](int i, const char* status) {
      return plain_row("svc" + std::to_string(i % services), i, status);
    };
    two_peers peers;
    for (int i = 0; i < 10'000; ++i)
      peers.put(row(i, "passing"));
    peers.settle();
    EXPECT_GT(peers.bytes, 800'000U);

    peers.bytes = peers.reads = 0;
    peers.put(row(7, "warning"));
    peers.put(row(8, "passing"));
    peers.settle();
    EXPECT_EQ(peers.reads, 2U);
    EXPECT_LT(peers.bytes, 150U);

    for (const int changes : {0, 1, 20}) {
      for (int i = 0; i < changes; ++i)
        peers.put(row(i * 499 + changes, "critical"));
      peers.reconnect();
      peers.settle();
      peers.expect_agreement();
      EXPECT_LT(peers.bytes, 1500U + 2500U * changes) << services << " " << changes;
    }
  }
}

TEST(peering_sync, changes_coalesce_while_the_peer_does_not_acknowledge) {
  two_peers peers;
  peers.settle();
  for (int i = 0; i < 5000; ++i) {
    peers.put(plain_row("web", 0, i % 2 == 0 ? "passing" : "critical"));
    peers.read(10);
  }
  EXPECT_EQ(peers.undelivered(), window_batches);
  EXPECT_TRUE(peers.exporter->oldest_change());
  // More keys than the queue keeps come and go; the one that stays is not lost.
  peers.put(plain_row("web", 1));
  for (std::size_t i = 0; i <= key_queue::capacity; ++i)
    peers.erase(plain_row("web", static_cast<int>(i) + 2));
  peers.reads = 0;
  peers.settle();
  peers.expect_agreement();
  EXPECT_LT(peers.reads, 20U);
}

// What the importer proposes for one row, or its reason to fail.
messages::result<ImportedInstance> imported_form(const ImportedInstance& row) {
  import_core importer(exporter_identity());
  importer.start({});
  messages::SyncBatch batch;
  *batch.mutable_changes()->add_changed() = row;
  if (const auto received = importer.receive(batch); !received)
    return received.error();
  return importer.take_proposals().at(0).changes.changed(0);
}

TEST(peering_import, drops_what_peers_do_not_share) {
  const auto clean = proxy_row();
  auto row = clean;
  auto& instance = *row.mutable_instance();
  instance.set_is_gone(true);
  instance.mutable_node()->set_datacenter("west");
  instance.mutable_node()->set_peer_name("other");
  instance.mutable_node()
      ->GetReflection()
      ->MutableUnknownFields(instance.mutable_node())
      ->AddVarint(99, 1);
  auto& service = *instance.mutable_service();
  service.set_socket_path("/run/docker.sock");
  service.set_modify_index(UINT64_MAX);
  service.mutable_connect()->set_native(true);
  service.mutable_proxy()->add_upstreams()->set_destination_name("db");
  (*service.mutable_tagged_addresses())["consul-virtual"].set_address("240.0.0.1");
  instance.mutable_checks(0)->set_output("secret");
  instance.mutable_checks(0)->mutable_definition()->add_script_args("true");
  const auto imported = imported_form(row);
  ASSERT_TRUE(imported) << imported.error().detail;
  EXPECT_EQ(imported->SerializeAsString(), clean.SerializeAsString());
}

TEST(peering_import, refuses_invalid_rows_with_the_reason) {
  ImportedInstance row = proxy_row();
  const auto refused = [&](const std::string& reason) {
    const auto imported = imported_form(std::exchange(row, proxy_row()));
    return !imported && imported.error().detail.find(reason) != std::string::npos;
  };
  const auto service = [&] { return row.mutable_instance()->mutable_service(); };
  const auto meta = [&] { return service()->mutable_connect()->mutable_peer_meta(); };
  row.set_service("consul");
  EXPECT_TRUE(refused("the service's name"));
  row.mutable_instance()->mutable_node()->set_node("a\nb");
  EXPECT_TRUE(refused(R"(on node "a?b": the node's name)"));
  service()->set_id(std::string(1025, 'x'));
  EXPECT_TRUE(refused("its ID"));
  service()->set_address(std::string("10.0.0.1\0x", 10));
  EXPECT_TRUE(refused("its address"));
  service()->set_address(std::string(64, 'a') + ".example");
  EXPECT_TRUE(refused("its address"));
  service()->set_port(65'536);
  EXPECT_TRUE(refused("its port"));
  service()->mutable_weights()->set_passing(-1);
  EXPECT_TRUE(refused("weight"));
  service()->add_tags(std::string(300'000, 't'));
  EXPECT_TRUE(refused("larger than 256 KiB"));
  service()->set_kind("mesh-gateway");
  EXPECT_TRUE(refused("its kind"));
  service()->clear_kind();
  EXPECT_TRUE(refused("another service"));
  service()->mutable_proxy()->set_destination_service_name("db");
  EXPECT_TRUE(refused("another service"));
  row.mutable_instance()->mutable_checks(0)->set_node("other");
  EXPECT_TRUE(refused("another node"));
  meta()->set_sni(0, "web.default.west.internal." + domain);
  EXPECT_TRUE(refused("SNI"));
  meta()->set_sni(0, "web.default.default.west.external.other.consul");
  EXPECT_TRUE(refused("SNI"));
  meta()->add_spiffe_id("spiffe://other.consul/ns/default/dc/west/svc/web");
  EXPECT_TRUE(refused("SPIFFE"));
  meta()->clear_spiffe_id();
  EXPECT_TRUE(refused("SPIFFE"));
  meta()->set_protocol("udp");
  EXPECT_TRUE(refused("protocol"));
}

TEST(peering_import, holds_the_peer_to_the_protocol) {
  messages::SyncBatch batch;
  batch.mutable_changes()->add_added_services("web");
  import_core importer(exporter_identity());
  EXPECT_FALSE(importer.receive(batch));  // before the summary
  held_items held;
  for (int i = 0; i < 100; ++i)
    held[service_key("svc" + std::to_string(i))] = {};
  importer.start(held);
  messages::SyncExpand request;
  request.add_parts(0);
  EXPECT_TRUE(importer.receive(request));
  EXPECT_FALSE(importer.receive(request));
  for (std::size_t i = 0; i < window_batches; ++i)
    ASSERT_TRUE(importer.receive(batch));
  EXPECT_FALSE(importer.receive(batch));
  EXPECT_FALSE(importer.committed(2));
}

TEST(peering_export, holds_the_peer_to_the_protocol) {
  const auto accepted = [](const messages::SyncSummary& summary, int times) {
    comparison compared;
    int count = 0;
    for (; count < times && compared.receive(summary, {}); ++count)
      compared.next_request();
    return count;
  };
  messages::SyncSummary summary;
  EXPECT_EQ(accepted(summary, 2), 1);  // the second was not requested
  summary.add_items()->set_key("no key");
  EXPECT_EQ(accepted(summary, 1), 0);
  summary.Clear();
  summary.add_parts()->set_digest(1);
  EXPECT_EQ(accepted(summary, 100), summary_levels);
  summary.add_parts()->set_from("b");
  summary.add_parts()->set_from("a");
  EXPECT_EQ(accepted(summary, 1), 0);

  messages::SyncAck ack;
  ack.set_batches(1);
  EXPECT_FALSE(export_core(sync_time()).receive(ack));
}

}  // namespace
}  // namespace troupe::actors::peering
