// A template as parsed: Go's text/template, as far as addresses need it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "deploy/agent/config/address_template/local_network.hpp"
#include "messages/result.hpp"

namespace troupe::agent::address_template {

using value = std::variant<std::monostate, bool, std::int64_t, std::string, interface_address,
                           interface_list>;

struct word;
// What stands between two `|`: a function and its arguments, or one value.
using command = std::vector<word>;
// Each command's value is the last argument of the next one.
using pipeline = std::vector<command>;

struct word {
  enum class kind : std::uint8_t { constant, dot, variable, function, parentheses };
  kind is = kind::constant;
  value constant;
  std::string name;  // of a variable with its $
  pipeline inner;
};

struct node {
  enum class kind : std::uint8_t { text, action, if_, with, range };
  kind is = kind::text;
  std::string text;
  std::vector<std::string> variables;  // that take the pipeline's value
  pipeline what;
  std::vector<node> body;
  std::vector<node> otherwise;  // else
};

// What is wrong with a template.
inline messages::failure wrong(std::string why) {
  return {messages::errc::bad_request, std::move(why)};
}

messages::result<std::vector<node>> parse_template(std::string_view text);

}  // namespace troupe::agent::address_template
