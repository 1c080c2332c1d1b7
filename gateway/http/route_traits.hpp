// What a route declares about its requests: body limit, admission class and audited objects.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace troupe::gateway {

enum class body_kind : std::uint8_t {
  small,         // none, or a few settings
  stored,        // JSON that becomes a log entry or a local registration
  config_entry,  // stored, and parsed into a tree first
  kv_value,      // opaque bytes
  transaction,
  check_output,  // truncated, not refused
  snapshot,      // written to disk as it arrives
};

enum class admit_as : std::uint8_t {
  method,    // a read, a watch or a write, by method and query
  read,      // a read or a watch, whatever the method
  priority,  // keeps sessions and checks alive, or shows an operator the overload
};

// Each Protobuf message of this name in a decoded request is an object in the audit log.
struct audited_fields {
  std::string_view message;
  std::string_view type;
  const char* name;  // the fields to log; empty if there is none
  const char* id;
};
using audited_objects = std::span<const audited_fields>;

// The body names no object: the logged path and query say all.
inline constexpr audited_objects url_only;

struct route_traits {
  constexpr route_traits(body_kind its_body, admit_as its_admission, audited_objects its_objects)
      : body(its_body), admission(its_admission), objects(its_objects) {}

  body_kind body;
  admit_as admission;
  audited_objects objects;
  bool is_prepared_query = false;  // Consul responds to OPTIONS and sets Allow differently there
};

inline constexpr route_traits plain_route{body_kind::small, admit_as::method, url_only};
inline constexpr route_traits priority_route{body_kind::small, admit_as::priority, url_only};

}  // namespace troupe::gateway
