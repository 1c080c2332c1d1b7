// Large policies, parsed once for all tokens that have them. Thread-safe and bounded.
#pragma once

#include <cstddef>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>

#include "messages/acl/permissions.hpp"

namespace troupe::actors {

class policy_cache {
 public:
  using parsed_ptr = std::shared_ptr<const messages::acl::policy_rules>;

  // A shorter text is parsed in less than a millisecond.
  static constexpr std::size_t kept_bytes_min = 4096;

  explicit policy_cache(std::size_t text_bytes_max) : text_bytes_max_(text_bytes_max) {}

  parsed_ptr parse(const std::string& name, const std::string& text);

 private:
  const std::size_t text_bytes_max_;
  std::mutex mutex_;
  std::unordered_map<std::string, parsed_ptr> by_text_;
  std::size_t text_bytes_ = 0;
};

}  // namespace troupe::actors
