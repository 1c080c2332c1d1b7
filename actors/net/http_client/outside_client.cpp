#include "actors/net/http_client/outside_client.hpp"

#include <charconv>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include "actors/authorization/document_cache.hpp"
#include "actors/net/http_client/async_transfer.hpp"
#include "actors/net/http_client/proxy_rules.hpp"
#include "actors/net/tls_context.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/system/target_url.hpp"
#include "messages/jwt/json.hpp"
#include "messages/limit_reached.hpp"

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
std::optional<std::chrono::seconds> retry_delay(const http_client::response& response) {
  const auto text = response.header("retry-after");
  std::uint32_t seconds = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), seconds);
  if ((response.status != 429 && response.status < 500) || error != std::errc() ||
      end != text.data() + text.size())
    return std::nullopt;
  return std::chrono::seconds(seconds);
}

// One request with its redirects and retries.
class outside_fetch : public std::enable_shared_from_this<outside_fetch> {
 public:
  using callback =
      std::function<void(messages::AclOutsideAnswer, std::chrono::seconds retry_after)>;

  outside_fetch(asio::io_context& io, messages::AclOutsideRequest request, callback done)
      : io_(&io), request_(std::move(request)), done_(std::move(done)) {}

  void start() {
    auto url = parse_target_url(request_.url());
    if (!url)
      return fail_later("invalid URL");
    url_ = *std::move(url);
    send();
  }

 private:
  void fail_later(std::string error) {
    asio::post(*io_,
               [self = shared_from_this(), error = std::move(error)] { self->finish(error); });
  }

  void send() {
    ++requests_;
    response_ = {};
    body_.clear();
    auto options = build_options();
    if (!options)
      return fail_later(options.error().detail);
    http_client::send_async(
        *io_, build_request(), *std::move(options),
        [self = shared_from_this()](messages::result<http_client::response> outcome) {
          self->on_response(std::move(outcome));
        });
  }

  http_client::request build_request() const {
    auto built = http_client::request_until(deadline_);
    built.method = request_.method();
    built.url = http_client::url_text(url_);
    built.body = request_.body();
    return built;
  }

  messages::result<http_client::transfer_options> build_options() {
    const auto proxy = choose_proxy(proxies_of_environment(), url_);
    if (!proxy)
      return proxy.error();
    if (!tls_ && (url_.uses_tls() || (*proxy && (*proxy)->uses_tls()))) {
      net::tls_settings settings;
      settings.more_authorities = request_.ca_cert();
      auto made = net::tls_context::make(settings, net::tls_side::dials);
      if (!made)
        return made.error();
      tls_ = *std::move(made);
    }
    http_client::transfer_options options{.tls = tls_, .proxy = *proxy, .imitates_go = true};
    options.headers = {{"Accept", "application/json"}, {"Connection", "close"}};
    if (!request_.body().empty())
      options.headers.emplace_back("Content-Type", request_.is_form()
                                                       ? "application/x-www-form-urlencoded"
                                                       : "application/json");
    if (!request_.authorization().empty())
      options.headers.emplace_back("Authorization", request_.authorization());
    options.on_body = [this](const http_client::response&, std::string_view piece) {
      return body_.append(piece).size() <= fetch_bytes_max;
    };
    return options;
  }

  void on_response(messages::result<http_client::response> outcome) {
    if (!outcome)
      return finish(http_client::has_expired(deadline_) ? "no complete response in time"
                                                        : outcome.error().detail);
    response_ = *std::move(outcome);
    if (body_.size() > fetch_bytes_max) {
      messages::limit_reached<"identity_response_bytes_max">();
      return finish("the response exceeds 1 MiB");
    }
    const int code = response_.status;
    // After 301 to 303 a POST would become a GET, which cannot be a TokenReview.
    if (code == 307 || code == 308 || (code >= 301 && code <= 303 && request_.method() == "GET"))
      return follow_redirect();
    const auto delay = retry_delay(response_);
    if (delay && requests_ < fetch_requests_max && steady_now() + *delay < deadline_)
      return run_after(*io_, *delay, [self = shared_from_this()] { self->send(); });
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
    if ((request_.is_form() || !request_.authorization().empty()) &&
        (next->host != url_.host || next->port != url_.port))
      return finish("refused a redirect that would send credentials to another server");
    url_ = *std::move(next);
    send();
  }

  void finish(const std::string& error) {
    messages::AclOutsideAnswer outcome;
    outcome.set_error(error);
    outcome.set_status(static_cast<std::uint32_t>(response_.status));
    // A maintenance page must not replace cached keys, and a Protobuf string must be UTF-8.
    if (error.empty() && messages::jwt::parse_object(body_))
      outcome.set_body(std::move(body_));
    else if (error.empty() && response_.status / 100 == 2)
      outcome.set_error("the response is not a JSON object");
    done_(std::move(outcome), retry_delay(response_).value_or(std::chrono::seconds(0)));
  }

  asio::io_context* io_;
  messages::AclOutsideRequest request_;
  callback done_;
  steady_clock::time_point deadline_ = steady_now() + fetch_timeout;
  target_url url_;
  std::shared_ptr<const net::tls_context> tls_;
  http_client::response response_;
  std::string body_;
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
