// What an asker is; only for askers_of_*.cpp.
#pragma once

#include <type_traits>
#include <utility>

#include "actors/runtime/errors.hpp"
#include "actors/runtime/signatures.hpp"
#include "gateway/http/askers.hpp"

namespace troupe::gateway {

template <class Reply>
bool is_large(const Reply& reply) {
  if constexpr (requires { reply.meta().is_large(); })
    return reply.meta().is_large();
  else
    return false;
}

// One for all answers, where a lambda would be compiled for each.
struct failure_taker {
  gateway& self;
  std::uint64_t ticket;
  const renderer& how;

  void operator()(const caf::error& why) const {
    self.on_failure(ticket, actors::from_caf(why), how);
  }
};

template <class Reply, class Sent>
void take_answer(gateway& self, Sent sent, std::uint64_t ticket, const renderer& how) {
  sent.then(
      [&self, ticket, &how](Reply& reply) {
        if constexpr (requires { reply.meta().question(); }) {
          if (reply.meta().question() != 0)
            return self.on_shared_answer(ticket, reply.meta());
          if (reply.meta().has_encoded())
            return self.on_encoded_answer(ticket, reply, *reply.mutable_meta(), how);
        }
        self.on_answer(ticket, reply, is_large(reply), how);
      },
      failure_taker{self, ticket, how});
}

template <class Message, class Reply>
void ask_one(gateway& self, const caf::actor& whom, google::protobuf::Message& message,
             std::uint64_t ticket, const renderer& how) {
  take_answer<Reply>(self,
                     self.request(whom, caf::infinite, std::move(static_cast<Message&>(message))),
                     ticket, how);
}

template <class Reply>
struct reply_of;
template <class Reply>
struct reply_of<caf::detail::type_list<Reply>> {
  using type = Reply;
};

template <class Handle>
void add_askers(asker_map& all) {
  actors::for_each_signature<Handle>([&]<class Signature>() {
    using parts = actors::signature_parts<Signature>;
    if constexpr (!parts::one_way) {
      using message = typename parts::input;
      all.emplace(message::descriptor(),
                  &ask_one<message, typename reply_of<typename parts::outputs>::type>);
    }
  });
}

}  // namespace troupe::gateway
