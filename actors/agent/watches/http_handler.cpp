#include "actors/agent/watches/http_handler.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <boost/asio/post.hpp>
#include <fmt/core.h>

#include "actors/health_prober/probes/response_body.hpp"
#include "actors/net/http_client/async_transfer.hpp"
#include "actors/net/http_client/proxy_rules.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/system/http_text.hpp"
#include "actors/system/target_url.hpp"
#include "messages/limits/checks.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::actors::watches {

namespace {

// The client decides these; Go's ignores them too.
bool is_framing_header(const std::string& name) {
  return name == "content-length" || name == "transfer-encoding" || name == "trailer" ||
         name == "connection" || name == "host";
}

bool lacks_header(const http_client::header_list& headers, std::string_view name) {
  return std::ranges::none_of(headers, [name](const auto& each) {
    return folded(each.first) == folded(name) && !each.second.empty();
  });
}

class http_handler final : public probe {
 public:
  http_handler(messages::CheckDefinition call, probe_environment& environment)
      : call_(std::move(call)), environment_(&environment) {}
  ~http_handler() override { cancel(); }

  void start(std::function<void(check_result)> done) override {
    done_ = std::move(done);
    // A century at most, so that the sum cannot overflow.
    deadline_ =
        steady_now() + std::min<std::chrono::nanoseconds>(std::chrono::nanoseconds{call_.timeout()},
                                                          std::chrono::years{100});
    method_ = call_.method();
    auto url = parse_target_url(call_.http());
    if (!url)
      return fail_later(url.error().detail);
    url_ = *std::move(url);
    send();
  }

  void cancel() override {
    if (cancel_)
      std::exchange(cancel_, nullptr)();
  }

 private:
  void send() {
    auto options = build_options();
    if (!options)
      return fail_later(options.error().detail);
    auto request = http_client::request_until(deadline_);
    request.method = method_;
    request.url = http_client::url_text(url_);
    if (sends_body_)
      request.body = call_.body();
    cancel_ = http_client::send_async(
        environment_->io(), std::move(request), *std::move(options),
        [this](const messages::result<http_client::response>& outcome) { on_response(outcome); });
  }

  http_client::header_list build_headers() const {
    http_client::header_list headers;
    for (const auto& [name, values] : call_.header()) {
      const auto known = folded(name);
      for (const auto& value : values.values()) {
        if (known == "host" ? keeps_host_ && !value.empty() && lacks_header(headers, known)
                            : !is_framing_header(known))
          headers.emplace_back(name, value);
      }
    }
    if (lacks_header(headers, "Accept"))
      headers.emplace_back("Accept", "text/plain, text/*, */*");
    if (lacks_header(headers, "Authorization") && !url_.user_info.empty())
      headers.emplace_back("Authorization", http_client::basic_credentials(url_.user_info));
    headers.emplace_back("Connection", "close");
    return headers;
  }

  messages::result<http_client::transfer_options> build_options() {
    const auto proxy = choose_proxy(environment_->proxies(), url_);
    if (!proxy)
      return proxy.error();
    http_client::transfer_options options{.proxy = *proxy,
                                          .may_use_http2 = true,
                                          .headers = build_headers(),
                                          .imitates_go = true,
                                          .accepts_partial_body = true};
    if (url_.uses_tls() || (*proxy && (*proxy)->uses_tls())) {
      auto tls = environment_->tls_context(!call_.tls_skip_verify());
      if (!tls)
        return tls.error();
      options.tls = *std::move(tls);
    }
    // Go decompresses only what it asked for itself.
    bool may_be_gzip = method_ != "HEAD" && lacks_header(options.headers, "Accept-Encoding") &&
                       lacks_header(options.headers, "Range");
    if (may_be_gzip)
      options.headers.emplace_back("Accept-Encoding", "gzip");
    output_.emplace(static_cast<std::size_t>(call_.output_max_size()));
    options.on_body = [this, may_be_gzip](const http_client::response& head,
                                          std::string_view piece) mutable {
      if (std::exchange(may_be_gzip, false) && folded(head.header("content-encoding")) == "gzip")
        output_->unpack();
      return output_->append(piece);
    };
    return options;
  }

  void on_response(const messages::result<http_client::response>& outcome) {
    if (!outcome && http_client::has_expired(deadline_))
      return fail("context deadline exceeded (Client.Timeout exceeded while awaiting headers)");
    if (!outcome)
      return fail(outcome.error().detail);
    if (follow_redirect(*outcome))
      return send();
    finish({outcome->status / 100 == 2 ? check_status::passing : check_status::critical,
            fmt::format("HTTP {} {}: {} Output: {}", call_.method(), origin(),
                        outcome->header(http_client::status_line_key), output_->text()),
            false, fmt::format("{} responded with status {}", origin(), outcome->status)});
  }

  bool follow_redirect(const http_client::response& response) {
    const bool repeats = response.status == 307 || response.status == 308;
    const auto location = response.header("location");
    if ((!repeats && (response.status < 301 || response.status > 303)) || location.empty() ||
        redirects_++ >= messages::limits::http_check_redirects_max)
      return false;
    auto next = resolve_location(url_, location);
    if (!next || !may_follow(url_, *next))
      return false;
    url_ = *std::move(next);
    keeps_host_ = keeps_host_ && location.find("://") == std::string::npos;
    if (!repeats && method_ != "GET" && method_ != "HEAD") {
      method_ = "GET";
      sends_body_ = false;
    }
    return true;
  }

  void fail_later(std::string why) {
    const auto is_wanted = std::make_shared<bool>(true);
    cancel_ = [is_wanted] { *is_wanted = false; };
    boost::asio::post(environment_->io(), [this, is_wanted, why = std::move(why)] {
      if (*is_wanted)
        fail(why);
    });
  }

  void fail(const std::string& why) {
    const bool is_invalid = url_.host.empty();  // then `why` may quote it
    finish({.output = {},
            .cause = is_invalid ? "its URL is invalid" : fmt::format("{}: {}", origin(), why),
            .cannot_start = is_invalid});
  }

  std::string origin() const { return origin_of(url_); }

  // The callback may destroy this object.
  void finish(check_result result) { std::exchange(done_, nullptr)(std::move(result)); }

  messages::CheckDefinition call_;
  probe_environment* environment_;
  std::function<void(check_result)> done_;
  std::function<void()> cancel_;
  std::chrono::steady_clock::time_point deadline_;
  target_url url_;
  std::string method_;
  bool sends_body_ = true;
  bool keeps_host_ = true;  // a configured Host header still applies
  int redirects_ = 0;
  std::optional<response_body> output_;
};

}  // namespace

std::string origin_of(const target_url& url) {
  return url.scheme + "://" + messages::host_port(url.host, url.port);
}

std::unique_ptr<probe> make_http_handler(messages::CheckDefinition call,
                                         probe_environment& environment) {
  return std::make_unique<http_handler>(std::move(call), environment);
}

}  // namespace troupe::actors::watches
