// What a caller may see of config entries.
#include "actors/blocking_query/keep_if.hpp"
#include "actors/blocking_query/visible.hpp"
#include "actors/config_entry/commands.hpp"
#include "actors/config_entry/requests.hpp"
#include "messages/config_entry/definition.hpp"

namespace troupe::actors {

bool leave_visible(const caller& who, m::ConfigEntries& answer) {
  return reads::keep_if(*answer.mutable_entries(), [&](const auto& entry) {
    return may_read_entry(who, m::config_entries::kind_of(entry),
                          m::config_entries::name_of(entry));
  });
}

}  // namespace troupe::actors
