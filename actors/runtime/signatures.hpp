// The messages of an actor's interface, one after the other, for what is made of each of them.
#pragma once

#include <utility>

#include <caf/replies_to.hpp>

namespace troupe::actors {

template <class... Ts>
using type_list = caf::detail::type_list<Ts...>;
template <class In, class... Outs>
using handler_signature = caf::typed_mpi<type_list<In>, caf::output_tuple<Outs...>>;

template <class Signature>
struct signature_parts;
template <class In, class... Outs>
struct signature_parts<handler_signature<In, Outs...>> {
  using input = In;
  using outputs = caf::detail::type_list<Outs...>;  // of what nobody answers: void
  static constexpr bool one_way = std::is_same_v<outputs, caf::detail::type_list<void>>;
};

namespace detail {

template <class Visit, class... Ts>
void for_each_type(caf::detail::type_list<Ts...>, Visit&& visit) {
  (visit.template operator()<Ts>(), ...);
}

}  // namespace detail

// Calls visit.template operator()<Signature>() for each.
template <class Handle, class Visit>
void for_each_signature(Visit&& visit) {
  detail::for_each_type(typename Handle::signatures{}, visit);
}

}  // namespace troupe::actors
