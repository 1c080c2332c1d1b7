// ?stream: asks the agent's own API one question again and again, and sends what event_maker makes
// of the answers. Each is asked for once the client has taken the last, so a slow one misses
// nothing that is current and nothing is kept for it.
#include <algorithm>
#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "gateway/http/audit/record.hpp"
#include "gateway/http/gateway.hpp"
#include "gateway/http/own_request.hpp"
#include "gateway/http/read_options.hpp"
#include "gateway/http/serve.hpp"
#include "gateway/http/streams/list_changes.hpp"
#include "gateway/http/streams/stream_events.hpp"
#include "gateway/http/url.hpp"

namespace troupe::gateway {

namespace {

using namespace std::chrono_literals;

constexpr std::string_view event_stream_type = "text/event-stream";
constexpr std::string_view stream_filtered_header = "X-Consul-Results-Filtered-By-Acls";
constexpr auto pause_after_failure = 1s;

// What the stream says itself.
bool is_of_one_answer(const query_parameter& each) {
  constexpr std::array<std::string_view, 6> those = {"stream", "index",  "wait",
                                                     "token",  "pretty", position_parameter};
  return std::find(those.begin(), those.end(), each.name) != those.end();
}

// 0: there is none.
std::uint64_t number_in(std::string_view text) {
  const auto number = parse_uint(text);
  return number ? *number : 0;
}

// Without the agent's default token, which may be replaced while the stream is open.
std::string explicit_token(api_request request) {
  request.default_token.clear();
  return token_of(request);
}

class answer_stream final : public body_stream, public std::enable_shared_from_this<answer_stream> {
 public:
  answer_stream(std::shared_ptr<http_gateway> entry, actors::io_thread& home,
                const api_request& asked, std::string token, std::unique_ptr<event_maker> events)
      : entry_(std::move(entry)),
        home_(home),
        token_(std::move(token)),
        events_(std::move(events)) {
    auto query = asked.query;
    std::erase_if(query, is_of_one_answer);
    if (events_->asks_for_changes())
      query.push_back({"stream", "changes"});
    target_ = asked.target.substr(0, asked.target.find('?')) + "?" + encode_query(query);
    const auto seen = asked.last_event_id.empty() ? asked.value("index") : asked.last_event_id;
    index_ = number_in(seen);
  }

  // `done` gets the first answer if that is a refusal. Nobody waits for it: whoever comes back
  // wants to hear at once that they are heard.
  void begin(std::function<void(std::optional<api_response> refused)> done) {
    ask("1ms", [this, done = std::move(done)](api_response& answer) {
      if (!is_state(answer))
        return done(std::move(answer));
      began_filtered_ = answer.header_value(stream_filtered_header).has_value();
      take_in(answer);
      done(std::nullopt);
    });
  }

  bool began_filtered() const { return began_filtered_; }

  void start(std::function<void()> more) override {
    more_ = std::move(more);
    more_();
  }
  std::string take() override {
    if (ready_.empty() && !asked_ && !is_over_)
      go_on();
    return std::exchange(ready_, {});
  }
  state now() const override { return is_over_ ? state::ended : state::goes_on; }
  std::string last_word(std::string_view why) override { return ": " + std::string(why) + "\n\n"; }

 private:
  // Of keys that are not there, too.
  static bool is_state(const api_response& answer) {
    return answer.status == 200 || (answer.status == 404 && answer.header_value("X-Consul-Index"));
  }

  void go_on() {
    const auto then = [this](api_response& answer) {
      if (is_state(answer))
        take_in(answer);
      else
        take_refusal(answer);
      more_();
    };
    if (!std::exchange(pauses_, false))
      return ask("60s", then);
    asked_ = std::make_shared<int>();
    home_.post_after(pause_after_failure, [self = weak_from_this(), then] {
      if (const auto alive = self.lock())
        alive->ask("1ms", then);  // the servers may have been replaced, and the index with them
    });
  }

  // An answer may come before the call returns: it is looked at in another turn of the thread.
  void ask(const std::string& wait, std::function<void(api_response&)> then) {
    const auto target =
        target_ + "&wait=" + wait + "&index=" + std::to_string(index_) + events_->parameters();
    asked_ = ask_own_api(entry_, target, token_, std::string(stream_asker),
                         [this, then = std::move(then)](api_response answer) {
                           home_.post([self = weak_from_this(), then,
                                       kept = std::make_shared<api_response>(std::move(answer))] {
                             const auto alive = self.lock();
                             if (!alive)
                               return;
                             alive->asked_ = nullptr;
                             then(*kept);
                           });
                         });
  }

  void take_in(api_response& answer) {
    const auto index = number_in(answer.header_value("X-Consul-Index").value_or(""));
    const auto before = std::exchange(index_, index);
    ready_ = events_->events_of(answer, {.before = before, .now = index});
  }

  void take_refusal(const api_response& answer) {
    ready_ = events_->last_event(answer);
    is_over_ = !ready_.empty();
    if (is_over_)
      return;
    ready_ = ": " + answer.body.substr(0, answer.body.find('\n')) + "\n\n";
    pauses_ = true;
  }

  std::shared_ptr<http_gateway> entry_;
  actors::io_thread& home_;
  std::string target_;
  std::string token_;
  std::unique_ptr<event_maker> events_;
  std::uint64_t index_ = 0;
  std::string ready_;
  std::shared_ptr<void> asked_;  // null: nobody is being asked
  bool pauses_ = false;
  bool is_over_ = false;
  bool began_filtered_ = false;
  std::function<void()> more_;
};

// A connection has its stream alone; the stream's own questions need to know whether it lives.
class held_stream final : public body_stream {
 public:
  explicit held_stream(std::shared_ptr<answer_stream> stream) : stream_(std::move(stream)) {}
  void start(std::function<void()> more) override { stream_->start(std::move(more)); }
  std::string take() override { return stream_->take(); }
  state now() const override { return stream_->now(); }
  std::string last_word(std::string_view why) override { return stream_->last_word(why); }

 private:
  std::shared_ptr<answer_stream> stream_;
};

}  // namespace

void serve_stream(gateway& self, exchange& what, row_names names) {
  const auto ticket = self.wait(what, messages::limits::rpc_hold_timeout + answer_margin);
  const auto stream = std::make_shared<answer_stream>(self.entry(), self.thread(), what.request,
                                                      explicit_token(what.request),
                                                      make_events(what.request, names));
  stream->begin([&self, ticket, stream](std::optional<api_response> refused) {
    auto* waiting = self.take(ticket);
    if (waiting == nullptr)
      return;
    if (refused)
      return self.respond(*waiting, std::move(*refused));
    if (waiting->audit && stream->began_filtered())
      waiting->audit->note_filtered();
    api_response head;
    head.content_type = event_stream_type;
    head.header("Cache-Control", "no-cache");
    if (stream->began_filtered())
      head.header(stream_filtered_header, "true");
    self.respond_with(*waiting, std::move(head), std::make_unique<held_stream>(stream));
  });
}

}  // namespace troupe::gateway
