#include "deploy/agent/node/gossip_pools.hpp"

#include <algorithm>
#include <utility>

#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <fmt/format.h>

#include "actors/gossip_member/exclusion/offer.hpp"
#include "actors/gossip_member/gossip_member_actor.hpp"
#include "actors/gossip_member/serf/key_operations.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/io_thread.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/system/text_file.hpp"
#include "actors/telemetry/log.hpp"
#include "deploy/agent/node/join_actor.hpp"
#include "deploy/agent/node/node_identity.hpp"
#include "messages/limits/gossip.hpp"
#include "messages/text/base64.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::agent {

namespace {

namespace fs = std::filesystem;
namespace gossip = actors::gossip;
using messages::errc;
using messages::failure;
using messages::result;

constexpr std::chrono::seconds stream_timeout_wan{30};

// What differs between the two pools of an agent.
struct pool_plan {
  const char* log_name;
  const char* file_name;  // in serf/ of the data directory
  gossip::serf::pool_kind kind;
  std::string bind;
  std::string advertise;
  std::int32_t port;
  messages::Member self;
  gossip::swim::swim_settings swim;
  gossip::serf::serf_settings serf;
  gossip_block options;
  messages::allowed_networks allowed_cidrs;
  duration reconnect_timeout;
};

pool_plan lan_plan(const agent_config& config, const std::string& id) {
  pool_plan plan{"gossip.lan",
                 "local",
                 gossip::serf::pool_kind::lan,
                 config.serf_lan,
                 config.advertise_addr,
                 config.ports.serf_lan,
                 lan_member(config, id),
                 gossip::swim::swim_settings::lan(),
                 gossip::serf::consul_lan(),
                 config.gossip_lan,
                 config.serf_lan_allowed_cidrs,
                 config.reconnect_timeout};
  return plan;
}

pool_plan wan_plan(const agent_config& config, const std::string& id) {
  return {"gossip.wan",
          "remote",
          gossip::serf::pool_kind::wan,
          config.serf_wan,
          config.advertise_addr_wan,
          config.ports.serf_wan,
          wan_member(config, id),
          gossip::swim::swim_settings::wan(),
          gossip::serf::consul_wan(),
          config.gossip_wan,
          config.serf_wan_allowed_cidrs,
          config.reconnect_timeout_wan};
}

std::vector<pool_plan> plans_of(const agent_config& config) {
  std::vector<pool_plan> plans{lan_plan(config, config.node_id)};
  if (config.server && config.ports.serf_wan > 0)
    plans.push_back(wan_plan(config, config.node_id));
  return plans;
}

fs::path pool_file(const fs::path& data_dir, const pool_plan& plan, const char* extension) {
  return data_dir / "serf" / (std::string(plan.file_name) + extension);
}

// The keyring on disk wins over the key of the configuration, which only begins one.
result<std::vector<std::string>> find_keys(const agent_config& config, const fs::path& file) {
  const bool is_kept = !config.disable_keyring_file;
  std::error_code ignored;
  if (is_kept && fs::exists(file, ignored)) {
    const auto text = actors::read_text_file(file);
    if (!text)
      return text.error();
    auto keys = gossip::serf::parse_key_file(*text);
    if (!keys)
      return failure{errc::corrupt,
                     fmt::format("{}: {}. Copy the file from another agent, or delete it and set "
                                 "encrypt to the current gossip key",
                                 file.string(), keys.error().detail)};
    return keys;
  }
  if (config.encrypt.empty())
    return std::vector<std::string>{};
  auto key = gossip::parse_key(config.encrypt);
  if (!key)
    return key.error();
  std::vector<std::string> keys{*key};
  auto ring = gossip::keyring::make(keys);
  if (!ring)
    return ring.error();
  if (is_kept) {
    if (auto written = storage::write_durably(file, gossip::serf::print_key_file(*ring)); !written)
      return written.error();
  }
  return keys;
}

result<gossip::endpoint> endpoint_of(const std::string& address, std::int32_t port) {
  auto ip = gossip::ip_address::parse(address);
  if (!ip)
    return ip.error();
  return gossip::endpoint{*ip, static_cast<std::uint16_t>(port)};
}

void take_options(const gossip_block& from, actors::gossip_member_settings& to) {
  auto& swim = to.pool.swim;
  swim.gossip_nodes = from.gossip_nodes;
  swim.gossip_interval = from.gossip_interval;
  swim.probe_interval = from.probe_interval;
  swim.probe_timeout = from.probe_timeout;
  swim.retransmit_multiplier = from.retransmit_mult;
  swim.suspicion_multiplier = from.suspicion_mult;
  swim.frees_names_of_the_dead = true;
  to.pool.serf.gossip_interval = from.gossip_interval;
  to.pool.serf.retransmit_multiplier = from.retransmit_mult;
}

result<actors::gossip_member_settings> member_settings(const agent_config& config,
                                                       const pool_plan& plan, const std::string& id,
                                                       const fs::path& data_dir) {
  actors::gossip_member_settings made;
  made.log_name = plan.log_name;
  made.network = plan.kind == gossip::serf::pool_kind::wan ? "wan" : "lan";
  made.random_seed = actors::random_seed();
  auto bind = endpoint_of(plan.bind, plan.port);
  auto advertise = endpoint_of(plan.advertise, plan.port);
  if (!bind || !advertise)
    return bind ? advertise.error() : bind.error();
  if (!plan.allowed_cidrs.allows(plan.advertise))
    return failure{
        errc::bad_request,
        fmt::format("serf_{}_allowed_cidrs must include this agent's advertise address, {}",
                    made.network, plan.advertise)};
  made.bind = *bind;
  made.pool.advertise = *advertise;
  made.pool.swim = plan.swim;
  made.pool.serf = plan.serf;
  take_options(plan.options, made);
  made.pool.allowed_cidrs = plan.allowed_cidrs;
  auto& serf = made.pool.serf;
  serf.node_name = plan.self.name();
  serf.tags.insert(plan.self.tags().begin(), plan.self.tags().end());
  serf.reconnect_timeout = plan.reconnect_timeout;
  serf.coordinates = !config.disable_coordinates;
  serf.rejoin_after_leave = config.rejoin_after_leave;
  made.pool.filter = {plan.kind, serf.node_name, id, config.datacenter, true};
  made.pool.frames.verifies_incoming = config.encrypt_verify_incoming;
  made.pool.frames.encrypts_outgoing = config.encrypt_verify_outgoing;
  if (plan.kind == gossip::serf::pool_kind::wan)
    made.pool.stream_timeout = stream_timeout_wan;
  const auto key_file = pool_file(data_dir, plan, ".keyring");
  auto keys = find_keys(config, key_file);
  if (!keys)
    return keys.error();
  made.keys = std::move(*keys);
  if (!config.disable_keyring_file && !made.keys.empty())
    made.key_file = key_file.string();
  if (!config.drill.empty()) {  // no join can succeed in either direction
    constexpr std::size_t key_bytes = 32;
    made.keys = {random_uuid().substr(0, key_bytes)};
    made.bind.port = 0;
  }
  if (!config.dev)
    made.snapshot_file = pool_file(data_dir, plan, ".snapshot").string();
  return made;
}

}  // namespace

