// Every name that a response contains is read back as the object that it was made of.
#include <random>

#include <gtest/gtest.h>

#include "gateway/dns/findings.hpp"
#include "gateway/dns/names.hpp"

namespace troupe::gateway::dns::round_trip_cases {
namespace {

// The first `place_words` are valid names of datacenters and peers.
constexpr std::size_t place_words = 10;
const std::vector<std::string> words{"dc1",
                                     "east",
                                     "node",
                                     "service",
                                     "query",
                                     "addr",
                                     "virtual",
                                     "dc",
                                     "peer",
                                     "port",
                                     "NODE",
                                     "Web",
                                     "_tcp",
                                     "_x",
                                     "a/b",
                                     "a b",
                                     "Grüße",
                                     "consul",
                                     "",
                                     std::string(63, 'x'),
                                     std::string(64, 'y')};

std::string random_name(std::mt19937& random) {
  auto name = words[random() % words.size()];
  while (name.empty() || random() % 3 != 0)
    name += "." + words[random() % words.size()];
  return name;
}

asked_name read_back(const std::string& labels) {
  return read_inside(labels_of(labels + '\0'));
}

void expect_local(const std::string& labels, asked_kind kind, const std::string& name,
                  const std::string& datacenter) {
  const auto asked = read_back(labels);
  EXPECT_EQ(asked.kind, kind);
  EXPECT_TRUE(same_label(asked.name, name)) << asked.name;
  EXPECT_EQ(asked.tag + asked.port + asked.peer, "");
  EXPECT_TRUE(asked.datacenter.empty() || asked.datacenter == datacenter) << asked.datacenter;
}

TEST(dns_round_trip, every_target_pointer_and_nameserver_leads_back) {
  std::mt19937 random{60};
  for (int round = 0; round < 20'000 && !HasFailure(); ++round) {
    const auto name = random_name(random);
    const auto& place = words[random() % place_words];
    const bool is_imported = random() % 3 == 0;
    SCOPED_TRACE(name + (is_imported ? " of peer " : " in ") + place);
    messages::ServiceHealth rows;
    auto& node = *rows.add_instances()->mutable_node();
    node.set_node(name);
    node.set_address("10.0.0.1");
    node.set_datacenter(place);
    node.set_peer_name(is_imported ? place : "");
    const bool must_be_named = wire_labels(name) && name.size() < 160;

    const auto target = read_back(found_instances(rows, false).instances.at(0)->target);
    if (target.kind == asked_kind::address) {
      EXPECT_EQ(address_text(target.address), node.address());
      EXPECT_TRUE(!must_be_named || (!is_imported && is_keyword(place)));
    } else {
      EXPECT_EQ(target.kind, asked_kind::node);
      EXPECT_EQ(target.name, name);
      EXPECT_EQ(is_imported ? target.peer : target.datacenter, place);
    }
    if (is_imported)
      continue;
    for (const auto& labels : {pointer_to(node), found_nameservers(rows).instances.at(0)->node}) {
      if (must_be_named || !labels.empty())
        expect_local(labels, asked_kind::node, name, place);
    }
    if (const auto labels = pointer_to_service(name, place); name.size() < 64 || !labels.empty())
      expect_local(labels, asked_kind::service, name, place);
  }
}

}  // namespace
}  // namespace troupe::gateway::dns::round_trip_cases
