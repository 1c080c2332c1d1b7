#include "deploy/agent/config/agent_config.hpp"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <net/if.h>

#include "deploy/agent/config/agent_addresses.hpp"
#include "messages/go_compat/go_flags.hpp"
#include "tests/support/temporary_directory.hpp"

namespace troupe::agent {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

class agent_config_test : public ::testing::Test {
 protected:
  std::string file(const std::string& name, const std::string& text) {
    const auto path = directory_ + "/" + name;
    std::filesystem::create_directories(std::filesystem::path(path).parent_path());
    std::ofstream(path) << text;
    return path;
  }

  // With the flags that a start needs on any machine.
  static messages::result<agent_config> parse(std::vector<std::string> args) {
    args.insert(args.begin(), {"-data-dir=/d", "-bind=127.0.0.1"});
    return parse_agent_command_line(args);
  }

  static agent_config good(std::vector<std::string> args) {
    auto parsed = parse(std::move(args));
    EXPECT_TRUE(parsed.has_value()) << parsed.error().detail;
    return parsed ? *std::move(parsed) : agent_config{};
  }

  static std::string error(std::vector<std::string> args) {
    const auto parsed = parse(std::move(args));
    return parsed ? "no error" : parsed.error().detail;
  }

  const tests::temporary_directory temporary_;
  const std::string directory_ = temporary_.path().string();
};

TEST_F(agent_config_test, takes_todays_command_line) {
  const auto dir = directory_ + "/c";
  file("c/a.json", R"({"services": [{"name": "web"}]})");
  const auto parsed = parse_agent_command_line(
      {"-server", "-bootstrap-expect", "1", "-data-dir", "/d", "-node=jatel", "-bind=127.0.0.1",
       "-ui-dir", "/u", "-rejoin", "-config-dir=" + dir, "-client", "0.0.0.0"});
  ASSERT_TRUE(parsed.has_value()) << parsed.error().detail;
  EXPECT_TRUE(parsed->server);
  EXPECT_TRUE(parsed->bootstrap);
  EXPECT_EQ(parsed->bootstrap_expect, 0);
  EXPECT_EQ(parsed->node_name, "jatel");
  EXPECT_EQ(parsed->bind_addr, "127.0.0.1");
  EXPECT_EQ(parsed->advertise_addr, "127.0.0.1");
  EXPECT_THAT(parsed->addresses.http, ElementsAre("0.0.0.0"));
  EXPECT_TRUE(parsed->ui_config.enabled);
  EXPECT_EQ(parsed->ui_config.dir, "/u");
  EXPECT_TRUE(parsed->rejoin_after_leave);
  EXPECT_FALSE(parsed->leave_on_terminate);
  EXPECT_TRUE(parsed->skip_leave_on_interrupt);
  EXPECT_EQ(parsed->ports.grpc_tls, 8503);  // for peers
  ASSERT_EQ(parsed->services.size(), 1U);
  EXPECT_EQ(parsed->services[0].name(), "web");
  EXPECT_EQ(parsed->election_timeout(), 500ms);
}

// What Consul's own test harness sends.
TEST_F(agent_config_test, takes_what_the_go_client_tests_send) {
  const auto config = file("config.json", R"({
    "node_name": "node-1", "node_id": "2F2B4B5E-0000-4000-8000-000000000001",
    "performance": {"raft_multiplier": 1}, "bootstrap": true, "server": true,
    "data_dir": "/data", "disable_update_check": true, "log_level": "debug",
    "bind_addr": "127.0.0.1", "addresses": {}, "version": "1.22.7", "segments": null,
    "ports": {"dns": 1, "http": 2, "https": 3, "serf_lan": 4, "serf_wan": 5, "server": 6,
              "grpc": 7, "grpc_tls": 8},
    "acl": {"tokens": {}}, "peering": {"enabled": true}, "skip_leave_on_interrupt": true,
    "connect": {"ca_config": {"cluster_id": "11111111-2222-3333-4444-555555555555"},
                "enabled": true},
    "autopilot": {"server_stabilization_time": "1ms"}, "enable_debug": true})");
  const auto empty = file("empty.json", "");
  const auto parsed = parse_agent_command_line({"-config-file", config, "-config-file", empty});
  ASSERT_TRUE(parsed.has_value()) << parsed.error().detail;
  EXPECT_EQ(parsed->node_id, "2f2b4b5e-0000-4000-8000-000000000001");
  EXPECT_EQ(parsed->ports.http, 2);
  EXPECT_EQ(parsed->ports.serf_lan, 4);
  EXPECT_EQ(parsed->connect_cluster_id, "11111111-2222-3333-4444-555555555555");
  EXPECT_EQ(parsed->election_timeout(), 100ms);
  EXPECT_EQ(parsed->autopilot.server_stabilization_time, 1ms);
  EXPECT_EQ(parsed->log_level, "debug");
  EXPECT_THAT(parsed->config_paths, ElementsAre(config, empty));
  EXPECT_EQ(parsed->ports.grpc_tls, 8);  // for peers
}

