#include "actors/catalog/service_elsewhere.hpp"

#include <utility>

#include "actors/rpc/router/failover_order.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "actors/runtime/errors.hpp"
#include "messages/catalog/elsewhere.hpp"

namespace troupe::actors::router {

namespace {

constexpr std::int64_t look_again_ms = 10'000;

}  // namespace

service_elsewhere::service_elsewhere(router_state& router, caf::strong_actor_ptr keep,
                                     catalog_actor catalog, m::ServiceHealthQuery request,
                                     name_list datacenters, promise answer)
    : router_(router),
      keep_(std::move(keep)),
      catalog_(std::move(catalog)),
      request_(std::move(request)),
      datacenters_(std::move(datacenters)),
      promise_(std::move(answer)) {}

// How it is now decides how long a blocking query waits.
void service_elsewhere::start() {
  ask_here(request_.options().min_index() == 0);
}

void service_elsewhere::ask_here(bool may_wait) {
  auto request = request_;
  if (!may_wait) {
    request.mutable_options()->clear_min_index();
    request.mutable_context()->clear_question();  // no gateway will fetch this answer
  }
  router_.request(catalog_, caf::infinite, std::move(request))
      .then([self = shared_from_this(),
             may_wait](m::ServiceHealth& answer) { self->on_own_answer(answer, may_wait); },
            [self = shared_from_this()](const caf::error& why) { self->promise_.deliver(why); });
}

void service_elsewhere::on_own_answer(m::ServiceHealth& answer, bool has_waited) {
  const bool stays = !m::goes_elsewhere(answer);  // as a shared answer always does
  if (!has_waited) {
    auto& options = *request_.mutable_options();
    if (!stays && (options.wait_ms() == 0 || options.wait_ms() > look_again_ms))
      options.set_wait_ms(look_again_ms);
    return ask_here(true);
  }
  own_.Swap(&answer);
  if (!stays) {
    auto others = datacenters_();
    const auto wanted = named_failover(own_.elsewhere());
    own_.mutable_meta()->set_failover_failed(names_unknown_datacenter(wanted, others));
    others.erase(others.begin());
    left_ = failover_order(wanted, others);
  }
  own_.clear_elsewhere();
  ask_next();
}

void service_elsewhere::ask_next() {
  if (next_ >= left_.size()) {
    promise_.deliver(std::move(own_));
    return;
  }
  request_.mutable_context()->set_datacenter(left_[next_++]);
  // The rows are needed here, whatever form the caller takes.
  request_.mutable_context()->clear_takes_encoded();
  request_.mutable_context()->clear_takes_rows();
  request_.mutable_context()->clear_known_digest();
  request_.mutable_context()->clear_delta();
  request_.mutable_options()->clear_min_index();
  router_.request(caf::actor_cast<router_actor>(&router_), caf::infinite, request_)
      .then(
          [self = shared_from_this()](m::ServiceHealth& answer) {
            if (m::has_usable_instance(answer)) {
              self->own_.mutable_instances()->Swap(answer.mutable_instances());
              self->own_.mutable_meta()->clear_failover_failed();
              self->left_.clear();
            }
            self->ask_next();
          },
          // One that cannot be reached is passed over.
          [self = shared_from_this()](const caf::error& why) {
            if (from_caf(why).code != m::errc::forbidden)
              self->own_.mutable_meta()->set_failover_failed(true);
            self->ask_next();
          });
}

}  // namespace troupe::actors::router
