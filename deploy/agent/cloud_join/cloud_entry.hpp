// An entry of retry_join in go-discover's syntax: provider=aws tag_key="a b" ... Pure. No error,
// warning or redacted text holds a secret.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "messages/result.hpp"

namespace troupe::agent::cloud_join {

struct cloud_entry {
  std::vector<std::pair<std::string, std::string>> pairs;  // in the order given

  bool has(std::string_view key) const;
  // Empty if it is absent.
  std::string operator[](std::string_view key) const;
};

bool is_cloud_entry(std::string_view text);

// Fails for an entry that cannot work. A key or value without effect is added to `warnings`.
messages::result<cloud_entry> parse_cloud_entry(std::string_view text,
                                                std::vector<std::string>& warnings);

// "provider=aws secret_access_key=hidden". Any other kind of entry is returned unchanged.
std::string redacted_entry(std::string_view text);

bool uses_host_network(const cloud_entry& entry);

}  // namespace troupe::agent::cloud_join
