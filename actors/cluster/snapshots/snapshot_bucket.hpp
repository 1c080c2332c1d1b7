// A schedule's files in a bucket of an S3 store.
#pragma once

#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "actors/cluster/snapshots/s3_bucket.hpp"
#include "actors/cluster/snapshots/snapshot_filter.hpp"
#include "actors/cluster/snapshots/snapshot_store.hpp"

namespace troupe::actors::snapshots {

class snapshot_bucket final : public snapshot_store {
 public:
  // A file waits in the filter's scratch folder until it has been sent, also without a command.
  snapshot_bucket(s3_bucket bucket, snapshot_filter filter)
      : bucket_(std::move(bucket)), filter_(std::move(filter)) {}

  messages::result<saved> save(const fill_file& write, const std::string& datacenter,
                               std::int64_t unix_now_s) override;
  messages::result<std::vector<std::string>> names() override { return bucket_.names(); }
  messages::result<void> remove(const std::string& name) override { return bucket_.remove(name); }
  std::string place_of(const std::string& name) const override { return bucket_.place_of(name); }

 private:
  s3_bucket bucket_;
  snapshot_filter filter_;
};

}  // namespace troupe::actors::snapshots
