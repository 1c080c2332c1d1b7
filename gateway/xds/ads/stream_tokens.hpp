// The tokens of the ADS actor's streams. Each is resolved once, however many streams use it.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>

#include "gateway/xds/ads/ads_handle.hpp"
#include "gateway/xds/ads/catalog_records.hpp"

namespace troupe::gateway::xds {

class stream_tokens {
 public:
  // Called for each stream whose permissions may have changed. It may remove the stream.
  using reviewer = std::function<void(stream_id, const messages::result<actors::caller_ptr>&)>;

  stream_tokens(ads_base& self, const ads_settings& settings, reviewer on_change)
      : self_(self), settings_(settings), on_change_(std::move(on_change)) {}

  void add(const std::string& token, stream_id id) { tokens_[token].streams.insert(id); }
  void remove(const std::string& token, stream_id id);

  // Null: there is no access control.
  messages::result<actors::caller_ptr> caller_of(const std::string& token) const;
  void resolve(const std::string& token, const std::function<void()>& then);
  // Call it when ACLs change, and once a second: nobody announces that a token has expired.
  void review_all();

 private:
  struct token_use {
    std::set<stream_id> streams;
    actors::caller_ptr reviewed;
    bool is_resolving = false;
  };

  void review(const std::string& token);

  ads_base& self_;
  const ads_settings& settings_;
  reviewer on_change_;
  std::unordered_map<std::string, token_use> tokens_;
};

}  // namespace troupe::gateway::xds
