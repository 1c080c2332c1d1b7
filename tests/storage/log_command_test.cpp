// What gets into the log can be applied by every server, and what is in it all the same ends none.
#include "storage/log_command.hpp"

#include <cstring>

#include "messages/readable.hpp"
#include "messages/version.hpp"
#include "tests/storage/replica.hpp"

namespace troupe::storage::tests::log_command_cases {
namespace {

m::Command end_session(const std::string& id) {
  m::Command command;
  command.mutable_session_destroy()->set_id(id);
  return command;
}

m::Command nested_configuration(int levels) {
  m::Command command;
  auto& request = *command.mutable_register_();
  request.set_node("n");
  request.set_address("10.0.0.1");
  request.mutable_service()->set_service("p");
  auto* level = request.mutable_service()->mutable_proxy()->mutable_config();
  for (int n = 0; n < levels; ++n)
    level = (*level->mutable_fields())["a"].mutable_struct_value();
  return command;
}

m::LogEntry entry_of(std::string data) {
  m::LogEntry entry;
  entry.set_index(1);
  entry.set_term(1);
  entry.set_data(std::move(data));
  return entry;
}

// -- before the log -----------------------------------------------------------------

TEST(log_command, comes_back_as_it_was_proposed) {
  for (const auto& command : {put("caf\xE9", "1"), end_session("s"), nested_configuration(31)}) {
    const auto data = to_log(command);
    ASSERT_TRUE(data);
    const auto read = from_log(entry_of(*data));
    ASSERT_TRUE(read && *read);
    auto expected = command;
    expected.set_written_by(std::string(m::troupe_version));
    EXPECT_EQ((*read)->SerializeAsString(), expected.SerializeAsString());
  }
}

TEST(log_command, is_refused_if_no_server_could_apply_it) {
  m::Command unknown_operation;
  unknown_operation.mutable_txn()->add_ops()->mutable_kv()->set_verb("frobnicate");
  m::Command newer;
  ASSERT_TRUE(newer.ParseFromString(std::string("\xba\x3e\x00", 3)));  // field 999
  for (const auto& command : {end_session("\xFF"), nested_configuration(35), m::Command(), newer,
                              unknown_operation, kv(static_cast<m::KvWrite::Verb>(77), "a")}) {
    const auto data = to_log(command);
    ASSERT_FALSE(data) << command.ShortDebugString();
    EXPECT_EQ(data.error().code, m::errc::bad_request);
  }
}

TEST(log_command, is_refused_with_an_unknown_operation_among_kv_ones) {
  m::Command command;
  command.mutable_txn()->add_ops()->mutable_kv()->set_verb("get");
  EXPECT_TRUE(to_log(command));
  const std::string unknown("\xba\x3e\x00", 3);  // field 999
  ASSERT_TRUE(command.mutable_txn()->add_ops()->ParseFromString(unknown));
  EXPECT_FALSE(to_log(command));
}

// -- in the log -----------------------------------------------------------------------

// As they were written before anybody looked.
TEST(log_command, that_cannot_be_read_fails_alike_everywhere_and_the_others_are_applied) {
  const temporary_directory here;
  const temporary_directory there;
  replica one(here.path());
  replica other(there.path());
  const std::vector commands = {put("a", "1"), end_session("\xFF"), nested_configuration(35),
                                m::Command(),  put("caf\xE9", "2"), put("b", "3")};
  const auto batch = one.run_all(commands);
  ASSERT_EQ(batch.results.size(), commands.size());
  for (const std::size_t bad : {1, 2, 3}) {
    EXPECT_NE(batch.results[bad].error(), "");
    EXPECT_EQ(batch.results[bad].index(), bad + 1);
  }
  for (const auto& command : commands)
    other.run(command);
  EXPECT_EQ(one.dump(), other.dump());
  EXPECT_EQ(one.value("caf\xE9"), "2");
  EXPECT_EQ(one.value("b"), "3");
}

TEST(log_command, of_a_newer_version_stops_the_server_and_names_the_version) {
  const std::string unknown("\xba\x3e\x00", 3);  // field 999
  m::Command signature;
  signature.set_written_by("7.3.0");
  const auto read = from_log(entry_of(unknown + signature.SerializeAsString()));
  ASSERT_FALSE(read);
  EXPECT_EQ(read.error().code, m::errc::corrupt);
  EXPECT_EQ(read.error().detail, "log entry 1 holds a command that troupe " +
                                     std::string(m::troupe_version) +
                                     " does not know: start version 7.3.0 on this data");
}

TEST(log_command, that_is_damaged_stops_the_server) {
  const auto whole = put("key", "value").SerializeAsString();
  EXPECT_FALSE(is_damaged(entry_of(whole)));
  const auto cut = entry_of(whole.substr(0, whole.size() - 1));
  EXPECT_TRUE(is_damaged(cut));
  const auto read = from_log(cut);
  ASSERT_FALSE(read);
  EXPECT_EQ(read.error().detail, "log entry 1 is damaged: not a valid command");
}

TEST(log_command, says_what_an_earlier_version_would_pass_over) {
  auto command = put("a", "1");
  EXPECT_EQ(needed_vocabulary(command), 0U);
  command.mutable_kv()->set_ttl(1);
  EXPECT_EQ(needed_vocabulary(command), 1U);
  m::Command txn;
  txn.mutable_txn()->add_ops()->mutable_kv()->set_verb("get");
  EXPECT_EQ(needed_vocabulary(txn), 0U);
  txn.mutable_txn()->add_ops()->mutable_kv()->set_ttl(1);
  EXPECT_EQ(needed_vocabulary(txn), 1U);
  m::Command restore;
  restore.mutable_restore()->mutable_begin();
  EXPECT_EQ(needed_vocabulary(restore), 2U);
  m::Command authority;
  authority.mutable_ca_update()->mutable_root()->mutable_root()->set_root_cert("its own");
  EXPECT_EQ(needed_vocabulary(authority), 0U);
  authority.mutable_ca_update()->mutable_root()->mutable_root()->set_signing_cert("another's");
  EXPECT_EQ(needed_vocabulary(authority), 3U);
  m::Command addresses;
  addresses.mutable_virtual_ips()->set_service("web");
  EXPECT_EQ(needed_vocabulary(addresses), 4U);
  m::Command entry;
  entry.mutable_config_entry_delete();
  EXPECT_EQ(needed_vocabulary(entry), 5U);
  restore.mutable_restore()->mutable_rows()->mutable_rows()->set_table(address_table::name);
  EXPECT_EQ(needed_vocabulary(restore), 6U);
  restore.mutable_restore()->mutable_rows()->mutable_rows()->set_table(node_trust_table::name);
  EXPECT_EQ(needed_vocabulary(restore), 7U);
  m::Command trust;
  trust.mutable_node_trust()->set_revoke("n2");
  EXPECT_EQ(needed_vocabulary(trust), 7U);
  m::Command peering;
  peering.mutable_peering()->set_verb(m::PeeringWrite::PURGE);
  EXPECT_EQ(needed_vocabulary(peering), 7U);
}

m::Command set_mesh() {
  m::Command command;
  command.mutable_config_entry_set()->mutable_entry()->mutable_mesh()->set_kind("mesh");
  return command;
}

TEST(log_command, hides_a_newer_kind_of_entry_from_0_10_0) {
  EXPECT_EQ(needed_vocabulary(set_mesh()), 7U);
  const auto logged = **from_log(entry_of(*to_log(set_mesh())));
  EXPECT_FALSE(logged.has_config_entry_set());
  const temporary_directory here;
  replica store(here.path());
  EXPECT_TRUE(store.run(logged).wakes(topics::config_entry("mesh", "mesh")));

  m::Command known;
  known.mutable_config_entry_set()->mutable_entry()->mutable_service_resolver()->set_name("web");
  EXPECT_EQ(needed_vocabulary(known), 5U);
  EXPECT_TRUE((*from_log(entry_of(*to_log(known))))->has_config_entry_set());
}

TEST(log_command, a_restore_needs_the_level_of_its_entries) {
  m::Command restore;
  auto& rows = *restore.mutable_restore()->mutable_rows()->mutable_rows();
  rows.set_table(config_entry_table::name);
  EXPECT_EQ(needed_vocabulary(restore), 5U);
  auto& row = *rows.add_rows();
  row.set_key(config_entry_table::key("mesh", "mesh"));
  row.set_value(set_mesh().config_entry_set().entry().SerializeAsString());
  EXPECT_EQ(needed_vocabulary(restore), 7U);
}

TEST(log_command, with_an_unknown_case_of_a_nested_oneof_stops_the_server) {
  const std::string unknown("\xba\x3e\x00", 3);  // field 999
  std::vector<m::Command> commands(3);
  ASSERT_TRUE(commands[0].mutable_config_entry_set()->mutable_entry()->ParseFromString(unknown));
  ASSERT_TRUE(
      commands[1].mutable_newer_config_entry_set()->mutable_entry()->ParseFromString(unknown));
  ASSERT_TRUE(commands[2].mutable_restore()->ParseFromString(unknown));
  for (const auto& command : commands) {
    EXPECT_FALSE(to_log(command));
    const auto read = from_log(entry_of(command.SerializeAsString()));
    ASSERT_FALSE(read);
    EXPECT_EQ(read.error().code, m::errc::corrupt);
  }
  // An added field beside a known case is no new case.
  commands[2].mutable_restore()->mutable_abandon();
  EXPECT_TRUE(from_log(entry_of(commands[2].SerializeAsString())));
}

// A restore's progress and the state hash depend on the slots.
TEST(log_command, tables_keep_their_slots) {
  std::string names;
  for (const auto* name : state_tables)
    names.append(name).append(" ");
  EXPECT_TRUE(names.starts_with(
      "meta indexes kv kv_tombstones nodes node_ids services services_by_name "
      "services_by_connect checks checks_by_instance checks_by_service checks_by_status "
      "ca_roots sessions sessions_by_node sessions_by_check kv_by_session coordinates autopilot"
      " prepared_queries prepared_queries_by_name prepared_queries_by_session virtual_ips "
      "services_elsewhere acl_policies acl_policies_by_name acl_roles acl_roles_by_name "
      "acl_tokens acl_tokens_by_secret acl_auth_methods acl_binding_rules ca_configuration "
      "join_tokens service_names timeline kv_by_end config_entries service_lists usage "
      "node_counts check_counts addresses node_trust revoked_nodes revoked_join_tokens "))
      << names;
  EXPECT_TRUE(names.ends_with(
      " peerings peering_secrets imported_services imported_instances import_indexes kv_tracked "
      "kv_history kv_quotas kv_watches kv_shadows "));
}

// A server finds out from the version which of them knows all that stands in the log.
TEST(log_command, a_new_kind_or_verb_comes_with_a_new_version) {
  const auto* first_with_these = "0.14.0";
  EXPECT_GE(strverscmp(std::string(m::troupe_version).c_str(), first_with_these), 0);
  EXPECT_EQ(m::log_vocabulary, 10U);
  EXPECT_EQ(m::Command::descriptor()->FindOneofByName("kind")->field_count(), 42);
  EXPECT_EQ(m::AclWrite::descriptor()->FindOneofByName("kind")->field_count(), 14);
  EXPECT_EQ(m::KvWrite::Verb_descriptor()->value_count(), 7);
  EXPECT_EQ(m::KvTrackingWrite::Verb_descriptor()->value_count(), 4);
  EXPECT_EQ(m::PeeringWrite::Verb_descriptor()->value_count(), 12);
}

}  // namespace
}  // namespace troupe::storage::tests::log_command_cases
