#include "actors/health_prober/probes/ask_outside.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <optional>
#include <utility>

#include <boost/asio/post.hpp>

#include "actors/health_prober/probes/carry.hpp"
#include "actors/health_prober/probes/http1_call.hpp"
#include "actors/health_prober/probes/http_connection.hpp"
#include "actors/health_prober/probes/probe_run.hpp"
#include "actors/health_prober/probes/proxy_rules.hpp"
#include "actors/runtime/document_cache.hpp"
#include "actors/runtime/outside.hpp"
#include "messages/jwt/json.hpp"

namespace troupe::actors {

namespace asio = boost::asio;

namespace {

using std::chrono::steady_clock;

constexpr std::chrono::seconds fetch_timeout{10};
constexpr int fetch_requests_max = 10;  // redirects and retries together
constexpr std::size_t fetch_bytes_max = 1 << 20;
// Another thread may be fetching. Polling keeps each callback within its own io_context.
constexpr std::chrono::milliseconds cache_poll_interval{20};

void run_after(asio::io_context& io, steady_clock::duration delay, std::function<void()> action) {
  const auto timer = std::make_shared<asio::steady_timer>(io, delay);
  timer->async_wait(
      [timer, action = std::move(action)](const boost::system::error_code&) { action(); });
}

// Only the form in seconds, which is the one that Kubernetes sends.
std::optional<std::chrono::seconds> retry_delay(const http_response& response) {
  const auto text = response.header("retry-after");
  std::uint32_t seconds = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), seconds);
  if ((response.code != 429 && response.code < 500) || error != std::errc() || end != text.end())
    return std::nullopt;
  return std::chrono::seconds(seconds);
}

// One request with its redirects and retries.
class outside_fetch : public std::enable_shared_from_this<outside_fetch> {
 public:
  using callback =
      std::function<void(messages::AclOutsideAnswer, std::chrono::seconds retry_after)>;

  outside_fetch(asio::io_context& io, messages::AclOutsideRequest request, callback done)
      : request_(std::move(request)),
        environment_(io, trusting(request_.ca_cert())),
        done_(std::move(done)) {}

  void start() {
    auto url = parse_target_url(request_.url());
    if (!url)
      return asio::post(environment_.io(),
                        [self = shared_from_this()] { self->finish("invalid URL"); });
    url_ = *std::move(url);
    send();
  }

 private:
  static probe_settings trusting(const std::string& ca_cert) {
    probe_settings settings;
    settings.tls.more_authorities = ca_cert;
    return settings;
  }

  void send() {
    ++requests_;
    response_ = {};
    const auto run = std::make_shared<probe_run>(environment_, deadline_ - steady_now());
    probe_run::launch(run, round_trip(run),
                      [self = shared_from_this()](const check_result&) { self->on_response(); });
  }

  http_request build_request() const {
    http_request built;
    built.method = request_.method();
    built.scheme = url_.scheme;
    built.host = url_.authority;
    built.target = url_.target;
    built.body = request_.body();
    built.headers = {{"Accept", "application/json"}, {"Connection", "close"}};
    if (!built.body.empty())
      built.headers.emplace_back("Content-Type", "application/json");
    if (!request_.authorization().empty())
      built.headers.emplace_back("Authorization", request_.authorization());
    return built;
  }

  asio::awaitable<check_result> round_trip(std::shared_ptr<probe_run> run) {
    auto proxy = choose_proxy(environment_.proxies(), url_);
    if (!proxy) {
      response_.error = proxy.error().detail;
      co_return check_result{};
    }
    tls_options tls;
    tls.server_name = url_.host;
    tls.protocols = {"http/1.1"};
    auto connection = co_await connect_http(run, url_, *proxy, std::move(tls));
    if (!connection.stream) {
      response_.error = connection.error;
      co_return check_result{};
    }
    auto built = build_request();
    if (*proxy && forwards_requests(**proxy, url_))
      built.target = built.scheme + "://" + built.host + built.target;
    http1_call call(built);
    co_await carry(run, connection.stream, call, [](const http_response& response) {
      return response.body.size() > fetch_bytes_max;
    });
    response_ = std::move(call.response());
    co_return check_result{};
  }

  void on_response() {
    if (response_.body.size() > fetch_bytes_max)
      return finish("the response exceeds 1 MiB");
    if (!response_.is_complete)
      return finish(response_.error.empty() ? "no complete response in time" : response_.error);
    const int code = response_.code;
    // After 301 to 303 a POST would become a GET, which cannot be a TokenReview.
    if (code == 307 || code == 308 || (code >= 301 && code <= 303 && request_.method() == "GET"))
      return follow_redirect();
    const auto delay = retry_delay(response_);
    if (delay && requests_ < fetch_requests_max && steady_now() + *delay < deadline_)
      return run_after(environment_.io(), *delay, [self = shared_from_this()] { self->send(); });
    finish("");
  }

  void follow_redirect() {
    const auto location = response_.header("location");
    auto next = resolve_location(url_, location);
    if (location.empty() || !next)
      return finish("redirect without a valid Location");
    if (requests_ >= fetch_requests_max)
      return finish("too many redirects");
    if (url_.uses_tls() && !next->uses_tls())
      return finish("refused a redirect from https to http");
    if (!request_.authorization().empty() && (next->host != url_.host || next->port != url_.port))
      return finish("refused a redirect that would send credentials to another server");
    url_ = *std::move(next);
    send();
  }

  void finish(const std::string& error) {
    messages::AclOutsideAnswer outcome;
    outcome.set_error(error);
    outcome.set_status(static_cast<std::uint32_t>(response_.code));
    // A maintenance page must not replace cached keys, and a Protobuf string must be UTF-8.
    if (error.empty() && messages::jwt::parse_object(response_.body))
      outcome.set_body(std::move(response_.body));
    else if (error.empty() && response_.code / 100 == 2)
      outcome.set_error("the response is not a JSON object");
    done_(std::move(outcome), retry_delay(response_).value_or(std::chrono::seconds(0)));
  }

  messages::AclOutsideRequest request_;
  probe_environment environment_;
  callback done_;
  steady_clock::time_point deadline_ = steady_now() + fetch_timeout;
  target_url url_;
  http_response response_;
  int requests_ = 0;
};

void fetch_cached(asio::io_context& io, const std::shared_ptr<document_cache>& documents,
                  const messages::AclOutsideRequest& request, const outside_callback& done) {
  auto next = documents->lookup(request, steady_now());
  if (next.fetch) {
    const auto store = [documents, request](messages::AclOutsideAnswer response,
                                            std::chrono::seconds retry_after) {
      documents->store(request, std::move(response), steady_now(), retry_after);
    };
    std::make_shared<outside_fetch>(io, request, store)->start();
  }
  if (next.response)
    asio::post(
        io, [done, response = *std::move(next.response)]() mutable { done(std::move(response)); });
  else
    run_after(io, cache_poll_interval,
              [&io, documents, request, done] { fetch_cached(io, documents, request, done); });
}

}  // namespace

std::function<void(messages::AclOutsideRequest, outside_callback)> make_outside_client(
    asio::io_context& io, std::shared_ptr<document_cache> documents) {
  return [&io, documents = std::move(documents)](messages::AclOutsideRequest request,
                                                 const outside_callback& done) {
    if (request.cacheable())
      return fetch_cached(io, documents, request, done);
    const auto deliver = [done](messages::AclOutsideAnswer response, std::chrono::seconds) {
      done(std::move(response));
    };
    std::make_shared<outside_fetch>(io, std::move(request), deliver)->start();
  };
}

}  // namespace troupe::actors
