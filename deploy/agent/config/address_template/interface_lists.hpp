// What a template does to a list of interfaces: choose, sort, calculate, and take out a text. Names
// of selectors, operations and attributes are taken in any letter case.
//
// Where go-sockaddr does something else than its documentation says, this does the same: whoever
// moves a configuration here gets the address that they had.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "deploy/agent/config/address_template/local_network.hpp"
#include "messages/result.hpp"

namespace troupe::agent::address_template {

struct choice {
  interface_list included;
  interface_list excluded;
};

// selector "network", wanted "10.0.0.0/8|192.168.0.0/16". Of several alternatives each chooses from
// the whole list: an interface may be in both parts, or in one twice.
messages::result<choice> choose(std::string_view selector, std::string_view wanted,
                                const interface_list& from);

// `keys`: "default,-size". Equal ones keep their order.
messages::result<interface_list> sort_by(std::string_view keys, interface_list list,
                                         const std::string& default_interface);

// Leaves out what has the same "name" or "address" as the one before it.
messages::result<interface_list> unique_by(std::string_view key, const interface_list& list);

// An operation on each address: "address" and "network" with "+1" or "-1", "mask" with "24".
messages::result<interface_list> calculate(std::string_view operation, std::string_view operand,
                                           interface_list list);

messages::result<std::string> attribute(std::string_view name, const interface_address& of);

}  // namespace troupe::agent::address_template
