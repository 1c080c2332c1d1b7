#include "gateway/http/streams/authorized_stream.hpp"

#include <chrono>
#include <functional>
#include <string>
#include <utility>

#include "gateway/http/gateway.hpp"

namespace troupe::gateway {

namespace {

class authorized_stream final : public body_stream {
 public:
  authorized_stream(gateway& self, m::RequestContext context, std::unique_ptr<body_stream> body)
      : guard_(std::make_shared<guard>(guard{self, std::move(context)})), body_(std::move(body)) {}

  void start(std::function<void()> more) override {
    guard_->more = more;
    check_later(guard_);
    body_->start(std::move(more));
  }
  std::string take() override {
    // Taken first, so that nothing produced after a revocation passes.
    auto piece = body_->take();
    is_revoked_ = is_revoked_ || !guard_->allows();
    return is_revoked_ ? std::string() : std::move(piece);
  }
  state now() const override { return is_revoked_ ? state::ended : body_->now(); }
  std::string last_word(std::string_view why) override { return body_->last_word(why); }

 private:
  struct guard {
    gateway& self;
    m::RequestContext context;
    std::function<void()> more{};

    bool allows() const {
      return actors::authorize(self.own_node().access, context, actors::resource::agent,
                               self.options().node_name, actors::access::read)
          .has_value();
    }
  };

  static void check_later(const std::shared_ptr<guard>& of) {
    of->self.thread().post_after(std::chrono::seconds{1}, [weak = std::weak_ptr(of)] {
      if (const auto alive = weak.lock())
        alive->self.when_known(alive->context, [weak] { check(weak.lock()); });
    });
  }
  static void check(const std::shared_ptr<guard>& alive) {
    if (!alive)
      return;
    check_later(alive);
    if (!alive->allows())
      alive->more();
  }

  std::shared_ptr<guard> guard_;
  std::unique_ptr<body_stream> body_;
  bool is_revoked_ = false;
};

}  // namespace

std::unique_ptr<body_stream> while_agent_readable(gateway& self, const api_request& request,
                                                  std::unique_ptr<body_stream> body) {
  if (!self.own_node().access)
    return body;
  return std::make_unique<authorized_stream>(self, caller_of(request), std::move(body));
}

}  // namespace troupe::gateway
