// Keeps a clone from taking a live member's node ID, or from leaving under its name.
#include <algorithm>
#include <string_view>
#include <unordered_map>

#include "actors/gossip_member/gossip_pool.hpp"

namespace troupe::actors::gossip {

namespace {

constexpr std::chrono::seconds claimant_ping_interval{5};
constexpr std::chrono::seconds name_conflict_lifetime{90};

// Each join looks at every member, so the tags are not decoded. Empty: none.
std::string_view node_id_in(std::string_view tags) {
  using namespace std::string_view_literals;
  constexpr std::size_t uuid_bytes = 36;
  // The key "id", and the two MessagePack headers of a string of that length.
  for (const auto prefix : {"\xa2id\xda\x00\x24"sv, "\xa2id\xd9\x24"sv}) {
    if (const auto at = tags.find(prefix); at != std::string_view::npos)
      return tags.substr(at + prefix.size(), uuid_bytes);
  }
  return {};
}

}  // namespace

// Another name at the same address is a renamed node, and the same name is SWIM's to decide.
std::optional<pool_output::id_conflict> gossip_pool::find_id_conflict(
    const std::vector<swim::remote_record>& records, bool is_joining) const {
  std::optional<pool_output::id_conflict> conflict;
  if (settings_.filter.kind == serf::pool_kind::any)
    return conflict;
  std::unordered_map<std::string_view, const swim::remote_record*> by_id;
  for (const auto& record : records) {
    const auto id = node_id_in(directory_.identity(record.identity).meta);
    if (record.state == swim::member_state::alive && !id.empty())
      by_id.emplace(id, &record);
  }
  swim_.for_each_member([&](swim::member_number member, const swim::member_record& known) {
    if (known.is_gone())
      return;
    const auto found = by_id.find(node_id_in(directory_.identity(known.identity()).meta));
    if (found == by_id.end() || found->second->about == member)
      return;
    const auto ours = directory_.where(known.identity());
    const auto theirs = directory_.where(found->second->identity);
    if (ours != theirs)
      conflict = {is_joining ? ours : theirs, is_joining ? theirs : ours};
  });
  return conflict;
}

bool gossip_pool::is_elsewhere(const swim::remote_record& record) const {
  const auto where = directory_.where(record.identity);
  return record.state == swim::member_state::alive && where != settings_.advertise &&
         where.text() != identity_.alias;
}

void gossip_pool::note_name_holder(const std::vector<swim::remote_record>& records) {
  const auto own = std::ranges::find(records, self_, &swim::remote_record::about);
  if (own == records.end())
    return;
  name_holder_.reset();
  auto holder = *own;
  if (holder.state == swim::member_state::suspect)  // it keeps its name, and may still refute
    holder.state = swim::member_state::alive;
  if (!is_elsewhere(holder))
    return;
  // If only the advertised address has changed, this ping comes back.
  alias_ping_ = ping_own_name(name_holder_.emplace(directory_.where(own->identity)));
}

// Only a process with this member's name acknowledges it. Returns the sequence number.
std::uint32_t gossip_pool::ping_own_name(const endpoint& at) {
  const auto sequence = static_cast<std::uint32_t>(random_());
  pool_output::datagram ping;
  ping.to = at;
  writer_.start();
  writer_.add(wire::ping{.sequence_number = sequence,
                         .node = name(),
                         .source_node = name(),
                         .source = settings_.advertise});
  put(ping, false);
  return sequence;
}

// Two pools with the same names learn no member from each other, so gossip would not meet again.
void gossip_pool::ping_claimant(swim::time_point now) {
  const bool has_ended = now - own_name_conflict_.last > name_conflict_lifetime;
  claimant_ping_due_ = has_ended ? swim::time_point::max() : now + claimant_ping_interval;
  claimant_ping_ =
      has_ended ? std::nullopt : std::optional(ping_own_name(own_name_conflict_.claimed));
}

void gossip_pool::note_id_holder(const std::vector<swim::remote_record>& records, bool is_join) {
  if (!tracks_id_)
    return;
  const auto holder = std::ranges::find_if(records, [this](const swim::remote_record& one) {
    return node_id_in(directory_.identity(one.identity).meta) == settings_.filter.node_id &&
           is_elsewhere(one);
  });
  if (identity_.status == id_status::uncontested && (holder == records.end() || !is_join))
    return;
  if (identity_.status == id_status::uncontested || holder == records.end())
    identity_.status = id_status::contested;
  if (holder == records.end())
    return;
  // Through other members, since a firewall may keep a copy from its original alone.
  constexpr int relays_max = 3;
  wire::indirect_ping ping;
  ping.sequence_number = holder_ping_.emplace(static_cast<std::uint32_t>(random_()));
  ping.target = directory_.where(holder->identity);
  ping.node = directory_.name(holder->about);
  ping.source = settings_.advertise;
  ping.source_node = name();
  int relays = 0;
  for (const auto& relay : records) {
    if (!is_elsewhere(relay) || relay.about == holder->about || ++relays > relays_max)
      continue;
    pool_output::datagram request;
    request.to = directory_.where(relay.identity);
    writer_.start();
    writer_.add(ping);
    put(request, false);
  }
}

void gossip_pool::note_ping(const wire::ping& message) {
  if (name_holder_ && message.sequence_number == alias_ping_ && message.source_node == name() &&
      message.source == settings_.advertise) {
    identity_.alias = name_holder_->text();
    name_holder_.reset();
  }
  if (claimant_ping_ == message.sequence_number && message.source == settings_.advertise) {
    claimant_ping_.reset();  // that address leads to this process
    claimant_ping_due_ = swim::time_point::max();
  }
  if (!tracks_id_ || message.node != name())
    return;
  holder_ping_.reset();  // this may be that ping
  const auto sender = serf_.find(message.source_node);
  if (sender && sender->tags.contains("dc") &&
      (!serf::is_consul_server(sender->tags) ||
       sender->tags.at("dc") != settings_.filter.datacenter)) {
    identity_.status = id_status::in_use;
    tracks_id_ = false;
  }
}

// Servers notice a clone by its RPC, but a copy of the only server sends none.
void gossip_pool::note_name_conflict(swim::member_number about, const endpoint& claimed,
                                     swim::time_point now) {
  constexpr std::chrono::seconds time_to_move{15};
  const bool is_own = about == self_;
  auto& seen = is_own ? own_name_conflict_ : other_name_conflict_;
  if (seen.claimed != claimed || now - seen.last > name_conflict_lifetime)
    seen = {claimed, now, now};
  seen.last = now;
  seen.is_newcomer = seen.is_newcomer || (is_own && is_name_taken());
  if (is_own)
    claimant_ping_due_ = std::min(claimant_ping_due_, now + claimant_ping_interval);
  if (now - seen.first < time_to_move)
    return;
  swim_.for_each_member([&](swim::member_number member, const swim::member_record& known) {
    if (member != about || !known.is_alive())
      return;
    const auto held = directory_.where(known.identity());
    output_.conflict = {seen.is_newcomer ? held : claimed, seen.is_newcomer ? claimed : held};
  });
}

}  // namespace troupe::actors::gossip
