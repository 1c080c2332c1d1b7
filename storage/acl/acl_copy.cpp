#include "storage/acl/acl_copy.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <unordered_set>
#include <utility>
#include <vector>

#include "messages/acl/built_in.hpp"
#include "storage/acl/acl_rows.hpp"
#include "storage/acl/read_acl.hpp"

namespace troupe::storage {

using messages::AclCopy;
using messages::AclPolicy;
using messages::AclRole;
using messages::AclToken;

namespace {

template <class Row>
const std::string& id_of(const Row& row) {
  if constexpr (std::is_same_v<Row, AclToken>)
    return row.accessor_id();
  else
    return row.id();
}

template <class Row>
bool is_local(const Row& row) {
  if constexpr (std::is_same_v<Row, AclToken>)
    return row.local();
  else
    return false;
}

template <class Row>
bool is_replicated(const Row& row, const messages::AclCopyQuery& query) {
  if constexpr (std::is_same_v<Row, AclToken>) {
    if (query.without_tokens())
      return row.accessor_id() == messages::acl::anonymous_accessor;
  }
  return !is_local(row);
}

// Visits the rows after the position `from`, until `visit` returns false. A position is a letter
// for the table and the row's key.
template <class Visit>
void for_each_copied(const transaction& txn, const messages::AclCopyQuery& query,
                     std::string_view from, Visit visit) {
  const auto visit_all = [&](char table, auto rows) {
    if (!from.empty() && table < from.front())
      return true;
    const auto after = from.starts_with(table) ? from.substr(1) : std::string_view();
    for (rows.skip_to(after); rows.next();) {
      auto row = rows.value();
      if (rows.key() > after && is_replicated(row, query) && !visit(row, table, rows.key()))
        return false;
    }
    return true;
  };
  const auto anonymous = acl_token_table::key(messages::acl::anonymous_accessor);
  if (visit_all('p', txn.scan<acl_policy_table>()) && visit_all('r', txn.scan<acl_role_table>()))
    visit_all('t',
              txn.scan<acl_token_table>(query.without_tokens() ? anonymous : std::string_view()));
}

void add_row(AclCopy& out, AclPolicy& row) {
  out.add_policies()->Swap(&row);
}
void add_row(AclCopy& out, AclRole& row) {
  out.add_roles()->Swap(&row);
}
void add_row(AclCopy& out, AclToken& row) {
  out.add_tokens()->Swap(&row);
}

void add_id(AclCopy& out, const AclPolicy& row) {
  out.add_policy_ids(row.id());
}
void add_id(AclCopy& out, const AclRole& row) {
  out.add_role_ids(row.id());
}
void add_id(AclCopy& out, const AclToken& row) {
  out.add_token_ids(row.accessor_id());
}

void read_acl_ids(const transaction& txn, const messages::AclCopyQuery& query, AclCopy& out,
                  std::size_t ids_max) {
  std::size_t count = 0;
  for_each_copied(txn, query, query.ids_after(), [&](auto& row, char table, std::string_view key) {
    add_id(out, row);
    if (++count == ids_max)
      out.set_last_id(table + std::string(key));
    return count < ids_max;
  });
}

// The last index of the page; unset: all changed rows fit. Rows of one index stay together.
std::optional<std::uint64_t> end_of_acl_page(const transaction& txn,
                                             const messages::AclCopyQuery& query,
                                             const acl_page_limits& most) {
  std::vector<std::pair<std::uint64_t, std::size_t>> written;  // index and size
  for_each_copied(txn, query, {}, [&](auto& row, char, std::string_view) {
    if (row.modify_index() > query.after())
      written.emplace_back(row.modify_index(), row.ByteSizeLong());
    return true;
  });
  std::sort(written.begin(), written.end());
  std::size_t bytes = 0;
  for (std::size_t i = 0; i + 1 < written.size(); ++i) {
    bytes += written[i].second;
    if (i + 1 >= most.rows || bytes + written[i + 1].second > most.bytes)
      return written[i].first;
  }
  return std::nullopt;
}

// -- writing ---------------------------------------------------------------------------

template <class Table, class Row>
std::vector<Row> gone(const transaction& txn,
                      const google::protobuf::RepeatedPtrField<std::string>& ids) {
  const std::unordered_set<std::string> there(ids.begin(), ids.end());
  std::vector<Row> rows_gone;
  for (auto rows = txn.scan<Table>(); rows.next();) {
    auto row = rows.value();
    if (!is_local(row) && !there.contains(id_of(row)))
      rows_gone.push_back(std::move(row));
  }
  return rows_gone;
}

// `ByKey` leads from what a row may also be found by to its id.
template <class Table, class ByKey, class Row>
void forget(apply_context& batch, const Row& row, const std::string& key,
            const std::string& index) {
  auto& txn = batch.txn();
  // While names change hands it may be another one's already.
  if (const auto holder = txn.get<ByKey>(ByKey::key(key)); holder && *holder == id_of(row))
    txn.erase<ByKey>(ByKey::key(key));
  txn.erase<Table>(Table::key(id_of(row)));
  touch_acl(batch, index);
}

template <class Table, class ByKey, class Row>
void forget_listed(apply_context& batch, const google::protobuf::RepeatedPtrField<std::string>& ids,
                   const std::string& (Row::*key)() const, const std::string& index) {
  for (const auto& id : ids) {
    if (const auto row = batch.txn().get<Table>(Table::key(id)); row && !is_local(*row))
      forget<Table, ByKey>(batch, *row, ((*row).*key)(), index);
  }
}

template <class Table, class ByKey, class Row>
void take_over(apply_context& batch, Row row, const std::string& (Row::*key)() const,
               const std::string& index) {
  auto& txn = batch.txn();
  const auto before = txn.get<Table>(Table::key(id_of(row)));
  if (before && before->hash() == hash_of(row))
    return;
  if (before)
    forget<Table, ByKey>(batch, *before, ((*before).*key)(), index);
  stamp(batch, before, row);
  store_acl_row(txn, row);
  // A policy or role that denies may arrive after a token that links to it.
  touch_acl(batch, index, !std::is_same_v<Row, AclToken>);
}

}  // namespace

std::uint64_t read_acl_copy(const read_transaction& txn, const messages::AclCopyQuery& query,
                            AclCopy& out, const acl_page_limits& most) {
  const auto index = acl_index(txn);
  if (query.ids_only()) {
    read_acl_ids(txn, query, out, most.ids);
    return index;
  }
  out.set_up_to(index);
  if (query.without_ids() && index <= query.after())
    return index;
  if (const auto end = end_of_acl_page(txn, query, most)) {
    out.set_up_to(*end);
    out.set_more(true);
  }
  std::uint64_t count = 0;
  for_each_copied(txn, query, {}, [&](auto& row, char, std::string_view) {
    ++count;
    if (!out.more() && !query.without_ids())
      add_id(out, row);
    if (row.modify_index() > query.after() && (!out.more() || row.modify_index() <= out.up_to()))
      add_row(out, row);
    return true;
  });
  if (query.without_ids())
    out.set_row_count(count);
  return index;
}

messages::CommandResult apply_acl_copy(apply_context& batch, AclCopy& copy) {
  const auto& txn = batch.txn();
  if (!copy.more()) {
    for (const auto& row : gone<acl_policy_table, AclPolicy>(txn, copy.policy_ids()))
      forget<acl_policy_table, acl_policy_by_name_table>(batch, row, row.name(),
                                                         index_names::acl_policies);
    for (const auto& row : gone<acl_role_table, AclRole>(txn, copy.role_ids()))
      forget<acl_role_table, acl_role_by_name_table>(batch, row, row.name(),
                                                     index_names::acl_roles);
    for (const auto& row : gone<acl_token_table, AclToken>(txn, copy.token_ids()))
      forget<acl_token_table, acl_token_by_secret_table>(batch, row, row.secret_id(),
                                                         index_names::acl_tokens);
  }
  forget_listed<acl_policy_table, acl_policy_by_name_table>(
      batch, copy.removed_policy_ids(), &AclPolicy::name, index_names::acl_policies);
  forget_listed<acl_role_table, acl_role_by_name_table>(batch, copy.removed_role_ids(),
                                                        &AclRole::name, index_names::acl_roles);
  forget_listed<acl_token_table, acl_token_by_secret_table>(
      batch, copy.removed_token_ids(), &AclToken::secret_id, index_names::acl_tokens);
  for (auto& row : *copy.mutable_policies())
    take_over<acl_policy_table, acl_policy_by_name_table>(batch, std::move(row), &AclPolicy::name,
                                                          index_names::acl_policies);
  for (auto& row : *copy.mutable_roles())
    take_over<acl_role_table, acl_role_by_name_table>(batch, std::move(row), &AclRole::name,
                                                      index_names::acl_roles);
  for (auto& row : *copy.mutable_tokens()) {
    // Somebody has been given the first one of all.
    if (row.accessor_id() != messages::acl::anonymous_accessor &&
        !txn.get<index_table>(index_names::acl_bootstrap))
      batch.txn().put<index_table>(index_names::acl_bootstrap, batch.log_index());
    take_over<acl_token_table, acl_token_by_secret_table>(
        batch, std::move(row), &AclToken::secret_id, index_names::acl_tokens);
  }
  messages::CommandResult outcome;
  outcome.set_done(true);
  return outcome;
}

}  // namespace troupe::storage
