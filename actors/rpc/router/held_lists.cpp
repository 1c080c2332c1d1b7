#include "actors/rpc/router/held_lists.hpp"

#include <utility>

#include "actors/rpc/cache/request_key.hpp"
#include "actors/rpc/results/encoded_answer.hpp"
#include "actors/rpc/results/received_list.hpp"
#include "actors/runtime/io_thread.hpp"
#include "actors/runtime/isolation.hpp"
#include "actors/runtime/protobuf_messages.hpp"
#include "messages/catalog/catalog.pb.h"
#include "messages/limits/queries.hpp"

namespace troupe::actors::router {

namespace {

constexpr std::size_t decoded_inline_bytes_max = std::size_t{64} * 1024;

std::string held_list_key(const request_type& type, const request_type::message& request) {
  const std::unique_ptr<request_type::message> query(request.New());
  query->CopyFrom(request);
  const auto& caller = type.context(request);
  auto& context = type.mutable_context(*query);
  context.Clear();
  context.set_datacenter(caller.datacenter());
  context.set_token(presented_token(caller));
  cache::keep_what_is_asked(context, *type.mutable_options(*query), {});
  return cache::request_key(*query);
}

// Sharing a response costs a server memory, which pays off for what many agents watch.
bool is_instance_list(const request_type& type) {
  return type.is.response == &m::ServiceHealth::default_instance() ||
         type.is.response == &m::ServiceNodes::default_instance();
}

// Its rows may be held already, so only hold() knows whether it fits.
bool has_room_for_list(const m::EncodedAnswer& whole) {
  constexpr std::size_t decoded_factor = 16;
  const auto& held = received_lists_account();
  // Thousands of small watches would grow by more than their deltas are worth.
  if (whole.size() < m::limits::delta_list_bytes_min)
    return held.bytes() <= held.bytes_max() / 16;
  return std::max<std::size_t>(held.bytes(), whole.size() * decoded_factor) <=
         held.bytes_max() / 8 * 7;
}

}  // namespace

list_request held_lists::prepare(const request_type& type, request_type::message& request) {
  auto& context = type.mutable_context(request);
  list_request sent{.takes_rows = context.takes_rows()};
  context.clear_takes_rows();
  sent.takes_delta = type.is.shared && !context.has_delta() &&
                     (sent.takes_rows || (!context.takes_encoded() && is_instance_list(type)));
  if (!sent.takes_delta)
    return sent;
  const auto held = latest_.empty() ? latest_.end() : latest_.find(held_list_key(type, request));
  context.mutable_delta()->set_datacenter(context.datacenter());
  if (held == latest_.end())
    return sent;
  sent.base = held->second.list;
  context.mutable_delta()->set_base(sent.base->digest);
  return sent;
}

void held_lists::receive(const request_type& type, const request_type::message& request,
                         const list_request& sent, caf::message response, on_response done) {
  const auto& encoded = type.meta(m::protobuf_in(response))->encoded();
  const auto& context = type.context(request);
  const auto name = type.is.response->GetTypeName() + encoded.digest();
  // A response has no data if it names the base, or the caller's known_digest.
  const auto known = versions_.find(name);
  const bool is_held = known != versions_.end() && !known->second.list.expired();
  const bool is_to_be_held = encoded.list_field() != 0 &&
                             (sent.base || !encoded.copies().empty() || has_room_for_list(encoded));
  if (!is_held && !is_to_be_held) {
    if (sent.base)
      latest_.erase(held_list_key(type, request));
    if (context.takes_encoded() || encoded.digest().empty())
      return done(std::move(response));
    return deliver_decoded(std::move(response), std::move(done));
  }
  auto meta = std::move(meta_of_list(m::mutable_protobuf_in(response)));
  auto data = std::move(*meta.mutable_encoded());
  meta.clear_encoded();
  auto deliver = [this, key = held_list_key(type, request), meta = std::move(meta),
                  takes_rows = sent.takes_rows,
                  done = std::move(done)](const list_ptr& list) mutable {
    if (!list) {
      latest_.erase(key);
      done(std::nullopt);
    } else if (hold(key, list) && takes_rows) {
      done(attach_list(list, std::move(meta)));
    } else {
      deliver_copy(list, std::move(meta), std::move(done));
    }
  };
  decode(name, std::move(data), type, sent.base, std::move(deliver));
}

void held_lists::decode(const std::string& name, m::EncodedAnswer encoded, const request_type& type,
                        list_ptr base, on_list then) {
  sweep_later();
  auto& known = versions_[name];
  if (const auto list = known.list.lock())
    return then(list);
  known.waiting.push_back(std::move(then));
  if (known.waiting.size() > 1)
    return;
  const auto made = std::make_shared<list_ptr>();
  const bool is_slow = encoded.size() > decoded_inline_bytes_max;
  run(
      is_slow,
      [made, encoded = std::move(encoded), &type, base = std::move(base)] {
        (void)completes(fault_area::rpc, type.name(),
                        [&] { *made = decode_list(encoded, *type.is.response, base.get()); });
      },
      [alive = shared_from_this(), &known, made] {
        known.list = *made;
        for (const auto& each : std::exchange(known.waiting, {}))
          each(*made);
      });
}

void held_lists::deliver_copy(const list_ptr& list, m::QueryMeta meta, on_response done) {
  const auto response = std::make_shared<caf::message>(
      m::to_actor_message(std::unique_ptr<request_type::message>(list->head->New())));
  meta_of_list(m::mutable_protobuf_in(*response)) = std::move(meta);
  run(
      is_slow_to_copy(*list),
      [list, response] {
        if (!completes(fault_area::rpc, "copying a list",
                       [&] { list->copy_into(m::mutable_protobuf_in(*response)); }))
          *response = {};
      },
      [response, done = std::move(done)] {
        done(response->empty() ? std::nullopt : std::optional(std::move(*response)));
      });
}

void held_lists::deliver_decoded(caf::message response, on_response done) {
  auto& meta = meta_of_list(m::mutable_protobuf_in(response));
  const std::shared_ptr<const m::EncodedAnswer> encoded(meta.release_encoded());
  const auto made = std::make_shared<std::optional<caf::message>>(std::move(response));
  run(
      encoded->size() > decoded_inline_bytes_max,
      [made, encoded] {
        const auto decode_rows = [&] {
          if (!decode_answer(*encoded, m::mutable_protobuf_in(**made)))
            made->reset();
        };
        if (!completes(fault_area::rpc, "decoding a list", decode_rows))
          made->reset();
      },
      [made, done = std::move(done)] { done(std::move(*made)); });
}

bool held_lists::hold(const std::string& key, const list_ptr& list) {
  if (const auto& held = received_lists_account(); held.bytes() > held.bytes_max()) {
    latest_.erase(key);
    return false;
  }
  if (latest_.size() < m::limits::held_lists_max || latest_.contains(key))
    latest_[key] = {list};
  return true;
}

void held_lists::run(bool is_slow, std::function<void()> work, std::function<void()> done) {
  if (is_slow)
    return home_.run_beside(std::move(work), std::move(done));
  work();
  done();
}

void held_lists::sweep_later() {
  if (std::exchange(is_sweep_due_, true))
    return;
  home_.post_after(m::limits::shared_answer_unused_min, [weak = weak_from_this()] {
    if (const auto self = weak.lock())
      self->sweep();
  });
}

void held_lists::sweep() {
  is_sweep_due_ = false;
  const auto unused = std::make_shared<std::vector<list_ptr>>();
  const bool is_over = received_lists_account().bytes() > received_lists_account().bytes_max();
  for (auto& [key, held] : latest_) {
    if (!std::exchange(held.is_used, false) || is_over)
      unused->push_back(std::move(held.list));
  }
  std::erase_if(latest_, [](const auto& each) { return !each.second.list; });
  std::erase_if(versions_, [](const auto& each) {
    return each.second.list.expired() && each.second.waiting.empty();
  });
  // Freeing the rows would hold up the thread.
  run(
      !unused->empty(), [unused] { unused->clear(); }, [] {});
  if (!versions_.empty())
    sweep_later();
}

}  // namespace troupe::actors::router
