// Keeps a client agent's told_access current, with one blocking query for each token in use. The
// anonymous token is always followed: its responses carry the servers' ACL settings.
//
// No I/O and no clock: the request cache actor sends what take_output() returns.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "actors/acl/told_access.hpp"
#include "actors/rpc/hold_timeout.hpp"

namespace troupe::actors::tokens {

class token_resolver {
 public:
  using time_point = std::chrono::steady_clock::time_point;
  static constexpr std::size_t tokens_max = 16'384;

  struct output {
    std::vector<messages::AclRightsQuery> queries;  // each has a ticket
    std::vector<std::uint64_t> cancelled;           // tickets
    std::vector<std::function<void()>> ready;       // callbacks of resolve()
  };

  token_resolver(std::shared_ptr<told_access> target, std::minstd_rand random,
                 std::chrono::nanoseconds hold_timeout = default_hold_timeout);

  // `then` is ready once told_access can decide about the token.
  void resolve(const std::string& secret, std::function<void()> then, time_point now);
  void on_response(std::uint64_t ticket, const messages::AclRights& rights, time_point now);
  void on_failure(std::uint64_t ticket, const messages::failure& why, time_point now);
  // To be called at the start, and then once a second.
  void tick(time_point now);

  output take_output() { return std::exchange(output_, {}); }

 private:
  struct followed {
    std::uint64_t ticket = 0;       // of the query in flight; 0: none
    std::uint64_t index = 0;        // 0: the next query does not block
    std::uint64_t fingerprint = 0;  // of the permissions in the last response
    bool exists = false;
    bool asks_leader = false;
    bool is_unreachable = false;  // by the last failure
    int failures = 0;             // since the last response
    time_point sent_at;
    time_point due;  // the query's timeout, or when to send the next
    time_point used_at;
    std::optional<time_point> confirmed_at;
    std::vector<std::function<void()>> waiting;
  };
  using table = std::unordered_map<std::string, followed>;

  std::chrono::milliseconds wait_for(const std::string& secret) const;
  void send(const std::string& secret, followed& token, time_point now);
  table::value_type* finish(std::uint64_t ticket);
  bool is_wait_over(const followed& token, time_point now) const;
  void retry_all(time_point now);
  void release(followed& token);
  void apply_down_policy(const std::string& secret, const followed& token, time_point now);
  bool make_room();
  void drop(table::iterator place);

  std::shared_ptr<told_access> target_;
  std::minstd_rand random_;
  std::chrono::nanoseconds hold_timeout_;
  table tokens_;                                    // by secret
  std::map<std::uint64_t, std::string> in_flight_;  // secrets by ticket
  output output_;
};

}  // namespace troupe::actors::tokens
