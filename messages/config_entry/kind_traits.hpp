// What a kind of config entry declares, in a file of its own in kinds/.
#pragma once

#include "messages/acl/rules.hpp"

namespace troupe::messages::config_entries {

// What a caller needs to read or write an entry.
struct entry_permission {
  acl::resource of;
  bool is_by_name;  // the rule for the entry's name counts, not that for the whole resource
};
inline constexpr entry_permission service_of_that_name{acl::resource::service, true};
inline constexpr entry_permission intentions_of_that_name{acl::resource::intention, true};
inline constexpr entry_permission whole_mesh{acl::resource::mesh, false};

// No member has a default: kinds.cpp does not compile without all of them.
//
//   static constexpr const char* name;
//   static constexpr unsigned feature_level;  // see messages/version.hpp
//   static constexpr std::optional<entry_permission> read;  // unset: everybody may
//   static constexpr entry_permission write;
//   static constexpr bool has_virtual_ip;  // the service of its name gets one
//   static std::string validate(const Definition&);  // why it is refused; empty: it is valid
//   // Other services that it leads to; its writer must be able to read them.
//   static std::vector<std::string> referenced_services(const Definition&);
//
// Optional, before validate(): fills in defaults and brings values into their stored form.
//
//   static void normalize(Definition&);
template <class Definition>
struct kind_traits;

}  // namespace troupe::messages::config_entries
