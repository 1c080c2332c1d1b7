#include "storage/timeline/timeline_rows.hpp"

#include <algorithm>
#include <map>

#include "messages/catalog/check_ids.hpp"
#include "messages/catalog/owned_tags.hpp"
#include "messages/catalog/timeline.hpp"
#include "messages/limits/timeline.hpp"
#include "messages/text/utf8.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/meta.hpp"
#include "storage/timeline/tables.hpp"

namespace troupe::storage {

using messages::HealthCheck;
using messages::RaftConfiguration;
using messages::RaftServer;
using messages::Session;
using messages::TimelineEntry;
namespace kinds = messages::timeline_kinds;
namespace limits = messages::limits;

namespace {

// Numbers are this server's own: one that was upgraded later has counted less. Places are the same
// on all.
void put_entry(apply_context& batch, TimelineEntry entry) {
  entry.set_index(batch.log_index());
  entry.set_number(batch.next_timeline_number());
  entry.set_time(batch.written_at_ms() * 1'000'000);
  auto& txn = batch.txn();
  const auto number = txn.last_number<timeline_table>().value_or(0) + 1;
  txn.put<timeline_table>(number_key(number), entry);
  const auto oldest = txn.first_number<timeline_table>().value_or(number);
  if (number - oldest >= limits::timeline_entries_max)
    txn.erase<timeline_table>(number_key(oldest));
  batch.bump(index_names::timeline);
  batch.touch(topics::timeline);
  batch.tell(std::move(entry));
}

TimelineEntry entry_of(std::string_view kind, std::string_view was, std::string_view now) {
  TimelineEntry entry;
  entry.set_kind(std::string(kind));
  entry.set_was(std::string(was));
  entry.set_now(std::string(now));
  return entry;
}

// -- checks -------------------------------------------------------------------------

std::string_view kind_of(std::string_view check_id) {
  if (check_id == messages::serf_health_id)
    return kinds::member;
  return messages::is_maintenance(check_id) ? kinds::maintenance : kinds::check;
}

// A check is registered as critical, and nobody knows more until it has run.
bool has_run(const HealthCheck& check) {
  return check.status() != "critical" || !check.output().empty() ||
         check.modify_index() != check.create_index();
}

// Empty: there is none, or none that has run.
std::string_view state_of(std::string_view kind, const HealthCheck* check) {
  if (check == nullptr)
    return {};
  if (kind == kinds::maintenance)
    return "on";
  if (kind == kinds::member)
    return check->status() == "critical" ? "failed" : "alive";
  return has_run(*check) ? std::string_view(check->status()) : std::string_view();
}

std::string_view end_of(std::string_view kind) {
  if (kind == kinds::maintenance)
    return "off";
  return kind == kinds::member ? "left" : "removed";
}

bool causes_no_worry(std::string_view state) {
  return state.empty() || state == "passing";
}

// -- check-owned tags ---------------------------------------------------------------

// By service name and tag. A sidecar's tags only repeat those of its service.
using tag_states = std::map<std::pair<std::string, std::string>, std::string_view>;

tag_states tag_states_of(const messages::NodeService* row) {
  tag_states states;
  if (row == nullptr || row->kind() == "connect-proxy")
    return states;
  for (const auto& tag : messages::owned_tags(*row))
    states[{row->service(), tag}] = messages::holds_tag(*row, tag) ? "set" : "unset";
  return states;
}

// -- servers ------------------------------------------------------------------------

std::string_view state_of(const RaftServer& server) {
  return server.non_voter() ? "non-voter" : "voter";
}

const RaftServer* find_server(const RaftConfiguration& servers, std::string_view id) {
  const auto found =
      std::ranges::find_if(servers.servers(), [&](const auto& each) { return each.id() == id; });
  return found == servers.servers().end() ? nullptr : &*found;
}

std::string name_of(const RaftServer& server) {
  return messages::to_valid_utf8(server.node().empty() ? server.id() : server.node());
}

void note_server(apply_context& batch, const RaftServer& server, std::string_view was,
                 std::string_view now) {
  auto entry = entry_of(kinds::server, was, now);
  entry.set_node(name_of(server));
  entry.set_text(messages::to_valid_utf8(server.address()));
  put_entry(batch, std::move(entry));
}

// -- sessions -----------------------------------------------------------------------

std::string reason_of(const Session& session, session_end how) {
  using cause = session_end::cause;
  const bool is_of_member = how.check == messages::serf_health_id;
  switch (how.why) {
    case cause::destroyed:
      return "destroyed";
    case cause::expired:
      return "not renewed within its TTL of " + session.ttl();
    case cause::node_left:
      return "its node has left";
    case cause::check_failed:
      return is_of_member ? "its node has failed"
                          : "its check " + std::string(how.check) + " is critical";
    case cause::check_removed:
      return is_of_member ? "its node has left"
                          : "its check " + std::string(how.check) + " was removed";
  }
  return {};
}

}  // namespace

void note_check(apply_context& batch, const HealthCheck* before, const HealthCheck* now) {
  if (!batch.has_time())
    return;
  const auto& check = now == nullptr ? *before : *now;
  const auto kind = kind_of(check.check_id());
  const auto was = state_of(kind, before);
  const auto is = state_of(kind, now);
  if (was == is || (kind == kinds::check && causes_no_worry(was) && causes_no_worry(is)))
    return;
  auto entry = entry_of(kind, was, is.empty() ? end_of(kind) : is);
  entry.set_node(check.node());
  entry.set_service_id(check.service_id());
  entry.set_service_name(check.service_name());
  entry.set_check_id(check.check_id());
  entry.set_name(check.name());
  if (kind == kinds::maintenance || now != nullptr)
    entry.set_text(std::string(
        messages::utf8_front(kind == kinds::maintenance ? check.notes() : check.output(),
                             limits::timeline_text_bytes_max)));
  put_entry(batch, std::move(entry));
}

void note_tags(apply_context& batch, const messages::NodeService* before,
               const messages::NodeService* now) {
  if (!batch.has_time())
    return;
  auto earlier = tag_states_of(before);
  auto states = tag_states_of(now);
  for (const auto& [key, was] : earlier)
    states.try_emplace(key, "removed");
  for (const auto& [key, state] : states) {
    if (earlier[key] == state)
      continue;
    const auto& row = now == nullptr ? *before : *now;
    auto entry = entry_of(kinds::tag, earlier[key], state);
    entry.set_node(row.node());
    entry.set_service_id(row.id());
    entry.set_service_name(key.first);
    entry.set_name(std::string(messages::utf8_front(key.second, limits::timeline_text_bytes_max)));
    const auto health =
        batch.txn().get<check_table>(check_table::key(row.node(), messages::serf_health_id));
    if (state == "unset" && health && health->status() == "critical")
      entry.set_text("its node has failed");
    put_entry(batch, std::move(entry));
  }
}

void note_session_end(apply_context& batch, const Session& session, session_end how) {
  if (!batch.has_time())
    return;
  auto entry = entry_of(kinds::session, {}, "ended");
  entry.set_node(session.node());
  entry.set_check_id(std::string(how.check));
  entry.set_session_id(session.id());
  entry.set_name(session.name());
  entry.set_text(reason_of(session, how));
  put_entry(batch, std::move(entry));
}

void note_servers(apply_context& batch, const RaftConfiguration& before,
                  const RaftConfiguration& now) {
  if (!batch.has_time())
    return;
  for (const auto& server : now.servers()) {
    const auto* former = find_server(before, server.id());
    const auto was = former == nullptr ? std::string_view() : state_of(*former);
    if (was != state_of(server))
      note_server(batch, server, was, state_of(server));
  }
  for (const auto& server : before.servers()) {
    if (find_server(now, server.id()) == nullptr)
      note_server(batch, server, state_of(server), "removed");
  }
}

void note_divergence(apply_context& batch, const messages::StateVerdict& verdict) {
  if (!batch.has_time())
    return;
  RaftConfiguration servers;
  servers.ParseFromString(batch.txn().get<meta_table>(meta_rows::configuration).value_or(""));
  for (const auto& diverged : verdict.diverged()) {
    const auto* server = find_server(servers, diverged.id());
    if (server == nullptr)
      continue;
    auto entry = entry_of(kinds::server, state_of(*server), "diverged");
    entry.set_node(name_of(*server));
    entry.set_text("its state hash at index " + std::to_string(verdict.index()) +
                   (verdict.no_majority()
                        ? " differs from another server's, and no hash has a "
                          "majority: repair needs an operator"
                        : " differs from the majority's: it refetches the state"));
    put_entry(batch, std::move(entry));
  }
}

void note_peering(apply_context& batch, messages::Peering::State was, const messages::Peering* now,
                  const std::string& name) {
  if (!batch.has_time())
    return;
  const auto text_of = [](messages::Peering::State state) {
    return state == messages::Peering::UNDEFINED ? std::string()
                                                 : folded(messages::Peering::State_Name(state));
  };
  auto entry =
      entry_of(kinds::peering, text_of(was), now == nullptr ? "removed" : text_of(now->state()));
  entry.set_name(name);
  if (now != nullptr)
    entry.set_text(
        std::string(messages::utf8_front(now->problem(), limits::timeline_text_bytes_max)));
  put_entry(batch, std::move(entry));
}

void note_leader(apply_context& batch, std::string_view server_id, std::uint64_t new_term) {
  if (!batch.has_time())
    return;
  auto& txn = batch.txn();
  RaftConfiguration servers;
  servers.ParseFromString(txn.get<meta_table>(meta_rows::configuration).value_or(""));
  const auto* server = find_server(servers, server_id);
  const auto name = server == nullptr ? messages::to_valid_utf8(server_id) : name_of(*server);
  auto entry = entry_of(kinds::leader, txn.get<meta_table>(meta_rows::leader).value_or(""), name);
  entry.set_node(name);
  entry.set_text("elected in term " + std::to_string(new_term));
  txn.put<meta_table>(meta_rows::leader, name);
  put_entry(batch, std::move(entry));
}

void note_kv_event(apply_context& batch, const std::string& name, std::string_view event,
                   std::string_view text) {
  if (!batch.has_time())
    return;
  auto entry = entry_of(kinds::kv, {}, event);
  entry.set_name(name);
  entry.set_text(std::string(messages::utf8_front(text, limits::timeline_text_bytes_max)));
  put_entry(batch, std::move(entry));
}

}  // namespace troupe::storage
