#include "actors/rpc/transport/message_kinds.hpp"

#include <typeindex>
#include <unordered_map>

#include <caf/make_message.hpp>

#include "actors/raft_peer/interface.hpp"
#include "actors/rpc/patience.hpp"
#include "actors/rpc/request_type.hpp"
#include "actors/runtime/signatures.hpp"
#include "messages/acl/own_templates.hpp"
#include "messages/acl/team_features.hpp"
#include "messages/cluster/latest_feature_level.hpp"
#include "messages/cluster/link.pb.h"
#include "messages/command.pb.h"
#include "messages/proposal.pb.h"
#include "storage/ca/tables.hpp"
#include "storage/log_command.hpp"

namespace troupe::actors::link {

namespace {

using kind_map = std::unordered_map<std::type_index, message_kind>;

template <class T>
nanoseconds patience(const void* at, nanoseconds hold_timeout) {
  if constexpr (says_who_asks<T>)
    return patience_of(*static_cast<const T*>(at), hold_timeout);
  else
    return nanoseconds::max();
}

template <class T>
bool blocks(const void* at) {
  if constexpr (has_read_options<T>)
    return wait_of(*static_cast<const T*>(at)) > nanoseconds{0};
  else
    return false;
}

template <class T>
std::uint64_t query_ticket(const void* at) {
  if constexpr (says_who_asks<T>)
    return static_cast<const T*>(at)->context().ticket();
  else if constexpr (std::is_same_v<T, m::CancelQuery>)
    return static_cast<const T*>(at)->ticket();
  else
    return 0;
}

// The connection identifies the caller, unless a server forwards another agent's request. A server
// can vouch only for agents of its own datacenter.
void name_caller(m::RequestContext& context, const link_peer& peer) {
  context.clear_question();
  context.clear_takes_rows();
  if (context.this_node() || (context.has_other_node() && !peer.node.server())) {
    *context.mutable_other_node() = peer.node;
  } else if (context.has_other_node() && peer.is_remote) {
    context.mutable_other_node()->set_datacenter(peer.node.datacenter());
    context.mutable_other_node()->clear_certificate();
  }
}

template <class T>
const google::protobuf::MessageLite& as_message(const void* at) {
  return *static_cast<const T*>(at);
}

template <class T>
caf::message from_bytes(const std::string& bytes) {
  T message;
  return message.ParseFromString(bytes) ? caf::make_message(std::move(message)) : caf::message();
}

template <class T>
caf::message asked_by(const std::string& bytes, const link_peer& peer) {
  T message;
  if (!message.ParseFromString(bytes))
    return {};
  if constexpr (says_who_asks<T>)
    name_caller(*message.mutable_context(), peer);
  return caf::make_message(std::move(message));
}

template <class Outputs>
struct answer_codec;
// Of what nobody answers: that it was handled.
template <>
struct answer_codec<type_list<void>> {
  static std::optional<std::string> write(const caf::message& answer) {
    return answer.empty() ? std::optional<std::string>("") : std::nullopt;
  }
  static caf::message read(const std::string&) { return {}; }
};
template <class Out>
struct answer_codec<type_list<Out>> {
  static std::optional<std::string> write(const caf::message& answer) {
    if (!answer.match_elements<Out>())
      return std::nullopt;
    return answer.get_as<Out>(0).SerializeAsString();
  }
  static caf::message read(const std::string& bytes) { return from_bytes<Out>(bytes); }
};

template <class Handle>
void add_kinds(kind_map& kinds, bool message_kind::*accepts) {
  for_each_signature<Handle>([&]<class Signature>() {
    using input = typename signature_parts<Signature>::input;
    using answer = answer_codec<typename signature_parts<Signature>::outputs>;
    auto& kind = kinds[typeid(input)];
    kind.name = input::descriptor()->name();
    kind.*accepts = true;
    kind.one_way = signature_parts<Signature>::one_way;
    kind.query_ticket = &query_ticket<input>;
    kind.as_message = &as_message<input>;
    kind.patience = &patience<input>;
    kind.blocks = &blocks<input>;
    kind.from_bytes = &asked_by<input>;
    kind.answer_to_bytes = &answer::write;
    kind.answer_from_bytes = &answer::read;
  });
}

// Null: the bytes are no such message.
std::unique_ptr<request_type::message> parse_like(const request_type::message& empty,
                                                  const std::string& bytes) {
  std::unique_ptr<request_type::message> message(empty.New());
  return message->ParseFromString(bytes) ? std::move(message) : nullptr;
}

message_kind routed_kind(const request_type& type) {
  using message = request_type::message;
  static constexpr auto held = [](const void* at) -> const message& {
    return *static_cast<const message*>(at);
  };
  message_kind kind;
  kind.name = type.name();
  kind.for_router = true;
  kind.as_message = held;
  kind.patience = [&type](const void* at, nanoseconds hold_timeout) -> nanoseconds {
    return type.timeout(held(at), hold_timeout);
  };
  kind.blocks = [&type](const void* at) { return type.blocks(held(at)); };
  kind.query_ticket = [&type](const void* at) { return type.context(held(at)).ticket(); };
  kind.from_bytes = [&type](const std::string& bytes, const link_peer& peer) {
    auto request = parse_like(*type.is.request, bytes);
    if (!request)
      return caf::message();
    name_caller(type.mutable_context(*request), peer);
    type.on_receive(*request, peer.proven_names);
    return m::to_actor_message(std::move(request));
  };
  kind.answer_to_bytes = [&type](const caf::message& response) -> std::optional<std::string> {
    if (!m::holds(response, *type.is.response))
      return std::nullopt;
    return m::protobuf_in(response).SerializeAsString();
  };
  kind.answer_from_bytes = [&type](const std::string& bytes) {
    auto response = parse_like(*type.is.response, bytes);
    return response ? m::to_actor_message(std::move(response)) : caf::message();
  };
  return kind;
}

kind_map make_kinds() {
  kind_map kinds;
  for (const auto& type : all_request_types()) {
    const auto& empty = *type->is.request;
    kinds.emplace(typeid(empty), routed_kind(*type));
  }
  add_kinds<caf::typed_actor<caf::reacts_to<m::CancelQuery>>>(kinds, &message_kind::for_router);
  add_kinds<distant_raft_peer_actor>(kinds, &message_kind::for_raft_peer);
  return kinds;
}

const kind_map& all_kinds() {
  static const kind_map kinds = make_kinds();
  return kinds;
}

constexpr unsigned first_named_level = 10;

std::string name_at_level(const message_kind& kind, unsigned level) {
  return kind.name + "AtLevel" + std::to_string(level);
}

unsigned needed_level(const m::Command& command) {
  // Only the leader's validation marks these two. An older one takes a template for a plain policy.
  if (command.acl().policy_set().policy().rules().find(m::acl::name_variable) != std::string::npos)
    return m::policy_template_feature_level;
  if (command.acl().auth_method_set().method().type() == "oidc")
    return m::oidc_feature_level;
  return storage::needed_vocabulary(command);
}

unsigned needed_level(const message_kind& kind, const void* message) {
  static const auto* const write = find_kind(typeid(m::Propose));
  static const auto* const ca_change = find_kind(typeid(m::CaConfigure));
  if (&kind == write)
    return needed_level(static_cast<const m::Propose&>(kind.as_message(message)).command());
  const bool is_csr =
      &kind == ca_change && static_cast<const m::CaConfigure&>(kind.as_message(message)).has_csr();
  return is_csr ? storage::pending_ca_key_feature_level : 0;
}

}  // namespace

const message_kind* find_kind(const std::type_info& type) {
  const auto found = all_kinds().find(type);
  return found == all_kinds().end() ? nullptr : &found->second;
}

const message_kind* find_kind(const std::string& name) {
  static const auto by_name = [] {
    std::unordered_map<std::string, const message_kind*> kinds;
    for (const auto& [type, kind] : all_kinds())
      kinds.emplace(kind.name, &kind);
    for (const auto* kind : {find_kind(typeid(m::Propose)), find_kind(typeid(m::CaConfigure))}) {
      for (auto level = first_named_level; level <= m::latest_feature_level; ++level)
        kinds.emplace(name_at_level(*kind, level), kind);
    }
    return kinds;
  }();
  const auto found = by_name.find(name);
  return found == by_name.end() ? nullptr : found->second;
}

std::string feature_level_name(const message_kind& kind, const void* message) {
  const auto level = needed_level(kind, message);
  return level < first_named_level ? std::string() : name_at_level(kind, level);
}

m::OtherNode identity_of(const m::LinkGreeting& greeting, const std::vector<std::string>& names,
                         const certificate_scope& scope) {
  m::OtherNode peer;
  peer.set_name(greeting.node());
  peer.set_server(greeting.server() && !greeting.enrolls());
  peer.set_datacenter(greeting.datacenter());
  if (auto certificate = node_certificate_of(names, scope))
    *peer.mutable_certificate() = *std::move(certificate);
  return peer;
}

}  // namespace troupe::actors::link
