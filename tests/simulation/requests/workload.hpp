// Clients at every agent, and the invariants of what they see. README.md lists those.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <set>
#include <string>

#include "actors/rpc/follower.hpp"
#include "tests/simulation/requests/cluster.hpp"

namespace troupe::simulation {

class workload {
 public:
  // Waits for a leader, writes what the clients need, and starts them.
  workload(universe& world, cluster& agents);

  // Once the faults have been healed for the recovery time.
  void finish();
  // Requests and watches that had to succeed while a fault lasted, or after it.
  std::uint64_t judged() const { return judged_; }
  const std::string& secret() const { return secret_; }

 private:
  struct call {
    std::string name;
    host at;
    agent* through;
    virtual_time began;
    bool is_repeatable;
    bool must_succeed;  // unless the faults change meanwhile
  };
  struct watch {
    host at;
    std::size_t router;
    messages::Consistency mode;
    std::string key;
    bool is_own = false;  // of one of the agent's actors
    agent* through = nullptr;
    actors::follower<> query{
        {.retry = {std::chrono::milliseconds{100}, std::chrono::milliseconds{100}}}};
    std::uint64_t seen = 0;
    std::uint64_t cancelled = 0;  // a ticket
  };
  struct token {
    std::string accessor;
    std::string secret;
    virtual_time deletion_began = virtual_time::max();
    virtual_time deleted = virtual_time::max();
    std::map<const agent*, virtual_time> refused = {};
  };
  struct session {
    std::string id;
    virtual_time renewed{};  // when the last successful renewal began
  };
  enum class fate : std::uint8_t { unknown, applied, not_applied };

  template <class Request, class Then>
  void send(host at, const std::string& name, Request request, Then then);
  template <class Request>
  auto await(Request request);
  void judge(const call& ended, const messages::failure* why);
  void repeat(duration period, const std::function<void()>& work);
  void set_up();
  void check_progress();

  void write_register(host at);
  void write_once(host at);
  void write_without_token(host at);
  void read_register(host at, messages::Consistency mode);
  void note_version(std::uint64_t index, const std::string& value);
  void continue_watch(watch& watching);
  void rotate_token();
  void use_token(host at);
  void renew_session(host at);

  universe& world_;
  cluster& agents_;
  std::string policy_;
  std::string secret_;
  std::list<call> open_;
  std::list<watch> watches_;
  std::deque<token> tokens_;
  std::array<session, hosts> sessions_;
  std::map<std::string, fate> writes_;  // by their unique value
  std::map<std::string, std::uint64_t> index_of_;
  // The register's versions by index, and when a client first learned of each.
  std::map<std::uint64_t, virtual_time> versions_;
  std::uint64_t judged_ = 0;
  bool is_ending_ = false;
};

}  // namespace troupe::simulation
