// Under which names the nodes are in the pool. Pure.
//
// A node that was renamed is there under its old name too, until that is forgotten. To the catalog
// it is one node, which the name it lives under renames, with all it has. Names that differ in
// letter case alone are one node as well.
#pragma once

#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "actors/cluster/leader/member_reconcile.hpp"

namespace troupe::actors {

class node_names {
 public:
  void add(const messages::Member& member);
  void remove(const messages::Member& member);  // as it was added
  // Of members with the same ID, or the same name in another letter case, in any status.
  std::vector<std::string> other_names(const messages::Member& member) const;

  // The node of this member is present under another name: the catalog has nothing to learn of this
  // one. Where both seem to live, for the old one has not failed yet, that goes for both: the node
  // has registered itself under its own.
  bool has_another(const messages::Member& member, const member_rows& rows) const;

 private:
  // The ID or the folded name; whether the member is absent, so that those present come first;
  // name.
  using index = std::set<std::tuple<std::string, bool, std::string>>;

  index by_id_;
  index by_letters_;
};

}  // namespace troupe::actors