TEST_F(agent_config_test, warns_only_of_what_would_have_had_an_effect) {
  const auto idle = good({"-hcl",
                          "disable_remote_exec = true enable_debug = false "
                          "ports { https = -1 grpc = 0 } telemetry { statsd_address = \"\" }"});
  EXPECT_THAT(idle.warnings, IsEmpty());
  const auto asked = good({"-hcl", "enable_debug = true segment = \"a\" ports { grpc = 8502 }"});
  EXPECT_THAT(asked.warnings, UnorderedElementsAre("segment: has no effect in this version"));
}

TEST_F(agent_config_test, lets_the_later_file_win_and_the_flags_over_all) {
  file("c/b.hcl", "log_level = \"warn\"\nretry_join = [\"b\"]\nnode_meta { x = \"b\" y = \"b\" }");
  file("c/a.json", R"({"log_level": "error", "retry_join": ["a"], "node_meta": {"x": "a"},
                       "datacenter": "DC7", "service": {"name": "one"}})");
  file("c/c.txt", "this is not read");
  file("c/sub/d.hcl", "neither = \"is this\"");
  const auto last = file("last.hcl", "service { name = \"two\" }\nports { http = 1 }");
  const auto config =
      good({"-config-dir", directory_ + "/c", "-config-file", last, "-retry-join=c", "-node-meta",
            "z:c", "-hcl", "ports { http = 2 dns = 3 }", "-http-port=4"});
  EXPECT_EQ(config.log_level, "warn");
  EXPECT_EQ(config.datacenter, "dc7");
  EXPECT_THAT(config.retry_join, ElementsAre("a", "b", "c"));
  EXPECT_EQ(config.node_meta.at("x"), "b");
  EXPECT_EQ(config.node_meta.at("y"), "b");
  EXPECT_EQ(config.node_meta.at("z"), "c");
  EXPECT_EQ(config.ports.http, 4);
  EXPECT_EQ(config.ports.dns, 3);
  ASSERT_EQ(config.services.size(), 2U);
  EXPECT_EQ(config.services[1].name(), "two");
}

TEST_F(agent_config_test, has_a_developers_defaults_with_dev) {
  const auto parsed = parse_agent_command_line({"-dev"});
  ASSERT_TRUE(parsed.has_value()) << parsed.error().detail;
  EXPECT_TRUE(parsed->server);
  EXPECT_TRUE(parsed->bootstrap);
  EXPECT_TRUE(parsed->ui_config.enabled);
  EXPECT_TRUE(parsed->enable_debug);
  EXPECT_EQ(parsed->ports.grpc, 8502);
  EXPECT_EQ(parsed->bind_addr, "127.0.0.1");
  EXPECT_EQ(parsed->heartbeat_timeout(), 35ms);
  EXPECT_EQ(parsed->election_timeout(), 52ms);
  EXPECT_TRUE(parsed->warnings.empty());
  const auto other = parse_agent_command_line({"-dev", "-log-level=info"});
  ASSERT_TRUE(other.has_value());
  EXPECT_EQ(other->log_level, "info");
}

