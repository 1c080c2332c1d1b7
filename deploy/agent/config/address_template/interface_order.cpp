// sort and unique.
#include <algorithm>
#include <compare>
#include <functional>
#include <vector>

#include "deploy/agent/config/address_template/interface_lists.hpp"
#include "deploy/agent/config/address_template/set_apart.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::agent::address_template {

namespace {

using messages::errc;
using messages::failure;
using messages::go_quote;
using messages::result;

// Below 0: the first of them goes first. 0: another key decides.
using order = std::function<int(const interface_address&, const interface_address&)>;

template <class Value>
int compare(const Value& a, const Value& b) {
  return a < b ? -1 : b < a ? 1 : 0;
}

bool are_of_one_family(const interface_address& a, const interface_address& b) {
  return a.ip.family == b.ip.family;
}

int by_private(const interface_address& a, const interface_address& b) {
  if (are_of_one_family(a, b))
    return compare(is_special(b.ip), is_special(a.ip));
  return is_special(a.ip) ? -1 : 0;
}

order order_by(const std::string& key, const std::string& default_interface) {
  if (key == "address")
    return [](const auto& a, const auto& b) {
      return are_of_one_family(a, b) ? compare(a.ip.address, b.ip.address) : 0;
    };
  if (key == "default")
    return [&default_interface](const auto& a, const auto& b) {
      return compare(b.interface_name == default_interface, a.interface_name == default_interface);
    };
  if (key == "name")
    return [](const auto& a, const auto& b) { return compare(a.interface_name, b.interface_name); };
  if (key == "port")  // interfaces have none
    return [](const auto&, const auto&) { return 0; };
  if (key == "private")
    return by_private;
  if (key == "size")  // the largest network first
    return [](const auto& a, const auto& b) {
      return are_of_one_family(a, b) ? compare(a.ip.prefix, b.ip.prefix) : 0;
    };
  if (key == "type")
    return [](const auto& a, const auto& b) { return compare(a.ip.family, b.ip.family); };
  return {};
}

}  // namespace

result<interface_list> sort_by(std::string_view keys, interface_list list,
                               const std::string& default_interface) {
  std::vector<order> orders;
  for (bool more = true; more;) {
    const auto comma = keys.find(',');
    auto key = messages::folded(keys.substr(0, comma));
    std::erase(key, ' ');
    const bool descends = key.starts_with('-');
    auto one = order_by(descends || key.starts_with('+') ? key.substr(1) : key, default_interface);
    if (!one)
      return failure{errc::bad_request, "unknown sort key " + go_quote(keys.substr(0, comma))};
    if (descends)
      one = [up = std::move(one)](const auto& a, const auto& b) { return -up(a, b); };
    orders.push_back(std::move(one));
    more = comma != std::string_view::npos;
    keys.remove_prefix(more ? comma + 1 : 0);
  }
  const auto goes_before = [&](const interface_address& a, const interface_address& b) {
    for (const auto& one : orders) {
      if (const int decided = one(a, b); decided != 0)
        return decided < 0;
    }
    return false;
  };
  // Addresses of two families often do not compare, so this is no order that std::sort could take:
  // each goes forward past those that it goes before.
  for (auto next = list.begin(); next != list.end(); ++next) {
    for (auto at = next; at != list.begin() && goes_before(*at, *(at - 1)); --at)
      std::iter_swap(at, at - 1);
  }
  return list;
}

result<interface_list> unique_by(std::string_view key, const interface_list& list) {
  const auto by = messages::folded(key);
  if (by != "address" && by != "name")
    return failure{errc::bad_request, "unknown unique key " + go_quote(key)};
  interface_list kept;
  for (const auto& each : list) {
    const bool is_same =
        !kept.empty() && (by == "name" ? kept.back().interface_name == each.interface_name
                                       : network_text(kept.back().ip) == network_text(each.ip));
    if (!is_same)
      kept.push_back(each);
  }
  return kept;
}

}  // namespace troupe::agent::address_template
