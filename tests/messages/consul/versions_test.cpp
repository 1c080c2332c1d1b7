#include "messages/consul/versions.hpp"

#include <set>
#include <vector>

#include <google/protobuf/struct.pb.h>
#include <gtest/gtest.h>

#include "messages/acl/acl.pb.h"
#include "messages/ca/connect.pb.h"
#include "messages/catalog/catalog.pb.h"
#include "messages/catalog/coordinate.pb.h"
#include "messages/cluster/autopilot.pb.h"
#include "messages/cluster/link.pb.h"
#include "messages/config_entry/kinds.hpp"
#include "messages/json/json_options.pb.h"
#include "messages/kv/kv.pb.h"
#include "messages/prepared_query/query.pb.h"
#include "messages/session/session.pb.h"
#include "messages/txn/txn.pb.h"

namespace troupe::messages::consul_versions {

namespace {

using google::protobuf::Descriptor;

void expect_fields_listed(const Descriptor& type, std::set<const Descriptor*>& seen) {
  if (type.file() == google::protobuf::Struct::descriptor()->file() ||
      &type == HeaderValues::descriptor() || !seen.insert(&type).second)
    return;
  for (int i = 0; i < type.field_count(); ++i) {
    const auto& field = *type.field(i);
    if (field.options().GetExtension(internal))
      continue;
    EXPECT_TRUE(type.options().map_entry() || find(type.name(), field.json_name()))
        << type.name() << "." << field.json_name() << " needs a version, or `never`";
    if (field.message_type() != nullptr)
      expect_fields_listed(*field.message_type(), seen);
  }
}

TEST(consul_versions, every_stored_field_and_kind_is_listed) {
  std::vector rows{Node::descriptor(),           NodeService::descriptor(),
                   HealthCheck::descriptor(),    CoordinateEntry::descriptor(),
                   KvEntry::descriptor(),        Session::descriptor(),
                   PreparedQuery::descriptor(),  AutopilotConfiguration::descriptor(),
                   AclToken::descriptor(),       AclPolicy::descriptor(),
                   AclRole::descriptor(),        AclAuthMethod::descriptor(),
                   AclBindingRule::descriptor(), CaConfiguration::descriptor(),
                   TxnOp::descriptor()};
  for (const auto& kind : config_entries::stored_kinds()) {
    EXPECT_TRUE(find("ConfigEntry", "Kind=" + std::string(kind.name))) << kind.name;
    rows.push_back(kind.field->message_type());
  }
  std::set<const Descriptor*> seen;
  for (const auto* row : rows)
    expect_fields_listed(*row, seen);
}

TEST(consul_versions, a_build_tag_is_compared_by_its_numbers) {
  EXPECT_EQ(parse_release("1.14.11:c0c5688c"), tested);
  EXPECT_EQ(parse_release("1.20.0-rc1+ent:abc").text(), "1.20");
  EXPECT_LT(parse_release("1.9.17"), oldest);
  EXPECT_GT(parse_release("2.0.1").series(), newest);
  EXPECT_EQ(parse_release("unknown"), release());
}

TEST(consul_versions, each_datacenter_has_the_version_of_its_oldest_consul_server) {
  KnownServers known;
  for (const auto& [datacenter, build] :
       {std::pair("a", "1.16.2:x"), {"a", "1.15.10:x"}, {"b", "1.21.3:x"}, {"b", ""}}) {
    auto& server = *known.add_servers();
    server.set_datacenter(datacenter);
    server.set_consul_version(build);
    server.set_runs_consul(!server.consul_version().empty());
  }
  keep_oldest_versions(known);
  std::vector<std::string> found;
  for (const auto& server : known.servers())
    found.push_back(server.consul_version());
  EXPECT_EQ(found, (std::vector<std::string>{"1.15.10", "1.15.10", "1.21.3", ""}));
}

}  // namespace

}  // namespace troupe::messages::consul_versions
