#include "actors/agent/watches/watches.hpp"

#include <algorithm>
#include <future>
#include <optional>
#include <utility>

#include <google/protobuf/util/message_differencer.h>

#include "actors/agent/watches/http_handler.hpp"
#include "actors/agent/watches/watch_handler.hpp"
#include "actors/runtime/io_thread.hpp"
#include "actors/system/target_url.hpp"
#include "actors/telemetry/condition_kinds.hpp"
#include "actors/telemetry/failure_streak.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::actors::watches {

// A handler runs only at a change, which may never come.
constexpr std::chrono::hours handler_warning_lifetime{1};

// Whatever is to call it back holds a weak pointer: it may be over by then.
class watches::watch : public std::enable_shared_from_this<watch> {
 public:
  watch(watch_plan plan, const node_context& node, probe_environment& environment)
      : plan_(std::move(plan)),
        core_(plan_),
        home_(node.thread),
        environment_(&environment),
        conditions_(node.conditions),
        request_failures_(*node.conditions, {.remedy = "watch"}) {}

  bool is_of(const watch_plan& plan) const {
    return google::protobuf::util::MessageDifferencer::Equals(plan.source, plan_.source);
  }

  void ask(const ask_function& how) {
    ask_ = how;
    ask();
  }

  // For a reload, after which an operator expects a fix to show.
  void retry_failure() {
    if (is_handling_ || (!undelivered_ && request_failures_.count() == 0))
      return;
    ++turn_;
    request_.reset();
    pause_ = {};
    undelivered_ ? handle(*undelivered_) : ask();
  }

 private:
  void ask() {
    // Later: the answer may come while the request is still being made.
    request_ = ask_(core_.target(), plan_.token,
                    [weak = weak_from_this(), home = home_, turn = turn_](watch_answer answer) {
                      home->post([weak, turn, answer = std::move(answer)]() mutable {
                        if (const auto self = weak.lock(); self && self->turn_ == turn)
                          self->on_answer(std::move(answer));
                      });
                    });
  }

  void on_answer(watch_answer answer) {
    request_.reset();
    auto step = core_.on_answer(std::move(answer));
    pause_ = step.pause;
    if (!step.complaint.empty())
      log::error("agent.watch: {}", step.complaint);
    if (step.failure)
      request_failures_.on_failure("The " + subject(), *step.failure, pause_);
    else
      request_failures_.on_success();
    if (!step.news)
      return pause();
    handle(undelivered_.emplace(*std::move(step.news)));
  }

  void handle(const watch_news& news) {
    is_handling_ = true;
    handler_ = call_of(plan_.handler, news, *environment_);
    handler_->start([weak = weak_from_this()](const check_result& outcome) {
      if (const auto self = weak.lock())
        self->on_handled(outcome);
    });
  }

  void on_handled(const check_result& outcome) {
    is_handling_ = false;
    if (outcome.status == check_status::passing) {
      log::debug("agent: watch handler output: watch_handler={} output={}", handler_name(),
                 outcome.output);
      undelivered_.reset();
      handler_failures_ = 0;
      handler_condition_.reset();
    } else {
      report_failure(outcome);
    }
    pause();
  }

  void report_failure(const check_result& outcome) {
    const bool has_printed = !outcome.cannot_start && !outcome.output.empty();
    log::error("agent: Failed to run watch handler: watch_handler={} error={}{}", handler_name(),
               outcome.cause, has_printed ? " output=" + outcome.output : "");
    // One failure is common while a host starts, but a program that is missing stays so.
    if (++handler_failures_ == 1 && !outcome.cannot_start && !outcome.lacks_program)
      return;
    const auto name = "The handler of the " + subject();
    const bool names_handler = outcome.cannot_start || !plan_.handler.http().empty();
    handler_condition_ = conditions_->hold(
        {{.kind = condition_kinds::task,
          .subject = name + " " + handler_name(),
          .title = name + " keeps failing on {node}",
          .cause = names_handler ? outcome.cause : handler_name() + ": " + outcome.cause,
          .remedy = "watch_handler"}},
        handler_warning_lifetime);
  }

  std::string handler_name() const {
    if (plan_.handler.http().empty())
      return plan_.handler.args(0);
    const auto url = parse_target_url(plan_.handler.http());
    return url ? origin_of(*url) : "http";
  }

  // Such as `key watch "app/limit"`.
  std::string subject() const {
    auto text = plan_.type + " watch";
    for (const auto* parameter : {"key", "prefix", "service", "service_id", "state", "name"}) {
      if (const auto found = plan_.source.fields().find(parameter);
          found != plan_.source.fields().end())
        text += " " + messages::go_quote(found->second.string_value());
    }
    return text;
  }

  void pause() {
    if (pause_.count() == 0)
      return ask();
    home_->post_after(pause_, [weak = weak_from_this(), turn = turn_] {
      if (const auto self = weak.lock(); self && self->turn_ == turn)
        self->ask();
    });
  }

  watch_plan plan_;
  watch_core core_;
  io_thread* home_;
  probe_environment* environment_;
  condition_table* conditions_;
  failure_streak request_failures_;
  int handler_failures_ = 0;
  held_conditions handler_condition_;
  ask_function ask_;
  std::shared_ptr<void> request_;
  std::unique_ptr<probe> handler_;
  bool is_handling_ = false;
  std::optional<watch_news> undelivered_;  // until the handler has succeeded with it
  std::chrono::seconds pause_{0};
  std::uint64_t turn_ = 0;  // an earlier one's response or pause is dropped
};

// On the io_thread.
struct watches::parts {
  explicit parts(node_context given)
      : node(std::move(given)), home(node.thread), environment(home->context(), {}) {
    node.release_actors();
  }

  void replace(std::vector<watch_plan> plans) {
    std::vector<std::shared_ptr<watch>> next;
    for (auto& plan : plans) {
      const auto kept = std::find_if(all.begin(), all.end(), [&plan](const auto& each) {
        return each != nullptr && each->is_of(plan);
      });
      if (kept != all.end()) {
        next.push_back(std::exchange(*kept, nullptr));
        next.back()->retry_failure();
        continue;
      }
      next.push_back(std::make_shared<watch>(std::move(plan), node, environment));
      if (ask)
        next.back()->ask(ask);
    }
    all = std::move(next);
  }

  void begin(ask_function how) {
    ask = std::move(how);
    for (const auto& each : all)
      each->ask(ask);
  }

  node_context node;
  io_thread* home;
  probe_environment environment;
  ask_function ask;
  std::vector<std::shared_ptr<watch>> all;
};

watches::watches(const node_context& node) : parts_(std::make_shared<parts>(node)) {}

watches::~watches() = default;

void watches::begin(ask_function ask) {
  parts_->home->post(
      [own = parts_, ask = std::move(ask)]() mutable { own->begin(std::move(ask)); });
}

void watches::replace(std::vector<watch_plan> plans) {
  parts_->home->post(
      [own = parts_, plans = std::move(plans)]() mutable { own->replace(std::move(plans)); });
}

void watches::end() {
  std::promise<void> over;
  parts_->home->post([this, &over] {
    parts_->all.clear();
    parts_->ask = nullptr;
    over.set_value();
  });
  over.get_future().wait();
}

}  // namespace troupe::actors::watches
