#include "actors/mesh/ca/enrollment_problems.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include <fmt/format.h>

#include "actors/mesh/ca/condition_kinds.hpp"
#include "messages/ca/join_token.hpp"
#include "messages/ca/parts.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/utf8.hpp"
#include "storage/ca/tables.hpp"
#include "storage/lmdb/checked_read.hpp"

namespace troupe::actors {

namespace {

// Removes ".NUMBER" from the end. 0: there is none.
std::int64_t take_id_suffix(std::string_view& id) {
  const auto dot = id.rfind('.');
  if (dot == std::string_view::npos)
    return 0;
  std::int64_t number = 0;
  std::from_chars(id.data() + dot + 1, id.data() + id.size(), number);
  id = id.substr(0, dot);
  return number;
}

}  // namespace

condition refused_enrollment(const messages::EnrollRequest& request, std::string_view why) {
  constexpr std::size_t name_bytes_max = 64;
  constexpr std::size_t cause_bytes_max = 256;
  // `troupe secure join` checks its token under a random name.
  const auto who = request.request().empty()
                       ? "`troupe secure join`"
                       : messages::go_quote(messages::utf8_front(request.node(), name_bytes_max));
  condition refused{.kind = condition_kinds::enrollment,
                    .subject = "join-token",
                    .title = "Server {node} refuses to enroll hosts",
                    .cause = fmt::format("The latest was {}: {}", who,
                                         messages::utf8_front(why, cause_bytes_max))};
  if (request.intro_token().empty()) {
    refused.subject = "no-token";
    refused.remedy = "enrollment_without_token";
  } else if (!messages::certificates::read_join_token(request.intro_token())) {
    refused.subject = "jwt";
    refused.remedy = "enrollment_jwt";
  }
  return refused;
}

std::string join_token_id(std::string random_id, std::uint32_t uses, std::chrono::seconds ttl) {
  if (uses < 2 || ttl < std::chrono::days{1})
    return random_id;
  return fmt::format("{}.{}.{}", random_id, uses, ttl.count());
}

std::optional<condition> join_token_condition(std::string_view id,
                                              const messages::JoinTokenUses& uses,
                                              std::int64_t now_ns) {
  using std::chrono::days;
  const std::chrono::seconds ttl{take_id_suffix(id)};
  const auto uses_max = take_id_suffix(id);
  const auto uses_left = uses_max - uses.by_size();
  const auto time_left =
      std::chrono::floor<std::chrono::seconds>(std::chrono::nanoseconds(uses.ends_ns() - now_ns));
  // A token that is used up has often just done its job. If not, refusals follow.
  if (uses_left <= 0 || time_left < -days{1})
    return std::nullopt;
  const bool is_ending = time_left <= std::min<std::chrono::seconds>(ttl / 4, days{7});
  if (!is_ending && 10 * uses_left > uses_max)
    return std::nullopt;
  const std::string name(id.substr(0, 8));
  const auto* state = time_left.count() < 0 ? "has expired"
                      : is_ending           ? "expires soon"
                                            : "is nearly used up";
  const auto end_s = uses.ends_ns() / messages::certificates::ns_a_second;
  return condition{
      .kind = condition_kinds::join_token,
      .subject = name,
      .title = fmt::format("Join token {} {}", name, state),
      .cause = fmt::format("It is valid until {}, and has had {} of {} uses",
                           messages::certificates::utc_text(end_s), uses.by_size(), uses_max)};
}

std::vector<condition> join_token_conditions(const storage::environment& state,
                                             std::int64_t now_ns) {
  constexpr std::size_t listed_max = 16;  // leaves room in the server's report for other problems
  auto found = storage::checked_read(state, [now_ns](const storage::read_transaction& txn) {
    std::vector<condition> all;
    for (auto rows = txn.scan<storage::join_token_table>("");
         all.size() < listed_max && rows.next();) {
      const std::string id(rows.key());
      if (id.find('.') == std::string::npos || txn.contains<storage::revoked_join_token_table>(id))
        continue;
      if (auto each = join_token_condition(id, rows.value(), now_ns))
        all.push_back(*std::move(each));
    }
    return all;
  });
  return found ? *std::move(found) : std::vector<condition>();
}

}  // namespace troupe::actors
