#include "messages/config_entry/definition.hpp"
#include "storage/config_entry/read_config_entry.hpp"
#include "tests/storage/replica.hpp"

namespace troupe::storage::tests::config_entry_cases {
namespace {

m::Command set(const std::string& name, const std::string& subset = {}) {
  m::Command command;
  auto& resolver = *command.mutable_config_entry_set()->mutable_entry()->mutable_service_resolver();
  resolver.set_kind("service-resolver");
  resolver.set_name(name);
  resolver.set_default_subset(subset);
  return command;
}
m::Command set_if(const std::string& name, std::int64_t cas, const std::string& subset) {
  auto command = set(name, subset);
  command.mutable_config_entry_set()->set_cas(cas);
  return command;
}
m::Command remove(const std::string& name, std::optional<std::int64_t> cas = {}) {
  m::Command command;
  auto& gone = *command.mutable_config_entry_delete();
  gone.set_kind("service-resolver");
  gone.set_name(name);
  if (cas)
    gone.set_cas(*cas);
  return command;
}
m::Command exported(const std::string& service, const std::string& peer) {
  m::Command command;
  auto& exports = *command.mutable_config_entry_set()->mutable_entry()->mutable_exported_services();
  exports.set_kind("exported-services");
  exports.set_name("default");
  auto& row = *exports.add_services();
  row.set_name(service);
  row.add_consumers()->set_peer(peer);
  return command;
}
m::Command instance(const std::string& service, const std::string& kind = {}) {
  m::Command command;
  auto& request = *command.mutable_register_();
  request.set_node("n1");
  request.set_address("10.0.0.1");
  request.mutable_service()->set_id(service);
  request.mutable_service()->set_service(service);
  request.mutable_service()->set_kind(kind);
  return command;
}

class config_entry_test : public ::testing::Test {
 protected:
  m::ConfigEntries all(const std::string& kind = {}, const std::string& name = {}) {
    m::ConfigEntries found;
    index = read_config_entries(store.read(), kind, name, found);
    return found;
  }
  std::int64_t modified(const std::string& name) {
    const auto found = all("service-resolver", name);
    return found.entries().empty()
               ? 0
               : messages::config_entries::indexes_of(found.entries(0)).modified;
  }

