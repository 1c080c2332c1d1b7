// A server's copies of OIDC discovery documents and key sets. It decides when to fetch and does no
// I/O. Logins are unauthenticated, so they must not control the rate of requests to a provider. Any
// thread may use it.
#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <tuple>

#include "messages/acl/acl.pb.h"

namespace troupe::actors {

class document_cache {
 public:
  using time_point = std::chrono::steady_clock::time_point;

  static constexpr std::chrono::minutes fresh_for{5};
  static constexpr std::chrono::hours usable_for{24};         // while the provider fails
  static constexpr std::chrono::seconds refetch_interval{5};  // after a refresh or a failure
  static constexpr std::size_t documents_max = 256;

  struct decision {
    std::optional<messages::AclOutsideAnswer>
        response;        // unset: look again after the pending fetch
    bool fetch = false;  // the caller must fetch the document and store() the outcome
  };

  decision lookup(const messages::AclOutsideRequest& request, time_point now) {
    const std::lock_guard lock(mutex_);
    auto& found = entry_for(request, now);
    if (found.document && now - found.fetched_at >= usable_for)
      found.document.reset();
    if (found.document && now - found.fetched_at < fresh_for && !request.refresh())
      return {found.document};
    const bool fetch = !found.fetching && now >= found.next_fetch_at;
    found.fetching = found.fetching || fetch;
    // Once the provider is known to fail, logins do not wait for further attempts.
    if (found.fetching && (request.refresh() || !found.failure || !found.document))
      return {std::nullopt, fetch};
    return {found.document ? found.document : found.failure, fetch};
  }

  // `retry_after`: the pause that the provider asked for.
  void store(const messages::AclOutsideRequest& request, messages::AclOutsideAnswer response,
             time_point now, std::chrono::seconds retry_after = {}) {
    const std::lock_guard lock(mutex_);
    auto& found = entry_for(request, now);
    found.fetching = false;
    if (response.error().empty() && response.status() / 100 == 2) {
      found.document = std::move(response);
      found.fetched_at = now;
      found.failure.reset();
    } else {
      found.failure = std::move(response);
    }
    if (found.failure || request.refresh())
      found.next_fetch_at =
          now + std::clamp<std::chrono::seconds>(retry_after, refetch_interval, fresh_for);
  }

 private:
  using key = std::tuple<std::string, std::string, std::uint64_t>;
  struct entry {
    std::optional<messages::AclOutsideAnswer> document;
    std::optional<messages::AclOutsideAnswer> failure;  // of the last fetch
    time_point fetched_at;
    time_point next_fetch_at;
    time_point used_at;
    bool fetching = false;
  };

  entry& entry_for(const messages::AclOutsideRequest& request, time_point now) {
    const key wanted{request.url(), request.ca_cert(), request.cache_version()};
    if (entries_.size() >= documents_max && !entries_.contains(wanted))
      entries_.erase(std::min_element(
          entries_.begin(), entries_.end(),
          [](const auto& a, const auto& b) { return a.second.used_at < b.second.used_at; }));
    auto& found = entries_[wanted];
    found.used_at = now;
    return found;
  }

  std::mutex mutex_;
  std::map<key, entry> entries_;
};

}  // namespace troupe::actors
