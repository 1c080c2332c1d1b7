// The flags that link a token or role to policies, roles, identities and templated policies.
#pragma once

#include <string>
#include <vector>

#include "gateway/cli/commands/acl_parts.hpp"

namespace troupe::gateway::cli {

// Templated policies by name, and from HCL or JSON files of this form:
//   TemplatedPolicy "builtin/service" { Name = "web" }
struct template_flags {
  texts names, files;

  void add_flags(messages::go_flags& flags, const std::string& prefix);
  bool any() const { return !names.empty() || !files.empty(); }
  // As the API takes them. `variables` are the values of -var, which apply to `names`.
  messages::result<std::vector<boost::json::object>> load(const texts& variables) const;
};

struct link_flags {
  texts policy_ids, policy_names, role_ids, role_names, services, nodes;
  template_flags templates;

  void add_flags(messages::go_flags& flags, bool with_roles, const std::string& prefix);
  bool any() const;
};

// All link flags of one command.
struct links_given {
  link_flags plain;
  link_flags appended;       // -append-*
  template_flags replacing;  // -replace-templated-policy*
  texts variables;

  // Only the plain flags and -var; update commands add the others.
  void add_flags(messages::go_flags& flags, bool with_roles);
  // Adds the links to a token or role. `request` resolves ID prefixes.
  messages::result<void> apply_to(boost::json::object& body, const acl_request& request) const;
};

void clear_links(boost::json::object& body);

}  // namespace troupe::gateway::cli