  temporary_directory directory;
  replica store{directory.path()};
  std::uint64_t index = 0;
};

TEST_F(config_entry_test, is_found_by_kind_and_name) {
  EXPECT_TRUE(store.run(set("Web", "v1")).wakes(topics::config_entries));
  store.run(exported("db", "east"));
  EXPECT_EQ(all().entries_size(), 2);
  EXPECT_EQ(all("service-resolver").entries_size(), 1);
  ASSERT_EQ(all("service-resolver", "web").entries_size(), 1);
  EXPECT_EQ(all("service-resolver", "we").entries_size(), 0);
  EXPECT_EQ(all("service").entries_size(), 0);
  EXPECT_EQ(index, store.index());
}

TEST_F(config_entry_test, written_again_as_it_is_changes_nothing) {
  store.run(set("web", "v1"));
  const auto first = modified("web");
  EXPECT_FALSE(store.run(set("web", "v1")).wakes(topics::config_entries));
  EXPECT_EQ(modified("web"), first);
  store.run(set("web", "v2"));
  EXPECT_GT(modified("web"), first);
  EXPECT_EQ(all("service-resolver", "web").entries(0).service_resolver().create_index(), first);
}

TEST_F(config_entry_test, is_written_only_if_it_is_as_expected) {
  EXPECT_FALSE(store.run(set_if("web", 7, "v1")).result.done()) << "there is none yet";
  EXPECT_TRUE(store.run(set_if("web", 0, "v1")).result.done());
  EXPECT_FALSE(store.run(set_if("web", 0, "v2")).result.done()) << "there is one";
  EXPECT_TRUE(store.run(set_if("web", modified("web"), "v2")).result.done());
  EXPECT_FALSE(store.run(remove("web", 1)).result.done());
  EXPECT_TRUE(store.run(remove("web", modified("web"))).result.done());
  EXPECT_EQ(modified("web"), 0);
  EXPECT_TRUE(store.run(remove("web")).result.done()) << "there is none to delete";
}

m::Command redirect(const std::string& name, const std::string& to, bool is_checked) {
  auto command = set(name);
  auto& write = *command.mutable_config_entry_set();
  write.mutable_entry()->mutable_service_resolver()->mutable_redirect()->set_service(to);
  write.set_check_chains(is_checked);
  return command;
}

TEST_F(config_entry_test, is_checked_only_where_no_old_server_can_apply_the_log) {
  store.run(redirect("a", "b", false));
  EXPECT_TRUE(store.run(redirect("b", "a", true)).result.done()) << "as 0.10.0 applies it";
  store.run(remove("b"));
  m::Command upgraded;
  upgraded.mutable_cluster_id()->set_id(7);
  store.run(upgraded);
  const auto refused = store.run(redirect("b", "a", true));
  EXPECT_TRUE(refused.result.error().starts_with("detected circular resolver redirect"));
  EXPECT_FALSE(refused.wakes(topics::config_entries));
  EXPECT_EQ(modified("b"), 0);
  EXPECT_TRUE(store.run(redirect("b", "a", false)).result.done()) << "replication, or an old log";
}

TEST_F(config_entry_test, is_guarded_by_entries_that_were_stored_unchecked) {
  const auto use_subset = [this](const std::string& name, const std::string& of) {
    auto with_subset = set(of);
    auto& entry = *with_subset.mutable_config_entry_set()->mutable_entry();
    (*entry.mutable_service_resolver()->mutable_subsets())["v1"];
    store.run(with_subset);
    auto user = redirect(name, of, false);
    auto& resolver = *user.mutable_config_entry_set()->mutable_entry()->mutable_service_resolver();
    resolver.mutable_redirect()->set_service_subset("v1");
    store.run(user);
  };
  const auto may_delete = [this](const std::string& name) {
    auto command = remove(name);
    command.mutable_config_entry_delete()->set_check_chains(true);
    return store.run(command).result.done();
  };
  m::Command upgraded;
  upgraded.mutable_cluster_id()->set_id(7);
  store.run(upgraded);
  use_subset("a", "b");
  EXPECT_FALSE(may_delete("b")) << "stored before the index of links was built";
  use_subset("c", "d");
  EXPECT_FALSE(may_delete("d")) << "stored after";
  EXPECT_TRUE(may_delete("c"));
  EXPECT_TRUE(may_delete("d"));
}

TEST_F(config_entry_test, a_resolver_gives_its_service_a_virtual_address) {
  const auto assign = [this] {
    m::Command command;
    command.mutable_virtual_ips()->set_service("web");
    command.mutable_virtual_ips()->add_addresses("1.1.1.1");
    return store.run(command).result.virtual_ips().found();
  };
  EXPECT_FALSE(assign());
  store.run(set("web"));
  EXPECT_TRUE(assign());
  store.run(instance("web"));
  store.run(remove("web"));
  EXPECT_TRUE(assign()) << "it still has an instance";
  m::Command gone;
  gone.mutable_deregister()->set_node("n1");
  store.run(gone);
  EXPECT_FALSE(assign());
}

TEST_F(config_entry_test, all_that_is_exported_are_services_outside_the_mesh) {
  const auto exports = [this] {
    m::ResolvedExports found;
    read_exported_services(store.read(), found);
    std::string text;
    for (const auto& each : found.services()) {
      text += each.service() + ":";
      for (const auto& peer : each.consumers().peers())
        text += " " + peer;
      text += "\n";
    }
    return text;
  };
  EXPECT_EQ(exports(), "");
  store.run(exported("db", "east"));
  EXPECT_EQ(exports(), "db: east\n") << "there is no instance yet";
  for (const auto* each : {"consul", "web"})
    store.run(instance(each));
  store.run(instance("web-proxy", "connect-proxy"));
  store.run(exported("*", "west"));
  EXPECT_EQ(exports(), "web: west\n");
}

}  // namespace
}  // namespace troupe::storage::tests::config_entry_cases
