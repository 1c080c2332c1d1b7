// The routers and readers. Their interfaces are open: a request can be sent to them, with its
// response type checked, wherever its feature's requests.hpp is included. So a new one changes no
// handle type.
#pragma once

#include <tuple>
#include <type_traits>

#include <caf/replies_to.hpp>
#include <caf/response_type.hpp>
#include <caf/typed_actor.hpp>

#include "actors/rpc/request_rule.hpp"
#include "actors/runtime/protobuf_messages.hpp"
#include "actors/runtime/signatures.hpp"
#include "messages/change_set.pb.h"

namespace troupe::actors {

// Stands in a handle's signatures for all requests of that answerer; a router takes everybody's.
template <answerer who>
struct any_request {};

template <answerer who, class Request>
concept takes_request = requires {
  typename rule<Request>::answer;
}
&&(who == answerer::router || who == rule<Request>::by);

// On each io_thread. CancelQuery goes to whichever actor has the query with that ticket.
using router_actor =
    caf::typed_actor<caf::reacts_to<any_request<answerer::router>>, caf::reacts_to<m::CancelQuery>>;

// Reads and blocking queries for the connections of one io_thread. A ChangeSet from the state
// machine wakes the queries that it touches.
template <answerer who>
using reader_handle =
    caf::typed_actor<caf::reacts_to<any_request<who>>, caf::reacts_to<m::CancelQuery>,
                     caf::reacts_to<m::ChangeSet>>;
using kv_shard_actor = reader_handle<answerer::kv_shard>;
// Nodes, services, checks, coordinates and the timeline.
using catalog_actor = reader_handle<answerer::catalog>;
// Every other feature's tables.
using state_reader_actor = reader_handle<answerer::state_reader>;

// Takes no messages: only timers and responses drive it.
using background_actor = caf::typed_actor<caf::reacts_to<caf::ok_atom>>;

// The handle type of an answerer. A feature specializes it in its interface.hpp, and a rule does
// not compile unless that type takes its request.
template <answerer who>
struct handler : std::type_identity<reader_handle<who>> {};
template <answerer who>
using handler_actor = typename handler<who>::type;

namespace detail {

template <class Signature>
struct signature_says_who_asks;
template <class In, class Out>
struct signature_says_who_asks<handler_signature<In, Out>> {
  static constexpr bool value = std::is_void_v<Out> || says_who_asks<In>;
};
template <class Signatures>
struct all_say_who_asks;
template <class... Signatures>
struct all_say_who_asks<type_list<Signatures...>> {
  static constexpr bool value = (signature_says_who_asks<Signatures>::value && ...);
};

}  // namespace detail

// Whoever answers people, programs and other nodes is told who asks. What the servers say to agree,
// and what a node asks its own pools and disks, is asked by nobody else.
template <class... Actors>
concept are_told_who_asks = (detail::all_say_who_asks<typename Actors::signatures>::value && ...);

}  // namespace troupe::actors

template <troupe::actors::answerer who, class... More, class Request>
requires troupe::actors::takes_request<who, Request>
struct caf::response_type<
    troupe::actors::type_list<
        troupe::actors::handler_signature<troupe::actors::any_request<who>, void>, More...>,
    Request> {
  static constexpr bool valid = true;
  using type = troupe::actors::type_list<troupe::actors::answer_to<Request>>;
  using tuple_type = std::tuple<troupe::actors::answer_to<Request>>;
  using delegated_type = caf::delegated<troupe::actors::answer_to<Request>>;
};
