// What callers can select an instance by, to decide whether another one can take its place.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "messages/catalog/catalog.pb.h"
#include "messages/filter/expression.hpp"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

struct instance_role {
  bool is_passing = false;
  std::set<std::string> tags;
  std::set<std::size_t> subsets;  // by position
  std::set<std::string> traits;   // what else prepared queries select by
  std::map<std::string, std::string> meta;

  // For every caller that selects `other` by tags, a subset or a prepared query.
  bool replaces(const instance_role& other) const;
  // Also for those that select by metadata, or by the absence of a tag.
  bool replaces_exactly(const instance_role& other) const;
};

// What prepared queries look at besides the tags that they require.
struct query_selectors {
  std::set<std::string> absent_tags;
  std::set<std::string> service_keys;
  std::set<std::string> node_keys;
};

// By the service's folded name, and by "" if a template computes that.
using selectors_by_service = std::map<std::string, query_selectors>;
selectors_by_service read_query_selectors(const transaction& txn);

class role_reader {
 public:
  // `service`: the folded name that callers ask for. `queries` outlives the reader.
  role_reader(const transaction& txn, const std::string& service,
              const selectors_by_service& queries);

  instance_role read(const messages::NodeService& instance, bool is_passing) const;

 private:
  std::set<std::string> traits_of(const messages::NodeService& instance) const;

  const transaction& txn_;
  std::vector<const query_selectors*> queries_;
  std::vector<messages::filter::expression> subsets_;
};

}  // namespace troupe::storage
