// One lookup across datacenters and peers: what to request, and when a caller gets its response.
// Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "messages/lookup/lookup.pb.h"
#include "messages/lookup/sources.hpp"

namespace troupe::actors::lookup {

namespace m = troupe::messages;
using time_point = std::chrono::steady_clock::time_point;

struct source_rows {
  std::shared_ptr<const google::protobuf::Message> rows;  // a response without its meta
  m::QueryMeta meta;
  time_point current_until = time_point::max();  // max(): they are current
  std::size_t bytes = 0;
};

struct source {
  std::string name;
  source_rows last = {};
  std::optional<m::failure> error = {};  // of the latest request
  std::uint64_t fetch = 0;               // in flight; 0: none
  time_point due = {};                   // of the next request
  time_point listed = {};                // when a server last named it
  bool has_new_rights = false;           // since the last listing
  bool has_former_rights = false;  // its rows may predate a change of the caller's permissions
  // Derived from the above.
  bool shows_rows = false;
  bool is_marked = false;  // as last known
};

struct lookup_caller {
  std::uint64_t min_index = 0;
  std::uint64_t revision = 0;  // that a stream has seen; 0: unknown
  bool allows_partial = true;
  std::chrono::milliseconds deadline{0};
  time_point arrived = {};
  time_point until = {};  // the end of a blocking query
};

class lookup_core {
 public:
  // A watched lookup follows its sources. Any other requests each once. Without `last_known_max`,
  // last known rows are neither marked nor dropped.
  lookup_core(const m::source_list& wanted, bool is_watched,
              std::optional<std::chrono::milliseconds> last_known_max, time_point now);

  void on_time(time_point now);

  void on_listing(const m::result<m::LookupSources>& listing, time_point now);
  void on_fetched(std::uint64_t fetch, m::result<source_rows> response, time_point now);

  struct fetch_order {
    std::uint64_t fetch;
    std::string source;
    std::uint64_t min_index;
    std::uint64_t rights;  // by which its rows were filtered; 0: unknown
  };
  struct duties {
    bool list_sources = false;
    std::vector<fetch_order> fetches;
  };
  duties take_duties(time_point now);
  time_point next_deadline() const;

  // When the caller gets meta() and the rows, unless the revision changes first.
  m::result<time_point> response_time(const lookup_caller& caller, time_point now) const;

  std::uint64_t revision() const { return revision_; }
  const m::QueryMeta& meta() const { return meta_; }
  const std::vector<source>& sources() const { return sources_; }  // nearest first
  bool wants_peers() const;
  bool has_ended() const { return refusal_.has_value(); }

 private:
  std::vector<std::string> select(const m::LookupSources& listing) const;
  void note_grants(const m::LookupSources& listing, time_point now);
  void drop_unreachable_rows(time_point now);
  void list_by(time_point due);
  void summarize(time_point now);
  m::failure first_error() const;
  m::result<void> check_complete() const;

  std::set<std::string> wanted_;
  bool is_watched_;
  std::optional<std::chrono::milliseconds> last_known_max_;
  time_point listing_due_;
  time_point awaited_since_;    // the latest source that was added
  std::string own_datacenter_;  // empty before the first listing
  std::vector<source> sources_;
  std::optional<m::failure> refusal_;
  std::uint64_t fetches_ = 0;
  std::uint64_t revision_ = 0;
  std::optional<std::uint64_t> grants_;
  // Derived from the sources.
  m::QueryMeta meta_;
  bool is_awaiting_ = true;
  bool has_rows_ = false;
  time_point next_expiry_ = time_point::max();
};

}  // namespace troupe::actors::lookup
