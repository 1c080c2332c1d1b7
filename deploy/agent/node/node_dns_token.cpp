// Fetches the token of `troupe secure dns`, and keeps a copy for a start during an outage.
// It polls: a blocking query would wake every agent at each login.

#include "actors/acl/requests.hpp"
#include "actors/authorization/own_request.hpp"
#include "actors/problems/agent_reports.hpp"
#include "actors/rpc/knowledge.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/system/failed_sync.hpp"
#include "deploy/agent/enrollment/credential_files.hpp"
#include "deploy/agent/node/node_parts.hpp"
#include "messages/acl/built_in.hpp"
#include "messages/text/uuid.hpp"

namespace troupe::agent {

namespace {

struct dns_token_settings {
  std::shared_ptr<actors::agent_tokens> tokens;
  std::filesystem::path file;
  std::string saved;  // the file's content
  std::shared_ptr<std::atomic<bool>> is_awaited;
};

class dns_token_fetcher : public actors::actor_state<actors::background_actor> {
 public:
  static constexpr const char* name = "dns_token_fetcher";
  using actor_state::actor_state;

  actors::background_actor::behavior_type start(dns_token_settings settings) {
    settings_ = std::move(settings);
    refresh();
    return actors::no_messages();
  }

 private:
  void refresh() {
    const std::chrono::nanoseconds interval =
        actors::problems::report_interval(node_.pool_members());
    self_->retry("Fetching the DNS token", {std::chrono::milliseconds{200}, interval / 4},
                 [this, interval](const actors::attempt_done& done) {
                   fetch([this, interval, done](const messages::result<void>& outcome) {
                     done(outcome);
                     if (outcome)
                       self_->after(interval, [this] { refresh(); });
                   });
                 });
  }

  void fetch(const actors::attempt_done& done) {
    auto query = actors::as_this_node<messages::AclTokenGet>();
    query.set_accessor_id(std::string(messages::acl::shared_dns_accessor));
    self_->request(node_.router, caf::infinite, std::move(query))
        .then(
            [this, done](const messages::AclTokens& found) {
              done(adopt(found.tokens().empty() ? "" : found.tokens(0).secret_id()));
            },
            [this, done](const caf::error& error) {
              // Older servers deny it, and so do all for an agent without a node identity.
              const auto why = actors::from_caf(error);
              const bool is_refused =
                  actors::is_conclusive(why) || why.code == messages::errc::unauthorized;
              if (is_refused)
                *settings_.is_awaited = false;
              done(is_refused ? messages::result<void>() : why);
            });
  }

  messages::result<void> adopt(std::string secret) {
    if (!messages::is_uuid(secret))  // redacted
      secret.clear();
    settings_.tokens->set_shared_dns(secret);
    *settings_.is_awaited = false;
    if (secret == settings_.saved)
      return {};
    auto written = actors::persist_file(settings_.file, secret);
    if (written)
      settings_.saved = std::move(secret);
    return written;
  }

  dns_token_settings settings_;
};

}  // namespace

void agent_actors::start_dns_token_fetcher() {
  if (!config.enrollment.wanted || !config.acl.enabled || config.dev ||
      !(config.server || config.enrollment.by_token))
    return;
  const auto file = credential_files(data.directory->path()).dns_token;
  auto saved = storage::read_small_file(file);
  security.tokens->set_shared_dns(saved);
  *awaits_dns_token = saved.empty();
  host.context.own(actors::spawn_state<dns_token_fetcher>(
      host.context, dns_token_settings{security.tokens, file, std::move(saved), awaits_dns_token}));
}

}  // namespace troupe::agent
