#include <map>
#include <set>
#include <string>

#include "storage/catalog/read_overview.hpp"
#include "storage/catalog/service_overviews.hpp"
#include "tests/storage/replica.hpp"

namespace troupe::storage::tests::overview_cases {
namespace {

m::Command instance(const std::string& node, const std::string& service, const std::string& id) {
  m::Command command;
  auto& request = *command.mutable_register_();
  request.set_node(node);
  request.set_address("10.0.0.1");
  request.set_datacenter("dc1");
  request.mutable_service()->set_service(service);
  request.mutable_service()->set_id(id);
  return command;
}

// service_id "": a check of the node.
m::Command check(const std::string& node, const std::string& service_id, const std::string& id,
                 const std::string& status) {
  m::Command command;
  auto& request = *command.mutable_register_();
  request.set_node(node);
  request.set_address("10.0.0.1");
  request.set_datacenter("dc1");
  auto& row = *request.mutable_check();
  row.set_check_id(id);
  row.set_name("check " + id);
  row.set_service_id(service_id);
  row.set_status(status);
  return command;
}

// Two nodes; web runs on both, and twice on the first, whose disk is nearly full.
class overview : public ::testing::Test {
 protected:
  overview() {
    for (const auto& command :
         {instance("n1", "web", "web1"), instance("n1", "web", "web2"),
          instance("n2", "web", "web1"), instance("n2", "db", "db"),
          check("n1", "", "disk", "warning"), check("n1", "web1", "http", "passing"),
          check("n1", "web2", "http2", "critical"), check("n2", "web1", "http", "passing"),
          check("n2", "", "serfHealth", "passing")})
      store.run(command);
  }

  // What has changed since an index; 0: all.
  m::ServicesOverview services(std::uint64_t since = 0, const instance_choice& wanted = {}) {
    m::ServicesOverviewQuery query;
    query.set_with_failing_count(true);
    query.set_only_changed(since != 0);
    query.mutable_options()->set_min_index(since);
    m::ServicesOverview out;
    const auto& txn = store.read();
    if (wanted) {
      read_chosen_services(txn, query, wanted, out);
    } else {
      counted = service_overviews::as_of(txn, counted);
      found_at = counted->read(txn, query, out);
    }
    return out;
  }

