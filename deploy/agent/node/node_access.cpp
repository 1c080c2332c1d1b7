// Access control, as a node's configuration has it: null where there is none.
#include <algorithm>
#include <charconv>
#include <cstdint>
#include <filesystem>
#include <system_error>
#include <utility>

#include "actors/acl/told_access.hpp"
#include "actors/net/http_client/outside_client.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/system/text_file.hpp"
#include "deploy/agent/node/client_access.hpp"
#include "deploy/agent/node/node_parts.hpp"
#include "messages/text/ascii.hpp"
#include "storage/cluster/replication_sources.hpp"

namespace troupe::agent {

namespace {

// An operator who has lost all tokens leaves the number of the last refusal in a file. It counts
// once.
std::uint64_t take_bootstrap_reset(const std::filesystem::path& file) {
  std::error_code ignored;
  if (!std::filesystem::exists(file, ignored))
    return 0;
  const auto text = actors::read_text_file(file.string());
  std::filesystem::remove(file, ignored);
  std::uint64_t index = 0;
  if (text) {
    const auto begin = std::find_if(text->begin(), text->end(), messages::is_digit);
    std::from_chars(&*text->begin() + (begin - text->begin()), text->data() + text->size(), index);
  }
  return index;
}

}  // namespace

messages::result<void> node_security::start_access() {
  const auto& given = config.acl;
  if (auto loaded = load_tokens(*tokens, config); !loaded)
    return loaded;
  if (config.server && !given.enabled)
    return {};
  actors::tokens::local_rules rules{
      .datacenter = config.datacenter,
      .node = config.node_name,
      .allows_otherwise = given.default_policy == "allow",
      .lists_need_permission = given.enable_key_list_policy,
      .own = tokens,
      .unix_now_ns = actors::unix_now_ns,
      .noted = given.enforce ? nullptr : std::make_shared<actors::noted_refusals>()};
  if (config.server) {
    if (!data.is_primary())
      primary_tokens = std::make_shared<actors::primary_tokens>();
    std::function<bool()> allows_when_cut_off;
    if (given.down_policy == "allow" && !data.is_primary())
      allows_when_cut_off = [known = view.datacenters, primary = config.primary_datacenter,
                             resolved = primary_tokens] {
        const auto all = known->load();
        const auto* found = all->find(primary);
        return found == nullptr || found->ids.empty() || resolved->is_primary_rebuilt();
      };
    state_access = std::make_shared<actors::tokens::state_access>(
        &data.storage.machine->state(), std::move(rules),
        actors::tokens::server_acl_options{
            given.allow_tokenless_agents, primary_tokens, std::move(allows_when_cut_off),
            [this] { return view.leads.is_complete(); },
            [this] {
              return data.is_new_server && !view.leads.leader_known() &&
                     view.leads.applied_index() == 0;
            },
            &view.leads});
    access = state_access;
  } else {
    auto made = make_client_access(config, std::move(rules));
    if (!made)
      return made.error();
    access = *made;
    registry_access = (*made)->for_registry();
  }
  return {};
}

// Where policies, roles and tokens are written in another datacenter.
void rpc_actors::give_access(actors::router::router_needs& needs, actors::io_thread& home) {
  needs.allow_tokenless_agents = config.acl.allow_tokenless_agents;
  needs.ask_outside = actors::make_outside_client(home.context(), auth_documents);
  if (!config.data_dir.empty())
    needs.bootstrap_reset = [file = std::filesystem::path(config.data_dir) /
                                    "acl-bootstrap-reset"] { return take_bootstrap_reset(file); };
  needs.replication_status = [this]() -> messages::result<messages::ReplicationStatus> {
    const auto txn = storage::read_transaction::open(data.storage.machine->state());
    if (!txn)
      return txn.error();
    messages::ReplicationStatus status;
    storage::read_replication_sources(*txn, status);
    if (const auto& failed = txn->failed())
      return *failed;
    server.replication_board->add_to(status);
    return status;
  };
  for (const auto& each : config.replications) {
    if (each.to == config.datacenter)
      needs.replicated_prefixes.emplace(each.prefix, each.from);
  }
  if (data.is_primary())
    return;
  needs.primary_datacenter = config.primary_datacenter;
  needs.token_replication = config.token_replication;
  needs.resolution.tokens = security.primary_tokens;
  needs.resolution.followed_cluster = [this]() -> messages::result<std::uint64_t> {
    const auto txn = storage::read_transaction::open(data.storage.machine->state());
    if (!txn)
      return txn.error();
    const auto followed = storage::followed_cluster_id(*txn, config.primary_datacenter);
    if (const auto& failed = txn->failed())
      return *failed;
    return followed;
  };
  needs.resolution.initial_management = config.acl.tokens.initial_management;
  needs.resolution.replication_token = [this] {
    return security.tokens->get(actors::agent_token::replication);
  };
  if (config.acl.down_policy == "deny")
    needs.resolution.outage_ttl = config.token_ttl();
  if (config.acl.enabled)
    needs.acl_replication = [report = server.acl_replication] { return *report->load(); };
}

}  // namespace troupe::agent
