// The servers of one datacenter as its gossip pool shows them. Pure.
//
// The pool knows members by name, everybody else servers by id. A server that was renamed is in the
// pool under its old name too, which fails and is forgotten while the server lives. One name
// represents the server: a live one, at the configured address if possible, else the newest.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "messages/agent/agent.pb.h"
#include "messages/cluster/link.pb.h"
#include "messages/cluster/raft.pb.h"
#include "messages/gossip/gossip.pb.h"

namespace troupe::actors::servers {

inline constexpr auto dev_tag = "troupe_dev";

// A member that is a server, read off its tags.
struct server_member {
  std::string id;  // the node's UUID
  std::string node;
  std::string address;  // IP
  std::uint16_t port = 0;
  int expect = 0;          // -bootstrap-expect; 0: it waits to be added
  bool bootstrap = false;  // it elects itself alone
  bool non_voter = false;
  bool runs_consul = false;
  bool is_alive = false;       // else it failed, and may come back
  std::string snapshot = {};   // the digest of its -bootstrap-snapshot
  unsigned feature_level = 0;  // 0: a version before 0.12.0
  std::string version = {};    // troupe's; empty before 0.12.0
  bool dev = false;            // started with -dev, since 0.14.0
  std::uint16_t gossip_port = 0;
  bool has_expired = false;  // reaped after reconnect_timeout, without a leave
  std::string build = {};    // the tag, which starts with a version of Consul

  messages::RaftServer as_raft_server() const;
};

// Unset: no server of this datacenter, or tags that make no sense.
std::optional<server_member> read_server(const messages::Member& member,
                                         const std::string& datacenter);

class server_list {
 public:
  explicit server_list(std::string datacenter) : datacenter_(std::move(datacenter)) {}

  // True: something may have changed.
  bool take(const messages::MemberEvent& event);
  // Of two live members with one ID, the one at the address in this configuration counts.
  void set_configuration(const messages::RaftConfiguration& configuration);
  const std::map<std::string, server_member>& by_id() const { return servers_; }
  // Those whose members left or were forgotten, until they are servers again or forget() is called.
  const std::map<std::string, server_member>& gone() const { return gone_; }
  void forget(const std::string& id) { gone_.erase(id); }
  // For the links.
  messages::KnownServers known(const std::string& source) const;

 private:
  struct named {
    server_member server;
    std::uint64_t alive_since = 0;  // counts those that came alive
  };

  void take_present(const server_member& server);
  void take_absent(const server_member& server);
  // Lets the name that speaks for the server do so. False: it has no name any more.
  bool choose_name(const std::string& id);

  std::string datacenter_;
  std::map<std::string, named> names_;
  std::uint64_t came_alive_ = 0;
  // By id.
  std::map<std::string, std::string> configured_addresses_;
  std::map<std::string, server_member> servers_;
  std::map<std::string, server_member> gone_;
};

}  // namespace troupe::actors::servers
