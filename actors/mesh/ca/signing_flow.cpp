// Holds a leaf certificate request back until the CA's limits let it be signed, or refuses it.
#include <chrono>
#include <memory>
#include <utility>

#include "actors/authorization/own_request.hpp"
#include "actors/mesh/ca/requests.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "actors/rpc/signing_limit.hpp"
#include "actors/runtime/errors.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/ca.hpp"

namespace troupe::actors {

namespace {

// About as long as a slow signature takes.
constexpr std::chrono::milliseconds signing_retry_pause{5};

class signing_flow : public std::enable_shared_from_this<signing_flow> {
 public:
  signing_flow(router::router_state& router, m::CaSign request)
      : router_(router),
        keep_(router.keep_alive()),
        limit_(router.needs().signing),
        request_(std::move(request)),
        promise_(router.make_response_promise<m::CaSigned>()) {}

  void start() {
    auto query = as_this_node<m::CaConfigurationQuery>();
    query.mutable_options()->set_consistency(m::STALE);  // signing confirms the leader itself
    router_.request(router_.needs().state_reader, caf::infinite, std::move(query))
        .then(
            [self = shared_from_this()](const m::CaConfigurations& found) {
              self->reserve(found.configuration().config());
            },
            [self = shared_from_this()](const caf::error& why) { self->promise_.deliver(why); });
  }

 private:
  void reserve(const m::CaSettings& settings) {
    concurrent_max_ = settings.csr_max_concurrent();
    const auto now = router_.now();
    const auto delay =
        limit_->reserve(settings.has_csr_max_per_second() ? settings.csr_max_per_second()
                                                          : m::limits::csr_per_second_default,
                        now);
    if (!delay) {
      m::limit_reached<"csr_max_per_second">();
      return refuse();
    }
    deadline_ = now + *delay + m::limits::csr_wait_max;
    if (*delay == std::chrono::nanoseconds::zero())
      return sign();
    sign_after(*delay);
  }

  void sign_after(std::chrono::nanoseconds delay) {
    router_.after(delay, [self = shared_from_this()] { self->sign(); });
  }

  void sign() {
    if (router_.has_exited())
      return;
    if (!limit_->enter(concurrent_max_)) {
      if (router_.now() < deadline_)
        return sign_after(signing_retry_pause);
      m::limit_reached<"csr_max_concurrent">();
      return refuse();
    }
    router_.request(router_.needs().state_reader, caf::infinite, std::move(request_))
        .then(
            [self = shared_from_this()](m::CaSigned& done) {
              self->limit_->leave();
              self->promise_.deliver(std::move(done));
            },
            [self = shared_from_this()](const caf::error& why) {
              self->limit_->leave();
              self->promise_.deliver(why);
            });
  }

  void refuse() {
    promise_.deliver(to_caf({m::errc::too_many_requests, "Rate limit reached, try again later"}));
  }

  router::router_state& router_;
  caf::strong_actor_ptr keep_;
  std::shared_ptr<signing_limit> limit_;
  m::CaSign request_;
  caf::typed_response_promise<m::CaSigned> promise_;
  int concurrent_max_ = 0;
  signing_limit::time_point deadline_;
};

}  // namespace

bool rule<m::CaSign>::route(m::CaSign& request, router::router_state& router) {
  if (!router.needs().signing)
    return false;
  std::make_shared<signing_flow>(router, std::move(request))->start();
  return true;
}

}  // namespace troupe::actors