  const temporary_directory here;
  replica store{here.path()};
  std::shared_ptr<const service_overviews> counted;
  std::uint64_t found_at = 0;
};

TEST_F(overview, counts_a_node_s_checks_once_for_each_service) {
  const auto out = services();
  ASSERT_EQ(out.services_size(), 2);
  const auto& db = out.services(0);
  EXPECT_EQ(db.name(), "db");
  EXPECT_EQ(db.checks_passing(), 1);
  EXPECT_EQ(db.failing_count(), 0);
  const auto& web = out.services(1);
  EXPECT_EQ(web.instance_count(), 3);
  EXPECT_EQ(web.datacenter(), "dc1");
  EXPECT_EQ(std::vector<std::string>(web.nodes().begin(), web.nodes().end()),
            (std::vector<std::string>{"n1", "n1", "n2"}));
  EXPECT_EQ(web.checks_passing(), 3);
  EXPECT_EQ(web.checks_warning(), 1);
  EXPECT_EQ(web.checks_critical(), 1);
  EXPECT_EQ(web.failing_count(), 1);
}

TEST_F(overview, is_of_the_instances_that_are_wanted) {
  const auto out =
      services(0, [](const m::CheckServiceNode& one) { return one.node().node() == "n2"; });
  ASSERT_EQ(out.services_size(), 2);
  EXPECT_EQ(out.services(1).instance_count(), 1);
  EXPECT_EQ(out.services(1).checks_critical(), 0);
}

TEST_F(overview, counts_a_service_again_once_anything_of_it_has_changed) {
  ASSERT_EQ(services().services(1).checks_critical(), 1);
  store.run(check("n1", "web2", "http2", "passing"));
  EXPECT_EQ(services().services(1).checks_critical(), 0);
  store.run(check("n2", "", "serfHealth", "critical"));  // of all that is on it
  EXPECT_EQ(services().services(0).failing_count(), 1);
  EXPECT_EQ(services().services(1).failing_count(), 1);
  store.run(instance("n3", "web", "web1"));
  EXPECT_EQ(services().services(1).instance_count(), 4);
  store.run(instance("n3", "api", "web1"));  // it is called otherwise now
  const auto out = services();
  ASSERT_EQ(out.services_size(), 3);
  EXPECT_EQ(out.services(0).name(), "api");
  EXPECT_EQ(out.services(2).instance_count(), 3);
}

TEST_F(overview, tells_only_what_has_changed_where_that_is_all_there_is_to_tell) {
  services();
  const auto before = found_at;
  EXPECT_EQ(services(before).services_size(), 0);
  store.run(check("n1", "web2", "http2", "passing"));
  const auto changed = services(before);
  EXPECT_EQ(changed.changed_since(), before);
  ASSERT_EQ(changed.services_size(), 1);
  EXPECT_EQ(changed.services(0).name(), "web");
  EXPECT_EQ(changed.services(0).checks_critical(), 0);

  m::Command removal;
  removal.mutable_deregister()->set_node("n2");
  removal.mutable_deregister()->set_service_id("db");
  store.run(removal);
  const auto whole = services(found_at);
  EXPECT_EQ(whole.changed_since(), 0U);
  ASSERT_EQ(whole.services_size(), 1);
  EXPECT_EQ(services(found_at + 1).changed_since(), 0U);  // of another state than this one
}

TEST_F(overview, tells_names_apart_that_differ_in_letter_case_alone) {
  store.run(instance("n2", "WEB", "upper"));
  const auto out = services();
  ASSERT_EQ(out.services_size(), 3);
  EXPECT_EQ(out.services(0).name(), "WEB");
  EXPECT_EQ(out.services(0).instance_count(), 1);
  EXPECT_EQ(out.services(2).instance_count(), 3);
}

TEST_F(overview, is_whole_after_one_spelling_of_a_name_has_gone) {
  const auto is_whole_after = [&](const m::Command& first, const m::Command& second) {
    store.run(first);
    services();
    store.run(second);
    return services(found_at).changed_since() == 0;
  };
  const auto proxy = [&](const char* id, const char* destination) {
    auto command = instance("n2", "proxy", id);
    auto& service = *command.mutable_register_()->mutable_service();
    service.set_kind("connect-proxy");
    service.mutable_proxy()->set_destination_service_name(destination);
    return command;
  };
  m::Command removal;
  removal.mutable_deregister()->set_node("n2");
  removal.mutable_deregister()->set_service_id("x");
  EXPECT_FALSE(is_whole_after(instance("n2", "web", "x"), removal));
  EXPECT_TRUE(is_whole_after(instance("n2", "WEB", "x"), removal));
  EXPECT_TRUE(is_whole_after(instance("n2", "WEB", "x"), instance("n2", "web", "x")));
  store.run(proxy("stays", "web"));
  EXPECT_FALSE(is_whole_after(proxy("x", "web"), removal));
  EXPECT_TRUE(is_whole_after(proxy("x", "WEB"), removal));
  EXPECT_TRUE(is_whole_after(proxy("x", "WEB"), proxy("x", "web")));
}

TEST_F(overview, shows_which_services_have_a_proxy) {
  auto proxy = instance("n1", "web-proxy", "p1");
  auto& service = *proxy.mutable_register_()->mutable_service();
  service.set_kind("connect-proxy");
  service.mutable_proxy()->set_destination_service_name("web");
  services();
  store.run(proxy);
  const auto out = services();
  EXPECT_FALSE(out.services(0).connected_with_proxy());
  EXPECT_TRUE(out.services(1).connected_with_proxy());
}

TEST_F(overview, of_nodes_has_all_that_is_on_them) {
  m::NodesOverview all;
  read_nodes_overview(store.read(), "", all);
  ASSERT_EQ(all.nodes_size(), 2);
  EXPECT_EQ(all.nodes(0).services_size(), 2);
  EXPECT_EQ(all.nodes(0).checks_size(), 3);
  m::NodesOverview one;
  read_nodes_overview(store.read(), "N2", one);
  ASSERT_EQ(one.nodes_size(), 1);
  EXPECT_EQ(one.nodes(0).node(), "n2");
  m::NodesOverview none;
  read_nodes_overview(store.read(), "n3", none);
  EXPECT_EQ(none.nodes_size(), 0);
}

TEST_F(overview, sums_up_nodes_and_the_catalog) {
  m::NodeSummaries nodes;
  read_node_summaries(store.read(), nodes);
  ASSERT_EQ(nodes.nodes_size(), 2);
  EXPECT_EQ(nodes.nodes(0).status(), "warning");  // its services' checks are not its own
  EXPECT_EQ(nodes.nodes(0).instance_count(), 2);
  EXPECT_EQ(nodes.nodes(0).checks_critical(), 1);
  EXPECT_EQ(nodes.nodes(1).status(), "passing");
  m::CatalogOverview all;
  read_catalog_overview(store.read(), all);
  EXPECT_EQ(all.nodes(0).total(), 2);
  EXPECT_EQ(all.nodes(0).warning(), 1);
  ASSERT_EQ(all.services_size(), 2);
  EXPECT_EQ(all.services(1).name(), "web");
  EXPECT_EQ(all.services(1).critical(), 1);
  EXPECT_EQ(all.services(1).warning(), 1);
  EXPECT_EQ(all.services(1).passing(), 1);
  EXPECT_EQ(all.checks_size(), 4);
}

TEST_F(overview, has_another_index_once_anything_in_it_changes) {
  const auto before = overview_index(store.read());
  store.run(check("n1", "web2", "http2", "critical"));
  EXPECT_EQ(overview_index(store.read()), before);
  store.run(check("n1", "web2", "http2", "passing"));
  EXPECT_GT(overview_index(store.read()), before);
}

}  // namespace
}  // namespace troupe::storage::tests::overview_cases
