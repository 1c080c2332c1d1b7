// What each log entry makes of instances and of the list of services. A batch commits many entries
// at once, so streams could not find these versions in the state.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "storage/catalog/catalog_counts.hpp"
#include "storage/change_set.hpp"

namespace troupe::storage {

class followed_catalog {
 public:
  // Something that shows in its health has changed, or it goes.
  void note(const messages::NodeService& row);
  // It is gone under these names, before whatever else the entry makes of it.
  void note_respelled(const messages::NodeService& row, const std::string& node);
  void absorb(const followed_catalog& part);
  // At the end of each entry. Of more than streams could keep, it says that rows are lacking.
  void tell(write_transaction& txn, catalog_counts& counts, std::uint64_t index, change_set& into);

 private:
  struct instance_name {
    std::string service;
    std::string node;
    std::string id;
    auto operator<=>(const instance_name&) const = default;
  };
  static messages::CheckServiceNode as_gone(const instance_name& name);
  static messages::CheckServiceNode as_it_is(const transaction& txn, const instance_name& name);

  std::set<instance_name> noted_;
  std::set<instance_name> respelled_;
  std::size_t told_bytes_ = 0;
};

}  // namespace troupe::storage