TEST_F(agent_config_test, dev_runs_a_client_too) {
  const auto parsed = parse_agent_command_line({"-dev", "-server=false"});
  ASSERT_TRUE(parsed.has_value()) << parsed.error().detail;
  EXPECT_FALSE(parsed->server);
  EXPECT_FALSE(parsed->bootstrap);
  EXPECT_FALSE(parse_agent_command_line({"-dev", "-server=false", "-bootstrap"}).has_value());
}

TEST_F(agent_config_test, never_ignores_what_protects) {
  EXPECT_EQ(error({"-hcl", "acl { default_policy = \"x\" }"}),
            "acl.default_policy: \"x\" must be allow or deny");
  EXPECT_EQ(error({"-hcl", "acl { down_policy = \"x\" }"}),
            "acl.down_policy: \"x\" is not one of allow, deny, extend-cache, async-cache");
  EXPECT_EQ(error({"-encrypt", "x"}),
            "encrypt has invalid key: illegal base64 data at input byte 0");
  EXPECT_FALSE(good({"-allow-write-http-from=10.0.0.0/8"})
                   .http_config.allow_write_http_from.allows("11.0.0.1"));
  EXPECT_EQ(error({"-hcl", "acl { enabled = false }\nverify_incoming = false"}), "no error");
}

TEST_F(agent_config_test, reads_acl_settings_in_both_spellings_without_acl_enabled) {
  const auto acl = [](const std::string& hcl) { return good({"-hcl", hcl}); };
  EXPECT_EQ(good({}).token_ttl(), 30s);
  EXPECT_FALSE(good({}).token_replication.has_value());
  EXPECT_FALSE(good({}).acl.allow_tokenless_agents);
  EXPECT_TRUE(acl("acl { allow_tokenless_agents = true }").acl.allow_tokenless_agents);
  EXPECT_EQ(acl(R"(acl { tokens { config_file_service_registration = "s" } })")
                .acl.tokens.config_file_service_registration,
            "s");
  EXPECT_EQ(acl(R"(acl_ttl = "5s")").token_ttl(), 5s);
  EXPECT_EQ(acl(R"(acl_ttl = "5s" acl { token_ttl = "1m" })").token_ttl(), 1min);
  EXPECT_EQ(acl(R"(acl { policy_ttl = "2s" role_ttl = "1h" })").token_ttl(), 2s);
  EXPECT_EQ(acl(R"(acl { role_ttl = "3s" })").token_ttl(), 3s);
  EXPECT_EQ(acl("enable_acl_replication = true").token_replication, true);
  EXPECT_EQ(acl(R"(acl_replication_token = "s")").token_replication, true);
  EXPECT_EQ(acl("enable_acl_replication = true acl { enable_token_replication = false }")
                .token_replication,
            false);
  EXPECT_EQ(acl(R"(acl { token_ttl = "-1s" })").token_ttl(), 0s);
}

TEST_F(agent_config_test, allows_only_addresses_in_the_given_cidrs) {
  const auto allowed =
      good({"-hcl",
            R"(serf_lan_allowed_cidrs = [" 10.1.2.3/23 ", "fe80::/10", "::ffff:192.0.2.0/120"])"})
          .serf_lan_allowed_cidrs;
  EXPECT_THAT(allowed.cidrs(), ElementsAre("10.1.2.0/23", "fe80::/10", "192.0.2.0/24"));
  for (const auto* inside :
       {"10.1.2.0", "10.1.3.255", "::ffff:10.1.2.9", "fe80::1%lo", "192.0.2.7"})
    EXPECT_TRUE(allowed.allows(inside)) << inside;
  for (const auto* outside : {"10.1.1.255", "10.1.4.0", "::10.1.2.9", "fec0::1", "", "host"})
    EXPECT_FALSE(allowed.allows(outside)) << outside;
  for (const std::string wrong :
       {"10.0.0.1", "10.0.0.0/33", "10.0.0.0/", "10.0.0.0/-0", "::/129", "host/8", ""})
    EXPECT_THAT(error({"-serf-wan-allowed-cidrs=" + wrong}),
                HasSubstr("serf_wan_allowed_cidrs: invalid cidr"));
}

