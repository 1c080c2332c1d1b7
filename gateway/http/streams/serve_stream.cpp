// ?stream: asks the agent's own API one question again and again, and sends what event_maker makes
// of the answers. Each is asked for once the client has taken the last, so a slow one misses
// nothing that is current and nothing is kept for it.
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "actors/rpc/hold_timeout.hpp"
#include "actors/runtime/isolation.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/telemetry/metrics.hpp"
#include "gateway/http/audit/record.hpp"
#include "gateway/http/gateway.hpp"
#include "gateway/http/own_request.hpp"
#include "gateway/http/read_options.hpp"
#include "gateway/http/serve.hpp"
#include "gateway/http/streams/list_changes.hpp"
#include "gateway/http/streams/stream_events.hpp"
#include "gateway/http/url.hpp"
#include "messages/limits.hpp"
#include "messages/limits/http.hpp"

namespace troupe::gateway {

namespace {

using namespace std::chrono_literals;

constexpr std::string_view event_stream_type = "text/event-stream";
constexpr std::string_view stream_filtered_header = "X-Consul-Results-Filtered-By-Acls";
constexpr auto pause_after_failure = 1s;

// Smaller events cost less to copy than to send apart from their chunk's end.
constexpr std::size_t copied_event_bytes_max = std::size_t{8} * 1024;

actors::counter_metric& stream_bodies_read() {
  static auto& counter = actors::process_metrics().counter(
      {"streams.bodies_read"}, "Responses that were read to make events for one or more streams.");
  return counter;
}

std::string stream_target(const api_request& asked, std::uint64_t index, bool asks_for_changes) {
  auto query = stream_query(asked, index);
  if (asks_for_changes)
    query.push_back({"stream", "changes"});
  return asked.target.substr(0, asked.target.find('?')) + "?" + encode_query(query);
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

// Null: it threw.
event_text try_events(event_maker& maker, const api_response& answer, answer_indexes indexes) {
  event_text made;
  (void)actors::completes(actors::fault_area::http, "a stream",
                          [&] { made = maker.events_of(answer, indexes); });
  return made;
}

class answer_stream final : public body_stream, public std::enable_shared_from_this<answer_stream> {
 public:
  answer_stream(std::shared_ptr<http_gateway> entry, actors::io_thread& home,
                const api_request& asked, std::string token, std::unique_ptr<event_maker> events)
      : entry_(std::move(entry)),
        home_(home),
        token_(std::move(token)),
        events_(std::move(events)),
        index_(number_in(asked.last_event_id.empty() ? asked.value("index") : asked.last_event_id)),
        first_target_(stream_target(asked, index_, events_->asks_for_changes())),
        target_(stream_target(asked, 1, events_->asks_for_changes())),
        keep_alive_(keep_alive_interval(asked)) {}

  // `done` gets the first answer if that is a refusal. Nobody waits for it: whoever comes back
  // wants to hear at once that they are heard.
  void begin(std::function<void(std::optional<api_response> refused)> done) {
    ask("1ms", [this, done = std::move(done)](api_response& answer) {
      if (!is_state(answer))
        return done(std::move(answer));
      began_filtered_ = answer.header_value(stream_filtered_header).has_value();
      take_in(std::make_shared<api_response>(std::move(answer)), [done] { done(std::nullopt); });
    });
  }

  bool began_filtered() const { return began_filtered_; }

  void start(std::function<void()> more) override {
    more_ = std::move(more);
    keep_alive_later(keep_alive_);
    more_();
  }
  std::shared_ptr<const std::string> take_shared() override {
    return ready_ && ready_->size() > copied_event_bytes_max && !is_over_ ? take_ready() : nullptr;
  }
  std::string take() override {
    if (ready_)
      return *take_ready();
    if (!asked_ && !is_over_)
      go_on();
    return {};
  }
  state now() const override { return is_over_ ? state::ended : state::goes_on; }
  std::string last_word(std::string_view why) override { return comment_event(why); }

 private:
  // Of keys that are not there, too.
  static bool is_state(const api_response& answer) {
    return answer.status == 200 || (answer.status == 404 && answer.header_value("X-Consul-Index"));
  }

  event_text take_ready() {
    sent_at_ = actors::steady_now();
    return std::exchange(ready_, nullptr);
  }

  // By a timer and not by a query: it costs the servers nothing, and goes on while they are away.
  void keep_alive_later(std::chrono::nanoseconds delay) {
    home_.post_after(delay, [self = weak_from_this()] {
      if (const auto alive = self.lock())
        alive->keep_alive();
    });
  }
  void keep_alive() {
    const auto left = sent_at_ + keep_alive_ - actors::steady_now();
    keep_alive_later(left > 0s ? left : keep_alive_);
    if (left > 0s || ready_ || is_over_)
      return;
    ready_ = std::make_shared<const std::string>(keep_alive_event);
    more_();
  }

  void go_on() {
    const auto then = [this](api_response& answer) {
      if (is_state(answer))
        return take_in(std::make_shared<api_response>(std::move(answer)), [this] { more_(); });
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
    const auto target = (first_target_.empty() ? target_ : std::exchange(first_target_, {})) +
                        "&wait=" + wait + "&index=" + std::to_string(index_) +
                        events_->parameters();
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

  // A large body is read by a worker, once: the other streams that got it wait for that.
  void take_in(const std::shared_ptr<api_response>& answer, const std::function<void()>& then) {
    share_body(*answer);
    auto& memo = *answer->memo;
    if (memo.is_busy) {
      asked_ = answer;
      memo.waiters.emplace_back([self = weak_from_this(), answer, then] {
        if (const auto alive = self.lock())
          alive->take_in(answer, then);
      });
      return;
    }
    const answer_indexes indexes{
        .before = index_, .now = number_in(answer->header_value("X-Consul-Index").value_or(""))};
    index_ = indexes.now;
    const bool reads_body = events_->reads_body(*answer, indexes);
    if (reads_body)
      stream_bodies_read().add();
    if (reads_body && events_->bytes_to_read(*answer) > m::limits::io_thread_bytes_max)
      return read_on_worker(answer, indexes, then);
    take_events(try_events(*events_, *answer, indexes));
    then();
  }

  void read_on_worker(const std::shared_ptr<api_response>& answer, answer_indexes indexes,
                      const std::function<void()>& then) {
    asked_ = answer;
    answer->memo->is_busy = true;
    const auto made = std::make_shared<event_text>();
    home_.run_beside([events = events_, answer, indexes,
                      made] { *made = try_events(*events, *answer, indexes); },
                     [self = weak_from_this(), &home = home_, answer, made, then] {
                       answer->memo->is_busy = false;
                       for (auto& waiter : std::exchange(answer->memo->waiters, {}))
                         home.post(std::move(waiter));
                       if (const auto alive = self.lock()) {
                         alive->take_events(*made);
                         then();
                       }
                     });
  }

  // Without them the stream ends, and its client resumes after the last event.
  void take_events(event_text events) {
    asked_ = nullptr;
    is_over_ = !events;
    ready_ =
        events
            ? std::move(events)
            : std::make_shared<const std::string>(comment_event(actors::internal_error().detail));
  }

  void take_refusal(const api_response& answer) {
    auto event = events_->last_event(answer);
    is_over_ = !event.empty();
    pauses_ = !is_over_;
    ready_ = std::make_shared<const std::string>(is_over_ ? std::move(event)
                                                          : comment_event(answer.body));
  }

  std::shared_ptr<http_gateway> entry_;
  actors::io_thread& home_;
  std::string token_;
  std::shared_ptr<event_maker> events_;  // a worker may outlive the stream
  std::uint64_t index_;
  std::string first_target_;  // empty once it has been asked
  std::string target_;
  std::chrono::nanoseconds keep_alive_;
  std::chrono::steady_clock::time_point sent_at_;
  event_text ready_;             // null: nothing to send
  std::shared_ptr<void> asked_;  // null: no answer is being waited for or read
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
  std::shared_ptr<const std::string> take_shared() override { return stream_->take_shared(); }
  state now() const override { return stream_->now(); }
  std::string last_word(std::string_view why) override { return stream_->last_word(why); }

 private:
  std::shared_ptr<answer_stream> stream_;
};

}  // namespace

void serve_stream(gateway& self, exchange& what, row_names names) {
  const auto ticket = self.wait(what, self.own_node().timeout_after_hold(answer_margin));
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
    head.header("X-Accel-Buffering", "no");  // or nginx holds events back until its buffer is full
    if (stream->began_filtered())
      head.header(stream_filtered_header, "true");
    self.respond_with(*waiting, std::move(head), std::make_unique<held_stream>(stream));
  });
}

}  // namespace troupe::gateway
