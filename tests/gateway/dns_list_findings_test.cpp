#include <algorithm>
#include <random>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include "actors/rpc/results/encoded_answer.hpp"
#include "gateway/dns/list_findings.hpp"
#include "messages/catalog/wan_addresses.hpp"

namespace troupe::gateway::dns {
namespace {

class dns_list_findings : public testing::Test {
 protected:
  dns_list_findings() {
    for (int i = 0; i < 60; ++i)
      fill(*health.add_instances());
  }

  int below(int end) { return static_cast<int>(random() % static_cast<unsigned>(end)); }

  void fill(messages::CheckServiceNode& row) {
    static constexpr const char* states[] = {"passing", "passing", "warning", "critical"};
    row.Clear();
    auto& node = *row.mutable_node();
    node.set_node("n" + std::to_string(random()));
    node.set_datacenter("dc2");
    node.set_address("10.0.0." + std::to_string(below(250)));
    (*node.mutable_tagged_addresses())["wan"] = "192.0.2." + std::to_string(below(250));
    row.add_checks()->set_status(states[below(4)]);
    row.mutable_checks(0)->set_output(std::string(600, 'x'));
  }

  void change_one_row() {
    const int at = below(health.instances_size());
    if (const int how = below(3); how == 0)
      health.mutable_instances()->DeleteSubrange(at, 1);
    else
      fill(how == 1 ? *health.mutable_instances(at) : *health.add_instances());
  }

  messages::EncodedAnswer sent_to(const findings& known) {
    written = actors::encode_answer(health, {}, written);
    messages::RequestContext asked;
    asked.mutable_delta()->set_base(known.digest);
    messages::QueryMeta meta;
    actors::put_encoded(*written, asked, meta);
    return meta.encoded();
  }

  void expect_current(const findings& found, const findings& before) const {
    auto translated = health;
    messages::use_wan_addresses(translated, "dc1");
    const auto plain = found_instances(translated, true);
    EXPECT_TRUE(
        std::ranges::equal(found.instances, plain.instances, {}, &instance::id, &instance::id));
    EXPECT_EQ(found.place, plain.place);
    const std::set known(before.instances.begin(), before.instances.end());
    EXPECT_LE(std::ranges::count_if(found.instances,
                                    [&](const auto& each) { return !known.contains(each); }),
              1);
  }

 public:
  std::mt19937 random{63};
  messages::ServiceHealth health;
  actors::written_ptr written;
  instance_rules rules{.only_passing = true, .wan_outside = "dc1"};
};

TEST_F(dns_list_findings, equal_a_plain_evaluation_and_build_only_the_changed_row) {
  auto known = found_in_list(sent_to({}), {}, rules).value();
  for (int step = 0; step < 100; ++step) {
    change_one_row();
    auto next = found_in_list(sent_to(known), known, rules).value();
    expect_current(next, known);
    const auto received = actors::decode_list(sent_to({}), health, nullptr);
    expect_current(found_in_list(*received, known, rules), known);
    known = std::move(next);
  }
}

TEST_F(dns_list_findings, refuse_a_delta_for_another_version) {
  const auto first = found_in_list(sent_to({}), {}, rules).value();
  fill(*health.mutable_instances(1));
  const auto second = found_in_list(sent_to(first), first, rules).value();
  fill(*health.mutable_instances(2));
  const auto delta = sent_to(second);
  EXPECT_TRUE(found_in_list(delta, second, rules));
  EXPECT_FALSE(found_in_list(delta, first, rules));
  EXPECT_FALSE(found_in_list(delta, {}, rules));
}

}  // namespace
}  // namespace troupe::gateway::dns
