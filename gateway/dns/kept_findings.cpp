#include "gateway/dns/kept_findings.hpp"

#include <utility>

#include "gateway/dns/list_findings.hpp"
#include "messages/limits/dns.hpp"

namespace troupe::gateway::dns {

namespace limits = messages::limits;

namespace {

std::size_t kept_size(const findings& found) {
  return found.origin ? found.origin->digests.size() : found.instances.size();
}

bool is_worth_comparing(const findings& found) {
  return !found.place.empty() || found.instances.size() >= limits::dns_rows_compared_min;
}

}  // namespace

std::shared_ptr<const findings> kept_findings::find(std::string_view key, time_point now) const {
  const auto kept = entries_.find(key);
  if (kept == entries_.end() || now - kept->second.asked_at > limits::dns_rows_age_max)
    return nullptr;
  return kept->second.found;
}

std::shared_ptr<const findings> kept_findings::to_compare(std::string_view key) const {
  const auto kept = entries_.find(key);
  return kept != entries_.end() && is_worth_comparing(*kept->second.found) ? kept->second.found
                                                                           : nullptr;
}

void kept_findings::keep(const std::string& key, std::shared_ptr<const findings> found,
                         time_point asked_at) {
  if (const auto kept = entries_.find(key); kept != entries_.end() && kept->second.found == found) {
    kept->second.asked_at = asked_at;
    return;
  }
  const auto more = kept_size(*found) * bytes_per_instance;
  const auto is_filled = [&](std::size_t quarters) {
    return entries_.size() >= limits::dns_rows_kept_max / 4 * quarters ||
           account_.bytes() + more > account_.bytes_max() / 4 * quarters;
  };
  forget(key);
  if (is_filled(4)) {
    // The small ones first: they are cheap to read again.
    drop_old(asked_at, limits::dns_rows_compared_min);
    if (is_filled(3))
      drop_old(asked_at, SIZE_MAX);
  }
  if (is_filled(4))
    return;
  account_.add(more);
  entries_[key] = {std::move(found), asked_at};
}

void kept_findings::forget(const std::string& key) {
  if (const auto kept = entries_.extract(key))
    account_.remove(kept_size(*kept.mapped().found) * bytes_per_instance);
}

void kept_findings::sweep(time_point now) {
  drop_old(now, account_.bytes() > account_.bytes_max() ? SIZE_MAX : 0);
}

void kept_findings::drop_old(time_point now, std::size_t spared_size_min) {
  std::erase_if(entries_, [&](const auto& each) {
    const auto& found = *each.second.found;
    const auto age_max = is_worth_comparing(found) && kept_size(found) >= spared_size_min
                             ? limits::dns_rows_compared_age_max
                             : limits::dns_rows_age_max;
    const bool old = now - each.second.asked_at > age_max;
    if (old)
      account_.remove(kept_size(found) * bytes_per_instance);
    return old;
  });
}

}  // namespace troupe::gateway::dns
