// Addresses as the configuration gives them: with {{ templates }} that ask this machine's network
// interfaces (address_template/), and several in a text where a list may stand.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "deploy/agent/config/address_template/local_network.hpp"
#include "messages/result.hpp"

namespace troupe::agent {

struct address_source {
  address_template::local_network network;
  std::vector<std::string>* warnings;  // takes a line for each template that gives nothing
};

// IP addresses and unix:///path, blanks between them. `key` stands in the error's text.
messages::result<std::vector<std::string>> expand_addresses(std::string_view key,
                                                            std::string_view text,
                                                            const address_source& from);

// The same, for keys that take one IP address. Empty if a template gives none.
messages::result<std::string> expand_address(std::string_view key, std::string_view text,
                                             const address_source& from);

// Addresses of others, each of `texts` one or several: also names, and with ports. Each is kept
// once. exec=PROGRAM ARGUMENTS and provider=... stay whole.
messages::result<std::vector<std::string>> expand_places(std::string_view key,
                                                         const std::vector<std::string>& texts,
                                                         const address_source& from);

// Of what is to be joined: an entry for a way to find addresses that is not there is an error that
// names it.
messages::result<void> check_joins(std::string_view key, const std::vector<std::string>& places);

// Checks the provider=... entries among `places`, without any I/O.
messages::result<void> check_cloud_entries(std::string_view key,
                                           const std::vector<std::string>& places,
                                           std::vector<std::string>& warnings);

// What others reach a node at that listens on `bind`: of 0.0.0.0 and ::, the one address that may
// be meant.
messages::result<std::string> detect_advertise(const std::string& bind, const address_source& from);

// What an entry to join begins with if a program is to tell the addresses.
inline constexpr std::string_view asks_program = "exec=";

// What stands between blanks.
std::vector<std::string> words_of(const std::string& text);

// 0.0.0.0 and ::, which cannot be reached.
bool is_any_ip(const std::string& text);

}  // namespace troupe::agent
