// What web pages list of services: how many instances there are and how their checks are. To count
// them takes long where there are many, so each service's row is kept together with the index that
// the service had, and counted again once it has another one.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "messages/catalog/overview.pb.h"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

// Which instances count. Unset: all.
using instance_filter = std::function<bool(std::string_view node, std::string_view service)>;

// Of all services, at one moment.
class service_overviews {
 public:
  // As the transaction sees them; what is as it was is taken from `before`, if there is one. Null:
  // it may not look at as much as that takes.
  static std::shared_ptr<const service_overviews> as_of(
      const read_transaction& txn, const std::shared_ptr<const service_overviews>& before);
  ~service_overviews();
  service_overviews(const service_overviews&) = delete;
  service_overviews& operator=(const service_overviews&) = delete;

  bool is_newer_than(const service_overviews& other) const;
  // In the order of their names. The index of the result; the transaction is the one it is of.
  std::uint64_t read(const read_transaction& txn, const messages::ServicesOverviewQuery& query,
                     messages::ServicesOverview& out, const instance_filter& is_visible = {}) const;

  // Takes sidecars out of the nodes' instance counts.
  void subtract_sidecars(const read_transaction& txn,
                         const std::function<bool(std::string_view service)>& is_visible,
                         messages::NodeSummaries& out) const;

 private:
  struct parts;
  explicit service_overviews(std::unique_ptr<const parts> counted);
  std::unique_ptr<const parts> counted_;
};

using instance_choice = std::function<bool(const messages::CheckServiceNode&)>;

// As if there were no others: a row counts only the proxies whose own names are among these.
void read_named_services(const read_transaction& txn, const std::set<std::string>& folded_names,
                         messages::ServicesOverview& out);

// Of some instances alone, and always whole.
std::uint64_t read_chosen_services(const read_transaction& txn,
                                   const messages::ServicesOverviewQuery& query,
                                   const instance_choice& wanted, messages::ServicesOverview& out);

}  // namespace troupe::storage
