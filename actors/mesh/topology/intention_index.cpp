#include "actors/mesh/topology/intention_index.hpp"

#include "actors/blocking_query/keep_if.hpp"
#include "messages/text/ascii.hpp"
#include "storage/lmdb/key.hpp"

namespace troupe::actors::topology {

namespace {

std::string pair_key(std::string_view source, std::string_view peer, std::string_view destination) {
  return messages::folded(storage::composite_key({destination, peer, source}));
}

}  // namespace

intention_index::intention_index(const storage::read_transaction& txn,
                                 const messages::TopologyViewpoint& from,
                                 const messages::ServiceIntentions* proposed)
    : default_allow_(from.default_allow()) {
  storage::read_intentions(txn, rows_);
  if (proposed != nullptr) {
    reads::keep_if(rows_, [name = messages::folded(proposed->name())](const auto& row) {
      return messages::folded(row.destination_name()) != name;
    });
    for (const auto& source : proposed->sources())
      *rows_.Add() = storage::to_intention(*proposed, source);
  }
  if (!txn.spend(static_cast<std::size_t>(rows_.size())))
    return;
  for (const auto& row : rows_)
    by_pair_[pair_key(row.source_name(), row.source_peer(), row.destination_name())].push_back(
        &row);
}

messages::intentions::decision intention_index::decide(std::string_view source,
                                                       std::string_view peer,
                                                       std::string_view destination) const {
  using messages::intentions::any_service;
  // In the order of precedence.
  for (const auto to : {destination, any_service}) {
    for (const auto from : {source, any_service}) {
      const auto found = by_pair_.find(pair_key(from, peer, to));
      if (found == by_pair_.end())
        continue;
      for (const auto* row : found->second) {
        if (!messages::intentions::applies_to(*row, source, peer))
          continue;
        storage::intention_rows one;
        *one.Add() = *row;
        auto decided = messages::intentions::decide(one, source, default_allow_, peer);
        decided.rule = row;
        return decided;
      }
    }
  }
  return {.is_allowed = default_allow_, .rule = nullptr, .needs_l7 = false};
}

}  // namespace troupe::actors::topology
