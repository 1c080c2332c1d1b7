// Replicates the keys under a prefix: a paged comparison of both sides, then the source's changes.
#include <algorithm>
#include <memory>
#include <utility>

#include "actors/kv_shard/copy_core.hpp"
#include "actors/kv_shard/requests.hpp"
#include "actors/replication/replicator_actor.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::actors::replication {

namespace {

constexpr std::uint32_t page_keys_max = 2048;
// 0.10.0 ignores a page's size limit; this many of the largest values still fit a frame.
constexpr std::uint32_t unsized_page_keys_max = 64;
// Each is looked up at the destination, all at once.
constexpr int changed_keys_max = 256;

metric_labels labels_of(const replicator_settings& settings, const std::string& prefix) {
  return {{"from", settings.source}, {"to", settings.destination}, {"prefix", prefix}};
}

class kv_replicator final : public replicator {
 public:
  kv_replicator(metrics_registry& metrics, const replicator_settings& given,
                const std::string& prefix)
      : replicator(given, {.kind = "kv",
                           .prefix = prefix,
                           .gauges = {"kv"},
                           .labels = labels_of(given, prefix),
                           .permissions = "key:read on the whole prefix at a remote source, and "
                                          "key:write at a remote destination"}),
        way_{.from = given.source, .to = given.destination, .prefix = prefix},
        lag_gauge_(metrics.gauge({"kv.replication.lag", labels_of(given, prefix)},
                                 "Seconds since the replica was last in sync with its source.")),
        shadowed_gauge_(
            metrics.gauge({"kv.replication.shadowed", labels_of(given, prefix)},
                          "Keys that are not replicated because the destination wrote its own.")) {}

 private:
  void reset() override {
    seen_ = 0;
    comparison_ = {};
  }

  void run_round() override {
    if (seen_ == 0)
      compare();
    else
      follow({});
  }

  void on_status(m::ReplicatorStatus& status) override {
    status.set_shadowed_keys(is_leader() ? shadowed_ : 0);
    lag_gauge_.set(status.lag_seconds());
    shadowed_gauge_.set(static_cast<double>(status.shadowed_keys()));
  }

  void write_keys(std::vector<m::KvWrite> writes, std::function<void()> then) {
    std::vector<m::Command> commands(writes.size());
    for (std::size_t i = 0; i < writes.size(); ++i)
      *commands[i].mutable_kv() = std::move(writes[i]);
    write(std::move(commands), std::move(then));
  }

  // -- comparing ----------------------------------------------------------------------

  m::KvList page_of(const std::string& datacenter, const std::string& after,
                    bool is_upgraded) const {
    auto list = as_server<m::KvList>(datacenter);
    list.set_prefix(way_.prefix);
    list.mutable_page()->set_after(after);
    list.mutable_page()->set_limit(is_upgraded ? page_keys_max : unsized_page_keys_max);
    list.mutable_page()->set_bytes_max(page_bytes_max);
    return list;
  }

  void compare() {
    if (comparison_.source.needs_page())
      return ask_source(page_of(way_.from, comparison_.source.last, source_is_upgraded()),
                        [this](m::KvEntries& page) {
                          // Whatever changes during the comparison is followed afterwards.
                          if (seen_ == 0)
                            seen_ = page.meta().index();
                          comparison_.source.add(page);
                          compare();
                        });
    if (comparison_.replica.needs_page())
      return ask(page_of(way_.to, comparison_.replica.last, destination_is_upgraded()),
                 [this](m::KvEntries& page) {
                   comparison_.replica.add(page);
                   compare();
                 });
    if (!comparison_.is_done())
      return write_keys(comparison_.take_writes(way_), [this] { compare(); });
    if (comparison_.shadowed() > shadowed_)
      log::warn(
          "replication: {} keys under {} are not replicated from {} because {} wrote its own, such "
          "as {}; delete them in {} to replicate them",
          comparison_.shadowed(), m::go_quote(way_.prefix), way_.from, way_.to,
          m::go_quote(comparison_.first_shadowed()), way_.to);
    shadowed_ = comparison_.shadowed();
    finish_round(seen_);
  }

