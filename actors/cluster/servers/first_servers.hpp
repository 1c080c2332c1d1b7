// How a fresh datacenter begins (-bootstrap-expect): which server says who its first servers are,
// and when. Pure.
//
// Every server waits until as many as it expects are alive. Of those with bootstrap_expect, the one
// with the smallest id asks all of them for the promise to be begun by it alone, then tells all of
// them the same configuration. A server that others tell has one already, and that stands in it,
// takes that one.
//
// If any has a snapshot to start from, the smallest of those asks instead. With all promises it
// imports the snapshot as the only voter, and adds the others as their leader.
#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "actors/cluster/servers/server_list.hpp"
#include "actors/cluster_view/bootstrap_wait.hpp"

namespace troupe::actors::servers {

struct ask_for_promises {
  std::vector<server_member> servers;  // all of them, this one among them
};
using first_step = std::variant<bootstrap_wait, ask_for_promises>;

// `self`: this server's id. Called as long as it has no configuration.
first_step next_step(const server_list& known, const std::string& self);

// Another live server of the pool, and its response to a status request.
struct peer_status {
  server_member server;
  std::optional<messages::RaftStatus> raft;  // unset: no response
};

// False while it has no log, and has never had one.
bool has_bootstrapped(const messages::RaftStatus& raft);

// For a server that has not bootstrapped, with the Raft status `own`.
bootstrap_wait explain_wait(const server_list& known, const std::string& self,
                            const messages::RaftStatus& own, const std::vector<peer_status>& peers);

// What became of asking.
struct promise_answer {
  std::string id;
  bool granted = false;
  messages::RaftConfiguration configuration;
  bool has_log = false;
};

// All promised: tell them.
struct begin_with {
  messages::RaftConfiguration configuration;
};
// There is a datacenter, and its leader will add this server or write to it.
struct there_is_one {};
// Ask again later.
struct not_yet {};
using promise_outcome = std::variant<begin_with, there_is_one, not_yet>;

promise_outcome outcome_of(const std::vector<server_member>& asked,
                           const std::vector<promise_answer>& answers, const std::string& self);

}  // namespace troupe::actors::servers
