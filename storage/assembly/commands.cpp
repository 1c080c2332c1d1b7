// Dispatches each command to its feature's command_traits.
#include "storage/acl/commands.hpp"

#include <string_view>
#include <variant>

#include "messages/command_visitor.hpp"
#include "storage/archive/commands.hpp"
#include "storage/ca/commands.hpp"
#include "storage/catalog/commands.hpp"
#include "storage/cluster/commands.hpp"
#include "storage/config_entry/commands.hpp"
#include "storage/intention/commands.hpp"
#include "storage/kv/commands.hpp"
#include "storage/kv_history/commands.hpp"
#include "storage/kv_quota/commands.hpp"
#include "storage/log_command.hpp"
#include "storage/peering/commands.hpp"
#include "storage/prepared_query/commands.hpp"
#include "storage/session/commands.hpp"
#include "storage/txn/commands.hpp"

namespace troupe::storage {

template <>
struct command_traits<std::monostate>
    : at_feature_level<0>, with_space_policy<on_full_disk::accepted_from_agents>, without_author {
  static messages::CommandResult apply(apply_context& /*batch*/, std::monostate /*none*/) {
    return refused("empty command");
  }
  static std::string_view unknown_part(std::monostate /*none*/) { return "a command"; }
};

messages::CommandResult apply_command(apply_context& batch, messages::Command& command) {
  return visit_kind(command, [&]<class Payload>(Payload& payload) {
    return command_traits<Payload>::apply(batch, payload);
  });
}

unsigned needed_vocabulary(const messages::Command& command) {
  return visit_kind(command, []<class Payload>(const Payload& payload) {
    return command_traits<Payload>::feature_level(payload);
  });
}

space_policy space_policy_of(const messages::Command& command) {
  return visit_kind(command, []<class Payload>(const Payload& payload) {
    return command_traits<Payload>::space(payload);
  });
}

bool has_author(const messages::Command& command) {
  return visit_kind(command, []<class Payload>(const Payload& payload) {
    return command_traits<Payload>::has_author(payload);
  });
}

std::string_view unknown_verb(const messages::Command& command) {
  return visit_kind(command, []<class Payload>(const Payload& payload) -> std::string_view {
    if constexpr (requires { command_traits<Payload>::unknown_part(payload); })
      return command_traits<Payload>::unknown_part(payload);
    else
      return {};
  });
}

}  // namespace troupe::storage
