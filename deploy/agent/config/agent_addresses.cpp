#include "deploy/agent/config/agent_addresses.hpp"

#include <algorithm>
#include <sstream>
#include <utility>

#include <net/if.h>

#include "deploy/agent/cloud_join/cloud_entry.hpp"
#include "deploy/agent/config/address_template/address_template.hpp"
#include "deploy/agent/config/address_template/set_apart.hpp"
#include "deploy/agent/config/address_template/simple_templates.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/network/ip_address.hpp"

namespace troupe::agent {

namespace {

using address_template::ip_family;
using messages::errc;
using messages::failure;
using messages::go_quote;
using messages::result;

failure invalid_address(std::string_view key, const std::string& why) {
  return {errc::bad_request, std::string(key) + why};
}

result<std::string> expand(std::string_view key, std::string_view text,
                           const address_source& from) {
  auto expanded = address_template::expand(text, from.network);
  if (!expanded)
    return invalid_address(key,
                           ": error parsing " + go_quote(text) + ": " + expanded.error().detail);
  return expanded;
}

}  // namespace

std::vector<std::string> words_of(const std::string& text) {
  std::istringstream in(text);
  std::vector<std::string> words;
  for (std::string word; in >> word;)
    words.push_back(std::move(word));
  return words;
}

bool is_any_ip(const std::string& text) {
  return text == "0.0.0.0" || text == "::" || text == "[::]";
}

result<std::vector<std::string>> expand_addresses(std::string_view key, std::string_view text,
                                                  const address_source& from) {
  const auto simple = address_template::expand_simple(text, from.network);
  const auto expanded = simple ? result<std::string>(*simple) : expand(key, text, from);
  if (!expanded)
    return expanded.error();
  auto words = words_of(*expanded);
  for (auto& word : words) {
    if (word.starts_with("unix://"))
      continue;
    if (word == "[::]")
      word = "::";
    if (!messages::is_ip(word))
      return invalid_address(key, ": invalid ip address: " + word);
    // As everybody writes it, so that two texts of one address do not look like two addresses.
    word = messages::ip_text(messages::parse_ip(word));
  }
  for (auto word = words.begin(); word != words.end();)
    word = std::find(words.begin(), word, *word) == word ? word + 1 : words.erase(word);
  if (words.empty() && !text.empty())
    from.warnings->push_back(std::string(key) + ": " + go_quote(text) +
                             " matches no address of this host");
  return words;
}

result<std::string> expand_address(std::string_view key, std::string_view text,
                                   const address_source& from) {
  auto all = expand_addresses(key, text, from);
  if (!all)
    return all.error();
  if (all->size() > 1)
    return invalid_address(key, " cannot contain multiple addresses");
  if (all->empty())
    return std::string();
  if (all->front().starts_with("unix://"))
    return invalid_address(key, " cannot be a unix socket");
  return std::move(all->front());
}

result<std::vector<std::string>> expand_places(std::string_view key,
                                               const std::vector<std::string>& texts,
                                               const address_source& from) {
  std::vector<std::string> places;
  for (const auto& text : texts) {
    auto expanded = expand(key, text, from);
    // The error would quote credentials.
    if (!expanded && cloud_join::is_cloud_entry(text))
      return invalid_address(key, ": cloud auto-join: invalid {{ template }}");
    if (!expanded)
      return expanded.error();
    const bool is_whole =
        expanded->starts_with(asks_program) || cloud_join::is_cloud_entry(*expanded);
    for (auto& place : is_whole ? std::vector{*expanded} : words_of(*expanded)) {
      if (std::find(places.begin(), places.end(), place) == places.end())
        places.push_back(std::move(place));
    }
  }
  return places;
}

result<void> check_cloud_entries(std::string_view key, const std::vector<std::string>& places,
                                 std::vector<std::string>& warnings) {
  for (const auto& place : places) {
    if (!cloud_join::is_cloud_entry(place))
      continue;
    std::vector<std::string> notes;
    if (const auto entry = cloud_join::parse_cloud_entry(place, notes); !entry)
      return invalid_address(key, ": " + entry.error().detail);
    for (const auto& note : notes)
      warnings.push_back(std::string(key) + ": " + note);
  }
  return {};
}

result<void> check_joins(std::string_view key, const std::vector<std::string>& places) {
  constexpr auto way_out = ": use addresses, provider=NAME or exec=PROGRAM";
  for (const auto& place : places) {
    if (cloud_join::is_cloud_entry(place))
      continue;
    if (place.starts_with(asks_program)) {
      if (words_of(place.substr(asks_program.size())).empty())
        return invalid_address(key, ": exec= requires a program");
    } else if (const auto sign = place.find('='); sign != std::string::npos) {
      return invalid_address(
          key, ": " + go_quote(place.substr(0, sign + 1)) + " is not known" + way_out);
    }
  }
  return {};
}

result<std::string> detect_advertise(const std::string& bind, const address_source& from) {
  if (!is_any_ip(bind))
    return bind;
  const bool wants_v4 = bind == "0.0.0.0";
  std::vector<std::string> found;
  for (const auto& each : from.network.addresses) {
    const bool fits =
        wants_v4 ? address_template::is_in_any(
                       "10.0.0.0/8 172.16.0.0/12 192.168.0.0/16 100.64.0.0/10", each.ip.host())
                 : each.ip.family == ip_family::ipv6 &&
                       !address_template::is_in_any("::1 fe80::/16", each.ip.host());
    if (fits && (each.flags & IFF_UP) != 0)
      found.push_back(address_template::address_text(each.ip));
  }
  const std::string what = wants_v4 ? "private IPv4" : "public IPv6";
  if (found.empty())
    return failure{errc::bad_request, "No " + what + " address found"};
  if (found.size() > 1)
    return failure{errc::bad_request,
                   "Multiple " + what +
                       " addresses found. Please configure one with 'bind' and/or 'advertise'."};
  return std::move(found.front());
}

}  // namespace troupe::agent
