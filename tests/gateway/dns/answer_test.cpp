#include "gateway/dns/answer.hpp"

#include <cmath>
#include <map>
#include <set>

#include <gtest/gtest.h>

#include "gateway/dns/names.hpp"
#include "gateway/dns/wire_message.hpp"
#include "tests/gateway/dns/zone.hpp"

namespace troupe::gateway::dns::answer_cases {
namespace {

using tests::dns_zone;

dns_zone zone_of(int instances) {
  dns_zone zone;
  zone.node("n1", "127.0.0.1");
  for (int i = 1; i <= instances; ++i)
    zone.instance("web", "n1", "10.0.0." + std::to_string(i), "passing")
        .mutable_service()
        ->set_port(80);
  return zone;
}

std::vector<std::uint8_t> ask(dns_zone& zone, record_type type, int udp_bytes = 1232) {
  return zone.ask(
      tests::packet_of({.name = "web.service.consul", .type = type, .udp_bytes = udp_bytes}));
}

TEST(virtual_address, is_told_of_a_service_that_has_one_however_its_instances_do) {
  auto zone = zone_of(0);
  zone.instance("web", "n1", "10.0.0.1", "passing");
  const auto ask_virtual = [&](record_type type) {
    return zone.ask(tests::packet_of({.name = "web.virtual.consul", .type = type}));
  };
  EXPECT_EQ(ask_virtual(record_type::a)[3] & 0x0f, 3);  // no such name
  auto& proxy = zone.instance("web", "n1", "10.0.0.2", "critical");
  (*proxy.mutable_service()->mutable_tagged_addresses())["consul-virtual"].set_address("240.0.0.7");
  const auto told = addresses_in(ask_virtual(record_type::a), record_type::a);
  ASSERT_EQ(told.size(), 1U);
  EXPECT_EQ(address_text(told.front()), "240.0.0.7");
  const auto other_family = ask_virtual(record_type::aaaa);
  EXPECT_EQ(other_family[3] & 0x0f, 0);
  EXPECT_TRUE(addresses_in(other_family, record_type::aaaa).empty());
}

TEST(large_service, is_answered_as_if_all_its_records_had_been_made) {
  messages::ServiceHealth rows;
  for (auto& each : zone_of(250).instances) {
    (*each.mutable_node()->mutable_meta())["rack"] = "7";
    *rows.add_instances() = each;
    *rows.add_instances() = each;  // its address is told once
  }
  const auto found = found_instances(rows, false);
  auto settings = dns_zone().settings;
  settings.enable_truncate = true;
  asked_name asked;
  asked.kind = asked_kind::service;
  for (int udp_bytes = 500; udp_bytes < 4200; udp_bytes += 7) {
    settings.compress = udp_bytes % 3 != 0;
    const auto type = udp_bytes % 2 == 0 ? record_type::a : record_type::srv;
    const auto packet =
        tests::packet_of({.name = "web.service.consul", .type = type, .udp_bytes = udp_bytes});
    question read;
    ASSERT_EQ(read_question(packet, read), verdict::answer);
    const auto limits = limits_for(read, false, settings);
    reply made;
    const auto answer_with = [&](const reply_limits& room) {
      shuffler random(7);
      build_answer(read, asked, found, {settings, random, 0, room}, made);
      std::vector<std::uint8_t> bytes(limits.bytes_max);
      bytes.resize(write_reply(read, made, limits, settings, bytes));
      return bytes;
    };
    const auto of_all = answer_with({.bytes_max = SIZE_MAX});
    ASSERT_EQ(made.answers.size(), type == record_type::a ? 250U : 500U);
    ASSERT_EQ(answer_with(limits), of_all) << udp_bytes;
    ASSERT_LE(made.answers.size(), limits.bytes_max / 16);
  }
}

// Chi-squared against even odds: with 5 instances in each of 5 places there are 16 degrees of
// freedom, and one seed in 100,000 goes beyond 50.
TEST(order, is_fair_over_10000_answers) {
  auto zone = zone_of(5);
  constexpr int rounds = 10'000;
  std::map<std::pair<std::size_t, std::string>, int> seen;
  for (int i = 0; i < rounds; ++i) {
    const auto addresses = addresses_in(ask(zone, record_type::a), record_type::a);
    ASSERT_EQ(addresses.size(), 5U);
    for (std::size_t place = 0; place < 5; ++place)
      ++seen[{place, address_text(addresses[place])}];
  }
  double chi_squared = 0;
  constexpr double expected = rounds / 5.0;
  for (const auto& [where, count] : seen)
    chi_squared += std::pow(count - expected, 2) / expected;
  EXPECT_EQ(seen.size(), 25U);
  EXPECT_LT(chi_squared, 50);
}

TEST(order, of_three_answers_of_many_is_fair) {
  auto zone = zone_of(10);
  std::map<std::string, int> seen;
  for (int i = 0; i < 10'000; ++i) {
    const auto addresses = addresses_in(ask(zone, record_type::a, 0), record_type::a);
    ASSERT_EQ(addresses.size(), 3U);
    for (const auto& each : addresses)
      ++seen[address_text(each)];
  }
  ASSERT_EQ(seen.size(), 10U);
  for (const auto& [address, count] : seen)
    EXPECT_NEAR(count, 3000, 250) << address;
}

TEST(answers, never_name_a_critical_instance) {
  auto zone = zone_of(2);
  zone.instance("web", "n1", "10.9.9.9", "critical");
  auto& mixed = zone.instance("web", "n1", "10.9.9.8", "passing");
  mixed.add_checks()->set_status("critical");
  for (const auto type : {record_type::a, record_type::srv, record_type::any})
    for (const auto& line : lines_of(ask(zone, type)))
      EXPECT_EQ(line.find("10.9.9."), std::string::npos) << line;
}

TEST(answers, of_any_size_fit_the_limit_and_keep_answers_with_what_belongs_to_them) {
  for (int instances = 1; instances < 120; ++instances) {
    auto zone = zone_of(instances);
    for (const int limit : {0, 512, 700, 1232, 4096}) {
      const auto reply = ask(zone, record_type::srv, limit);
      ASSERT_LE(reply.size(), static_cast<std::size_t>(std::max(limit, 512)));
      int places = 0;
      int addresses = 0;
      for (const auto& line : lines_of(reply)) {
        places += line.starts_with("answer ");
        addresses += line.starts_with("additional ");
      }
      ASSERT_GT(places, 0);
      ASSERT_EQ(addresses, places) << instances << " instances, limit " << limit;
    }
  }
}

TEST(answers, are_cut_over_tcp_too_before_they_are_too_long_to_be_framed) {
  auto zone = zone_of(0);
  for (int i = 0; i < 4000; ++i)
    zone.instance("web", "n1", "10.1." + std::to_string(i / 250) + "." + std::to_string(i % 250),
                  "passing");
  const auto reply =
      zone.ask(tests::packet_of({.name = "web.service.consul", .type = record_type::srv}), true);
  EXPECT_LE(reply.size(), 65'535U);
  EXPECT_GT(reply.size(), 60'000U);
  EXPECT_FALSE(lines_of(reply).empty());
}

TEST(answers, decompress_to_the_same_names) {
  auto zone = zone_of(3);
  std::multiset<std::string> compressed;
  std::multiset<std::string> plain;
  for (const auto& line : lines_of(ask(zone, record_type::srv)))
    compressed.insert(line);
  const auto small = ask(zone, record_type::srv).size();
  zone.settings.compress = false;
  for (const auto& line : lines_of(ask(zone, record_type::srv)))
    plain.insert(line);
  EXPECT_EQ(compressed, plain);
  EXPECT_LT(small, ask(zone, record_type::srv).size());
}

// The place behind a name, which may end in a pointer.
std::size_t behind_name(packet_view reply, std::size_t place) {
  while (reply[place] != 0 && reply[place] < 0xc0)
    place += std::size_t{1} + reply[place];
  return place + (reply[place] == 0 ? 1 : 2);
}

// How many SRV records name their target without a pointer; -1: one does not.
int whole_targets(packet_view reply) {
  const auto u16 = [&](std::size_t place) { return reply[place] << 8 | reply[place + 1]; };
  auto place = behind_name(reply, header_bytes) + 4;
  int whole = 0;
  for (int left = u16(6) + u16(8) + u16(10); left > 0; --left) {
    place = behind_name(reply, place);
    const auto type = u16(place);
    const auto data = place + 10;
    place = data + static_cast<std::size_t>(u16(data - 2));
    if (type != static_cast<int>(record_type::srv))
      continue;
    const auto end = behind_name(reply, data + 6);
    if (end != place || reply[end - 1] != 0 || reply[end - 2] >= 0xc0)
      return -1;
    ++whole;
  }
  return whole;
}

// RFC 2782; c-ares, and with it Node.js, refuses the answer otherwise.
TEST(answers, name_srv_targets_in_full_and_point_to_them) {
  auto zone = zone_of(3);
  zone.node("n2", "10.0.0.9");
  zone.instance("web", "n2", "", "passing");
  zone.instance("web", "n2", "", "passing");
  zone.instance("web", "n2", "host.example.com", "passing");
  const auto reply = ask(zone, record_type::srv);
  EXPECT_EQ(whole_targets(reply), 6);
  EXPECT_EQ(lines_of(reply).size(), 1 + 6 + 5 + 1U);
}

TEST(answers, have_instances_whose_node_has_a_name_that_dns_has_not) {
  const std::string long_label(64, 'n');
  const std::string long_name = std::string(60, 'a') + "." + std::string(60, 'b') + "." +
                                std::string(60, 'c') + "." + std::string(60, 'd');
  for (const auto& name : {long_label, std::string("a..b"), long_name}) {
    auto zone = zone_of(0);
    zone.node(name, "10.0.0.7");
    zone.instance("web", name, "", "passing").mutable_service()->set_port(80);
    EXPECT_EQ(addresses_in(ask(zone, record_type::a), record_type::a).size(), 1U) << name;
    const auto lines = lines_of(ask(zone, record_type::srv));
    ASSERT_EQ(lines.size(), 4U) << name;
    EXPECT_NE(lines[1].find("80 0a000007.addr.dc1.consul."), std::string::npos) << lines[1];
    EXPECT_NE(lines[2].find("0a000007.addr.dc1.consul."), std::string::npos) << lines[2];
  }
}

TEST(answers, take_lan_addresses_of_the_asked_family) {
  auto zone = zone_of(0);
  auto& tagged = *zone.instance("web", "n1", "192.0.2.1", "passing")
                      .mutable_service()
                      ->mutable_tagged_addresses();
  tagged["lan_ipv4"].set_address("10.0.0.7");
  tagged["lan_ipv6"].set_address("2001:db8::7");
  const auto v4 = addresses_in(ask(zone, record_type::a), record_type::a);
  const auto v6 = addresses_in(ask(zone, record_type::aaaa), record_type::aaaa);
  ASSERT_EQ(v4.size(), 1U);
  ASSERT_EQ(v6.size(), 1U);
  EXPECT_EQ(address_text(v4[0]), "10.0.0.7");
  EXPECT_EQ(address_text(v6[0]), "2001:db8::7");
}

TEST(meta, is_written_as_rfc_1464_has_it) {
  EXPECT_EQ(meta_text("key", "value"), "key=value");
  EXPECT_EQ(meta_text("a=b", "c=d"), "a`=b=c=d");
  EXPECT_EQ(meta_text("a`b", "c`d"), "a``b=c``d");
  EXPECT_EQ(meta_text(" a b ", "c"), "` a b` =c");
  EXPECT_EQ(meta_text("  ", ""), "` ` =");
  EXPECT_EQ(meta_text("rfc1035-x", "as it is"), "as it is");
}

}  // namespace
}  // namespace troupe::gateway::dns::answer_cases