TEST_F(agent_config_test, validates_audit_sinks) {
  const auto block = [](const std::string& sink_keys) {
    return R"(audit { enabled = true sink "a" { path = "/a" )" + sink_keys + " } }";
  };
  const auto sinks =
      good({"-hcl", block(R"(} sink "b" { path = "/b" mode = "640" rotate_duration = "1h")")})
          .audit_sinks;
  ASSERT_EQ(sinks.size(), 2U);
  EXPECT_EQ(sinks.at("a").mode, 0600U);
  EXPECT_EQ(sinks.at("a").rotate_duration, 24h);
  EXPECT_EQ(sinks.at("b").mode, 0640U);
  EXPECT_EQ(sinks.at("b").rotate_duration, 1h);
  for (const auto& [sink_keys, why] : std::map<std::string, std::string>{
           {R"(type = "syslog")", R"(audit.sink["a"]: type must be "file", not "syslog")"},
           {R"(format = "csv")", "format must be"},
           {R"(delivery_guarantee = "enforced")", "delivery_guarantee must be"},
           {R"(mode = "0680")", "mode must be"},
           {R"(mode = "0400")", "mode must be"},
           {R"(path = "/a/")", "path must name a file"},
           {"rotate_bytes = -1", "rotate_bytes cannot be negative"},
           {"rotate_size = 1", "invalid config key"},
           {R"(} sink "b" { path = "/./a")", "path is also used"}})
    EXPECT_THAT(error({"-hcl", block(sink_keys)}), HasSubstr(why));
  EXPECT_THAT(error({"-hcl", "audit { enabled = true }"}), HasSubstr("requires a sink"));
  EXPECT_TRUE(good({"-hcl", block(""), "-hcl", "audit { enabled = false }"}).audit_sinks.empty());
}

TEST_F(agent_config_test, refuses_bootstrap_entries_that_it_cannot_enforce) {
  for (const std::string entry : {R"(kind = "control-plane-request-limit")",
                                  R"(KIND = "service-defaults" rate_limits { instance_level {} })"})
    EXPECT_THAT(error({"-hcl", "config_entries { bootstrap { " + entry + " } }"}),
                HasSubstr("config_entries.bootstrap[0]: this version cannot enforce"));
  EXPECT_THAT(
      good({"-hcl", R"(config_entries { bootstrap = [{ kind = "sameness-group" }] })"}).warnings,
      Contains("config_entries.bootstrap[0] (sameness-group): has no effect in this version"));
}

TEST_F(agent_config_test, uses_the_request_cache_unless_told_not_to) {
  EXPECT_TRUE(good({}).http_config.use_cache);
  EXPECT_FALSE(good({"-hcl", "http_config { use_cache = false }"}).http_config.use_cache);
}

