#include "storage/cluster/history_rows.hpp"

#include <algorithm>
#include <string_view>

#include "messages/acl/built_in.hpp"
#include "storage/acl/tables.hpp"
#include "storage/apply.hpp"
#include "storage/config_entry/tables.hpp"
#include "storage/kv/tables.hpp"
#include "storage/meta.hpp"
#include "storage/prepared_query/tables.hpp"

namespace troupe::storage {

namespace {

// All are numbers.
namespace history_rows {
constexpr std::string_view claim = "claim";
constexpr std::string_view claim_pending = "claim_pending";  // the next leader dates it
constexpr std::string_view term = "term";                    // to which the next two belong
constexpr std::string_view term_start = "term_start";
constexpr std::string_view term_stamp = "term_stamp";
constexpr std::string_view policy_index = "policy_index";
constexpr std::string_view policy_checked = "policy_checked";  // last_policy_write() at that time
}  // namespace history_rows

void date_claim(write_transaction& txn, std::int64_t unix_ms) {
  const auto earliest = std::max<std::uint64_t>(meta_number(txn, history_rows::claim), 1) + 1;
  txn.put<meta_table>(history_rows::claim,
                      number_key(std::max(earliest, static_cast<std::uint64_t>(unix_ms))));
}

std::uint64_t last_policy_write(const transaction& txn) {
  std::uint64_t last = 0;
  for (const auto* name :
       {&index_names::restored, &index_names::acl_policies, &index_names::acl_roles,
        &index_names::acl_tokens, &index_names::node_trust, &index_names::config_entries})
    last = std::max(last, txn.get<index_table>(*name).value_or(0));
  return last;
}

template <class... Tables>
bool has_any_row(const transaction& txn) {
  return (txn.has_rows(Tables::slot) || ...);
}

bool restricts_callers(const messages::ServiceIntentions& entry) {
  return entry.has_jwt() || std::ranges::any_of(entry.sources(), [](const auto& source) {
           return source.action() != "allow";
         });
}

messages::access_rule_facts read_rule_facts(const transaction& txn,
                                            const messages::access_rule_facts& known) {
  messages::access_rule_facts rules;
  for (const auto* name :
       {&index_names::restored, &index_names::acl_policies, &index_names::config_entries})
    rules.index = std::max(rules.index, txn.get<index_table>(*name).value_or(0));
  if (rules.index == known.index)
    return known;
  for (auto rows = txn.scan<acl_policy_table>(); !rules.has_policies && rows.next();)
    rules.has_policies = !messages::acl::is_built_in_policy(rows.key());
  // Bounds the cost of a write. What is not read counts as a denial.
  constexpr int entries_max = 64;
  int count = 0;
  for (auto rows = txn.scan<config_entry_table>(config_entry_table::of_kind("service-intentions"));
       !rules.has_denials && rows.next();)
    rules.has_denials =
        ++count > entries_max || restricts_callers(rows.value().service_intentions());
  rules.has_intentions = count > 0;
  return rules;
}

}  // namespace

void record_claim(apply_context& batch) {
  batch.may_reduce_access();
  date_claim(batch.txn(), batch.written_at_ms());
}

void record_entry(apply_context& batch, const messages::LogEntry& entry, bool begins_term) {
  auto& txn = batch.txn();
  // A leader begins its term with a no-op, so this is a bootstrap, an import or a recovery.
  if (entry.index() == 1 || (begins_term && entry.kind() == messages::LogEntry::CONFIGURATION))
    txn.put<meta_table>(history_rows::claim_pending, number_key(1));
  if (entry.kind() != messages::LogEntry::NOOP)
    return;
  txn.put<meta_table>(history_rows::term, number_key(entry.term()));
  txn.put<meta_table>(history_rows::term_start, number_key(entry.index()));
  txn.put<meta_table>(history_rows::term_stamp,
                      number_key(static_cast<std::uint64_t>(entry.written_at_ms())));
  if (txn.erase<meta_table>(history_rows::claim_pending))
    date_claim(txn, entry.written_at_ms());
}

messages::history_facts read_history_facts(const transaction& txn,
                                           const messages::access_rule_facts& known) {
  messages::history_facts facts;
  facts.claim = std::max(facts.claim, meta_number(txn, history_rows::claim));
  facts.is_adopted = txn.contains<index_table>(index_names::restored);
  facts.has_data =
      has_any_row<acl_token_table, config_entry_table, prepared_query_table, kv_table>(txn);
  facts.rules = read_rule_facts(txn, known);
  const auto applied = applied_position(txn);
  facts.log.index = applied.index.value;
  if (meta_number(txn, history_rows::term) == applied.term.value) {
    facts.log.term_start = meta_number(txn, history_rows::term_start);
    facts.log.term_stamp = meta_number(txn, history_rows::term_stamp);
  }
  return facts;
}

// Every write that an older version has applied counts.
std::uint64_t read_policy_index(const transaction& txn) {
  const auto last = last_policy_write(txn);
  return meta_number(txn, history_rows::policy_checked) == last
             ? meta_number(txn, history_rows::policy_index)
             : last;
}

void write_policy_index(write_transaction& txn, std::uint64_t index) {
  const auto last = last_policy_write(txn);
  if (meta_number(txn, history_rows::policy_checked) == last)
    return;
  txn.put<meta_table>(history_rows::policy_checked, number_key(last));
  txn.put<meta_table>(history_rows::policy_index, number_key(index));
}

}  // namespace troupe::storage
