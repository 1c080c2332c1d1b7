// What a command of the program is: a name of one or more words, what its help says, and a
// function.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/cli/syntax.hpp"
#include "messages/go_compat/go_flags.hpp"

namespace troupe::gateway::cli {

// Where a command reads and writes; tests give their own.
struct terminal {
  std::function<void(std::string_view)> out;
  std::function<void(std::string_view)> err;
  std::function<std::string()> read_input;  // standard input, whole
  std::string program = "troupe";           // the name it was called by
  // If set, a command gets no further than its flags, which it shows here. Completion and the
  // manual are made from them.
  std::function<void(const messages::go_flags&)> see_flags = nullptr;
};

class command_context;

// In `about` and `examples`, $0 is the name that the program was called by.
struct command {
  std::string_view name;      // "kv get"
  std::string_view synopsis;  // one line
  syntax arguments;           // syntax::strict("[options] KEY [DATA]")
  std::string_view about;     // what it does; help wraps it, and "\n\n" starts a paragraph
  std::string_view examples;  // one a line, as typed
  std::function<int(command_context&)> body;

  // `args` follow the name. Returns the exit code.
  int run(std::vector<std::string> args, const terminal& with) const;
};

// All commands that talk to an agent; `agent` and `validate` come with the agent itself.
std::vector<command> kv_commands();
std::vector<command> kv_change_commands();
std::vector<command> kv_history_commands();
std::vector<command> kv_quota_commands();
std::vector<command> catalog_commands();
std::vector<command> health_commands();
std::vector<command> services_commands();
std::vector<command> export_commands();  // services export
std::vector<command> services_update_commands();
std::vector<command> config_commands();  // configuration entries
std::vector<command> agent_commands();   // members, info, leave, reload, monitor, version
std::vector<command> pool_commands();    // join, force-leave, keyring, keygen
std::vector<command> event_commands();   // event, rtt
std::vector<command> maint_commands();
std::vector<command> exec_commands();
std::vector<command> status_commands();
std::vector<command> timeline_commands();
std::vector<command> operator_commands();
std::vector<command> upgrade_commands();
std::vector<command> usage_commands();  // operator usage
std::vector<command> replication_commands();
std::vector<command> acl_commands();    // policies, roles
std::vector<command> login_commands();  // auth methods, binding rules, login, logout
std::vector<command> acl_token_commands();
std::vector<command> acl_template_commands();
std::vector<command> acl_node_commands();
std::vector<command> acl_why_commands();
std::vector<command> authority_commands();  // connect ca
std::vector<command> intention_commands();
std::vector<command> tls_commands();
std::vector<command> lock_commands();
std::vector<command> watch_commands();
std::vector<command> session_commands();

}  // namespace troupe::gateway::cli
