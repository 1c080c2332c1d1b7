// Which other server a request goes to next: the leader, or from a client agent any that answers.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "actors/cluster_view/leadership.hpp"
#include "actors/rpc/router/other_servers.hpp"
#include "actors/rpc/router/server_choice.hpp"
#include "messages/result.hpp"

namespace troupe::actors::router {

struct next_stop {
  std::string id;              // of the server; empty: this node
  router_actor router{};       // null with it
  bool to_the_leader = false;  // so it is not to be passed on from there
  std::string bypassed = {};   // a leader that this node cannot reach; the server relays to it
};

class next_server {
 public:
  using time_point = std::chrono::steady_clock::time_point;

  // `leads`: null on a client agent, and where nobody else could lead.
  next_server(other_servers others, const leadership* leads, bool is_client, std::uint64_t seed)
      : others_(std::move(others)), leads_(leads), is_client_(is_client), choice_(seed) {}

  // Of this datacenter. Fails with errc::no_leader. A server relays only if `may_relay`.
  messages::result<next_stop> find(bool leader_only, bool may_relay, time_point now);
  // Of another one: the nearest that lives and is not among `tried`, those that answer first. Fails
  // with errc::no_path or no_server.
  messages::result<next_stop> find_in(const std::string& datacenter,
                                      const std::vector<std::string>& tried, time_point now);
  // For both, `datacenter` is empty on a client agent.
  std::vector<next_stop> all_of(const std::string& datacenter) const;
  void prefer(const std::string& datacenter, const std::string& id, time_point now);
  void failed(const std::string& id);
  // For a while, others are tried first: gossip reports a dead server later, and a broken link
  // never.
  void set_avoided(const std::string& id, bool is_so, time_point now);
  // From whoever was believed to lead. True: this is news, and may be tried at once.
  bool learned_leader(const std::string& id);

  messages::failure nobody_known() const;
  bool may_find_one_soon() const {
    return !is_client_ || !others_.ever_knew_any || others_.ever_knew_any();
  }
  std::uint64_t random() { return choice_.random(); }
  void clear() { others_ = {}; }

 private:
  std::optional<next_stop> find_for_client(bool leader_only, time_point now);
  bool is_avoided(const std::string& id, time_point now) const;
  // This node's current choice. Unset: none is known.
  std::optional<next_stop> any_server(time_point now);
  std::optional<next_stop> relay_to(const std::string& leader, time_point now);

  other_servers others_;
  const leadership* leads_;
  bool is_client_;
  server_choice choice_;
  std::map<std::string, time_point> avoided_until_;
  // Of a client agent, so that what only the leader answers goes there straight away. Unset: any
  // server is asked as if it led, and names the leader.
  std::optional<std::string> believed_leader_;
};

}  // namespace troupe::actors::router
