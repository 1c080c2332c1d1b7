#include "actors/mesh/intention/commands.hpp"

#include <string>
#include <string_view>

#include <fmt/format.h>

#include "actors/authorization/authorize_writes.hpp"
#include "actors/mesh/intention/requests.hpp"
#include "actors/rpc/router/settling.hpp"
#include "actors/rpc/stored_rows.hpp"
#include "messages/config_entry/kinds/service_intentions.hpp"
#include "messages/mesh/intention_edit.hpp"
#include "messages/mesh/intention_limits.hpp"
#include "messages/mesh/intention_rules.hpp"
#include "storage/intention/read_intention.hpp"

namespace troupe::actors {

namespace {

// Why it cannot be recorded; empty: it can.
std::string observed_row_error(const m::ObservedConnection& row) {
  using named = std::pair<const char*, std::string_view>;
  const auto [source, peer] = m::intentions::split_source_text(row.source());
  if (source.empty() || row.destination().empty())
    return source.empty() ? "Source is required" : "Destination is required";
  for (const auto& [field, name] : {named{"Source", source}, named{"The peer in Source", peer},
                                    named{"Destination", row.destination()},
                                    named{"SourceDatacenter", row.source_datacenter()}}) {
    if (!m::intentions::is_observable_name(name))
      return fmt::format("{} must have at most {} bytes, and no '*', '/' or control character",
                         field, m::intentions::observed_name_bytes_max);
  }
  return {};
}

}  // namespace

m::result<void> authorize_intention_write(const std::string& destination, const asking& who) {
  return with_state(who, [&](const storage::read_transaction& txn) -> m::result<void> {
    const auto stored = storage::intentions_entry(txn, destination);
    for (const auto& spelling :
         {destination, m::folded(destination), stored ? stored->name() : destination}) {
      if (auto allowed = authorize(who.by, resource::intention, spelling, access::write); !allowed)
        return allowed;
    }
    return {};
  });
}

m::result<void> authorize_intentions_entry(const m::ServiceIntentions& entry,
                                           const m::RequestContext& context, const asking& who) {
  // A chosen ID could shadow that of another destination's intention. Replication copies them.
  if (m::config_entries::has_legacy_ids(entry)) {
    if (auto trusted = for_servers_only::permit(entry, context, who); !trusted)
      return trusted;
  }
  return authorize_intention_write(entry.name(), who);
}

m::result<void> command_rule<m::IntentionWrite>::validate(m::IntentionWrite& command,
                                                          const router::settling& here) {
  if (auto enabled = require_connect(here); !enabled)
    return enabled;
  auto& source = *command.mutable_source();
  if (!source.peer().empty())
    return invalid_write(
        "SourcePeer field is not supported on this endpoint. Use config entries instead");
  const bool creates = command.verb() == m::IntentionWrite::CREATE;
  if (!creates && command.verb() != m::IntentionWrite::UPDATE)
    return {};
  if (creates && command.destination().empty())
    return m::failure{m::errc::forbidden, "Permission denied"};
  if (creates && !command.id().empty())
    return invalid_write("ID must be empty when creating a new intention");
  if (!here.new_id || !here.unix_now_ns)
    return invalid_write("only a server can write an intention");
  source.set_legacy_id(creates ? here.new_id() : command.id());
  source.set_legacy_create_time(here.unix_now_ns());
  source.set_legacy_update_time(source.legacy_create_time());
  return m::intentions::validate_legacy_write(command);
}

m::result<void> command_rule<m::IntentionWrite>::permit(const m::IntentionWrite& command,
                                                        const m::RequestContext& /*context*/,
                                                        const asking& who) {
  if (!m::intentions::is_by_id(command))
    return authorize_intention_write(command.destination(), who);
  // An ID never moves to another destination. One that is unknown here is refused, since the
  // state machine might know it by the time that it applies the command.
  std::string destination;
  auto found = with_state(who, [&](const storage::read_transaction& txn) -> m::result<void> {
    const auto stored = storage::intentions_entry_with_id(txn, command.id());
    if (!stored)
      return m::intentions::unknown_id(command);
    destination = stored->name();
    return {};
  });
  return found ? authorize_intention_write(destination, who) : found;
}

m::result<void> command_rule<m::ConnectionsObserved>::validate(m::ConnectionsObserved& command,
                                                               const router::settling& here) {
  if (auto enabled = require_connect(here); !enabled)
    return enabled;
  const auto rows = static_cast<std::size_t>(command.connections_size());
  if (rows == 0 || rows > m::intentions::observed_report_rows_max)
    return m::failure{m::errc::bad_request,
                      fmt::format("a report must have between 1 and {} connections",
                                  m::intentions::observed_report_rows_max)};
  const auto now = here.unix_now_ns ? here.unix_now_ns() : 0;
  for (int i = 0; i < command.connections_size(); ++i) {
    auto& row = *command.mutable_connections(i);
    if (const auto why = observed_row_error(row); !why.empty())
      return m::failure{m::errc::bad_request, fmt::format("connection {}: {}", i, why)};
    row.set_first_seen_ns(now);
    row.set_last_seen_ns(now);
  }
  return {};
}

m::result<void> command_rule<m::ConnectionsObserved>::permit(const m::ConnectionsObserved& command,
                                                             const m::RequestContext& /*context*/,
                                                             const asking& who) {
  for (const auto& row : command.connections()) {
    if (auto allowed = authorize_name_write(who.by, resource::service, row.destination()); !allowed)
      return allowed;
  }
  return {};
}

m::result<void> command_rule<m::ObservedConnectionsClear>::permit(
    const m::ObservedConnectionsClear& command, const m::RequestContext& /*context*/,
    const asking& who) {
  const std::string_view destination = command.destination();
  return authorize(who.by, resource::intention,
                   destination.empty() ? m::intentions::any_service : destination, access::write);
}

}  // namespace troupe::actors
