#include "actors/peering/sync_sessions.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "actors/peering/sync/peer_replication.hpp"
#include "actors/runtime/isolation.hpp"
#include "actors/runtime/outside.hpp"
#include "storage/ca/tables.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/config_entry/topics.hpp"

namespace troupe::actors::peering {

namespace {

void note_config_topic(const std::string& topic, catalog_changes& changes) {
  namespace topics = storage::topics;
  static const std::vector<std::string> of_chains{topics::config_entry("service-resolver", ""),
                                                  topics::config_entry("service-router", ""),
                                                  topics::config_entry("service-splitter", "")};
  static const std::vector<std::string> of_mesh{
      topics::config_entries_of("service-defaults"), topics::config_entries_of("proxy-defaults"),
      topics::config_entries_of("terminating-gateway"), topics::ca_roots};
  changes.mesh_config |= std::ranges::find(of_mesh, topic) != of_mesh.end();
  for (const auto& prefix : of_chains) {
    if (topic.starts_with(prefix)) {
      changes.mesh_config = true;
      changes.chains.push_back(service_key(topic.substr(prefix.size())));
    }
  }
}

// What the sessions of a server share. It exists while there is one.
class session_group : public std::enable_shared_from_this<session_group> {
 public:
  explicit session_group(node_context node)
      : node_(std::move(node)),
        raft_(node_, [this](const m::ChangeSet& change) { on_change(change); }) {
    mesh_.touch_all();
  }

  std::shared_ptr<peer_replication> add(const m::Peering& peering, sync_channel& channel) {
    wake();
    return members_.emplace_back(std::make_shared<peer_replication>(
        peering, channel,
        peer_replication::shared_parts{&raft_, &mesh_, [this] { wake(); }, node_.datacenter}));
  }

  void remove(const std::shared_ptr<peer_replication>& member) { std::erase(members_, member); }

 private:
  // The index may have missed a change. Peers reconnect, and wait for a new one.
  void start_over(const std::string& reason) {
    mesh_ = {};
    mesh_.touch_all();
    is_indexed_ = false;
    for (const auto& member : members_)
      member->fail(reason);
  }

  void on_change(const m::ChangeSet& change) {
    if (!completes(fault_area::peering, "reading a change", [&] { queue_change(change); }))
      start_over("internal error");
  }

  void queue_change(const m::ChangeSet& change) {
    static const std::string of_services = storage::topics::service("");
    catalog_changes changes;
    changes.everything = change.everything();
    bool is_relevant = change.everything();
    if (change.everything() || change.lacks_catalog_rows())
      mesh_.touch_all();
    for (const auto& topic : change.topics()) {
      if (change.lacks_catalog_rows() && topic.starts_with(of_services))
        changes.services.push_back(service_key(topic.substr(of_services.size())));
      is_relevant |= topic == storage::topics::config_entries;
      note_config_topic(topic, changes);
    }
    m::CheckServiceNode instance;
    for (const auto& row : change.rows()) {
      if (!row.topic().starts_with(of_services) || !instance.ParseFromString(row.row()))
        continue;
      mesh_.touch(instance);
      changes.instances.push_back(instance_key(instance.service().service(), instance.node().node(),
                                               instance.service().id()));
    }
    if (!is_relevant && !changes.mesh_config && changes.instances.empty() &&
        !change.lacks_catalog_rows())
      return;
    for (const auto& member : members_)
      member->exports().changed(changes, steady_now());
    wake();
  }

  void wake() {
    if (std::exchange(is_awake_, true))
      return;
    node_.thread->post([weak = weak_from_this()] {
      if (const auto self = weak.lock())
        self->take_turn();
    });
  }

  // One slice for the index and for each session, all of one state.
  void take_turn() {
    is_awake_ = false;
    const auto txn = storage::read_transaction::open(*node_.state);
    if (!txn) {
      for (const auto& member : members_)
        member->fail("failed to read the catalog: " + txn.error().detail);
    }
    // Before a barrier the subscription may not be in effect yet.
    is_subscribed_ =
        is_subscribed_ || std::ranges::any_of(members_, &peer_replication::is_past_barrier);
    bool has_more = txn && is_subscribed_ && update_index(*txn);
    for (const auto& member : members_)
      has_more |= member->advance(txn ? &*txn : nullptr, is_indexed_);
    if (has_more)
      wake();
  }

  bool update_index(const storage::read_transaction& txn) {
    mesh_changes changes;
    const auto read = [&] { changes = mesh_.advance(txn, keys_per_turn); };
    if (!completes(fault_area::peering, "indexing the catalog", read) || txn.failed()) {
      start_over(txn.failed() ? "failed to read the catalog: " + txn.failed()->detail
                              : "internal error");
      return false;
    }
    for (const auto& member : members_)
      member->exports().changed(changes, steady_now());
    is_indexed_ = is_indexed_ || mesh_.is_current();
    return !mesh_.is_current();
  }

  node_context node_;
  raft_client raft_;
  mesh_index mesh_;
  std::vector<std::shared_ptr<peer_replication>> members_;
  bool is_awake_ = false;
  bool is_subscribed_ = false;
  bool is_indexed_ = false;
};

class grouped_session final : public sync_session {
 public:
  grouped_session(std::shared_ptr<session_group> group, const m::Peering& peering,
                  sync_channel& channel)
      : group_(std::move(group)), member_(group_->add(peering, channel)) {}
  ~grouped_session() override { group_->remove(member_); }
  grouped_session(const grouped_session&) = delete;
  grouped_session& operator=(const grouped_session&) = delete;

  void receive(std::string_view message) override { member_->receive(message); }
  std::chrono::milliseconds lag() const override { return member_->lag(); }
  std::string problem() const override { return member_->problem(); }

 private:
  std::shared_ptr<session_group> group_;
  std::shared_ptr<peer_replication> member_;
};

}  // namespace

sync_factory make_sync_factory(const node_context& node) {
  return [node, current = std::make_shared<std::weak_ptr<session_group>>()](
             const m::Peering& peering, sync_channel& channel) -> std::unique_ptr<sync_session> {
    auto group = current->lock();
    if (!group)
      *current = group = std::make_shared<session_group>(node);
    return std::make_unique<grouped_session>(std::move(group), peering, channel);
  };
}

}  // namespace troupe::actors::peering
