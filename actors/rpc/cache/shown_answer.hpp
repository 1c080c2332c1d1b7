// What somebody is shown of a cached answer: encoded once for all with the same rights, or a copy.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "actors/blocking_query/import_access.hpp"
#include "actors/blocking_query/visible.hpp"
#include "actors/rpc/cache/request_cache_core.hpp"
#include "actors/runtime/encoded_answer.hpp"

namespace troupe::actors::cache {

// A cached answer never changes, so its address names it. It was made by make_shared: no other one
// gets that address while the weak pointer lives.
inline shared_answers::question_ptr question_for(shared_answers& shown, const message_ptr& answer) {
  auto words = std::to_string(reinterpret_cast<std::uintptr_t>(answer.get()));
  if (auto known = shown.find(words))
    return known;
  return shown.add(std::move(words), [place = message_ptr::weak_type(answer)](
                                         auto& reply, const auto& rows, const auto& previous) {
    return encode_answer(reply, rows, previous);
  });
}

// Like show_what_may_be_seen(), which is for local rows.
template <class Answer>
m::result<bool> show_visible_imports(access_control& rules, const m::RequestContext& asked,
                                     Answer& answer) {
  const auto who = rules.find(asked);
  if (!who)
    return who.error();
  return leave_visible(*reads::reader_of_imports(**who), answer) && is_named(**who);
}

template <class Request>
m::result<answer_to<Request>> visible_copy(const access_rules& access, const Request& asked,
                                           answer_to<Request> reply) {
  if constexpr (!requires { rule<Request>::is_for_everybody; }) {
    const auto left_out = access && !asked.options().peer().empty()
                              ? show_visible_imports(*access, asked.context(), reply)
                              : show_what_may_be_seen(access, asked, reply);
    if (!left_out)
      return left_out.error();
    reply.mutable_meta()->set_filtered(reply.meta().filtered() || *left_out);
  }
  return reply;
}

// `shown_to`: the caller, if it was looked up just now.
template <class Request>
m::result<answer_to<Request>> shown_answer(shared_answers& shown, const access_rules& access,
                                           const Request& asked, const message_ptr& answer,
                                           std::optional<audience> shown_to = {}) {
  const auto& whole = static_cast<const answer_to<Request>&>(*answer);
  const auto& context = asked.context();
  if (!shown_to || !access)
    shown_to = audience::of(access, context);
  if (!shown_to || !context.takes_encoded())
    return visible_copy(access, asked, whole);
  const auto same = shown.variant(question_for(shown, answer), shown_to->rights());
  if (!same->answer.written) {
    auto rows = visible_copy(access, asked, whole);
    if (!rows || !shown_to->still_has(access, context))
      return rows;
    const bool is_filtered = rows->meta().filtered();
    rows->clear_meta();
    shown.keep(same, {.written = same->write(*rows, {}, nullptr), .is_filtered = is_filtered});
    if (!same->answer.written)
      return visible_copy(access, asked, whole);
  }
  answer_to<Request> reply;
  auto& meta = *reply.mutable_meta() = whole.meta();
  meta.set_filtered(same->answer.is_filtered);
  put_encoded(*same->answer.written, context, meta);
  return reply;
}

}  // namespace troupe::actors::cache