TEST_F(agent_config_test, says_what_must_be_changed) {
  EXPECT_EQ(parse_agent_command_line({"-bind=127.0.0.1"}).error().detail,
            "data_dir cannot be empty");
  EXPECT_EQ(error({"-zonk"}), "flag provided but not defined: -zonk");
  EXPECT_EQ(error({"-data-dri=x"}),
            "flag provided but not defined: -data-dri (did you mean -data-dir?)");
  EXPECT_EQ(error({"-node"}), "flag needs an argument: -node");
  EXPECT_EQ(error({"-help"}), "flag: help requested");
  EXPECT_EQ(error({"-http-port=x"}), "invalid value \"x\" for flag -http-port: parse error");
  EXPECT_EQ(error({"extra"}), "Unexpected extra arguments: [extra]");
  const auto zonk = file("zonk.hcl", "zonk = 1");
  EXPECT_EQ(error({"-config-file", zonk}),
            "failed to parse " + zonk + ": 1 error occurred:\n\t* invalid config key zonk");
  const auto broken = file("broken.json", "{");
  EXPECT_EQ(error({"-config-file", broken}),
            "failed to parse " + broken + ": unexpected end of JSON input");
  EXPECT_EQ(error({"-config-file", "/nowhere.hcl"}),
            "config: Open failed on /nowhere.hcl. open /nowhere.hcl: no such file or directory");
  EXPECT_EQ(error({"-datacenter=a b"}),
            "datacenter can only contain lowercase alphanumeric, - or _ characters.");
  EXPECT_EQ(error({"-bootstrap-expect=3"}), "'bootstrap_expect > 0' requires 'server = true'");
  EXPECT_EQ(error({"-bootstrap-expect=3", "-server", "-bootstrap"}),
            "'bootstrap_expect > 0' and 'bootstrap = true' are mutually exclusive");
  EXPECT_EQ(error({"-node-id=x"}), "node_id: x is not a UUID");
  EXPECT_EQ(error({"-log-level=loud"}),
            "Invalid log level: loud. Valid log levels are: [TRACE DEBUG INFO WARN ERROR]");
  EXPECT_EQ(error({"-hcl", "performance { raft_multiplier = 11 }"}),
            "performance.raft_multiplier cannot be 11. Must be between 1 and 10");
  EXPECT_EQ(error({"-default-query-time=zz"}),
            "1 error occurred:\n\t* default_query_time: invalid duration: \"zz\": time: invalid "
            "duration \"zz\"");
  EXPECT_EQ(error({"-advertise=0.0.0.0"}), "Advertise address cannot be 0.0.0.0, :: or [::]");
  EXPECT_EQ(error({"-node-meta", "consul-x:y"}),
            "node_meta invalid: Couldn't load metadata pair ('consul-x', 'y'): Key prefix "
            "'consul-' is reserved for internal use");
  EXPECT_EQ(error({"-http-port=70000"}), "ports.http cannot be 70000. Must be at most 65535");
}

