#include "deploy/agent/config/address_template/address_template.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include <fmt/format.h>

#include "deploy/agent/config/address_template/interface_lists.hpp"
#include "deploy/agent/config/address_template/set_apart.hpp"
#include "messages/ensure.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/go_compat/go_template.hpp"
#include "messages/text/nearest_word.hpp"

namespace troupe::agent::address_template {

namespace {

using messages::go_quote;
using messages::result;
using messages::go_template::arguments;
using messages::go_template::is_true;
using messages::go_template::object;
using messages::go_template::objects;
using messages::go_template::value;

messages::failure wrong(std::string why) {
  return {messages::errc::bad_request, std::move(why)};
}

const std::string& text(const value& of) {
  return std::get<std::string>(of);
}
const interface_address& interface_in(const object& one) {
  return std::any_cast<const interface_address&>(one.held);
}
interface_list list(const value& of) {
  interface_list all;
  std::ranges::transform(std::get<objects>(of), std::back_inserter(all), interface_in);
  return all;
}

result<value> to_value(const result<interface_list>& made) {
  if (!made)
    return made.error();
  objects all;
  for (const auto& each : *made)
    all.push_back({each});
  return value(std::move(all));
}

// -- where lists come from ---------------------------------------------------------

enum class kept : std::uint8_t { special, others };

interface_list only(kept which, const interface_list& from) {
  interface_list out;
  std::copy_if(from.begin(), from.end(), std::back_inserter(out), [which](const auto& each) {
    return is_special(each.ip) == (which == kept::special);
  });
  return out;
}

// These keys and selectors exist.
interface_list sorted(std::string_view keys, interface_list from, const local_network& local) {
  auto made = sort_by(keys, std::move(from), local.default_interface);
  messages::ensure(made.has_value());
  return *std::move(made);
}
interface_list with_flag(std::string_view flag, const interface_list& from) {
  auto made = choose("flags", flag, from);
  messages::ensure(made.has_value());
  return std::move(made->included);
}

// The interface of the default route first.
interface_list reachable(kept which, const local_network& local) {
  return only(which, sorted("default,type,size",
                            with_flag("up", with_flag("forwardable", local.addresses)), local));
}

result<value> default_interfaces(const local_network& local) {
  if (local.default_interface.empty())
    return wrong("this host has no default route");
  interface_list out;
  std::copy_if(local.addresses.begin(), local.addresses.end(), std::back_inserter(out),
               [&](const auto& each) { return each.interface_name == local.default_interface; });
  return to_value(std::move(out));
}

// -- what becomes of them --------------------------------------------------------------

value first_address(const interface_list& from) {
  return from.empty() ? std::string() : address_text(from.front().ip);
}

value all_addresses(const interface_list& from) {
  std::string all;
  for (const auto& each : from)
    all += (all.empty() ? "" : " ") + address_text(each.ip);
  return all;
}

result<interface_list> of_interface(const value& pattern, const local_network& local) {
  auto chosen = choose("name", text(pattern), local.addresses);
  if (!chosen)
    return chosen.error();
  return sorted("type,size", std::move(chosen->included), local);
}

result<value> attribute_of(const value& name, const value& of) {
  // An empty list is no error: another address may be taken then.
  if (!is_true(of))
    return value(std::string());
  const auto* one = std::get_if<object>(&of);
  const auto made =
      attribute(text(name), interface_in(one != nullptr ? *one : std::get<objects>(of).front()));
  return made ? result<value>(*made) : made.error();
}

result<value> join(const value& name, const value& separator, const value& of) {
  std::string all;
  const auto interfaces = list(of);
  for (const auto& each : interfaces) {
    const auto one = attribute(text(name), each);
    if (!one)
      return one.error();
    all += (&each == &interfaces.front() ? "" : text(separator)) + *one;
    if (all.size() > messages::go_template::bytes_max)
      return wrong("join: the result exceeds the size limit");
  }
  return value(std::move(all));
}

result<value> limit(const value& count, const value& of) {
  const auto most = std::get<std::int64_t>(count);
  if (most < 0)
    return wrong("limit: must not be negative");
  const auto& all = std::get<objects>(of);
  const auto taken = std::min<std::size_t>(static_cast<std::size_t>(most), all.size());
  return value(objects(all.begin(), all.begin() + static_cast<std::ptrdiff_t>(taken)));
}

// Below 0 from the end.
result<value> offset(const value& count, const value& of) {
  const auto by = std::get<std::int64_t>(count);
  const auto& all = std::get<objects>(of);
  const auto size = static_cast<std::int64_t>(all.size());
  if (by > size || by < -size)
    return wrong(fmt::format("offset {} is out of range for {} interfaces", by, size));
  return value(objects(by < 0 ? all.end() + by : all.begin() + by, all.end()));
}

// -- the page of functions --------------------------------------------------------------

struct function {
  std::string_view name;
  std::string_view takes;  // a letter an argument: see suits()
  result<value> (*call)(const arguments&, const local_network&);
};

bool suits(char wanted, const value& given) {
  switch (wanted) {
    case 't':
      return std::holds_alternative<std::string>(given);
    case 'n':
      return std::holds_alternative<std::int64_t>(given);
    case 'l':
      return std::holds_alternative<objects>(given);
    case 'i':
      return std::holds_alternative<object>(given) || suits('l', given);
    case 's':  // what may be compared
      return suits('t', given) || suits('n', given) || std::holds_alternative<bool>(given);
    default:
      return true;
  }
}

std::string_view name_of(char wanted) {
  return wanted == 't'   ? "a string"
         : wanted == 'n' ? "a number"
         : wanted == 's' ? "a string or a number"
                         : "a list of interfaces";
}

using network = local_network;

constexpr function functions[] = {
    {"GetAllInterfaces", "",
     [](const arguments&, const network& local) { return to_value(local.addresses); }},
    {"GetDefaultInterfaces", "",
     [](const arguments&, const network& local) { return default_interfaces(local); }},
    {"GetPrivateInterfaces", "",
     [](const arguments&, const network& local) {
       return to_value(reachable(kept::special, local));
     }},
    {"GetPublicInterfaces", "",
     [](const arguments&, const network& local) {
       return to_value(reachable(kept::others, local));
     }},
    {"GetPrivateIP", "",
     [](const arguments&, const network& local) -> result<value> {
       return first_address(reachable(kept::special, local));
     }},
    {"GetPrivateIPs", "",
     [](const arguments&, const network& local) -> result<value> {
       return all_addresses(with_flag(
           "forwardable", only(kept::special, sorted("type,size", local.addresses, local))));
     }},
    {"GetPublicIP", "",
     [](const arguments&, const network& local) -> result<value> {
       return first_address(reachable(kept::others, local));
     }},
    {"GetPublicIPs", "",
     [](const arguments&, const network& local) -> result<value> {
       return all_addresses(only(kept::others, sorted("type,size", local.addresses, local)));
     }},
    {"GetInterfaceIP", "t",
     [](const arguments& with, const network& local) -> result<value> {
       const auto found = of_interface(with[0], local);
       return found ? first_address(with_flag("forwardable", *found))
                    : result<value>(found.error());
     }},
    {"GetInterfaceIPs", "t",
     [](const arguments& with, const network& local) -> result<value> {
       const auto found = of_interface(with[0], local);
       return found ? all_addresses(*found) : result<value>(found.error());
     }},
    {"include", "ttl",
     [](const arguments& with, const network&) -> result<value> {
       auto chosen = choose(text(with[0]), text(with[1]), list(with[2]));
       return chosen ? to_value(std::move(chosen->included)) : result<value>(chosen.error());
     }},
    {"exclude", "ttl",
     [](const arguments& with, const network&) -> result<value> {
       auto chosen = choose(text(with[0]), text(with[1]), list(with[2]));
       return chosen ? to_value(std::move(chosen->excluded)) : result<value>(chosen.error());
     }},
    {"sort", "tl",
     [](const arguments& with, const network& local) {
       return to_value(sort_by(text(with[0]), list(with[1]), local.default_interface));
     }},
    {"unique", "tl",
     [](const arguments& with, const network&) {
       return to_value(unique_by(text(with[0]), list(with[1])));
     }},
    {"math", "ttl",
     [](const arguments& with, const network&) {
       return to_value(calculate(text(with[0]), text(with[1]), list(with[2])));
     }},
    {"limit", "nl", [](const arguments& with, const network&) { return limit(with[0], with[1]); }},
    {"offset", "nl",
     [](const arguments& with, const network&) { return offset(with[0], with[1]); }},
    {"attr", "ti",
     [](const arguments& with, const network&) { return attribute_of(with[0], with[1]); }},
    {"Attr", "ti",  // as its documentation spells it
     [](const arguments& with, const network&) { return attribute_of(with[0], with[1]); }},
    {"join", "ttl",
     [](const arguments& with, const network&) { return join(with[0], with[1], with[2]); }},
    {"and", "**",
     [](const arguments& with, const network&) -> result<value> {
       return is_true(with[0]) ? with[1] : with[0];
     }},
    {"or", "**",
     [](const arguments& with, const network&) -> result<value> {
       return is_true(with[0]) ? with[0] : with[1];
     }},
    {"not", "*",
     [](const arguments& with, const network&) -> result<value> {
       return value(!is_true(with[0]));
     }},
    {"eq", "ss",
     [](const arguments& with, const network&) -> result<value> {
       return value(with[0].index() == with[1].index() && suits('s', with[0]) &&
                    (suits('t', with[0]) ? text(with[0]) == text(with[1])
                     : suits('n', with[0])
                         ? std::get<std::int64_t>(with[0]) == std::get<std::int64_t>(with[1])
                         : std::get<bool>(with[0]) == std::get<bool>(with[1])));
     }},
};

messages::failure no_function(std::string_view name) {
  std::vector<std::string_view> names;
  for (const auto& each : functions)
    names.push_back(each.name);
  const auto meant = messages::nearest_word(name, names);
  return wrong("function " + go_quote(name) + " is not supported" +
               (meant.empty() ? "" : ": did you mean " + std::string(meant) + "?"));
}

result<value> call_function(std::string_view name, const arguments& with,
                            const local_network& local) {
  const auto* known = std::find_if(std::begin(functions), std::end(functions),
                                   [&](const function& each) { return each.name == name; });
  if (known == std::end(functions))
    return no_function(name);
  if (with.size() != known->takes.size())
    return wrong(
        fmt::format("{} takes {} arguments, got {}", name, known->takes.size(), with.size()));
  for (std::size_t i = 0; i < with.size(); ++i) {
    if (!suits(known->takes[i], with[i]))
      return wrong(
          fmt::format("argument {} of {} must be {}", i + 1, name, name_of(known->takes[i])));
  }
  return known->call(with, local);
}

}  // namespace

result<std::string> expand(std::string_view text, const local_network& local) {
  const auto field = [](std::string_view path) {
    return wrong(fmt::format("fields like .{} are not supported: use attr", path));
  };
  const auto call = [&](std::string_view name, const arguments& with) {
    return call_function(name, with, local);
  };
  const auto* print_error =
      R"(cannot print interfaces as a string: end with attr "address" or join "address" " ")";
  return messages::go_template::expand(text, {.dot = *to_value(local.addresses),
                                              .field = field,
                                              .call = call,
                                              .print_error = print_error});
}

}  // namespace troupe::agent::address_template
