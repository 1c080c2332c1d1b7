#include "deploy/agent/config/address_template/simple_templates.hpp"

#include <net/if.h>
#include <re2/re2.h>

#include "deploy/agent/config/address_template/address_template.hpp"
#include "deploy/agent/config/address_template/set_apart.hpp"

namespace troupe::agent::address_template {

namespace {

// `name` is that of GetInterfaceIP.
bool matches_simply(const std::string& function, const std::string& name,
                    const interface_address& one) {
  if ((one.flags & IFF_UP) == 0)
    return false;
  if (function == "GetPublicIP")
    return one.ip.family == ip_family::ipv4 &&
           !is_in_any(
               "0.0.0.0/8 10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 169.254.0.0/16 172.16.0.0/12 "
               "192.0.2.0/24 192.168.0.0/16 224.0.0.0/3",
               one.ip.host());
  // An IPv6 link-local address cannot be bound without its zone.
  return !name.empty() && (one.label.empty() ? one.interface_name : one.label) == name &&
         !is_in_any("fe80::/10", one.ip.host());
}

std::string simple_address(const std::string& function, const std::string& name,
                           const local_network& local) {
  for (const auto& each : local.addresses) {
    if (matches_simply(function, name, each))
      return address_text(each.ip);
  }
  return {};
}

}  // namespace

std::optional<std::string> expand_simple(std::string_view text, const local_network& local) {
  static const RE2 action(
      R"re(\s*(\{\{\s*(GetPrivateIP|GetPublicIP|GetInterfaceIP\s+"([^"]+)")\s*\}\}))re");
  static const RE2 literal(R"(\s*([^\s{]+)(?:\s|$))");
  re2::StringPiece rest(text.data(), text.size());
  std::string all;
  for (std::string word, function, name;;) {
    if (RE2::Consume(&rest, action, &word, &function, &name)) {
      const auto found = expand(word, local);
      word = found && !found->empty() ? *found : simple_address(function, name, local);
      if (!found && word.empty())
        return std::nullopt;
    } else if (!RE2::Consume(&rest, literal, &word)) {
      return RE2::FullMatch(rest, R"(\s*)") ? std::optional(all) : std::nullopt;
    } else if (!word.starts_with("unix://") && word != "[::]" && !parse_ip_network(word)) {
      return std::nullopt;
    }
    all += word + " ";
  }
}

}  // namespace troupe::agent::address_template
