// Which version of Consul has which field, kind and record. Consul silently drops what it does not
// know, so nothing is sent or exported to a version that this table does not allow.
#pragma once

#include <compare>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

#include <google/protobuf/descriptor.h>

namespace troupe::messages {

class KnownServers;  // NOLINT(readability-identifier-naming)

namespace consul_versions {

struct release {
  int major_number = 0;
  int minor_number = 0;
  int patch = 0;

  auto operator<=>(const release&) const = default;
  release series() const { return {major_number, minor_number}; }
  // Without a patch number of 0.
  std::string text() const;
};

inline constexpr release oldest{1, 14};
inline constexpr release tested{1, 14, 11};
inline constexpr release newest{1, 22};  // the last series that the table describes
inline constexpr release never{std::numeric_limits<int>::max()};

// Also of a `build` tag. Zero where there is no number.
release parse_release(std::string_view text);

// `type` is a message's name, and `name` a field's JSON name, or FIELD=VALUE. Unset: not listed.
std::optional<release> find(std::string_view type, std::string_view name);
// `never` if it is not listed.
release since(std::string_view type, std::string_view name);
release since(const google::protobuf::FieldDescriptor& field);
release since_entry_kind(std::string_view kind);
// Of a text field. Values that are not listed came with the field.
release since_value(const google::protobuf::FieldDescriptor& field, std::string_view value);

// Whether leaving it out could allow more.
bool restricts_access(const google::protobuf::FieldDescriptor& field);
// Whether Consul computes this member from other data, so that a copy needs none.
bool is_derived(std::string_view type, std::string_view member);

// Replaces the version of each Consul server with the oldest in its datacenter.
void keep_oldest_versions(KnownServers& known);

}  // namespace consul_versions

}  // namespace troupe::messages
