#include "gateway/xds/ads/chain_generations.hpp"

#include <sstream>
#include <string>
#include <tuple>

#include <gtest/gtest.h>

#include "gateway/xds/resources/authorization.hpp"
#include "gateway/xds/resources/dead_instances.hpp"
#include "gateway/xds/resources/tls.hpp"
#include "messages/envoy/tcp_proxy.pb.h"

namespace troupe::gateway::xds::generation_cases {
namespace {

// "+web -*" allows web and denies the others.
resource_set listener_with(const std::string& sources) {
  m::ProxyConfig config;
  std::istringstream words(sources);
  for (std::string word; words >> word;) {
    auto& intention = *config.add_intentions();
    intention.set_source_name(word.substr(1));
    intention.set_action(word[0] == '+' ? "allow" : "deny");
  }
  resource_set out;
  listener_v3::Listener listener;
  auto& chain = *listener.mutable_default_filter_chain();
  EXPECT_TRUE(require_mtls(config, {config.leaf(), config.peers()}, "tcp", chain, out));
  EXPECT_TRUE(authorize_connections(config, {"db", config.intentions()}, chain, out));
  out.add(resource_type::listener, "in", listener);
  return out;
}

chain_generations resumed(const std::string& notes) {
  discovery_request request;
  request.type = resource_type::listener;
  request.notes = notes;
  chain_generations generations;
  generations.on_request(request);
  return generations;
}

resource stamped(chain_generations& generations, const std::string& sources) {
  auto resources = listener_with(sources);
  generations.set_admitted(resources.admitted());
  generations.stamp(resources);
  return resources.of(resource_type::listener).at("in");
}

TEST(chain_generations, a_chain_is_replaced_only_if_it_loses_a_caller_also_by_another_agent) {
  const std::tuple<const char*, const char*, bool> changes[] = {
      {"+a", "+a +b", false},  {"+a", "+a -b", false},    {"+a", "+*", false},
      {"-a +*", "+*", false},  {"-a +*", "-A +*", false}, {"+a", "+a -a", false},
      {"-a +a", "", false},    {"-* +a", "", false},      {"+a +b", "+a", true},
      {"+a", "-a +a", true},   {"+a", "+A", true},        {"+a", "-A +*", true},
      {"+*", "-a +*", true},   {"+*", "+a", true},        {"-a +*", "-b +*", true},
      {"+*", "+a -A +*", true}};
  for (const auto& [from, to, replaces] : changes) {
    SCOPED_TRACE(std::string(from) + " => " + to);
    auto first = resumed("");
    const auto before = stamped(first, from);
    const auto after = stamped(first, to);
    EXPECT_EQ(after.bytes != before.bytes, replaces);
    for (const auto& note : {before.note, after.note}) {
      auto second = resumed(note);
      EXPECT_EQ(stamped(second, to).bytes, after.bytes);
    }
  }
}

TEST(chain_generations, after_an_agent_without_notes_only_changed_intentions_replace_a_chain) {
  const auto old = listener_with("+a");
  discovery_request filters;
  filters.type = resource_type::extension;
  for (const auto& [name, each] : old.of(resource_type::extension))
    filters.initial_versions.emplace_back(name, version_of(each.bytes));
  for (const std::string sources : {"+a", "-a"}) {
    auto generations = resumed("");
    stamped(generations, sources);
    EXPECT_TRUE(generations.on_request(filters));
    const auto bytes = stamped(generations, sources).bytes;
    EXPECT_EQ(bytes == old.of(resource_type::listener).at("in").bytes, sources == "+a");
    EXPECT_EQ(stamped(generations, sources + " +b").bytes, bytes);
  }
}

TEST(chain_generations, a_listener_of_an_older_agent_gets_no_retry_settings) {
  const auto listener_to = [](const std::string& cluster, bool has_attempts) {
    envoy::extensions::filters::network::tcp_proxy::v3::TcpProxy proxy;
    proxy.set_cluster(cluster);
    if (has_attempts)
      proxy.mutable_max_connect_attempts()->set_value(3);
    listener_v3::Listener listener;
    pack(proxy, *listener.add_filter_chains()->add_filters()->mutable_typed_config());
    http_manager manager;
    if (has_attempts)
      mark_undelivered(manager);
    add_http_manager(manager, *listener.add_filter_chains());
    return serialized(listener);
  };
  for (const bool had_attempts : {false, true}) {
    discovery_request request;
    request.type = resource_type::listener;
    request.initial_versions = {{"out", version_of(listener_to("db", had_attempts))}};
    for (const auto* cluster : {"db", "changed during the next restart"}) {
      chain_generations generations;
      generations.on_request(request);
      resource_set resources;
      const auto& sent =
          resources.of(resource_type::listener)["out"] = {listener_to(cluster, true), {}};
      generations.stamp(resources);
      EXPECT_EQ(sent.bytes, listener_to(cluster, had_attempts));
      request.notes = sent.note;
    }
  }
}

}  // namespace
}  // namespace troupe::gateway::xds::generation_cases
