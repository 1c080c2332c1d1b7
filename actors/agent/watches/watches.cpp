#include "actors/agent/watches/watches.hpp"

#include <algorithm>
#include <future>
#include <utility>

#include <google/protobuf/util/message_differencer.h>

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
        request_failures_(*node.conditions) {}

  bool is_of(const watch_plan& plan) const {
    return google::protobuf::util::MessageDifferencer::Equals(plan.source, plan_.source);
  }

  void ask(const ask_function& how) {
    ask_ = how;
    ask();
  }

 private:
  void ask() {
    // Later: the answer may come while the request is still being made.
    request_ = ask_(core_.target(), plan_.token,
                    [weak = weak_from_this(), home = home_](watch_answer answer) {
                      home->post([weak, answer = std::move(answer)]() mutable {
                        if (const auto self = weak.lock())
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
    handler_ = call_of(plan_.handler, *step.news, *environment_);
    handler_->start([weak = weak_from_this()](const check_result& outcome) {
      if (const auto self = weak.lock())
        self->on_handled(outcome);
    });
  }

  void on_handled(const check_result& outcome) {
    const bool is_script = plan_.handler.http().empty();
    const auto handler = is_script ? plan_.handler.args(0) : without_password(plan_.handler.http());
    if (outcome.status == check_status::passing) {
      log::debug("agent: watch handler output: watch_handler={} output={}", handler,
                 outcome.output);
      handler_failures_ = 0;
      handler_condition_.reset();
      return pause();
    }
    const bool has_printed = is_script && !outcome.cannot_start && !outcome.output.empty();
    log::error("agent: Failed to run watch handler: watch_handler={} error={}{}", handler,
               is_script ? outcome.cause : outcome.output,
               has_printed ? " output=" + outcome.output : "");
    // One failure is common while a host starts, but a program that is missing stays so.
    if (++handler_failures_ > 1 || outcome.cannot_start)
      handler_condition_ = conditions_->hold(
          {{.kind = condition_kinds::task,
            .subject = "The handler of the " + subject(),
            .title = "The handler of the " + subject() + " keeps failing on {node}",
            .cause = outcome.cause,
            .remedy = "watch_handler"}},
          handler_warning_lifetime);
    pause();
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
    home_->post_after(pause_, [weak = weak_from_this()] {
      if (const auto self = weak.lock())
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
  std::chrono::seconds pause_{0};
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
