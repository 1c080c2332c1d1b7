// Under which names the nodes are in the pool. Pure.
//
// A node that was renamed is there under its old name too, until that is forgotten. To the catalog
// it is one node, which the name it lives under renames, with all it has. Names that differ in
// letter case alone are one node as well.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "actors/cluster/leader/member_reconcile.hpp"

namespace troupe::actors {

class node_names {
 public:
  node_names() = default;
  explicit node_names(const std::vector<messages::Member>& members);

  // The node of this member is present under another name: the catalog has nothing to learn of this
  // one. Where both seem to live, for the old one has not failed yet, that goes for both: the node
  // has registered itself under its own.
  bool has_another(const messages::Member& member, const member_rows& rows) const;

 private:
  std::multimap<std::string, std::string> by_id_;
  std::multimap<std::string, std::string> by_letters_;
};

}  // namespace troupe::actors
