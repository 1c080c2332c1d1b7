#include "actors/mesh/ca/leaf_core.hpp"

#include <algorithm>
#include <utility>

#include "actors/runtime/backoff.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/ca.hpp"

namespace troupe::actors::leaves {

using messages::errc;
using messages::failure;
using messages::LeafCertificate;
namespace limits = messages::limits;

namespace {

constexpr nanoseconds pause_min = std::chrono::seconds{1};
constexpr nanoseconds pause_max = std::chrono::minutes{1};
constexpr nanoseconds date_pause_min = std::chrono::seconds{5};
constexpr nanoseconds date_pause_max = std::chrono::minutes{10};

bool is_for(const question& asked, const order& which) {
  return asked.service == which.service && asked.token == which.token && asked.names == which.names;
}

}  // namespace

messages::result<void> check_service_name(std::string_view service) {
  if (service.size() <= limits::leaf_service_bytes_max)
    return {};
  messages::limit_reached<"leaf_service_bytes_max">();
  return failure{errc::bad_request, "a certificate's service name can have at most " +
                                        std::to_string(limits::leaf_service_bytes_max) + " bytes"};
}

leaf_core::leaf_core(std::uint64_t random_seed)
    : random_(static_cast<std::minstd_rand::result_type>(random_seed)) {}

void leaf_core::ask(question asked, time_point now) {
  const order which{asked.service, asked.token, asked.names};
  // The node's own certificate, which has no service, is never refused.
  if (!kept_.contains(which) && !which.service.empty()) {
    if (auto room = make_room(which); !room) {
      answers_.push_back({asked.id, room.error()});
      return;
    }
  }
  auto& one = kept_[which];
  one.asked_at = now;
  one.is_asked_for = true;
  const bool is_good = one.ends > now;
  if (is_good && (asked.min_index == 0 || asked.min_index != one.leaf.modify_index())) {
    answers_.push_back({asked.id, one.leaf});
    return;
  }
  if (!is_good)
    order_now(which, one, true);
  const auto id = asked.id;
  waiting_.emplace(id, std::move(asked));
}

// With its certificate and key, whether they are there yet or not.
std::size_t leaf_core::bytes_of(const order& which) {
  constexpr std::size_t usual_bytes = 2048;
  constexpr std::size_t copies_of_name = 8;  // percent-encoded in the URI, and again in the PEM
  auto bytes = usual_bytes + copies_of_name * which.service.size() + which.token.size();
  for (const auto& name : which.names)
    bytes += copies_of_name * name.size();
  return bytes;
}

// Evicts the least recently requested certificates that nobody waits for.
messages::result<void> leaf_core::make_room(const order& which) {
  if (urgent_.size() >= limits::leaf_requests_queued_max) {
    messages::limit_reached<"leaf_requests_queued_max">();
    return failure{errc::too_many_requests,
                   "too many certificates are waiting to be signed, try again later"};
  }
  auto bytes = bytes_of(which);
  for (const auto& each : kept_)
    bytes += bytes_of(each.first);
  const auto is_full = [&] {
    return kept_.size() >= services_max || bytes > limits::leaf_cache_bytes_max;
  };
  if (!is_full())
    return {};
  std::set<std::pair<std::string_view, std::string_view>> watched;
  for (const auto& [id, asked] : waiting_)
    watched.emplace(asked.service, asked.token);
  while (is_full()) {
    auto oldest = kept_.end();
    for (auto each = kept_.begin(); each != kept_.end(); ++each) {
      const auto& [its, one] = *each;
      if ((oldest == kept_.end() || one.asked_at < oldest->second.asked_at) && !one.is_ordered &&
          !watched.contains({its.service, its.token}))
        oldest = each;
    }
    if (oldest == kept_.end()) {
      messages::limit_reached<"leaf_cache_bytes_max">();
      return failure{errc::too_many_requests, "too many services have certificates of this agent"};
    }
    bytes -= bytes_of(oldest->first);
    kept_.erase(oldest);
  }
  return {};
}

std::optional<std::uint64_t> leaf_core::cancel(std::uint64_t ticket) {
  const auto found = std::find_if(waiting_.begin(), waiting_.end(), [&](const auto& each) {
    return ticket != 0 && each.second.ticket == ticket;
  });
  if (found == waiting_.end())
    return std::nullopt;
  const auto id = found->first;
  waiting_.erase(found);
  return id;
}

void leaf_core::on_signed(const order& which, LeafCertificate leaf, std::string root_id,
                          nanoseconds valid, time_point now) {
  in_flight_.erase(which);
  if (valid <= nanoseconds{0})
    return on_refused(
        which, {errc::failed, "the new certificate has already expired by this agent's clock"},
        now);
  const auto found = kept_.find(which);
  if (found == kept_.end())
    return;
  auto& one = found->second;
  const auto before = one.leaf.modify_index();
  const bool first = before == 0;
  // An index only grows, and every other certificate has another one.
  leaf.set_modify_index(std::max(leaf.modify_index(), before + 1));
  leaf.set_create_index(first ? leaf.modify_index() : one.leaf.create_index());
  one.leaf = std::move(leaf);
  one.root_id = std::move(root_id);
  one.is_ordered = one.is_asked_for = false;
  one.pause = nanoseconds{0};
  one.failures.on_success();
  one.ends = now + valid;
  std::uniform_int_distribution<nanoseconds::rep> later(
      0, std::max<nanoseconds::rep>(valid.count(), 0) / 6);
  // Certificates get ever shorter as their CA nears its expiry.
  const auto pause = std::max(valid * 2 / 3 + nanoseconds{later(random_)}, pause_min);
  one.renewed_at = former_roots_.contains(one.root_id) ? now : now + pause;
  answer_all(which, one.leaf);
}

void leaf_core::on_refused(const order& which, const failure& why, time_point now) {
  in_flight_.erase(which);
  const auto found = kept_.find(which);
  if (found == kept_.end())
    return;
  auto& one = found->second;
  one.is_ordered = false;
  if (one.ends > now && why.code != errc::forbidden) {
    one.pause = backoff{pause_min, pause_max}.next(one.pause);
    one.renewed_at = now + one.pause;
    if (!which.service.empty())  // the keeper reports the node's own
      one.failures.on_failure("Renewing the certificate of a service", why, one.pause);
    return;
  }
  kept_.erase(found);
  answer_all(which, why);
}

void leaf_core::reauthorize(const std::function<messages::result<void>(const order&)>& check) {
  std::erase_if(kept_, [&](const auto& each) {
    const auto allowed = check(each.first);
    if (!allowed)
      answer_all(each.first, allowed.error());
    return !allowed;
  });
}

// What a former root signed is still good, and soon not.
void leaf_core::on_roots(const messages::CaRoots& all) {
  former_roots_.clear();
  for (const auto& root : all.roots()) {
    if (!root.active())
      former_roots_.insert(root.id());
  }
  for (auto& [which, one] : kept_) {
    if (former_roots_.contains(one.root_id))
      one.renewed_at = time_point::min();
  }
}

std::size_t leaf_core::check_dates(std::int64_t unix_ns, time_point now) {
  std::size_t renewed = 0;
  for (auto& [which, one] : kept_) {
    if (one.is_ordered || now < one.date_check_at)
      continue;
    if (one.leaf.valid_after() <= unix_ns && unix_ns < one.leaf.valid_before()) {
      one.date_pause = nanoseconds{0};
      continue;
    }
    one.date_pause = backoff{date_pause_min, date_pause_max}.next(one.date_pause);
    one.date_check_at = now + one.date_pause;
    one.renewed_at = now;
    ++renewed;
  }
  return renewed;
}

void leaf_core::on_time(time_point now) {
  for (auto each = waiting_.begin(); each != waiting_.end();) {
    auto& [id, asked] = *each;
    const auto& one = kept_.at({asked.service, asked.token, asked.names});
    if (asked.deadline <= now && one.ends <= now)  // what becomes of the order is their answer
      asked.deadline = time_point::max();
    if (asked.deadline > now) {
      ++each;
      continue;
    }
    answers_.push_back({id, one.leaf});
    each = waiting_.erase(each);
  }
  for (auto each = kept_.begin(); each != kept_.end();) {
    auto& [which, one] = *each;
    const bool is_due = one.renewed_at <= now && !one.is_ordered;
    if (is_due && !one.is_asked_for && !somebody_waits(which)) {
      each = kept_.erase(each);
      continue;
    }
    if (is_due)
      order_now(which, one, which.service.empty());
    ++each;
  }
}

time_point leaf_core::next_deadline() const {
  auto next = time_point::max();
  for (const auto& [which, one] : kept_) {
    if (!one.is_ordered)
      next = std::min(next, one.renewed_at);
  }
  for (const auto& [id, asked] : waiting_)
    next = std::min(next, asked.deadline);
  return next;
}

std::vector<order> leaf_core::take_orders() {
  std::vector<order> taken;
  for (auto* queue : {&urgent_, &renewals_}) {
    while (!queue->empty() && in_flight_.size() < limits::leaf_requests_in_flight_max) {
      auto next = std::move(queue->front());
      queue->pop_front();
      const auto found = kept_.find(next);  // it may have been dropped or signed meanwhile
      if (found != kept_.end() && found->second.is_ordered && in_flight_.insert(next).second)
        taken.push_back(std::move(next));
    }
  }
  return taken;
}

std::vector<answer> leaf_core::take_answers() {
  return std::exchange(answers_, {});
}

void leaf_core::order_now(const order& which, kept& one, bool is_urgent) {
  if (std::exchange(one.is_ordered, true))
    return;
  (is_urgent ? urgent_ : renewals_).push_back(which);
}

void leaf_core::answer_all(const order& which, const messages::result<LeafCertificate>& outcome) {
  std::erase_if(waiting_, [&](const auto& each) {
    if (!is_for(each.second, which))
      return false;
    answers_.push_back({each.first, outcome});
    return true;
  });
}

bool leaf_core::somebody_waits(const order& which) const {
  return std::any_of(waiting_.begin(), waiting_.end(),
                     [&](const auto& each) { return is_for(each.second, which); });
}

}  // namespace troupe::actors::leaves
