#include "deploy/agent/node/seen_state_files.hpp"

#include <algorithm>
#include <sstream>
#include <utility>

#include "actors/cluster_view/leadership.hpp"
#include "actors/rpc/condition_kinds.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/system/failed_sync.hpp"
#include "actors/telemetry/conditions.hpp"
#include "actors/telemetry/log.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::agent {

namespace {

namespace history = actors::history;

constexpr std::string_view local_name = "seen-state";
constexpr std::string_view remote_prefix = "seen-state-";
constexpr std::string_view marker_name = "seen-state.newer";

storage::checked_fields seen_fields(const history::memory& known) {
  using std::to_string;
  std::string rejected = to_string(known.rejected.size());
  for (const auto& [of, claim] : known.rejected)
    rejected += fmt::format(" {} {} {}", of.cluster, of.generation, claim);
  return {{"cluster_id", to_string(known.followed.cluster)},
          {"generation", to_string(known.followed.generation)},
          {"index", to_string(known.policy_index)},
          {"claim", to_string(known.claim)},
          {"adopted", known.is_adopted ? "1" : "0"},
          {"stake", to_string(history::encode_stake(known.at_stake))},
          {"log_index", to_string(known.log.index)},
          {"term_start", to_string(known.log.term_start)},
          {"term_stamp", to_string(known.log.term_stamp)},
          {"live_at_ms", to_string(known.live_at.count())},
          {"rejected", rejected}};
}

// 0.12.0 wrote only the first three fields.
history::memory parse_seen(storage::checked_fields fields) {
  const auto number = [&](std::string_view name) { return storage::number_field(fields, name); };
  history::memory known{.followed = {number("cluster_id"), number("generation")},
                        .claim = number("claim"),
                        .is_adopted = number("adopted") != 0,
                        .at_stake = history::decode_stake(number("stake")),
                        .policy_index = number("index"),
                        .log = {number("log_index"), number("term_start"), number("term_stamp")},
                        .live_at = history::instant(number("live_at_ms")),
                        .rejected = {}};
  std::istringstream words(fields["rejected"]);
  std::size_t count = 0;
  words >> count;
  for (history::rejected_claim one; words >> one.of.cluster >> one.of.generation >> one.claim;)
    known.rejected.push_back(one);
  return known;
}

// The log position and the time change constantly.
bool is_save_due(history::memory saved, const history::memory& known) {
  constexpr std::chrono::minutes refresh_interval{10};
  if (known.live_at - saved.live_at > refresh_interval || known.log.index < saved.log.index)
    return true;
  saved.live_at = known.live_at;
  saved.log.index = known.log.index;
  return saved != known;
}

std::vector<std::string> remote_datacenters(const std::filesystem::path& data_dir) {
  std::vector<std::string> datacenters;
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator(data_dir, ignored)) {
    const auto name = entry.path().filename().string();
    if (name.starts_with(remote_prefix) && !entry.path().has_extension())
      datacenters.push_back(name.substr(remote_prefix.size()));
  }
  return datacenters;
}

}  // namespace

messages::result<void> remove_seen_state(const std::filesystem::path& data_dir) {
  std::vector files{data_dir / local_name};
  for (const auto& datacenter : remote_datacenters(data_dir))
    files.push_back(data_dir / (std::string(remote_prefix) + datacenter));
  for (const auto& file : files) {
    if (std::error_code error; !std::filesystem::remove(file, error) && error)
      return storage::file_failure(error.value(), "remove", file);
  }
  return {};
}

bool has_served_newer_state(const std::filesystem::path& data_dir) {
  std::error_code error;
  return std::filesystem::exists(data_dir / marker_name, error) || error;
}

seen_state_files::seen_state_files(std::filesystem::path data_dir, std::string datacenter,
                                   std::string node_id)
    : data_dir_(std::move(data_dir)),
      datacenter_(std::move(datacenter)),
      node_id_(std::move(node_id)),
      has_marker_(has_served_newer_state(data_dir_)) {}

std::filesystem::path seen_state_files::file_of(const std::string& datacenter) const {
  return data_dir_ / (datacenter == datacenter_ ? std::string(local_name)
                                                : std::string(remote_prefix) + datacenter);
}

void seen_state_files::load(actors::seen_state& into) {
  if (has_marker_)
    actors::log::warn(
        "agent: this server has seen a newer state than its own, and serves no reads from its own "
        "until it has caught up with a leader. To accept that revoked access may return, stop it "
        "and run `troupe data-dir recover -serve-outdated {}`",
        data_dir_.string());
  auto datacenters = remote_datacenters(data_dir_);
  datacenters.push_back(datacenter_);
  for (const auto& datacenter : datacenters) {
    const auto text = storage::read_if_present(file_of(datacenter));
    if (text && text->empty())
      continue;
    auto fields = text ? storage::parse_checked_file(*text) : std::nullopt;
    if (!fields)
      actors::log::warn("agent: {}; an outdated server may go unnoticed",
                        text ? file_of(datacenter).string() + " is damaged" : text.error().detail);
    // The agent may have been moved to another datacenter, or given another ID.
    else if (fields->try_emplace("datacenter", datacenter).first->second == datacenter &&
             fields->try_emplace("node_id", node_id_).first->second == node_id_)
      into.restore(datacenter, saved_[datacenter] = parse_seen(*std::move(fields)));
  }
}

bool seen_state_files::is_due(const actors::seen_state& from, const actors::leadership* server) {
  if (server != nullptr && (has_marker_ || from.relayed_index() > server->shown_index()))
    return true;
  return std::ranges::any_of(from.cores(), [this](const auto& each) {
    return is_save_due(saved_[each.first], each.second.known());
  });
}

void seen_state_files::save(const actors::seen_state& from, bool all) {
  const auto clock_step = history::instant(actors::unix_now_ns() / 1'000'000) -
                          from.instant_of(actors::seen_state::clock::now());
  for (const auto& [datacenter, core] : from.cores()) {
    auto& saved = saved_[datacenter];
    auto known = core.known();
    // Gossip supplies the name.
    const bool is_plain = datacenter.find_first_of("/.\n") == std::string::npos;
    if (!is_plain || (all ? saved == known : !is_save_due(saved, known)))
      continue;
    if (known.live_at != history::instant())
      known.live_at += clock_step;
    auto fields = seen_fields(known);
    fields["datacenter"] = datacenter;
    fields["node_id"] = node_id_;
    if (write(file_of(datacenter), fields))
      saved = core.known();
  }
}

void seen_state_files::save_marker(const actors::leadership& server) {
  const auto file = data_dir_ / marker_name;
  if (const auto relayed = server.seen().relayed_index(); relayed > server.shown_index()) {
    has_marker_ = has_marker_ || write(file, {{"index", std::to_string(relayed)}});
  } else if (has_marker_ && server.is_complete()) {
    std::error_code error;
    std::filesystem::remove(file, error);
    has_marker_ = static_cast<bool>(error);
  } else if (has_marker_ && !server.leader_known()) {
    actors::process_conditions().raise(
        {.kind = actors::condition_kinds::state_behind,
         .subject = "restart",
         .title = "A restarted server has seen a newer state than its own",
         .remedy = "seen_state_marker"},
        std::chrono::seconds{3});
  }
}

bool seen_state_files::write(const std::filesystem::path& file,
                             const storage::checked_fields& fields) {
  const auto done = actors::exit_if_sync_failed(storage::write_checked_file(file, fields));
  if (!std::exchange(has_failed_, !done) && !done)
    actors::log::warn("agent: cannot store {}: {}", file.string(), done.error().detail);
  return done.has_value();
}

}  // namespace troupe::agent
