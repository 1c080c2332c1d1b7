#include "actors/peering/sync/export_ledger.hpp"

#include <utility>

#include <fmt/core.h>

namespace troupe::actors::peering {

std::vector<std::string> export_ledger::service_keys() const {
  std::vector<std::string> keys;
  for (auto at = held_.begin(); at != held_.end();) {
    auto bound = keys.emplace_back(service_key_of(at->first));
    ++bound.back();  // past its instances
    at = held_.lower_bound(bound);
  }
  return keys;
}

std::optional<std::string> export_ledger::next_key(std::string_view after) const {
  auto next = key_after(held_, after);
  keep_smaller(next, key_after(withheld_, after));
  return next;
}

void export_ledger::put(const std::string& key, held_item item) {
  const auto [at, is_new] = held_.try_emplace(key);
  if (is_new && is_service_key(key))
    ++services_;
  bytes_ = bytes_ - at->second.bytes + item.bytes;
  at->second = item;
}

bool export_ledger::erase(std::string_view key) {
  const auto found = held_.find(key);
  if (found == held_.end())
    return false;
  if (is_service_key(key))
    --services_;
  bytes_ -= found->second.bytes;
  held_.erase(found);
  return true;
}

void export_ledger::erase_instances(const std::string& service) {
  for (auto at = held_.upper_bound(service); at != held_.end() && at->first.starts_with(service);) {
    bytes_ -= at->second.bytes;
    at = held_.erase(at);
  }
  for (auto key = key_after(withheld_, service); key && key->starts_with(service);
       key = key_after(withheld_, service))
    release(*key);
}

std::string export_ledger::exceeded_limit(const std::string& key, std::size_t bytes) const {
  const auto found = held_.find(key);
  const bool is_new = found == held_.end();
  if (is_service_key(key)) {
    return is_new && services_ >= capacity_.services
               ? fmt::format("a peering carries at most {} services", capacity_.services)
               : "";
  }
  if (is_new && held_.size() - services_ >= capacity_.instances)
    return fmt::format("a peering carries at most {} instances", capacity_.instances);
  if (bytes_ - (is_new ? 0 : found->second.bytes) + bytes > capacity_.bytes)
    return fmt::format("a peering carries at most {} MiB", capacity_.bytes >> 20U);
  return {};
}

void export_ledger::withhold(const std::string& key, std::string reason,
                             std::optional<std::size_t> needs_bytes) {
  withheld_[key] = {std::move(reason), needs_bytes.value_or(0)};
  if (needs_bytes)
    waiting_for_room_.at(is_service_key(key) ? 0 : 1).insert(key);
}

void export_ledger::release(std::string_view key) {
  const auto found = withheld_.find(key);
  if (found == withheld_.end())
    return;
  for (auto& waiting : waiting_for_room_)
    waiting.erase(found->first);
  withheld_.erase(found);
}

std::optional<std::string> export_ledger::next_with_room() const {
  for (const auto& waiting : waiting_for_room_) {
    if (!waiting.empty() &&
        exceeded_limit(*waiting.begin(), withheld_.at(*waiting.begin()).bytes).empty())
      return *waiting.begin();
  }
  return std::nullopt;
}

std::string export_ledger::omissions() const {
  if (withheld_.empty())
    return {};
  const auto& reason = withheld_.begin()->second.reason;
  return withheld_.size() == 1 ? reason
                               : fmt::format("{} (and {} more)", reason, withheld_.size() - 1);
}

}  // namespace troupe::actors::peering
