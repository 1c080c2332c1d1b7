#include "actors/rpc/transport/request_class.hpp"

#include "actors/rpc/request_type.hpp"
#include "actors/runtime/protobuf_messages.hpp"
#include "messages/session/session.pb.h"

namespace troupe::actors::link {

admission::arrival classify(const message_kind& kind, const caf::message& content,
                            std::string_view datacenter) {
  using admission::request_class;
  admission::arrival classified{.origin = {}, .token = {}, .kind = request_class::priority};
  const auto* type = find_request_type(std::string_view(kind.name));
  if (type == nullptr || !kind.for_router)
    return classified;
  const auto& request = m::protobuf_in(content);
  const auto& context = type->context(request);
  classified.token = presented_token(context);
  const bool writes = type->is.rate == rate_class::write;
  // An agent's own writes carry its health updates.
  const bool is_agents_own = context.this_node() || context.has_other_node();
  if (kind.name == m::SessionRenew::descriptor()->name() || type->is.rate == rate_class::exempt ||
      !type->is_rate_limited(request) || (is_agents_own && writes))
    return classified;
  classified.kind = type->blocks(request) ? request_class::watch
                    : writes              ? request_class::write
                                          : request_class::read;
  const auto* options = type->options(request);
  if (!context.datacenter().empty() && context.datacenter() != datacenter)
    classified.needs = admission::dependency::other_datacenter;
  else if (!writes && options != nullptr && options->consistency() == m::STALE)
    classified.needs = admission::dependency::any_server;
  return classified;
}

link_use use_of(const message_kind& kind, const caf::message& content) {
  const auto* type = find_request_type(std::string_view(kind.name));
  if (type == nullptr || !kind.blocks(content.get(0)))
    return link_use::request;
  return type->context(m::protobuf_in(content)).this_node() ? link_use::background
                                                            : link_use::watch;
}

bool is_repeatable(const message_kind& kind) {
  const auto* type = find_request_type(std::string_view(kind.name));
  return type == nullptr || type->is.again == repeat::allowed;
}

bool must_await_response(const message_kind& kind, const caf::message& content) {
  if (is_repeatable(kind))
    return false;
  const auto& context =
      find_request_type(std::string_view(kind.name))->context(m::protobuf_in(content));
  return !context.this_node() && !context.has_other_node();
}

}  // namespace troupe::actors::link
