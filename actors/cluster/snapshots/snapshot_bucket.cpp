#include "actors/cluster/snapshots/snapshot_bucket.hpp"

#include "actors/cluster/snapshots/kept_files.hpp"
#include "actors/cluster/snapshots/snapshot_folder.hpp"
#include "actors/system/nameless_file.hpp"

namespace troupe::actors::snapshots {

using messages::result;

result<snapshot_store::saved> snapshot_bucket::save(const fill_file& write,
                                                    const std::string& datacenter,
                                                    std::int64_t unix_now_s) {
  const auto file = nameless_file::make(filter_.scratch);
  if (!file)
    return file.error();
  auto facts = write_and_verify(file->path(), write, filter_);
  if (!facts)
    return facts.error();
  const auto name = saved_name(datacenter, unix_now_s, facts->index());
  if (auto sent = bucket_.put(name, file->path()); !sent)
    return sent.error();
  return saved{name, std::move(*facts)};
}

}  // namespace troupe::actors::snapshots
