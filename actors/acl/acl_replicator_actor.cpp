// Replicates the primary's policies, roles and global tokens: the rows written since an index, and
// the list of IDs only when the row count shows that some were deleted.
#include <memory>
#include <optional>
#include <utility>

#include "actors/acl/acl_inventory.hpp"
#include "actors/acl/requests.hpp"
#include "actors/replication/replicator_actor.hpp"
#include "messages/acl/replicated.hpp"

namespace troupe::actors::replication {

namespace {

class acl_replicator final : public replicator {
 public:
  acl_replicator(replicator_settings given, acl_replication_options options)
      : replicator(std::move(given), {.kind = "acl",
                                      .gauges = {"acl-policies", "acl-roles", "acl-tokens"},
                                      .permissions = "acl:read, or acl:write to replicate tokens"}),
        options_(std::move(options)),
        with_tokens_(options_.token_replication.value_or(false)) {}

 private:
  void reset() override {
    seen_ = 0;
    inventory_ = {};
  }

  void run_round() override {
    if (seen_ == 0)
      choose_type();
    else
      read_rows(true);
  }

  void on_status(m::ReplicatorStatus& status) override {
    auto report = std::make_shared<m::AclReplication>();
    report->set_enabled(true);
    report->set_running(is_leader() && !is_stopped());
    report->set_source_datacenter(settings().source);
    report->set_replication_type(with_tokens_ ? "tokens" : "policies");
    report->set_replicated_index(status.replicated_index());
    report->set_replicated_role_index(status.replicated_index());
    report->set_replicated_token_index(with_tokens_ ? status.replicated_index() : 0);
    report->set_last_success(status.last_success());
    report->set_last_error(status.last_error());
    report->set_last_error_message(status.last_error_message());
    options_.report->store(std::move(report));
  }

  // Waits for the leader to set up ACLs: an anonymous token replicated before that would make a new
  // datacenter look like an upgraded one.
  void choose_type() {
    ask(as_this_node<m::AclNodeTrustQuery>(), [this](const m::AclNodeTrust& trust) {
      if (!trust.has_settings())
        return restart_round();
      with_tokens_ = options_.token_replication.value_or(trust.settings().upgraded());
      read_inventory(0);
    });
  }

  void read_inventory(std::uint64_t after) {
    auto query = as_this_node<m::AclCopyQuery>();
    query.set_after(after);
    query.set_without_ids(true);
    ask(std::move(query), [this](m::AclCopy& page) {
      inventory_.take_rows(page);
      if (page.more())
        read_inventory(page.up_to());
      else
        read_rows(false);
    });
  }

  m::AclCopyQuery source_query() const {
    auto query = with_token<m::AclCopyQuery>(settings().source);
    query.set_without_tokens(!with_tokens_);
    return query;
  }

  void read_rows(bool blocks) {
    auto query = source_query();
    query.set_after(seen_);
    query.set_without_ids(true);
    block_after(*query.mutable_options(), blocks ? seen_ : 0);
    ask_source(std::move(query), [this](m::AclCopy& page) {
      if (page.meta().index() < seen_)  // a rebuilt primary that has no cluster ID
        return restart_round();
      if (page.has_row_count() && page.row_count() == 0)
        return fail({m::errc::failed, "ACLs are not initialized in the primary datacenter"});
      if (!with_tokens_)  // a primary of 0.10.0 sends them regardless
        m::acl::remove_secret_tokens(page);
      seen_ = page.more() ? page.up_to() : page.meta().index();
      auto changes = inventory_.take_rows(page);
      write(std::move(changes), [this, page = std::move(page)] { on_rows_written(page); });
    });
  }

  void on_rows_written(const m::AclCopy& page) {
    if (page.more())
      return read_rows(false);
    if (!page.policy_ids().empty())  // a primary of 0.10.0 always lists all IDs
      return on_ids(page);
    if (page.has_row_count() && page.row_count() != inventory_.size())
      return read_ids({});
    finish_round(seen_);
  }

  void read_ids(const std::string& after) {
    auto query = source_query();
    query.set_ids_only(true);
    query.set_ids_after(after);
    ask_source(std::move(query), [this](m::AclCopy& page) {
      // During an upgrade a server of 0.10.0 may respond, with rows and without IDs.
      if (page.more())
        return restart_round();
      on_ids(page);
    });
  }

  void on_ids(const m::AclCopy& page) {
    inventory_.confirm(page);
    if (!page.last_id().empty())
      return read_ids(page.last_id());
    for (const auto& name : inventory_.unconfirmed_names())
      note_pending_removal(name);
    auto removals = inventory_.take_removals();
    if (!removals.empty() && !destination_is_upgraded())
      removals = {inventory_.retention_list()};
    write(std::move(removals), [this] { finish_round(seen_); });
  }

  acl_replication_options options_;
  bool with_tokens_;
  std::uint64_t seen_ = 0;  // the primary's index up to which all rows were read
  acl_inventory inventory_;
};

}  // namespace

void start_acl_replicator(const node_context& node, replicator_settings settings,
                          acl_replication_options options) {
  node.serve<answerer::acl_replicator>(spawn_replicator(
      node, std::make_shared<acl_replicator>(std::move(settings), std::move(options))));
}

}  // namespace troupe::actors::replication
