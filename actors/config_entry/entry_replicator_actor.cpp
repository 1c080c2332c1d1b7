// Replicates the primary's config entries. There are few, so each change compares them all.
#include <memory>
#include <utility>

#include "actors/config_entry/entry_copy.hpp"
#include "actors/config_entry/requests.hpp"
#include "actors/replication/replicator_actor.hpp"

namespace troupe::actors::replication {

namespace {

class entry_replicator final : public replicator {
 public:
  explicit entry_replicator(replicator_settings given)
      : replicator(std::move(given),
                   {.kind = "config-entries",
                    .gauges = {"config-entries"},
                    .permissions = "service:read and intention:read on all services, and mesh:read "
                                   "(mesh:write for inline certificates)"}) {}

 private:
  void reset() override { seen_ = 0; }

  void run_round() override {
    at_source_.Clear();
    if (seen_ == 0)
      return read_page({});
    auto query = with_token<m::ConfigEntriesQuery>(settings().source);
    query.mutable_page();  // an empty one asks for the index only
    block_after(*query.mutable_options(), seen_);
    ask_source(std::move(query), [this](const m::ConfigEntries& response) {
      if (response.meta().index() == seen_)
        finish_round(seen_);
      else
        read_page({});
    });
  }

  void read_page(const std::string& after) {
    auto query = with_token<m::ConfigEntriesQuery>(settings().source);
    query.mutable_page()->set_after(after);
    query.mutable_page()->set_bytes_max(page_bytes_max);
    ask_source(std::move(query), [this, is_first = after.empty()](const m::ConfigEntries& page) {
      // Hidden entries would be taken for deleted ones.
      if (page.incomplete() || page.meta().filtered())
        return fail({m::errc::forbidden, "Permission denied: some config entries are hidden"});
      if (is_first)
        seen_ = page.meta().index();
      at_source_.mutable_entries()->MergeFrom(page.entries());
      if (page.last().empty())
        compare();
      else
        read_page(page.last());
    });
  }

  void compare() {
    ask(as_this_node<m::ConfigEntriesQuery>(), [this](const m::ConfigEntries& own) {
      auto commands = copy_entries(std::exchange(at_source_, {}), own);
      for (const auto& command : commands) {
        if (const auto& entry = command.config_entry_delete(); command.has_config_entry_delete())
          note_pending_removal(entry.kind() + "/" + entry.name());
      }
      write(std::move(commands), [this] { finish_round(seen_); });
    });
  }

  std::uint64_t seen_ = 0;  // the source's index, for the next blocking query
  m::ConfigEntries at_source_;
};

}  // namespace

void start_entry_replicator(const node_context& node, replicator_settings settings) {
  node.serve<answerer::entry_replicator>(
      spawn_replicator(node, std::make_shared<entry_replicator>(std::move(settings))));
}

}  // namespace troupe::actors::replication
