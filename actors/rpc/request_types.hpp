// Makes a request_type of each rule in a list. Only a feature's routes.cpp includes it, after the
// feature's queries.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "actors/blocking_query/reader_answer.hpp"
#include "actors/rpc/patience.hpp"
#include "actors/rpc/request_type.hpp"
#include "actors/rpc/router/agent_requests.hpp"
#include "actors/rpc/router/router_actor.hpp"

namespace troupe::actors {

template <class Rule>
concept authorizes_first = Rule::authorizes_first;

template <class Request, answerer Who = rule<Request>::by>
concept is_handled =
    Who <= answerer::state_reader ||
    std::is_convertible_v<
        handler_actor<Who>,
        caf::typed_actor<typename caf::replies_to<Request>::template with<answer_to<Request>>>>;

template <class Request>
class request_type_of final : public request_type {
  using traits = rule<Request>;
  using response_type = answer_to<Request>;

 public:
  request_type_of()
      : request_type({&Request::default_instance(), &response_type::default_instance(), traits::by,
                      traits::again, rate(), reads::may_be_shared<Request>,
                      authorizes_first<traits>}) {}

  const m::RequestContext& context(const message& request) const override {
    return as(request).context();
  }
  m::RequestContext& mutable_context(message& request) const override {
    return *as(request).mutable_context();
  }
  const m::ReadOptions* options(const message& request) const override {
    if constexpr (has_read_options<Request>)
      return &as(request).options();
    else
      return nullptr;
  }
  m::ReadOptions* mutable_options(message& request) const override {
    if constexpr (has_read_options<Request>)
      return as(request).mutable_options();
    else
      return nullptr;
  }
  const m::QueryMeta* meta(const message& response) const override {
    if constexpr (requires(const response_type& it) { it.meta().cluster_id(); })
      return &static_cast<const response_type&>(response).meta();
    else
      return nullptr;
  }
  std::chrono::milliseconds timeout(const message& request,
                                    std::chrono::nanoseconds hold_timeout) const override {
    return patience_of(as(request), hold_timeout);
  }
  bool blocks(const message& request) const override { return wait_of(as(request)).count() > 0; }
  bool is_split(const message& request) const override {
    const auto* read = options(request);
    return read != nullptr && !read->lookup().sources().empty();
  }
  bool has_fallback(const message& request) const override {
    const auto* read = options(request);
    return context(request).this_node() || context(request).fails_fast() ||
           (read != nullptr && (read->has_lookup() || read->has_follow() || read->has_cache()));
  }

  void on_receive(message& request, const std::vector<std::string>& proven_names) const override {
    if constexpr (requires { &traits::on_receive; })
      traits::on_receive(as(request), proven_names);
  }
  void redirect(message& request, const router::router_state& router) const override {
    if constexpr (requires { &traits::redirect; })
      traits::redirect(as(request), router);
  }
  bool is_for_the_leader(const message& request) const override {
    return traits::is_for_the_leader(as(request));
  }
  bool is_rate_limited(const message& request) const override {
    if constexpr (requires { &traits::is_rate_limited; })
      return traits::is_rate_limited(as(request));
    else
      return true;
  }
  m::result<void> check_encodable(const message& request) const override {
    if constexpr (requires { &traits::check_encodable; })
      return traits::check_encodable(as(request));
    else
      return {};
  }
  void narrow_identity(message& request, std::string_view datacenter) const override {
    router::narrow_agent_identity(as(request), datacenter);
  }
  std::string unresolved_token(const message& request,
                               const router::router_state& router) const override {
    if constexpr (requires { &traits::unresolved_token; }) {
      return traits::unresolved_token(as(request), router);
    } else {
      const bool needs_token = !is_public(request) || requires {
        traits::uses_token;
      };
      return needs_token ? router.unresolved_token(context(request)) : std::string();
    }
  }
  bool settles_slowly(const message& request) const override {
    if constexpr (requires { &traits::settles_slowly; })
      return traits::settles_slowly(as(request));
    else
      return false;
  }
  outcome settle(message& request, const router::settling& here) const override {
    if constexpr (requires { &traits::settle; })
      return erased(traits::settle(as(request), here));
    else
      return std::nullopt;
  }
  bool is_public(const message& request) const override { return is_for_everybody(as(request)); }
  outcome refuse_forbidden(const message& request, const asking& who) const override {
    return erased(router::refuse_forbidden(as(request), who));
  }
  void on_authorized(message& request, const caller& who) const override {
    if constexpr (requires { &traits::on_authorized; })
      traits::on_authorized(as(request), who);
  }
  bool route(message& request, router::router_state& router) const override {
    if constexpr (requires { &traits::route; }) {
      return traits::route(as(request), router);
    } else {
      static_assert(
          is_handled<Request> || (traits::by == answerer::router && requires { &traits::settle; }),
          "no handler for this request: is its interface.hpp included?");
      return false;
    }
  }
  m::failure without_handler() const override {
    if constexpr (requires { &traits::without_handler; })
      return traits::without_handler();
    else
      return {m::errc::not_sent, "the server is starting or stopping"};
  }
  void read(const message& request, reads::reader_actor& reader) const override {
    if constexpr (traits::by <= answerer::state_reader)
      reader.answer(as(request));
  }

 private:
  static Request& as(message& request) { return static_cast<Request&>(request); }
  static const Request& as(const message& request) { return static_cast<const Request&>(request); }
  static constexpr rate_class rate() {
    if constexpr (requires { traits::rate; })
      return traits::rate;
    else
      return rate_class::read;
  }
  static outcome erased(early_response<response_type> early) {
    if (!early)
      return std::nullopt;
    if (!*early)
      return early->error();
    return std::unique_ptr<message>(std::make_unique<response_type>(std::move(**early)));
  }
};

template <class List>
void add_request_types(request_types& all) {
  [&]<class... Requests>(request_list<Requests...> /*list*/) {
    (all.push_back(std::make_unique<request_type_of<Requests>>()), ...);
  }(List{});
}

}  // namespace troupe::actors
