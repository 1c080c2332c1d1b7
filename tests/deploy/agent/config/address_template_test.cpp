// Every expected value here was given by go-sockaddr 1.0.7 on a machine with this network.
#include "deploy/agent/config/address_template/address_template.hpp"

#include <string>
#include <tuple>
#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <net/if.h>

namespace troupe::agent::address_template {
namespace {

using ::testing::HasSubstr;

local_network machine() {
  constexpr unsigned up = IFF_UP | IFF_BROADCAST | IFF_MULTICAST | IFF_RUNNING;
  const std::tuple<const char*, const char*, unsigned> rows[] = {
      {"lo", "127.0.0.1/8", IFF_UP | IFF_LOOPBACK | IFF_RUNNING},
      {"lo", "::1/128", IFF_UP | IFF_LOOPBACK | IFF_RUNNING},
      {"lan0", "192.168.50.5/24", up},
      {"lan0", "fd00:50::5/64", up},
      {"lan1", "10.0.0.5/16", up},
      {"lan1", "10.9.0.5/24", up},
      {"lan1", "2a01:4f8::5/64", up},
      {"lan1", "fd00:10::5/48", up},
      {"wan0", "8.8.4.4/29", up},
      {"old0", "172.16.3.4/12", IFF_BROADCAST | IFF_MULTICAST},
      {"tun0", "100.64.0.9/32", IFF_UP | IFF_BROADCAST | IFF_RUNNING},
  };
  local_network made;
  for (const auto& [name, ip, flags] : rows)
    made.addresses.push_back({name, *parse_ip_network(ip), flags});
  made.default_interface = "lan1";
  return made;
}

std::string expanded(const std::string& text) {
  const auto made = expand(text, machine());
  return made ? *made : "error: " + made.error().detail;
}

// What is left of all interfaces behind one step.
std::string after(const std::string& step, const std::string& attribute = "address") {
  return expanded("{{ GetAllInterfaces | " + step + " | join \"" + attribute + "\" \" \" }}");
}

TEST(address_template, finds_the_addresses_of_this_machine) {
  EXPECT_EQ(expanded("{{ GetPrivateIP }}"), "10.0.0.5") << "that of the default route";
  EXPECT_EQ(expanded("{{ GetPrivateIPs }}"),
            "172.16.3.4 10.0.0.5 192.168.50.5 10.9.0.5 100.64.0.9 fd00:10::5 fd00:50::5");
  EXPECT_EQ(expanded("{{ GetPublicIP }}"), "2a01:4f8::5");
  EXPECT_EQ(expanded("{{ GetPublicIPs }}"), "8.8.4.4 2a01:4f8::5");
  EXPECT_EQ(expanded("{{ GetInterfaceIP \"lan0\" }}"), "192.168.50.5");
  EXPECT_EQ(expanded("{{ GetInterfaceIP \"^lan\" }}"), "10.0.0.5");
  EXPECT_EQ(expanded("{{ GetInterfaceIP \"lo\" }}"), "") << "nobody else reaches it";
  EXPECT_EQ(expanded("{{ GetInterfaceIPs \"lan1\" }}"), "10.0.0.5 10.9.0.5 fd00:10::5 2a01:4f8::5");
  EXPECT_EQ(expanded("{{ GetAllInterfaces | include \"name\" \"^lo\" | attr \"address\" }}"),
            "127.0.0.1");
  EXPECT_EQ(expanded("{{ GetDefaultInterfaces | join \"string\" \" \" }}"),
            "10.0.0.5/16 10.9.0.5/24 2a01:4f8::5/64 fd00:10::5/48");
  EXPECT_EQ(expanded("{{ GetPublicInterfaces | join \"name\" \" \" }}"), "lan1 wan0");
}

TEST(address_template, includes_and_excludes) {
  const std::pair<const char*, const char*> rows[] = {
      {R"(include "address" "\\.5/")", "192.168.50.5 10.0.0.5 10.9.0.5"},
      {R"(include "flags" "loopback")", "127.0.0.1 ::1"},
      {R"(include "FLAG" "up|Loopback")", "127.0.0.1 ::1"},
      {R"(exclude "flags" "forwardable|up")", ""},
      {R"(exclude "flags" "multicast")", "127.0.0.1 ::1 100.64.0.9"},
      {R"(exclude "flags" "global unicast")", "127.0.0.1 ::1"},
      {R"(exclude "flags" "up")", "172.16.3.4"},
      {R"(include "name" `lan\d` | include "type" "IPv4")", "192.168.50.5 10.0.0.5 10.9.0.5"},
      {R"(include "network" "10.0.0.0/8")", "10.0.0.5 10.9.0.5"},
      {R"(include "network" "10.0.0.5")", ""},
      {R"(include "network" "fd00::/8|10.0.0.0/8")", "fd00:50::5 fd00:10::5 10.0.0.5 10.9.0.5"},
      {R"(include "rfc" "1918")", "192.168.50.5 10.0.0.5 10.9.0.5 172.16.3.4"},
      {R"(exclude "rfcs" "6890")", "2a01:4f8::5 8.8.4.4"},
      {R"(include "size" "24")", "192.168.50.5 10.9.0.5"},
      {R"(exclude "type" "ipv4")", "::1 fd00:50::5 2a01:4f8::5 fd00:10::5"},
      {R"(include "port" "^1$")", ""},
  };
  for (const auto& [step, left] : rows)
    EXPECT_EQ(after(step), left) << step;
}

TEST(address_template, sorts_and_cuts) {
  const std::pair<const char*, const char*> rows[] = {
      {"default,-type,size,+address",
       "fd00:10::5 2a01:4f8::5 10.0.0.5 10.9.0.5 fd00:50::5 ::1 127.0.0.1 172.16.3.4 192.168.50.5 "
       "8.8.4.4 100.64.0.9"},
      {"-address",
       "127.0.0.1 ::1 192.168.50.5 fd00:50::5 10.9.0.5 10.0.0.5 fd00:10::5 2a01:4f8::5 172.16.3.4 "
       "100.64.0.9 8.8.4.4"},
      {"private",
       "::1 fd00:50::5 fd00:10::5 127.0.0.1 192.168.50.5 10.0.0.5 10.9.0.5 172.16.3.4 100.64.0.9 "
       "2a01:4f8::5 8.8.4.4"},
      {"Type, size",
       "127.0.0.1 172.16.3.4 10.0.0.5 192.168.50.5 10.9.0.5 8.8.4.4 100.64.0.9 fd00:10::5 "
       "fd00:50::5 2a01:4f8::5 ::1"},
  };
  for (const auto& [keys, order] : rows)
    EXPECT_EQ(after("sort \"" + std::string(keys) + "\""), order) << keys;
  EXPECT_EQ(after("sort \"-name\" | unique \"name\"", "name"), "wan0 tun0 old0 lo lan1 lan0");
  EXPECT_EQ(after("limit 2"), "127.0.0.1 ::1");
  EXPECT_EQ(after("offset -2"), "172.16.3.4 100.64.0.9");
  EXPECT_EQ(after("offset 3 | limit 1"), "fd00:50::5");
}

TEST(address_template, calculates) {
  const auto lan = [](const std::string& how) {
    return after("include \"name\" \"lan0\" | math " + how, "string");
  };
  EXPECT_EQ(lan(R"("address" "+256")"), "192.168.51.5/24 fd00:50::105/64");
  EXPECT_EQ(lan(R"("address" "-4294967296")"),
            "192.168.50.5/24 fd00:4f:ffff:ffff:ffff:ffff:0:5/64");
  EXPECT_EQ(lan(R"("network" "+2")"), "192.168.50.2/24 fd00:50::2/64");
  EXPECT_EQ(lan(R"("network" "-2")"), "192.168.50.254/24 fd00:50::ffff:ffff:ffff:fffe/64");
  EXPECT_EQ(lan(R"("mask" "16")"), "192.168.0.0/16 fd00::/16");
  EXPECT_EQ(lan(R"("mask" "28")"), "192.168.50.0/24 fd00:50::/28");
  EXPECT_THAT(lan(R"("address" "1")"), HasSubstr("\"1\" is not a signed number"));
}

TEST(address_template, takes_out_attributes) {
  const std::pair<const char*, const char*> rows[] = {
      {"binary", "11000000101010000011001000000101"},
      {"broadcast", "192.168.50.255"},
      {"first_usable", "192.168.50.1"},
      {"flags", "up|broadcast|multicast|running"},
      {"hex", "c0a83205"},
      {"host", "192.168.50.5"},
      {"last_usable", "192.168.50.254"},
      {"mask_bits", "24"},
      {"Name", "lan0"},
      {"netmask", "255.255.255.0"},
      {"network", "192.168.50.0"},
      {"octets", "192 168 50 5"},
      {"port", "0"},
      {"size", "256"},
      {"string", "192.168.50.5/24"},
      {"type", "IPv4"},
      {"uint32", "3232248325"},
  };
  for (const auto& [name, value] : rows)
    EXPECT_EQ(after("include \"size\" \"24\" | limit 1", name), value) << name;
  EXPECT_EQ(after("include \"name\" \"lan1\" | include \"type\" \"ipv6\" | offset 1", "size"),
            "1208925819614629174706176");
}

TEST(address_template, is_gos_language_as_far_as_addresses_need_it) {
  const std::pair<const char*, const char*> rows[] = {
      {"10.1.2.3", "10.1.2.3"},
      {"{{GetPrivateIP}}:8301", "10.0.0.5:8301"},
      {"a {{- /* no blanks */ -}} b {{ GetPrivateIP -}} c", "ab 10.0.0.5c"},
      {"{{ range $i, $e := GetAllInterfaces | limit 2 }}{{ $i }}={{ attr \"name\" $e }} {{ end }}",
       "0=lo 1=lo "},
      {"{{ with $all := GetAllInterfaces | include \"name\" \"lan0\" -}}"
       "{{- range $all -}}{{- Attr \"address\" . }}/{{ attr \"mask_bits\" . }} {{ end -}}{{- end "
       "}}",
       "192.168.50.5/24 fd00:50::5/64 "},
      {"{{ if eq GetPublicIP \"\" }}none{{ else if GetPrivateIP }}some{{ else }}x{{ end }}",
       "some"},
      {"{{ if not (GetAllInterfaces | include \"name\" \"zz\") }}none{{ end }}", "none"},
      {"{{ range GetAllInterfaces | include \"name\" \"zz\" }}x{{ else }}none{{ end }}", "none"},
      {"{{ . | include \"name\" \"wan0\" | attr \"address\" }}", "8.8.4.4"},
      {"{{ attr \"address\" (include \"name\" \"wan0\" $) }}", "8.8.4.4"},
      {"{{ $own := GetPrivateIP }}{{ $own }} {{ or \"\" $own }}", "10.0.0.5 10.0.0.5"},
      {"{{ if true }}{{ if false }}a{{ else }}b{{ end }}c{{ end }}d", "bcd"},
  };
  for (const auto& [text, value] : rows)
    EXPECT_EQ(expanded(text), value) << text;
}

TEST(address_template, says_in_a_line_what_is_wrong_or_not_there) {
  const std::pair<const char*, const char*> rows[] = {
      {"{{ GetPrivateIP", "unclosed action"},
      {"{{ GetPrivateIp }}",
       "function \"GetPrivateIp\" is not supported: did you mean GetPrivateIP?"},
      {"{{ GetPrivateIP | printf \"%s\" }}", "function \"printf\" is not supported"},
      {"{{ GetAllInterfaces }}",
       "cannot print interfaces as a string: end with attr \"address\" or join \"address\" \" \""},
      {"{{ GetAllInterfaces | join }}", "join takes 3 arguments, got 1"},
      {"{{ GetAllInterfaces | limit \"1\" }}", "argument 1 of limit must be a number"},
      {"{{ GetPrivateIP | attr \"address\" }}", "argument 2 of attr must be a list of interfaces"},
      {"{{ GetAllInterfaces | include \"name\" \"(\" }}",
       "error parsing regexp: missing closing ): `(`"},
      {"{{ GetAllInterfaces | include \"colour\" \"red\" }}", "unknown selector \"colour\""},
      {"{{ GetAllInterfaces | include \"rfc\" \"1\" }}", "RFC \"1\" is not known"},
      {"{{ GetAllInterfaces | sort \"colour\" }}", "unknown sort key \"colour\""},
      {"{{ GetAllInterfaces | attr \"colour\" }}", "127.0.0.1 has no attribute \"colour\""},
      {"{{ range GetAllInterfaces }}{{ .Name }}{{ end }}",
       "fields like .Name are not supported: use attr"},
      {"{{ define \"x\" }}", "function \"define\" is not supported"},
      {"{{ if GetPrivateIP }}", "missing {{ end }}"},
      {"{{ end }}", "unexpected {{ end }}"},
      {"{{ $x }}", "undefined variable $x"},
      {"{{ \"a\" | \"b\" }}", "can't give argument to non-function"},
      {"{{ (GetPrivateIP }}", "unclosed left paren"},
  };
  for (const auto& [text, why] : rows)
    EXPECT_EQ(expanded(text), std::string("error: ") + why) << text;
}

TEST(address_template, has_bounds) {
  std::string nested = "x";
  std::string many = "x";
  for (int i = 0; i < 101; ++i)
    nested = "{{ if true }}" + nested + "{{ end }}";
  for (int i = 0; i < 10; ++i)
    many = "{{ range GetAllInterfaces }}" + many + "{{ end }}";
  std::string growing = R"({{ $x := "x" }})";
  for (int i = 0; i < 20; ++i)
    growing += R"({{ $x := join "name" $x . }})";
  EXPECT_THAT(expanded(growing), HasSubstr("size limit"));
  EXPECT_THAT(expanded(nested), HasSubstr("blocks are nested too deeply"));
  EXPECT_THAT(expanded(many), HasSubstr("template evaluation exceeded the step limit"));
  EXPECT_THAT(expanded("{{ " + std::string(100'000, '(')),
              HasSubstr("parentheses are nested too deeply"));
}

TEST(default_interface, is_that_of_the_first_route_with_a_gateway) {
  const std::string columns =
      "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n";
  const std::string lan = "lan0\t0000A8C0\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0\n";
  const std::string wire = "ppp0\t00000000\t00000000\t0001\t0\t0\t50\t00000000\t0\t0\t0\n";
  const std::string gateway = "lan1\t00000000\t0100000A\t0003\t0\t0\t100\t00000000\t0\t0\t0\n";
  EXPECT_EQ(find_default_interface(columns + lan + wire + gateway), "lan1");
  EXPECT_EQ(find_default_interface(columns + lan + wire), "ppp0");
  EXPECT_EQ(find_default_interface(columns + lan), "");
  EXPECT_EQ(find_default_interface(""), "");
}

}  // namespace
}  // namespace troupe::agent::address_template
