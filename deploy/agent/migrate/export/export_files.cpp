#include "deploy/agent/migrate/export/export_files.hpp"

#include <algorithm>
#include <array>
#include <cerrno>

#include <boost/crc.hpp>
#include <boost/endian/conversion.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include "actors/cluster/snapshots/snapshot_folder.hpp"
#include "deploy/agent/node/consul_state.hpp"
#include "messages/text/base64.hpp"
#include "storage/archive/tar_writer.hpp"
#include "storage/assembly/tables.hpp"
#include "storage/data_dir/data_directory.hpp"
#include "storage/meta.hpp"
#include "storage/snapshot.hpp"

namespace troupe::agent::migrate {

namespace {

namespace fs = std::filesystem;
using messages::errc;
using messages::failure;
using messages::result;

// The term is 1: a new Raft log starts there, and must not look older than the snapshot.
boost::json::object raft_meta(const exported_state& state) {
  std::uint64_t size = 0;
  for (const auto& piece : state.pieces)
    size += piece.size();
  boost::json::array servers;
  for (const auto& each : state.voters)
    servers.push_back(
        boost::json::object{{"Suffrage", 0}, {"ID", each.id()}, {"Address", each.address()}});
  return {{"Version", 1},
          {"ID", fmt::format("1-{}-{}", state.index, state.source_index)},
          {"Index", state.index},
          {"Term", 1},
          {"Configuration", boost::json::object{{"Servers", servers}}},
          {"ConfigurationIndex", state.index},
          {"Size", size}};
}

std::string raft_checksum(std::string_view bytes) {
  boost::crc_optimal<64, 0x42F0E1EBA9EA3693, UINT64_MAX, UINT64_MAX, true, true> crc;  // CRC-64/XZ
  crc.process_bytes(bytes.data(), bytes.size());
  std::array<unsigned char, 8> sum{};
  boost::endian::store_big_u64(sum.data(), crc.checksum());
  std::string text;
  messages::append_base64(text, std::string(sum.begin(), sum.end()));
  return text;
}

bool is_present(const fs::path& path) {
  std::error_code ignored;
  return fs::symlink_status(path, ignored).type() != fs::file_type::not_found;
}

result<void> make_private_folder(const fs::path& path) {
  if (::mkdir(path.c_str(), S_IRWXU) != 0 && errno != EEXIST)
    return storage::file_failure(errno, "creating", path);
  return adopt_owner(path);
}

// The snapshot must be of this server's cluster, and have all that this server has applied. A node
// can register itself as a server, so the catalog alone does not make a voter.
result<void> check_against_state(const exported_state& state, const fs::path& file) {
  const auto opened = storage::environment::open({.path = file,
                                                  .map_bytes = messages::limits::state_map_bytes,
                                                  .tables = storage::state_tables,
                                                  .read_only_file = true});
  const auto txn = opened ? storage::read_transaction::open(**opened) : opened.error();
  if (!txn)
    return txn.error();
  messages::RaftConfiguration own;
  own.ParseFromString(
      txn->get<storage::meta_table>(storage::meta_rows::configuration).value_or(""));
  for (const auto& voter : state.voters) {
    if (std::ranges::count(own.servers(), voter.id(), &messages::RaftServer::id) == 0)
      return failure{
          errc::conflict,
          fmt::format("the snapshot's server {} is not in this server's cluster", voter.node())};
  }
  if (const auto applied = storage::shown_index(*txn); applied > state.source_index)
    return failure{errc::conflict,
                   fmt::format("this server has writes up to index {}, but the snapshot ends at {}",
                               applied, state.source_index)};
  return txn->failed() ? result<void>(*txn->failed()) : result<void>();
}

result<void> write_raft_folder(const exported_state& state, const fs::path& raft) {
  auto meta = raft_meta(state);
  const auto bytes = fmt::format("{}", fmt::join(state.pieces, ""));
  meta["CRC"] = raft_checksum(bytes);
  const auto folder = raft / "snapshots" / meta["ID"].as_string().c_str();
  std::error_code error;
  if (fs::remove_all(raft, error); error)  // of an interrupted export
    return storage::file_failure(error.value(), "removing", raft);
  result<void> done;
  for (const auto& each : {raft, folder.parent_path(), folder})
    done = done ? make_private_folder(each) : done;
  const auto write = [&](const char* name, std::string_view content) {
    done = done ? storage::write_durably(folder / name, content) : done;
    done = done ? adopt_owner(folder / name) : done;
  };
  write("state.bin", bytes);
  write("meta.json", boost::json::serialize(meta));
  return done;
}

}  // namespace

result<void> adopt_owner(const fs::path& path) {
  struct stat parent {};
  if (::geteuid() == 0 && (::stat(path.parent_path().c_str(), &parent) != 0 ||
                           ::lchown(path.c_str(), parent.st_uid, parent.st_gid) != 0))
    return storage::file_failure(errno, "changing the owner of", path);
  return storage::sync_directory(path.parent_path());
}

result<void> move_durably(const fs::path& from, const fs::path& to) {
  if (::rename(from.c_str(), to.c_str()) != 0)
    return storage::file_failure(errno, "moving", from);
  return storage::sync_directory(to.parent_path() / ".");
}

fs::path next_export_folder(const fs::path& data_dir) {
  fs::path aside;
  for (int number = 1; aside.empty() || is_present(aside); ++number)
    aside = data_dir / fmt::format("before-export-{}", number);
  return aside;
}

result<void> write_consul_snapshot(const exported_state& state, const std::string& file) {
  const auto unverified = file + ".unverified";
  const auto written = actors::snapshots::write_and_verify(unverified, [&](int descriptor) {
    const auto meta = raft_meta(state);
    storage::tar_writer out(descriptor, {}, 0);
    out.write_whole("meta.json", boost::json::serialize(meta) + "\n");
    out.begin("state.bin", meta.at("Size").as_uint64());
    for (const auto& piece : state.pieces)
      out.add(piece);
    out.end("state.bin");
    return out.finish();
  });
  if (!written)
    return written.error();
  std::error_code ignored;
  const auto before = fs::is_regular_file(file, ignored) ? storage::file_digest(file) : failure{};
  if (const auto now = storage::file_digest(unverified);
      !is_present(file) || (before && now && *before == *now))
    return move_durably(unverified, file);
  fs::remove(unverified, ignored);
  return failure{errc::conflict, file + " exists; choose another name"};
}

result<std::string> write_consul_directory(const exported_state& state, const fs::path& path) {
  if (std::error_code ignored; !fs::is_directory(path, ignored))
    return failure{errc::bad_request, path.string() + " is not a directory"};
  if (std::error_code ignored;
      !fs::is_empty(path, ignored) &&
      std::ranges::none_of(std::array{"serf", "node-id", "raft", "raft.tmp"},
                           [&](const char* name) { return is_present(path / name); }))
    return failure{errc::bad_request,
                   path.string() + " is neither empty nor an agent's data directory"};
  const auto directory = storage::data_directory::open(path);
  if (!directory)
    return directory.error();
  const auto raft = path / "raft";
  if (!consul_log_stamp(path).empty())
    return failure{errc::conflict,
                   "Consul has run in this directory, and may have later writes. To replace them, "
                   "stop it and move " +
                       raft.string() + " away"};
  if (state.voters.empty())
    return failure{
        errc::bad_request,
        "the snapshot has no healthy server; use -output, and restore it into new servers"};
  const auto own = directory->state() / "data.mdb";
  if (const auto fits = is_present(own) ? check_against_state(state, own) : result<void>(); !fits)
    return failure{fits.error().code,
                   fmt::format("{}. Give the file of the last `troupe migrate save`. To use this "
                               "one regardless, move {} away",
                               fits.error().detail, directory->state().string())};

  const auto aside = next_export_folder(path);
  auto done = adopt_owner(path / "lock");
  const auto set_aside = [&](const fs::path& each) {
    if (done && is_present(each)) {
      done = make_private_folder(aside);
      done = done ? move_durably(each, aside / each.filename()) : done;
    }
  };
  // Consul's state is in place before troupe's goes, so neither program starts empty.
  done = done ? write_raft_folder(state, path / "raft.tmp") : done;
  set_aside(raft);
  done = done ? move_durably(path / "raft.tmp", raft) : done;
  for (const auto& each :
       {directory->log(), directory->state_marker(), directory->state(), directory->snapshots(),
        directory->cluster_identity(), directory->refetch_marker(), path / "copy-check",
        path / "import-requested", path / "replaced-hosts"})
    set_aside(each);
  // With it, Consul 1.15.3 and later refuse to start after a week's absence.
  set_aside(path / "server_metadata.json");
  for (std::error_code ignored; const auto& each : fs::directory_iterator(path, ignored)) {
    // The export supersedes Consul's state from before the move, which nobody must go back to.
    if (const auto name = each.path().filename().string();
        name.starts_with("seen-state") || name.starts_with("consul-raft-"))
      set_aside(each);
  }
  done = done ? storage::sync_directory(path) : done;
  if (!done)
    return done.error();
  return is_present(aside) ? aside.string() : std::string();
}

}  // namespace troupe::agent::migrate
