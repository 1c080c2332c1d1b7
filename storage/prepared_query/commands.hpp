// The log commands of prepared queries.
#pragma once

#include <string>
#include <utility>

#include "messages/prepared_query/query.pb.h"
#include "storage/apply.hpp"
#include "storage/prepared_query/tables.hpp"

namespace troupe::storage {

messages::CommandResult apply_query_set(apply_context& batch, messages::PreparedQuerySet command);
messages::CommandResult apply_query_delete(apply_context& batch, const std::string& id);

template <>
struct command_traits<messages::PreparedQuerySet>
    : with_space_policy<on_full_disk::accepted_from_agents>, without_author {
  static unsigned feature_level(const messages::PreparedQuerySet& command) {
    return prepared_query_table::feature_level_of(command.query());
  }
  static messages::CommandResult apply(apply_context& batch, messages::PreparedQuerySet& command) {
    return apply_query_set(batch, std::move(command));
  }
};

template <>
struct command_traits<messages::PreparedQueryDelete>
    : at_feature_level<0>, with_space_policy<on_full_disk::accepted>, without_author {
  static messages::CommandResult apply(apply_context& batch,
                                       messages::PreparedQueryDelete& command) {
    return apply_query_delete(batch, command.id());
  }
};

}  // namespace troupe::storage
