#include "deploy/agent/migrate/saved_state.hpp"

#include <filesystem>

#include "messages/ensure.hpp"
#include "messages/error_reason.hpp"
#include "storage/archive/table_rows.hpp"
#include "storage/data_dir/data_directory.hpp"
#include "storage/kv/tables.hpp"

namespace troupe::agent::migrate {

using messages::errc;
using messages::failure;
using messages::result;

result<saved_state> saved_state::open(const std::string& file, const gateway::cli::terminal& with,
                                      const snapshot_target& target) {
  // The callers report the conversion's warnings themselves.
  auto progress_only = with;
  progress_only.err = [&with](std::string_view line) {
    if (!line.starts_with("Warning: "))
      with.err(line);
  };
  auto source = open_snapshot_source(file, progress_only, target);
  auto reader = source ? storage::archive_reader::open(source->path) : source.error();
  if (!reader)
    return reader.error();
  saved_state state(*std::move(source), *std::move(reader));
  if (const auto first = state.advance(); !first)
    return first.error();
  return state;
}

result<saved_state> saved_state::download(const gateway::cli::api_client& client,
                                          const gateway::cli::terminal& with,
                                          const snapshot_target& target) {
  std::error_code error;
  const auto scratch = std::filesystem::temp_directory_path(error);
  if (error)
    return failure{errc::io, "TMPDIR: " + error.message()};
  const auto file = actors::nameless_file::make(scratch);
  if (!file)
    return file.error();
  const auto done = download_snapshot(client, file->descriptor());
  if (!done && done.error().reason == messages::error_reason::token_not_found)
    return failure{errc::forbidden,
                   "use Consul's management token, also for troupe, whose own tokens a restore "
                   "replaces: " +
                       done.error().detail};
  if (!done && done.error().http_status == 403)
    return failure{errc::forbidden,
                   "saving a snapshot needs a token with acl = \"write\": " + done.error().detail};
  if (!done)
    return done.error();

  // The reader has its own descriptor, which keeps the file.
  return open(file->path(), with, target);
}

result<void> saved_state::advance() {
  ++row_;
  while (!rows_ || row_ >= rows_->rows_size()) {
    auto next = reader_->next(std::size_t{1} << 20);
    if (!next)
      return next.error();
    rows_ = *std::move(next);
    row_ = 0;
    if (!rows_)
      break;
    slot_ = storage::find_state_table(rows_->table()).value_or(0);
  }
  return {};
}

result<void> saved_state::rewind() {
  auto reader = storage::archive_reader::open(source_.path);
  if (!reader)
    return reader.error();
  reader_ = *std::move(reader);
  rows_.reset();
  return advance();
}

void saved_state::read(google::protobuf::Message& into) const {
  const auto row = storage::whole_row_of(where().second, bytes());
  // The archive's reader refuses unreadable records.
  messages::ensure(row &&
                   into.ParseFromArray(row->value.data(), static_cast<int>(row->value.size())));
}

}  // namespace troupe::agent::migrate
