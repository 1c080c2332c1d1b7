// Templates, addresses and other small languages. The first byte selects what the rest is:
//   't'  a Go template: for addresses, Envoy's bootstrap and the UI page
//   'a'  an address or a network
//   'f'  an Envoy format string
//   'i'  a text with ${...}: of a prepared query and of a binding rule
//   'l'  a Lua script
//   's'  a Serf snapshot
#include "tests/fuzz/fuzz_input.hpp"

#include <string>

#include <net/if.h>

#include "actors/gossip_member/serf/member_snapshot.hpp"
#include "deploy/agent/config/address_template/address_template.hpp"
#include "deploy/agent/config/address_template/simple_templates.hpp"
#include "gateway/http/page_template.hpp"
#include "gateway/xds/bootstrap/bootstrap_template.hpp"
#include "messages/auth/variables.hpp"
#include "messages/extensions/lua_syntax.hpp"
#include "messages/mesh/envoy_format.hpp"
#include "messages/network/host_name.hpp"
#include "messages/network/host_port.hpp"
#include "messages/network/ip_address.hpp"
#include "messages/prepared_query/interpolation.hpp"
#include "tests/fuzz/input_parts.hpp"

namespace troupe::tests::fuzz {

namespace {

using messages::ensure;

void check_go_templates(const std::string& text) {
  static const agent::address_template::local_network local{
      {{"lo", *messages::parse_ip_network("127.0.0.1/8"), IFF_UP | IFF_LOOPBACK},
       {"eth0", *messages::parse_ip_network("10.0.0.5/24"), IFF_UP, "eth0:1"},
       {"eth0", *messages::parse_ip_network("2a01::5/64"), IFF_UP}},
      "eth0"};
  // A value is neither expanded again nor quoted in an error. No template can contain this one.
  const auto secret = "{{" + std::to_string(std::hash<std::string>()(text)) + text;
  const gateway::xds::template_values values{{"Token", secret}, {"Empty", ""}};
  const auto value = gateway::xds::expand_bootstrap_template("{{ .Token }}", values);
  ensure(value && *value == secret);
  const auto bootstrap = gateway::xds::expand_bootstrap_template(text, values);
  ensure(bootstrap || bootstrap.error().detail.find(secret) == std::string::npos);

  const auto simple = agent::address_template::expand_simple(text, local);
  ensure(!simple || simple->find('{') == std::string::npos);
  const auto address = agent::address_template::expand(text, local);
  const auto page = gateway::fill_in_page(text, {});
  if (text.find("{{") == std::string::npos)
    ensure(address && *address == text && bootstrap && *bootstrap == text && page == text);
}

void check_addresses(std::string_view text) {
  if (messages::is_ip(text) || messages::is_host_name(text)) {
    const auto joined = messages::host_port(text, 80);
    ensure(!has_control_bytes(text) && messages::cut_port(joined).host == text);
    ensure(messages::split_optional_port(joined, 1) == messages::split_optional_port(text, 80));
  }
  if (const auto split = messages::split_optional_port(text, 1))
    ensure(split->second == 1 || text.ends_with(std::to_string(split->second)));
  if (const auto network = messages::parse_ip_network(text)) {
    const auto again = messages::parse_ip_network(messages::network_text(*network));
    ensure(again && again->address == network->address && again->prefix == network->prefix);
    ensure(network->contains(network->host()) && !has_control_bytes(text));
  }
}

// What Envoy is sent has no invalid operator.
void check_envoy_format(std::string_view text) {
  for (const auto use : {messages::format_use::access_log, messages::format_use::header}) {
    const auto stored = messages::parse_envoy_format(text, use);
    const auto again = messages::parse_envoy_format(stored.escaped, use);
    ensure(again.error.empty() && again.escaped == stored.escaped);
    const auto written = messages::parse_envoy_format(text, use, messages::format_origin::written);
    ensure(!written.error.empty() || written.escaped == stored.escaped);
  }
}

void check_interpolations(std::string_view text) {
  const auto query = messages::query::interpolate(text, {"a-${b}", "a-", "${b}", {"a-b", "b"}});
  if (text.find('$') == std::string_view::npos)
    ensure(query && *query == text);
  const messages::auth::variables known{{"a", "${b}"}};
  const auto strict = messages::auth::interpolate(text, known);
  const auto lenient =
      messages::auth::interpolate(text, known, messages::auth::unknown_variable::omit);
  ensure(lenient && (!strict || *strict == *lenient));
}

void check_lua(std::string_view script) {
  using messages::extensions::check_lua_script;
  if (check_lua_script(script).empty())
    ensure(!check_lua_script(std::string(script) + "\n)").empty());
}

void check_serf_snapshot(std::string_view text) {
  namespace serf = actors::gossip::serf;
  auto read = serf::parse_snapshot(text, false);
  std::erase_if(read.alive, [](const auto& each) { return has_control_bytes(each.first); });
  serf::member_snapshot writer({}, false);
  for (const auto& [name, address] : read.alive)
    writer.on_alive(name, address);
  writer.on_member_time(read.member_time);
  const auto again = serf::parse_snapshot(writer.take_lines(), false);
  ensure(again.broken_lines == 0 && again.alive == read.alive &&
         again.member_time == read.member_time);
}

}  // namespace

void fuzz_input(std::string_view bytes) {
  const google::protobuf::LogSilencer no_utf8_warnings;
  switch (take_byte(bytes)) {
    case 't':
      return check_go_templates(std::string(bytes));
    case 'f':
      return check_envoy_format(bytes);
    case 'i':
      return check_interpolations(bytes);
    case 'l':
      return check_lua(bytes);
    case 's':
      return check_serf_snapshot(bytes);
    default:
      return check_addresses(bytes);
  }
}

}  // namespace troupe::tests::fuzz
