// /v1/agent/metrics/stream: what each interval of the metrics had, as soon as it is over.
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "actors/authorization/own_request.hpp"
#include "gateway/http/gateway.hpp"
#include "gateway/http/serve.hpp"
#include "gateway/http/streams/authorized_stream.hpp"
#include "messages/json/json_codec.hpp"

namespace troupe::gateway {

namespace {

// How often it is looked whether one is over.
constexpr std::chrono::seconds pause{1};

class metrics_stream final : public body_stream {
 public:
  explicit metrics_stream(gateway& self) : listener_(std::make_shared<listener>(self)) {}

  void start(std::function<void()> more) override {
    listener_->more = std::move(more);
    look(listener_);
  }
  std::string take() override { return std::exchange(listener_->ready, {}); }

 private:
  struct listener {
    explicit listener(gateway& its) : self(its) {}

    gateway& self;
    std::function<void()> more{};
    std::string seen{};   // when the last interval that is known began
    std::string ready{};  // whoever does not take it misses the next
  };

  static void look(const std::shared_ptr<listener>& whose) {
    auto& self = whose->self;
    self.request(self.needs().self, caf::infinite, actors::as_this_node<m::AgentMetricsQuery>())
        .then(
            [to = std::weak_ptr(whose)](const m::AgentMetrics& interval) {
              if (const auto alive = to.lock())
                on_interval(alive, interval);
            },
            [](const caf::error&) {});  // the agent ends
  }

  static void on_interval(const std::shared_ptr<listener>& to, const m::AgentMetrics& interval) {
    const auto before = std::exchange(to->seen, interval.timestamp());
    if (!before.empty() && before != to->seen && to->ready.empty()) {
      m::append_json(to->ready, interval, true);
      to->ready += "\n";
      to->more();
    }
    to->self.thread().post_after(pause, [again = std::weak_ptr(to)] {
      if (const auto alive = again.lock())
        look(alive);
    });
  }

  std::shared_ptr<listener> listener_;
};

}  // namespace

void serve_metrics_stream(gateway& self, exchange& what) {
  self.when_allowed(
      what, actors::resource::agent, self.options().node_name, actors::access::read,
      [&self](exchange& allowed) {
        api_response head;
        head.content_type = json_type;
        self.respond_with(
            allowed, std::move(head),
            while_agent_readable(self, allowed.request, std::make_unique<metrics_stream>(self)));
      });
}

}  // namespace troupe::gateway
