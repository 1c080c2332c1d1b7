// The configuration files that `troupe secure` and `troupe secure join` write.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "messages/ca/connect.pb.h"
#include "messages/ca/join_token.hpp"
#include "messages/result.hpp"

namespace troupe::agent {

// Behind troupe.hcl, whose settings they replace.
inline constexpr std::string_view secure_settings_name = "troupe.secure.hcl";
inline constexpr std::string_view secure_authority_name = "troupe.secure.authority.hcl";

struct secure_node {
  std::string config_dir = "/etc/troupe";
  std::string data_dir;  // empty: not given
  std::string bind;      // empty: not given
  bool server = false;
  std::vector<std::string> retry_join;
  std::uint32_t bootstrap_expect = 0;  // of servers that rebuild a secondary datacenter together

  std::filesystem::path settings_file() const {
    return std::filesystem::path(config_dir) / secure_settings_name;
  }
};

struct new_datacenter {
  std::string name;
  std::string gossip_key;
  std::string management_token;
  messages::CaRootSet root;
};

// Fails if the node is already configured.
messages::result<void> write_first_server(const secure_node& node, const new_datacenter& made);

// A node that is already configured keeps the settings that `node` omits; its datacenter and role
// must match. `said`: what `token` holds.
messages::result<void> write_joining_node(secure_node node, const std::string& token,
                                          const messages::certificates::join_token& said);

// The flag's, or that of the node's configuration directory; empty: neither has one.
std::string data_dir_of(const secure_node& node);

}  // namespace troupe::agent
