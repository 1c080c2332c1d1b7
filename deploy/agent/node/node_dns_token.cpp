// Fetches the token of `troupe secure dns`, and keeps a copy for a start during an outage.
// It polls: a blocking query would wake every agent at each login.
#include <caf/event_based_actor.hpp>

#include "actors/acl/requests.hpp"
#include "actors/authorization/own_request.hpp"
#include "actors/problems/agent_reports.hpp"
#include "actors/rpc/knowledge.hpp"
#include "actors/runtime/backoff.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/exceptions.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/system/failed_sync.hpp"
#include "deploy/agent/enrollment/credential_files.hpp"
#include "deploy/agent/node/node_parts.hpp"
#include "messages/acl/built_in.hpp"
#include "messages/text/uuid.hpp"

namespace troupe::agent {

namespace {

struct dns_token_needs {
  actors::router_actor router;
  std::shared_ptr<actors::agent_tokens> tokens;
  std::filesystem::path file;
  std::function<std::size_t()> pool_members;
  std::string saved;  // the file's content
  std::shared_ptr<std::atomic<bool>> is_awaited;
};

class dns_token_fetcher : public caf::event_based_actor {
 public:
  dns_token_fetcher(caf::actor_config& config, dns_token_needs needs)
      : caf::event_based_actor(config), needs_(std::move(needs)) {
    actors::exceptions_are_fatal(*this);
  }

  caf::behavior make_behavior() override {
    fetch();
    return {[this](caf::tick_atom) { fetch(); }};
  }
  void on_exit() override { needs_ = {}; }

 private:
  void fetch() {
    auto query = actors::as_this_node<messages::AclTokenGet>();
    query.set_accessor_id(std::string(messages::acl::shared_dns_accessor));
    request(needs_.router, caf::infinite, std::move(query))
        .then(
            [this](const messages::AclTokens& found) {
              schedule(adopt(found.tokens().empty() ? "" : found.tokens(0).secret_id()));
            },
            [this](const caf::error& error) {
              // Older servers deny it, and so do all for an agent without a node identity.
              const auto why = actors::from_caf(error);
              const bool is_refused =
                  actors::is_conclusive(why) || why.code == messages::errc::unauthorized;
              if (is_refused)
                *needs_.is_awaited = false;
              schedule(is_refused ? messages::result<void>() : why);
            });
  }

  messages::result<void> adopt(std::string secret) {
    if (!messages::is_uuid(secret))  // redacted
      secret.clear();
    needs_.tokens->set_shared_dns(secret);
    *needs_.is_awaited = false;
    if (secret == needs_.saved)
      return {};
    auto written = actors::persist_file(needs_.file, secret);
    if (written)
      needs_.saved = std::move(secret);
    return written;
  }

  void schedule(const messages::result<void>& outcome) {
    std::chrono::nanoseconds pause = actors::problems::report_interval(needs_.pool_members());
    if (outcome)
      failures_.on_success();
    else
      pause = actors::backoff{std::chrono::milliseconds{200}, pause / 4}.delay(
          failures_, "Fetching the DNS token", outcome.error(), actors::random_seed());
    delayed_send(this, std::chrono::ceil<std::chrono::milliseconds>(pause), caf::tick_atom::value);
  }

  dns_token_needs needs_;
  actors::failure_streak failures_;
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
  host.own(host.system->spawn<dns_token_fetcher>(
      dns_token_needs{rpc.routers.front(), security.tokens, file, members.counter(),
                      std::move(saved), awaits_dns_token}));
}

}  // namespace troupe::agent
