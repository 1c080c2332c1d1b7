// What somebody is shown of a cached answer: encoded once for all with the same rights, or a copy.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "actors/blocking_query/import_access.hpp"
#include "actors/blocking_query/visible.hpp"
#include "actors/catalog/requests.hpp"
#include "actors/rpc/cache/request_cache_core.hpp"
#include "actors/rpc/results/encoded_answer.hpp"
#include "actors/rpc/results/received_list.hpp"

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

// The responses whose rows the cache shares with the router and with its callers.
template <class Answer>
concept instance_list =
    std::is_same_v<Answer, m::ServiceHealth> || std::is_same_v<Answer, m::ServiceNodes>;

// Nearly always so, since the servers have filtered it. Decided once for equal permissions.
template <class Request>
bool sees_every_row(shared_answers& shown, const access_rules& access, const Request& asked,
                    const cached_answer& found) {
  using row = std::conditional_t<std::is_same_v<answer_to<Request>, m::ServiceHealth>,
                                 m::CheckServiceNode, m::ServiceNode>;
  if (!access)
    return true;
  const auto who = access->find(asked.context());
  if (!who || (*who)->rights.empty())
    return false;
  auto& verdict =
      shown.variant(question_for(shown, found.answer), "rows/" + (*who)->rights)->answer;
  if (std::exchange(verdict.version, 1) == 0) {
    const auto reader = asked.options().peer().empty() ? *who : reads::reader_of_imports(**who);
    verdict.is_filtered = !std::ranges::all_of(found.list->rows.rows, [&](const row_ptr& each) {
      return reads_entry(*reader, each->as<row>());
    });
  }
  return !verdict.is_filtered;
}

// `shown_to`: the caller, if it was looked up just now.
template <class Request>
m::result<answer_to<Request>> shown_answer(shared_answers& shown, const access_rules& access,
                                           const Request& asked, const cached_answer& found,
                                           std::optional<audience> shown_to = {}) {
  const auto& whole = static_cast<const answer_to<Request>&>(*found.answer);
  const auto copy = [&] {
    auto reply = whole;
    if (found.list)
      found.list->copy_into(reply);
    return visible_copy(access, asked, std::move(reply));
  };
  const auto& context = asked.context();
  if (!shown_to || !access)
    shown_to = audience::of(access, context);
  if (!shown_to || !context.takes_encoded())
    return copy();
  const auto same = shown.variant(question_for(shown, found.answer), shown_to->rights());
  if (!same->answer.written) {
    auto rows = copy();
    if (!rows || !shown_to->still_has(access, context))
      return rows;
    const bool is_filtered = rows->meta().filtered();
    rows->clear_meta();
    shown.keep(same, {.written = same->write(*rows, {}, nullptr), .is_filtered = is_filtered});
    if (!same->answer.written)
      return copy();
  }
  answer_to<Request> reply;
  auto& meta = *reply.mutable_meta() = whole.meta();
  meta.set_filtered(same->answer.is_filtered);
  put_encoded(*same->answer.written, context, meta);
  return reply;
}

}  // namespace troupe::actors::cache