  // -- following ----------------------------------------------------------------------

  // `after`: the last key of the previous page; empty for the first, which blocks.
  void follow(const std::string& after) {
    auto query = as_server<m::KvChangesQuery>(way_.from);
    query.set_prefix(way_.prefix);
    query.set_after(seen_);
    query.mutable_page()->set_after(after);
    query.mutable_page()->set_limit(changed_keys_max);
    query.mutable_page()->set_bytes_max(page_bytes_max);
    block_after(*query.mutable_options(), after.empty() ? seen_ : 0);
    ask_source(std::move(query), [this, is_first = after.empty()](m::KvChanges& changes) {
      if (is_first)
        reached_ = std::max({seen_, changes.reached(), changes.meta().index()});
      if (changes.incomplete() || (changes.reached() == 0 && !can_follow_unpaged(changes)))
        return restart_round();
      changes_.Swap(&changes);
      look_up_changes();
    });
  }

  // 0.10.0 does not page changes, and lists a deleted tree like a deleted key.
  bool can_follow_unpaged(const m::KvChanges& changes) const {
    if (changes.entries_size() + changes.deleted_size() > changed_keys_max)
      return false;
    return std::ranges::none_of(changes.deleted(), [&](const std::string& key) {
      return way_.prefix.starts_with(key) ||
             std::ranges::any_of(changes.entries(),
                                 [&](const m::KvEntry& entry) { return entry.key() == key; });
    });
  }

  void look_up_changes() {
    planned_.clear();
    lookups_left_ = changes_.entries_size() + changes_.deleted_size();
    if (lookups_left_ == 0)
      return on_page_applied();
    for (const auto& entry : changes_.entries())
      look_up(entry.key(), &entry);
    for (const auto& key : changes_.deleted()) {
      if (changes_.reached() != 0)
        look_up(key, nullptr);
      else
        look_up_possible_tree(key);
    }
  }

  void look_up(const std::string& key, const m::KvEntry* at_source) {
    auto get = as_server<m::KvGet>(way_.to);
    get.set_key(key);
    ask(std::move(get), [this, at_source](const m::KvEntries& found) { plan(at_source, found); });
  }

  void look_up_possible_tree(const std::string& key) {
    auto list = as_server<m::KvList>(way_.to);
    list.set_prefix(key);
    list.mutable_page()->set_limit(2);
    ask(std::move(list), [this, key](const m::KvEntries& found) {
      if (!found.entries().empty() && found.entries().rbegin()->key() != key)
        return restart_round();
      plan(nullptr, found);
    });
  }

  void plan(const m::KvEntry* at_source, const m::KvEntries& found) {
    const auto* own = found.entries().empty() ? nullptr : &found.entries(0);
    if (auto change = copy_key(way_, at_source, own))
      planned_.push_back(std::move(*change));
    if (--lookups_left_ == 0)
      write_keys(std::move(planned_), [this] { on_page_applied(); });
  }

  void on_page_applied() {
    if (!changes_.last().empty())
      return follow(changes_.last());
    seen_ = reached_;
    finish_round(seen_);
  }

  copy_way way_;
  gauge_metric& lag_gauge_;
  gauge_metric& shadowed_gauge_;
  std::uint64_t seen_ = 0;     // the source's index up to which all is replicated
  std::uint64_t reached_ = 0;  // the same, once this round is applied
  paged_comparison comparison_;
  std::size_t shadowed_ = 0;  // at the last comparison
  m::KvChanges changes_;      // the page being applied
  int lookups_left_ = 0;
  std::vector<m::KvWrite> planned_;
};

}  // namespace

void start_kv_replicator(const node_context& node, const replicator_settings& settings,
                         const std::string& prefix) {
  node.own(
      spawn_replicator(node, std::make_shared<kv_replicator>(*node.metrics, settings, prefix)));
}

}  // namespace troupe::actors::replication