result<std::unique_ptr<gossip_pools>> gossip_pools::start(
    const actors::node_context& node, const agent_config& config, const fs::path& data_dir,
    const messages::exclusion_options& exclusion) {
  std::error_code ignored;  // what is written into it says why it is not there
  fs::create_directories(data_dir / "serf", ignored);
  std::unique_ptr<gossip_pools> made(new gossip_pools(node));
  const auto open = [&](const pool_plan& plan) -> result<actors::gossip_member_actor> {
    auto settings = member_settings(config, plan, node.id, data_dir);
    if (!settings)
      return settings.error();
    if (plan.kind == gossip::serf::pool_kind::lan) {
      settings->member_count = made->lan_members_;
      settings->pool.exclusion = exclusion;
      gossip::exclusion::apply_options(exclusion, std::nullopt, settings->pool.serf.tags);
    }
    settings->identity =
        made->identities_.emplace_back(std::make_shared<actors::latest<gossip::pool_identity>>(
            std::make_shared<const gossip::pool_identity>()));
    made->are_encrypted_ = made->are_encrypted_ || !settings->keys.empty();
    return actors::spawn_gossip_member(node, std::move(*settings));
  };
  auto lan = open(lan_plan(config, node.id));
  if (!lan)
    return lan.error();
  made->lan_ = *lan;
  if (!config.server || config.ports.serf_wan <= 0)
    return made;
  auto wan = open(wan_plan(config, node.id));
  if (!wan)
    return wan.error();
  made->wan_ = *wan;
  return made;
}

