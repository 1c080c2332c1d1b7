// It uses only reads with the caller's token, so it reveals nothing that ACLs hide.
#include "gateway/http/catalog/serve_failure_patterns.hpp"

#include <memory>
#include <utility>

#include "actors/catalog/requests.hpp"
#include "actors/runtime/errors.hpp"
#include "gateway/http/gateway.hpp"
#include "gateway/http/serve.hpp"
#include "messages/catalog/timeline.hpp"
#include "messages/problems/failure_patterns.hpp"

namespace troupe::gateway {

namespace {

constexpr std::uint32_t check_changes_read_max = 10'000;
constexpr std::uint32_t kv_changes_read_max = 1000;

struct failure_patterns : endpoint<m::ServiceHealthQuery, m::FailureEvidence> {
  static api_response render(m::FailureEvidence& evidence, const api_request& http) {
    auto response = json_response(m::find_failure_patterns(evidence), http.pretty);
    add_query_meta(response, evidence.instances().meta());
    return response;
  }
};

class evidence_reads : public std::enable_shared_from_this<evidence_reads> {
 public:
  evidence_reads(gateway& self, std::uint64_t ticket) : self_(self), ticket_(ticket) {}

  void start(m::ServiceHealthQuery health) {
    evidence_.set_service(health.selection().service());
    m::TimelineQuery checks;
    *checks.mutable_context() = health.context();
    *checks.mutable_options() = health.options();
    auto keys = checks;
    checks.add_kinds(std::string(m::timeline_kinds::check));
    checks.set_service(evidence_.service());
    checks.mutable_page()->set_limit(check_changes_read_max);
    keys.add_kinds(std::string(m::timeline_kinds::kv));
    keys.mutable_page()->set_limit(kv_changes_read_max);
    read(health, &m::FailureEvidence::mutable_instances);
    health.mutable_selection()->set_by(m::ServiceSelection::CONNECT);
    read(health, &m::FailureEvidence::mutable_proxies);
    read(checks, &m::FailureEvidence::mutable_check_changes);
    read(keys, &m::FailureEvidence::mutable_kv_changes);
  }

 private:
  template <class Query, class Result>
  void read(const Query& query, Result* (m::FailureEvidence::*field)()) {
    ++missing_;
    self_.request(self_.own_node().router, caf::infinite, query)
        .then(
            [reads = shared_from_this(), field](Result& found) {
              (reads->evidence_.*field)()->Swap(&found);
              reads->on_read();
            },
            [reads = shared_from_this()](const caf::error& why) {
              // Consul's servers have no timeline. The response says that it is missing.
              if constexpr (std::is_same_v<Result, m::Timeline>)
                reads->on_read();
              else
                reads->self_.on_failure(reads->ticket_, actors::from_caf(why),
                                        renderer_of<failure_patterns>);
            });
  }

  void on_read() {
    if (--missing_ == 0)
      self_.on_answer(ticket_, evidence_, false, renderer_of<failure_patterns>);
  }

  gateway& self_;
  std::uint64_t ticket_;
  m::FailureEvidence evidence_;
  int missing_ = 0;
};

}  // namespace

void serve_failure_patterns(gateway& self, exchange& what) {
  auto query = read_query<m::ServiceHealthQuery>(what.request);
  const auto service = required_tail(what.request, "Missing service name");
  if (!query || !service)
    return self.respond(what, render_failure(query ? service.error() : query.error()));
  query->mutable_selection()->set_service(*service);
  // Anything that narrows or delays a read would apply to the timeline too.
  m::ReadOptions options;
  options.set_consistency(query->options().consistency());
  options.set_max_stale_ms(query->options().max_stale_ms());
  *query->mutable_options() = options;
  const auto ticket = self.wait(what, note_patience(*query, what, self.options()));
  std::make_shared<evidence_reads>(self, ticket)->start(*std::move(query));
}

}  // namespace troupe::gateway
