#include "actors/rpc/consul/exchange.hpp"

#include <memory>
#include <random>
#include <string>

#include <gtest/gtest.h>

#include "actors/rpc/request_type.hpp"
#include "messages/command.pb.h"
#include "messages/legacy_errors.hpp"
#include "messages/msgpack/fill_row.hpp"
#include "messages/msgpack/transcode.hpp"
#include "messages/proposal.pb.h"
#include "storage/log_command.hpp"
#include "tests/messages/random_message.hpp"

namespace troupe::actors::consul {

namespace {

const local_agent test_agent{"c1", "dc1", std::chrono::seconds{30}};

template <class Request>
exchange exchange_for(const Request& request, versions::release servers = versions::tested) {
  return {test_agent, std::make_unique<Request>(request),
          *find_request_type(&typeid(Request))->is.response, servers};
}

exchange::step respond(exchange& to, const exchange::step& last, const value& body) {
  to.on_response(last.calls.at(0).key, std::make_shared<call_result>(to_bytes(body)));
  return to.run();
}

std::string error_in(const exchange::step& step) {
  return step.outcome && !*step.outcome ? step.outcome->error().detail : "";
}

value one_key(int index, int contact_ms = 0) {
  return object({{"Index", index},
                 {"LastContact", contact_ms * 1'000'000},
                 {"Entries", array(std::vector{object({{"Key", "a"}})})}});
}

TEST(consul_exchange, every_request_and_command_is_mapped_or_refused) {
  for (const auto& type : all_request_types()) {
    // A write is listed by its payload, and a snapshot is no call.
    if (type->name() != "Propose" && type->name() != "ReadArchive") {
      EXPECT_TRUE(consul_requests().lists(*type->is.request->GetDescriptor())) << type->name();
    }
  }
  const auto& kinds = *m::Command::descriptor()->oneof_decl(0);
  for (int i = 0; i < kinds.field_count(); ++i) {
    m::Command command;
    const auto& payload = *m::Command::GetReflection()->MutableMessage(&command, kinds.field(i));
    // A command beyond 0.13.0's level is troupe's own, and is refused without a row.
    if (storage::needed_vocabulary(command) > 9)
      EXPECT_FALSE(consul_requests().find(*payload.GetDescriptor())) << kinds.field(i)->name();
    else
      EXPECT_TRUE(consul_requests().lists(*payload.GetDescriptor())) << kinds.field(i)->name();
  }
}

TEST(consul_exchange, random_requests_end_whatever_the_server_responds) {
  const std::vector<value> bodies{value(), object(), literal("text"), literal(true), one_key(3)};
  for (unsigned seed = 0; seed < 40; ++seed) {
    std::mt19937_64 random(seed);
    for (const auto& type : all_request_types()) {
      std::unique_ptr<Message> request(type->is.request->New());
      tests::fill_at_random(*request, random, 3);
      exchange calls(test_agent, std::move(request), *type->is.response);
      calls.end_wait();
      auto step = calls.run();
      for (int round = 0; round < 20 && !step.outcome; ++round, step = calls.run()) {
        for (const auto& call : step.calls)
          calls.on_response(
              call.key, std::make_shared<call_result>(to_bytes(bodies[random() % bodies.size()])));
      }
      EXPECT_TRUE(step.outcome) << type->name() << ", seed " << seed;
    }
  }
}

TEST(consul_exchange, a_field_that_consul_lacks_is_refused_before_any_call) {
  m::Propose write;
  auto& service = *write.mutable_command()->mutable_register_()->mutable_service();
  service.mutable_proxy()->mutable_access_logs();
  EXPECT_EQ(exchange_for(write).run().calls.size(), 1) << "an empty message sets nothing";
  service.mutable_proxy()->set_mutual_tls_mode("strict");
  const auto step = exchange_for(write).run();
  EXPECT_TRUE(step.calls.empty());
  EXPECT_EQ(error_in(step),
            "cannot use the field MutualTLSMode: the servers run Consul 1.14.11, and it needs 1.16 "
            "or later");
  EXPECT_EQ(exchange_for(write, {1, 16}).run().calls.size(), 1);
}

TEST(consul_exchange, a_value_that_the_servers_lack_is_refused) {
  m::Propose write;
  auto& service = *write.mutable_command()->mutable_register_()->mutable_service();
  service.mutable_proxy()->add_envoy_extensions()->set_name("builtin/ext-authz");
  EXPECT_EQ(error_in(exchange_for(write, {1, 15, 4}).run()),
            "cannot use the Name builtin/ext-authz: the servers run Consul 1.15.4, and it needs "
            "1.16 or later");
  EXPECT_EQ(exchange_for(write, {1, 16}).run().calls.size(), 1);
}

// Without the fields that cannot be sent.
value sendable(const Message& row) {
  auto made = object();
  for (int i = 0; i < row.GetDescriptor()->field_count(); ++i) {
    const auto& field = *row.GetDescriptor()->field(i);
    if (auto member = consul_requests().encode(row, field))
      set(made, field.json_name(), *std::move(member));
  }
  return made;
}

TEST(consul_exchange, the_fast_path_reads_rows_as_the_general_one) {
  int transcoded = 0;
  for (unsigned seed = 0; seed < 400; ++seed) {
    std::mt19937_64 random(seed);
    m::CheckServiceNode given;
    for (auto* part :
         std::vector<Message*>{given.mutable_node(), given.mutable_service(), given.add_checks()})
      tests::fill_at_random(*part, random, 1 + static_cast<int>(seed % 3));
    const auto row = object({{"Node", sendable(given.node())},
                             {"Service", sendable(given.service())},
                             {"Checks", array(std::vector{sendable(given.checks(0))})}});
    const auto bytes = to_bytes(row);
    std::string wire;
    if (std::string_view rest = bytes;
        !m::msgpack::transcode(rest, *m::CheckServiceNode::descriptor(), wire))
      continue;
    ++transcoded;
    m::CheckServiceNode fast;
    m::CheckServiceNode general;
    ASSERT_TRUE(fast.ParseFromString(wire) && fill_row(row, general, {true, true}));
    EXPECT_EQ(fast.DebugString(), general.DebugString()) << seed;
  }
  EXPECT_GT(transcoded, 100);
}

TEST(consul_exchange, a_write_is_sent_once) {
  m::Propose write;
  write.mutable_command()->mutable_kv()->mutable_entry()->set_key("a");
  auto calls = exchange_for(write);
  const auto first = calls.run();
  calls.end_wait();
  EXPECT_TRUE(calls.run().calls.empty());
  const auto last = respond(calls, first, literal(false));
  EXPECT_TRUE(last.calls.empty() && last.outcome && *last.outcome);
}

TEST(consul_exchange, a_query_blocks_again_after_a_shared_call_has_timed_out) {
  m::KvGet get;
  get.mutable_options()->set_min_index(5);
  auto calls = exchange_for(get);
  const auto again = respond(calls, calls.run(), one_key(5));
  EXPECT_EQ(again.calls.at(0).min_index, 5);
  EXPECT_TRUE(respond(calls, again, one_key(6)).outcome);
}

TEST(consul_exchange, a_wait_that_ends_before_a_shared_call_reads_at_once) {
  m::KvGet get;
  get.mutable_options()->set_min_index(5);
  auto calls = exchange_for(get);
  EXPECT_EQ(calls.run().calls.at(0).min_index, 5);
  calls.end_wait();
  const auto read = calls.run();
  EXPECT_EQ(read.calls.at(0).min_index, 0);
  EXPECT_TRUE(respond(calls, read, one_key(5)).outcome);
}

TEST(consul_exchange, a_response_that_is_too_stale_is_read_from_the_leader) {
  m::KvGet get;
  get.mutable_options()->set_consistency(m::STALE);
  get.mutable_options()->set_max_stale_ms(100);
  auto calls = exchange_for(get);
  EXPECT_TRUE(
      respond(calls, calls.run(), one_key(5, 101)).calls.at(0).arguments["AllowStale"].is_zero());
}

TEST(consul_exchange, a_response_of_another_shape_is_not_an_empty_result) {
  auto calls = exchange_for(m::KvGet());
  EXPECT_EQ(error_in(respond(calls, calls.run(), object({{"Index", 5}}))),
            "cannot read the Consul server's response: it lacks Entries");
}

TEST(consul_exchange, a_coded_row_tells_an_absent_member_from_a_nil_one) {
  auto body = object({{"Index", 5}});
  auto absent = exchange_for(m::ServicesQuery());
  EXPECT_EQ(error_in(respond(absent, absent.run(), body)),
            "cannot read the Consul server's response: it lacks Services");
  body.keys.emplace_back("Services");
  body.items.emplace_back();
  auto nil = exchange_for(m::ServicesQuery());
  const auto step = respond(nil, nil.run(), body);
  EXPECT_TRUE(step.outcome && *step.outcome);
}

TEST(consul_exchange, a_local_token_of_another_datacenter_is_unknown) {
  for (const std::string source : {"dc1", "dc2"}) {
    auto calls = exchange_for(m::AclRightsQuery());
    const auto step = respond(calls, calls.run(),
                              object({{"Token", object({{"Local", true}})},
                                      {"SourceDatacenter", source},
                                      {"ExpandedPolicies", array(std::vector{object()})},
                                      {"ExpandedRoles", array(std::vector{object()})},
                                      {"ResolvedByAgent", "s1"}}));
    m::AclRights rights;
    ASSERT_TRUE(step.outcome && *step.outcome && rights.ParseFromString(**step.outcome));
    EXPECT_EQ(rights.known(), source == "dc1");
  }
}

TEST(consul_exchange, only_a_write_that_did_not_run_has_a_code_that_repeats_it) {
  const auto code = [](const char* text) { return m::consul_rpc_failure(text).code; };
  EXPECT_EQ(code("rpc error making call: No cluster leader"), m::errc::no_leader);
  EXPECT_EQ(code("rpc error getting client: failed to get conn: EOF"), m::errc::not_sent);
  EXPECT_EQ(code("rpc error making call: EOF"), m::errc::maybe_done);
  EXPECT_EQ(code("raft apply failed: leadership lost while committing log"), m::errc::maybe_done);
  EXPECT_EQ(code("invalid session \"No cluster leader\""), m::errc::failed);
}

}  // namespace

}  // namespace troupe::actors::consul