result<void> gossip_pools::check(const agent_config& config) {
  auto without_files = config;
  without_files.disable_keyring_file = true;
  for (const auto& plan : plans_of(config)) {
    const auto settings = member_settings(without_files, plan, config.node_id, {});
    if (!settings)
      return settings.error();
    if (const auto valid = gossip::validate(settings->pool); !valid)
      return failure{errc::bad_request,
                     "gossip_" + std::string(settings->network) + ": " + valid.error().detail};
  }
  return {};
}

result<void> gossip_pools::check_files(const agent_config& config) {
  auto without_key = config;  // which would be written to a new keyring
  without_key.encrypt.clear();
  for (const auto& plan : plans_of(config)) {
    if (const auto keys = find_keys(without_key, pool_file(config.data_dir, plan, ".keyring"));
        !keys)
      return keys.error();
    if (const auto read = storage::read_if_present(pool_file(config.data_dir, plan, ".snapshot"));
        !read)
      return read.error();
  }
  return {};
}

std::string gossip_pools::present_key(const agent_config& config, const fs::path& data_dir) {
  const auto keys = find_keys(config, data_dir / "serf" / "local.keyring");
  std::string text;
  if (keys && !keys->empty())
    messages::append_base64(text, keys->front());
  return text;
}

std::function<gossip::pool_identity()> gossip_pools::identity() const {
  return [lan = identities_.front(), wan = identities_.back()] {
    auto both = *lan->load();
    both.status = std::max(both.status, wan->load()->status);
    return both;
  };
}

gossip_pools::~gossip_pools() {
  end();
}

void gossip_pools::join(const agent_config& config, const std::function<void()>& joined,
                        const std::function<void(std::string)>& gave_up) {
  if (config.retry_join.empty())
    joined();
  else
    lan_join_ = spawn_joining(node_, {lan_,
                                      "LAN",
                                      {config.retry_join, config.retry_interval, config.retry_max},
                                      joined,
                                      gave_up,
                                      config.node_name});
  if (wan_ && !config.retry_join_wan.empty())
    wan_join_ = spawn_joining(
        node_, {wan_,
                "WAN",
                {config.retry_join_wan, config.retry_interval_wan, config.retry_max_wan},
                [] {},
                gave_up,
                config.node_name + "." + config.datacenter});
}

void gossip_pools::stop_joining() {
  for (const auto& joining : {lan_join_, wan_join_}) {
    if (joining)
      caf::anon_send_exit(joining, caf::exit_reason::user_shutdown);
  }
}

void gossip_pools::end() {
  const auto stop = [](auto& actor) {
    if (actor)
      caf::anon_send_exit(actor, caf::exit_reason::user_shutdown);
    actor = nullptr;
  };
  stop(lan_join_);
  stop(wan_join_);
  stop(wan_);
  stop(lan_);
}

}  // namespace troupe::agent