// Their effect takes hours, or is one of chance: the actors' own tests see it.
TEST_F(agent_config_test, passes_on_what_no_test_of_an_agent_waits_for) {
  const auto config = good({"-hcl", R"(
    reconnect_timeout = "9h" reconnect_timeout_wan = "10h"
    gossip_lan { gossip_nodes = 5 retransmit_mult = 6 }
    gossip_wan { gossip_nodes = 7 retransmit_mult = 8 }
    limits { rpc_client_timeout = "11s" })"});
  EXPECT_EQ(config.reconnect_timeout, 9h);
  EXPECT_EQ(config.reconnect_timeout_wan, 10h);
  EXPECT_EQ(config.gossip_lan.gossip_nodes, 5);
  EXPECT_EQ(config.gossip_lan.retransmit_mult, 6);
  EXPECT_EQ(config.gossip_wan.gossip_nodes, 7);
  EXPECT_EQ(config.gossip_wan.retransmit_mult, 8);
  EXPECT_EQ(config.limits.rpc_client_timeout, 11s);
  EXPECT_THAT(config.warnings, ::testing::IsEmpty());
}

TEST_F(agent_config_test, skips_a_file_of_unknown_format) {
  const auto path = file("config", "{\"log_level\": \"warn\"}");
  const auto config = good({"-config-file", path});
  EXPECT_EQ(config.log_level, "info");
  EXPECT_THAT(config.warnings, Contains(HasSubstr("skipping file " + path)));
  EXPECT_EQ(good({"-config-file", path, "-config-format=json"}).log_level, "warn");
  EXPECT_EQ(error({"-config-format=xml"}), "-config-format must be either 'hcl' or 'json'");
}

class addresses_test : public ::testing::Test {
 protected:
  std::string expanded(std::string_view text) const {
    const auto ip = expand_address("bind_addr", text, local_);
    return ip ? *ip : ip.error().detail;
  }
  std::string places(const std::vector<std::string>& texts) const {
    const auto all = expand_places("retry_join", texts, local_);
    const auto fine = all ? check_joins("retry_join", *all) : messages::result<void>(all.error());
    return fine ? ::testing::PrintToString(*all) : fine.error().detail;
  }

  std::vector<std::string> warnings_;
  const address_source local_{
      {{{"lo", *address_template::parse_ip_network("127.0.0.1/8"), IFF_UP},
        {"eth1", *address_template::parse_ip_network("10.1.2.3/8"), IFF_UP}},
       "eth1"},
      &warnings_};
};

TEST_F(addresses_test, are_texts_or_templates) {
  EXPECT_EQ(expanded("{{ GetPrivateIP }}"), "10.1.2.3");
  EXPECT_EQ(expanded("192.168.0.1"), "192.168.0.1");
  EXPECT_EQ(expanded("::1"), "::1");
  EXPECT_EQ(expanded("FD00:0077:0:0:0::2"), "fd00:77::2") << "one address, one text";
  EXPECT_EQ(expanded("{{ GetPrivateIP"),
            "bind_addr: error parsing \"{{ GetPrivateIP\": unclosed action");
  EXPECT_EQ(expanded("host.name"), "bind_addr: invalid ip address: host.name");
  EXPECT_EQ(expanded("10.0.0.0/8"), "bind_addr: invalid ip address: 10.0.0.0/8");
  EXPECT_EQ(expanded("1.2.3.4 5.6.7.8"), "bind_addr cannot contain multiple addresses");
  EXPECT_EQ(expanded("{{ GetInterfaceIP \"eth9\" }}"), "");
  EXPECT_THAT(
      warnings_,
      ElementsAre(
          "bind_addr: \"{{ GetInterfaceIP \\\"eth9\\\" }}\" matches no address of this host"));
  const auto several = expand_addresses(
      "client_addr", "{{ GetAllInterfaces | join \"address\" \" \" }} unix:///run/x", local_);
  ASSERT_TRUE(several.has_value());
  EXPECT_THAT(*several, ElementsAre("127.0.0.1", "10.1.2.3", "unix:///run/x"));
}

TEST(simple_templates, match_what_they_matched_before_go_sockaddr) {
  using address_template::parse_ip_network;
  std::vector<std::string> warnings;
  const address_source local{{{{"lo", *parse_ip_network("127.0.0.1/8"), IFF_UP},
                               {"dummy0", *parse_ip_network("169.254.1.1/32"), IFF_UP},
                               {"eth0", *parse_ip_network("203.0.113.5/24"), IFF_UP},
                               {"eth0", *parse_ip_network("10.0.0.2/32"), IFF_UP, "eth0:1"},
                               {"eth1", *parse_ip_network("fe80::1/64"), IFF_UP},
                               {"eth2", *parse_ip_network("169.254.1.2/32"), 0}},
                              "eth0"},
                             &warnings};
  const auto all = [&](std::string_view text) { return *expand_addresses("key", text, local); };
  EXPECT_THAT(all(R"({{ GetInterfaceIP "lo" }})"), ElementsAre("127.0.0.1"));
  EXPECT_THAT(all(R"({{GetInterfaceIP "dummy0"}})"), ElementsAre("169.254.1.1"));
  EXPECT_THAT(all(R"({{ GetInterfaceIP "eth0:1" }})"), ElementsAre("10.0.0.2"));
  EXPECT_THAT(all("{{ GetPublicIP }}"), ElementsAre("203.0.113.5"));
  EXPECT_THAT(all(R"(::1 {{ GetInterfaceIP "lo" }}{{ GetPrivateIP }})"),
              ElementsAre("::1", "127.0.0.1", "10.0.0.2"));
  EXPECT_THAT(all(R"({{ GetInterfaceIP "eth1" }} {{ GetInterfaceIP "eth2" }})"), IsEmpty());
  EXPECT_THAT(all(R"({{ or (GetInterfaceIP "lo") GetPrivateIP }})"), ElementsAre("10.0.0.2"));
}

TEST_F(addresses_test, of_others_may_be_names_and_programs) {
  EXPECT_EQ(places({"{{ GetPrivateIP }}:8301", "a.example b.example:1", "[::1]:2", "b.example:1"}),
            "{ \"10.1.2.3:8301\", \"a.example\", \"b.example:1\", \"[::1]:2\" }");
  EXPECT_EQ(places({"exec=/bin/find -x {{ GetPrivateIP }}"}), "{ \"exec=/bin/find -x 10.1.2.3\" }");
  const std::string way_out = ": use addresses, provider=NAME or exec=PROGRAM";
  EXPECT_EQ(places({"region=eu provider=aws tag_key=x"}),
            "{ \"region=eu provider=aws tag_key=x\" }");
  EXPECT_EQ(places({"exce=/bin/find"}), "retry_join: \"exce=\" is not known" + way_out);
  EXPECT_EQ(places({"exec= "}), "retry_join: exec= requires a program");
}

TEST_F(agent_config_test, takes_templates_wherever_an_address_stands) {
  const std::string lo =
      "{{ GetAllInterfaces | include \"name\" \"^lo$\" | limit 1 | attr \"address\" }}";
  const auto config = good({"-bind", lo, "-advertise", lo, "-advertise-wan", lo, "-client", lo,
                            "-serf-lan-bind", lo, "-serf-wan-bind", lo, "-retry-join", lo + ":1",
                            "-retry-join-wan", lo, "-recursor", lo});
  const auto& all = config.addresses;
  for (const auto& one :
       {config.bind_addr, config.advertise_addr, config.advertise_addr_wan, config.serf_lan,
        config.serf_wan, config.client_addr.at(0), all.http.at(0), all.dns.at(0),
        config.retry_join_wan.at(0), config.recursors.at(0)})
    EXPECT_EQ(one, "127.0.0.1");
  EXPECT_THAT(config.retry_join, ElementsAre("127.0.0.1:1"));
  EXPECT_THAT(error({"-bind={{ GetInterfaceIP \"nothing\" }}"}), HasSubstr("matches no address"));
}

TEST(go_flags, read_as_gos_flag_package_does) {
  bool yes = false;
  std::string text = "before";
  std::int64_t number = 0;
  std::vector<std::string> list;
  std::optional<std::chrono::nanoseconds> time;
  messages::go_flags flags;
  flags.add("yes", &yes, "A bool.")
      .add("text", &text, "A text.")
      .heading("More")
      .add("n", &number, "A number.")
      .add("list", &list, "A list.")
      .add("time", &time, "A duration.");
  ASSERT_TRUE(flags
                  .parse({"--yes", "-n", "-0x10", "-list=a", "--list", "b", "-time=1m", "rest",
                          "-yes=false"})
                  .has_value());
  EXPECT_TRUE(yes);
  EXPECT_EQ(number, -16);
  EXPECT_EQ(text, "before");
  EXPECT_THAT(list, ElementsAre("a", "b"));
  EXPECT_EQ(time, 1min);
  EXPECT_THAT(flags.rest(), ElementsAre("rest", "-yes=false"));
  EXPECT_TRUE(flags.given("n"));
  EXPECT_FALSE(flags.given("text"));
  const auto error = [&](std::vector<std::string> args) {
    const auto parsed = flags.parse(args);
    return parsed ? "no error" : parsed.error().detail;
  };
  EXPECT_EQ(error({"--", "-n"}), "no error");
  EXPECT_THAT(flags.rest(), ElementsAre("-n"));
  EXPECT_EQ(error({"-"}), "no error");
  EXPECT_EQ(error({"-yes=maybe"}), "invalid boolean value \"maybe\" for -yes: parse error");
  EXPECT_EQ(error({"-n=99999999999999999999"}),
            "invalid value \"99999999999999999999\" for flag -n: value out of range");
  EXPECT_EQ(error({"-=x"}), "bad flag syntax: -=x");
  EXPECT_EQ(error({"---x"}), "bad flag syntax: ---x");
  EXPECT_THAT(flags.usage(), HasSubstr("More\n\n  -list=<value>\n     A list.\n"));
  EXPECT_THAT(flags.usage(), HasSubstr("  -yes\n     A bool.\n"));
}

}  // namespace
}  // namespace troupe::agent
