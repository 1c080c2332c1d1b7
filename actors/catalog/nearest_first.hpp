// ?near=: rows in the order of their nodes' distance from one node. Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "messages/catalog/coordinate_distance.hpp"
#include "storage/catalog/read_coordinate.hpp"

namespace troupe::actors::reads {

// Sorts the rows by the distance of the node that node_of(row) names. Rows of one distance keep
// their order, and those of nodes that have no coordinate stand last. Without a name to be near to,
// or if that node has none itself, nothing is moved.
template <class Rows, class NodeOf>
void nearest_first(const storage::read_transaction& txn, const std::string& near, Rows& rows,
                   NodeOf node_of) {
  if (near.empty() || rows.size() < 2)
    return;
  const auto from = storage::find_coordinate(txn, near);
  if (!from)
    return;
  using distance = std::chrono::nanoseconds;
  std::map<std::string, distance> known;
  const auto distance_to = [&](const std::string& node) {
    const auto [found, is_new] = known.try_emplace(node, distance::max());
    if (is_new) {
      if (const auto there = storage::find_coordinate(txn, node))
        found->second = messages::distance(*from, *there).value_or(distance::max());
    }
    return found->second;
  };
  std::vector<std::pair<distance, decltype(rows.size())>> order;
  order.reserve(static_cast<std::size_t>(rows.size()));
  for (decltype(rows.size()) i = 0; i < rows.size(); ++i)
    order.emplace_back(distance_to(node_of(rows[i])), i);
  std::sort(order.begin(), order.end());  // of one distance: by place, so they keep their order
  std::vector<typename Rows::value_type> sorted;
  sorted.reserve(order.size());
  for (const auto& [away, place] : order)
    sorted.push_back(std::move(rows[place]));
  std::move(sorted.begin(), sorted.end(), rows.begin());
}

}  // namespace troupe::actors::reads
