// Access control on a client agent: the servers' ACL settings merged with the agent's own, and the
// tokens that the token_resolver follows. Any thread reads; only the resolver writes.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <shared_mutex>
#include <string>
#include <unordered_map>

#include "actors/acl/local_rules.hpp"

namespace troupe::actors::tokens {

// Secrets are UUIDs. Longer input is refused without being stored.
inline constexpr std::size_t secret_bytes_max = 1024;

// async-cache is extend_cache: tokens are always refreshed in the background.
enum class down_policy : std::uint8_t { extend_cache, deny, allow };

// Unset: no server has responded yet, or they run 0.10.0 or earlier.
using server_settings = std::optional<messages::AclSettings>;

struct client_acl_options {
  bool enabled = false;  // in the agent's own configuration
  down_policy down = down_policy::extend_cache;
  std::chrono::nanoseconds token_ttl = std::chrono::seconds{30};
  server_settings stored{};  // by an earlier run
  // False: it failed, and is called again with the next response.
  std::function<bool(const server_settings&)> store{};
};

enum class token_status : std::uint8_t {
  current,
  unconfirmed,  // no response within token_ttl, or none at all
  unreachable   // the same, and the reason is that no server can be reached
};

class told_access final : public access_control, public std::enable_shared_from_this<told_access> {
 public:
  // `configured`: by the agent's own configuration.
  told_access(local_rules configured, client_acl_options options);

  messages::result<caller_ptr> find(const messages::RequestContext& asked) override;
  bool enabled() const override { return enabled_; }
  bool default_allow() const override { return default_allow_; }
  bool wants_to_be_told() const override { return true; }
  bool needs_resolution(const std::string& secret) override;
  messages::AclRefusals refusals() const override { return noted_->all(); }

  // The same, except that while the servers accept tokenless agents their settings do not restrict
  // local services and checks: upgrading them must not lock running applications out.
  access_rules for_registry();

  // -- for the token_resolver ----------------------------------------------------

  const client_acl_options& options() const { return options_; }
  bool has_contact() const { return has_contact_; }  // since the start
  void set_settings(const server_settings& settings);
  void set_rights(const std::string& secret, messages::AclRights rights);
  void set_status(const std::string& secret, token_status status);
  void forget(const std::string& secret);
  // Whether the token was looked up since the last call.
  bool take_used(const std::string& secret);

 private:
  class registry_view;
  struct mode {
    bool enabled = false;
    local_rules rules;
  };
  struct token {
    std::optional<messages::AclRights> rights;  // unset: no server has responded
    caller_ptr who;                             // null unless the token exists
    caller_ptr who_for_registry;
    token_status status = token_status::current;
    mutable std::atomic<bool> used{false};
  };

  void merge_settings();
  void compile(token& entry) const;
  const token* look_up(const std::string& secret) const;
  messages::result<caller_ptr> find_in(const mode& in, const messages::RequestContext& asked) const;

  const local_rules configured_;
  const client_acl_options options_;
  const std::shared_ptr<noted_refusals> noted_ = std::make_shared<noted_refusals>();
  std::atomic<bool> enabled_{false};
  std::atomic<bool> default_allow_{true};
  std::atomic<bool> has_contact_{false};
  bool is_stored_ = true;

  mutable std::shared_mutex mutex_;
  server_settings servers_;
  mode general_;
  mode registry_;
  std::unordered_map<std::string, token> tokens_;  // by secret; the resolver bounds it
};

}  // namespace troupe::actors::tokens
