#include "actors/agent/watches/watches.hpp"

#include <algorithm>
#include <future>
#include <utility>

#include <boost/asio/steady_timer.hpp>
#include <google/protobuf/util/message_differencer.h>

#include "actors/agent/watches/watch_handler.hpp"
#include "actors/telemetry/log.hpp"

namespace troupe::actors::watches {

// Whatever is to call it back holds a weak pointer: it may be over by then.
class watches::watch : public std::enable_shared_from_this<watch> {
 public:
  watch(watch_plan plan, io_thread& home, probe_environment& environment)
      : plan_(std::move(plan)),
        core_(plan_),
        home_(&home),
        environment_(&environment),
        timer_(home.context()) {}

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
    if (!step.news)
      return pause();
    handler_ = call_of(plan_.handler, *step.news, *environment_);
    handler_->start([weak = weak_from_this()](const check_result& outcome) {
      if (const auto self = weak.lock())
        self->on_handled(outcome);
    });
  }

  void on_handled(const check_result& outcome) {
    const auto& handler =
        plan_.handler.http().empty() ? plan_.handler.args(0) : plan_.handler.http();
    if (outcome.status == check_status::passing)
      log::debug("agent: watch handler output: watch_handler={} output={}", handler,
                 outcome.output);
    else
      log::error("agent: Failed to run watch handler: watch_handler={} error={}", handler,
                 outcome.output);
    pause();
  }

  void pause() {
    if (pause_.count() == 0)
      return ask();
    timer_.expires_after(pause_);
    timer_.async_wait([weak = weak_from_this()](const boost::system::error_code& cancelled) {
      const auto self = weak.lock();
      if (self && !cancelled)
        self->ask();
    });
  }

  watch_plan plan_;
  watch_core core_;
  io_thread* home_;
  probe_environment* environment_;
  boost::asio::steady_timer timer_;
  ask_function ask_;
  std::shared_ptr<void> request_;
  std::unique_ptr<probe> handler_;
  std::chrono::seconds pause_{0};
};

// On the io_thread.
struct watches::parts {
  explicit parts(io_thread& thread) : home(&thread), environment(thread.context(), {}) {}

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
      next.push_back(std::make_shared<watch>(std::move(plan), *home, environment));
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

  io_thread* home;
  probe_environment environment;
  ask_function ask;
  std::vector<std::shared_ptr<watch>> all;
};

watches::watches(io_thread& home) : parts_(std::make_shared<parts>(home)) {}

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
