// A job of `exec` from its session to the last exit code: agents are told by an event, and write
// what comes of it into keys that end with the session (see messages/agent/remote_exec.hpp).
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command.hpp"
#include "gateway/cli/own_agent.hpp"
#include "messages/agent/remote_exec.hpp"
#include "messages/agent/remote_exec.pb.h"
#include "messages/result.hpp"

namespace troupe::gateway::cli {

struct exec_options {
  std::string node;
  std::string service;
  std::string tag;
  std::string prefix{messages::remote_exec::default_prefix};
  std::chrono::nanoseconds wait = std::chrono::seconds(2);
  std::chrono::nanoseconds replication_wait = std::chrono::milliseconds(200);
  bool by_shell = true;
  bool is_verbose = false;
};

class exec_job {
 public:
  // Both outlive it.
  exec_job(const api_client& client, const exec_options& options, const terminal& with)
      : client_(&client), options_(&options), with_(&with) {}
  // Ends the session and takes the keys away.
  ~exec_job();
  exec_job(const exec_job&) = delete;
  exec_job& operator=(const exec_job&) = delete;

  // Fails with a line that says what could not be done.
  messages::result<void> begin(const messages::RemoteExecJob& job, const own_agent& asked);
  // Shows what agents write until nothing has come for as long as the user waits. The exit code.
  int follow();

 private:
  class signal_handlers {
   public:
    signal_handlers();
    ~signal_handlers();
    signal_handlers(const signal_handlers&) = delete;
    signal_handlers& operator=(const signal_handlers&) = delete;

   private:
    std::array<void (*)(int), 3> previous_{};
  };

  using clock = std::chrono::steady_clock;
  messages::result<std::string> create_session(const own_agent& asked) const;
  messages::result<void> write_job(const messages::RemoteExecJob& job) const;
  messages::result<void> fire() const;
  void remark(const std::string& text) const;  // if it is verbose
  void end_session();
  void renew_session();

  // Those that have come since the last ones, output before exit codes.
  messages::result<std::vector<std::string>> next_keys(std::chrono::nanoseconds time);
  void show(const std::string& key);
  void show_exit(const std::string& node, const std::string& code);
  void show_lines(std::string_view arrow, const std::string& node, std::string_view text) const;
  int sum_up(clock::time_point began) const;

  signal_handlers handlers_;
  const api_client* client_;
  const exec_options* options_;
  const terminal* with_;
  std::string session_;  // empty: none
  std::string folder_;
  clock::time_point renewed_;

  std::uint64_t index_ = 0;
  std::set<std::string> seen_;
  int acknowledged_ = 0;
  int finished_ = 0;
  int failed_ = 0;
};

}  // namespace troupe::gateway::cli
