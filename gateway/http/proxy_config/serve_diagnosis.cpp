// The checks are sequential code that reads the API. So that no thread waits for them, they run in
// rounds: each sees the responses fetched so far, and records the requests that it still needs.
#include "gateway/http/proxy_config/serve_diagnosis.hpp"

#include <map>
#include <set>

#include <boost/json.hpp>

#include "gateway/cli/troubleshoot/agent_checks.hpp"
#include "gateway/cli/troubleshoot/peer_checks.hpp"
#include "gateway/http/gateway.hpp"
#include "gateway/http/own_request.hpp"
#include "gateway/http/read_options.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway {

namespace {

// Beyond either, the remaining checks are reported as not run.
constexpr auto diagnosis_timeout = std::chrono::seconds(20);
constexpr std::size_t diagnosis_bytes_max = std::size_t{16} << 20U;

// `node` is empty for this agent's.
api_response diagnose_proxy(const cli::api_client& client, const std::string& node,
                            const std::string& id) {
  const auto config = node.empty() ? cli::read_proxy_config(client, id)
                                   : cli::compute_proxy_config(client, node, id);
  if (!config && config.error().code == m::errc::forbidden)
    return render_failure(config.error());
  if (!config && config.error().code == m::errc::not_found)
    return text_response(404, "Proxy not found: " + config.error().detail);
  const std::string remedy = "Run `troubleshoot proxy` on the proxy's node.";
  cli::diagnosis found;
  found.begin_section("Proxy " + id);
  if (config) {
    if (node.empty()) {
      cli::check_proxy(client, *config, found);
    } else {
      found.skip("Its ports, xDS stream, settings and certificate: only the agent on " + node +
                     " knows them",
                 remedy);
      cli::check_intention_peers(client, *config, found);
    }
    found.skip("Test connections to the proxy, its application and its upstreams", remedy);
    cli::check_upstreams(client, *config, {}, found);
  } else {
    found.skip("All checks: " + cli::excerpt(config.error().detail), remedy);
  }
  boost::json::array rows;
  for (const auto& each : found.findings())
    rows.emplace_back(boost::json::object{{"Section", each.section},
                                          {"Result", each.result},
                                          {"Text", each.text},
                                          {"Remedy", each.remedy}});
  api_response response;
  response.content_type = json_type;
  response.body = boost::json::serialize(rows);
  return response;
}

struct diagnosis_rounds {
  using request = std::pair<std::string, std::string>;  // the target, and the body of a POST

  std::string node;
  std::string proxy_id;
  std::map<request, cli::http_answer> fetched;
  std::set<request> missing;
  api_response result;

  void run() {
    cli::api_client client;
    client.run_in_agent(
        [this](const std::string& target, const std::string& body) -> m::result<cli::http_answer> {
          if (const auto found = fetched.find({target, body}); found != fetched.end())
            return found->second;
          missing.emplace(target, body);
          return m::failure{m::errc::timed_out, "the diagnosis reached its time or size limit"};
        });
    result = diagnose_proxy(client, node, proxy_id);
  }
};

// Owned by its timer, and by the worker during a round.
class diagnosis_job : public std::enable_shared_from_this<diagnosis_job> {
 public:
  diagnosis_job(gateway& self, const api_request& http)
      : self_(self), entry_(self.entry()), token_(token_of(http)) {
    rounds_->proxy_id = http.path_tail();
    if (m::folded(http.value("node")) != m::folded(http.node_name))
      rounds_->node = http.value("node");
  }

  void run_round(exchange& what) {
    const auto rounds = std::exchange(rounds_, nullptr);
    self_.run_on_worker(
        self_.wait(what, diagnosis_timeout), [rounds] { rounds->run(); },
        [job = shared_from_this(), rounds](exchange& waiting) {
          if (rounds->missing.empty() || job->is_at_limit())
            return job->self_.respond(waiting, std::move(rounds->result));
          job->rounds_ = rounds;
          job->fetch_next(waiting);
        });
  }

  void expire() {
    is_expired_ = true;
    resume();
  }

 private:
  bool is_at_limit() const { return is_expired_ || bytes_ > diagnosis_bytes_max; }

  void fetch_next(exchange& what) {
    ticket_ = self_.wait(what, diagnosis_timeout + answer_margin);
    const auto request = *rounds_->missing.begin();
    const auto done = [this, request](api_response response) {
      bytes_ += response.body.size();
      rounds_->missing.erase(request);
      if (!is_at_limit())
        rounds_->fetched[request] = {
            .status = static_cast<int>(response.status),
            .body = std::move(response.body),
            .is_filtered = response.header_value("X-Consul-Results-Filtered-By-ACLs") == "true"};
      // Later, since it destroys the request that is calling.
      self_.thread().post([job = shared_from_this()] { job->resume(); });
    };
    const auto& [target, body] = request;
    pending_ = body.empty() ? ask_own_api(entry_, target, token_, "diagnosis", done)
                            : tell_own_api(entry_, target, body, token_, "diagnosis", done,
                                           http_method::post);
  }

  void resume() {
    if (!std::exchange(pending_, nullptr))
      return;
    auto* what = self_.take(ticket_);
    if (what == nullptr)
      rounds_.reset();
    else if (rounds_->missing.empty() || is_at_limit())
      run_round(*what);
    else
      fetch_next(*what);
  }

  gateway& self_;
  std::shared_ptr<http_gateway> entry_;
  std::string token_;
  std::shared_ptr<diagnosis_rounds> rounds_ = std::make_shared<diagnosis_rounds>();
  std::shared_ptr<void> pending_;
  std::uint64_t ticket_ = 0;
  std::size_t bytes_ = 0;
  bool is_expired_ = false;
};

}  // namespace

void serve_proxy_diagnosis(gateway& self, exchange& what) {
  const auto& http = what.request;
  if (http.path_tail().empty())
    return self.respond(what, text_response(400, "Missing proxy service ID"));
  if (!http.value("dc").empty() && http.value("dc") != http.datacenter)
    return self.respond(
        what, text_response(400, "Only an agent in the proxy's datacenter can diagnose it"));
  const auto job = std::make_shared<diagnosis_job>(self, http);
  self.thread().post_after(diagnosis_timeout, [job] { job->expire(); });
  job->run_round(what);
}

}  // namespace troupe::gateway
