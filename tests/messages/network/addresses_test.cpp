#include <gtest/gtest.h>

#include "messages/network/host_name.hpp"
#include "messages/network/host_port.hpp"
#include "messages/network/ip_address.hpp"

namespace troupe::messages {
namespace {

TEST(addresses, a_port_is_optional_and_needs_brackets_after_ipv6) {
  const std::pair<const char*, const char*> rows[] = {{"web", "web:53"},
                                                      {"web:080", "web:80"},
                                                      {"::1:80", "[::1:80]:53"},
                                                      {"[::1]", "[::1]:53"},
                                                      {"[::1]:80", "[::1]:80"}};
  for (const auto& [text, expected] : rows) {
    const auto place = split_optional_port(text, 53);
    EXPECT_EQ(place ? host_port(place->first, place->second) : "", expected);
  }
  for (const auto* text :
       {"", ":80", "a:", "a:0", "a:+1", "a:65536", "[", "[]", "[::1", "[::1]x", "[::1]:1:2"})
    EXPECT_FALSE(split_optional_port(text, 53)) << text;
}

TEST(addresses, only_comparisons_unmap_ipv4) {
  EXPECT_EQ(ip_text(parse_ip("::FFFF:a00:1")), "::ffff:10.0.0.1");
  EXPECT_EQ(ip_text(ip_address_bytes("::FFFF:a00:1")), "10.0.0.1");
  const std::string longest = "0000:0000:0000:0000:0000:ffff:100.100.100.100";
  EXPECT_TRUE(is_ip(longest));
  EXPECT_FALSE(is_ip(longest + "x"));
}

TEST(addresses, text_after_a_nul_is_invalid_but_keeps_its_stored_key) {
  const auto text = std::string("10.0.0.1") + '\0' + "x";
  EXPECT_FALSE(is_ip(text));
  EXPECT_EQ(ip_address_bytes(text), parse_ip("10.0.0.1"));
}

TEST(addresses, a_host_name_has_labels_of_1_to_63_bytes) {
  EXPECT_TRUE(is_host_name("_a.b-1." + std::string(63, 'c') + "."));
  EXPECT_FALSE(is_host_name(std::string(64, 'c')));
  for (const auto* text : {"", ".", ".a", "a..", "a..b", "a b", "*.a"})
    EXPECT_FALSE(is_host_name(text)) << text;
}

}  // namespace
}  // namespace troupe::messages
