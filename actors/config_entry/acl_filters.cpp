// What a caller may see of config entries.
#include "actors/blocking_query/keep_if.hpp"
#include "actors/blocking_query/visible.hpp"
#include "actors/config_entry/commands.hpp"
#include "actors/config_entry/requests.hpp"
#include "messages/config_entry/definition.hpp"

namespace troupe::actors {

bool leave_visible(const caller& who, m::ConfigEntries& answer) {
  bool has_hidden = reads::keep_if(*answer.mutable_entries(), [&](const auto& entry) {
    return may_read_entry(who, m::config_entries::kind_of(entry),
                          m::config_entries::name_of(entry));
  });
  // A gateway gets its own keys by ApiGatewayQuery. A replication token has acl:write.
  for (auto& entry : *answer.mutable_entries()) {
    if (entry.has_inline_certificate() && !who.may.allow(resource::mesh, {}, access::write) &&
        !manages_acls(who)) {
      entry.mutable_inline_certificate()->set_private_key(hidden_secret);
      has_hidden = true;
    }
  }
  return has_hidden;
}

// Summaries are made of the links that are left.
bool leave_visible(const caller& who, m::GatewayServices& answer) {
  return reads::keep_if(*answer.mutable_services(), [&](const auto& link) {
    return may_read(who, resource::service, link.service().name());
  });
}

}  // namespace troupe::actors
