// Where the files of a schedule are kept.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "messages/cluster/restore.pb.h"
#include "messages/result.hpp"

namespace troupe::actors::snapshots {

using fill_file = std::function<messages::result<void>(int descriptor)>;

class snapshot_store {
 public:
  struct saved {
    std::string name;
    messages::ArchiveFacts facts;
  };

  virtual ~snapshot_store() = default;
  // `write` fills the file, which is verified before it gets its saved_name(). After a failure
  // there is no partial file.
  virtual messages::result<saved> save(const fill_file& write, const std::string& datacenter,
                                       std::int64_t unix_now_s) = 0;
  // Every file, snapshot or not. Never a part of them.
  virtual messages::result<std::vector<std::string>> names() = 0;
  virtual messages::result<void> remove(const std::string& name) = 0;
  // A path or an s3:// URL, for logs.
  virtual std::string place_of(const std::string& name) const = 0;
};

}  // namespace troupe::actors::snapshots
