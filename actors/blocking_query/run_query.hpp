// One run of a query, and what a change of its caller's permissions does to the response.
#pragma once

#include <algorithm>
#include <type_traits>

#include "actors/blocking_query/followed_changes.hpp"
#include "actors/rpc/results/checks_digest.hpp"
#include "messages/peering/peer_of.hpp"
#include "storage/acl/read_acl.hpp"
#include "storage/acl/read_permissions_index.hpp"

namespace troupe::actors::reads {

// Changes to a list are of no use to a caller that now sees other rows of it.
template <class Request>
// NOLINTNEXTLINE(performance-unnecessary-value-param): only some instantiations modify it
found_answer<answer_to<Request>> find_whole(const reader_needs& needs, Request request,
                                            const query_run& how) {
  if constexpr (follows_keys<Request>)
    request.mutable_options()->clear_min_index();
  if constexpr (requires { request.only_changed(); }) {
    if (request.only_changed()) {
      request.clear_only_changed();
      return read_answer(needs, request, how);  // not the question that others share
    }
  }
  return find_rows(needs, request, how);
}

// A stream that resumes at an index does not know the permissions it had then.
template <class Request>
bool resumes_after_acl_change(const storage::read_transaction& txn, const Request& request) {
  const auto& options = request.options();
  return options.has_follow() && options.follow().rights() == 0 &&
         storage::permissions_index(txn, request.context().token()) > options.min_index();
}

// Spares the work for a caller that already has the current rows.
template <class Request>
found_answer<answer_to<Request>> find_unless_known(const reader_needs& needs,
                                                   const Request& request, const query_run& how) {
  [[maybe_unused]] const auto min_index = request.options().min_index();
  // Other readers' queries may be refused while they run. A worker's result goes to others too.
  if constexpr (may_be_shared<Request> && rule<Request>::by != answerer::state_reader) {
    if (request.context().may_omit_rows() && min_index != 0 && how.recent != nullptr &&
        !is_follower(request) && messages::peering::peer_of(request).empty() &&
        version_of(how.txn, request) <= min_index) {
      found_answer<answer_to<Request>> unchanged;
      unchanged.index = min_index;
      unchanged.reply.mutable_meta()->set_rows_omitted(true);
      return unchanged;
    }
  }
  auto found = find_rows(needs, request, how);
  // Only on arrival: later it wakes for its own node, where a check may have come and gone.
  if constexpr (requires { request.known_checks(); }) {
    if (!request.known_checks().empty() && min_index != 0 && found.index > min_index &&
        how.touched_from == 0 && !request.context().takes_encoded() &&
        request.known_checks() == digest_of_checks(found.reply))
      found.index = std::max(min_index, found.restored);
  }
  return found;
}

template <class Request>
found_answer<answer_to<Request>> run_query(const reader_needs& needs, const Request& request,
                                           const query_run& how) {
  if (how.by.refused) {
    found_answer<answer_to<Request>> refusal;
    refusal.refused = how.by.refused;
    refusal.is_urgent = true;
    return refusal;
  }
  // A costly filter leaves time for fewer rows, so the query moves to a worker sooner.
  if (const auto rows = how.txn.rows_left();
      how.filter.cost() > 1 && !how.txn.spend(rows - rows / how.filter.cost()))
    return {};
  const auto min_index = request.options().min_index();
  const bool tracks_acls = min_index != 0 && how.by.who && varies_by_caller(request);
  const bool has_changed =
      how.by.has_changed || (tracks_acls && resumes_after_acl_change(how.txn, request));
  auto found =
      has_changed ? find_whole(needs, request, how) : find_unless_known(needs, request, how);
  found.is_urgent = has_changed || found.refused.has_value();
  if (const auto& peer = messages::peering::peer_of(request); !peer.empty())
    found.peer_synced_until = peer_synced_until(how.txn, peer, how.by.who.get());
  if (request.options().has_follow())
    found.rights = how.by.state.fingerprint;
  // Watchers ignore a response with the index they sent, so it takes that of the ACL write, and
  // later responses do not fall back from there.
  if (tracks_acls && has_changed)
    found.index_min = storage::acl_index(how.txn);
  else if (tracks_acls && found.index < min_index && min_index <= storage::acl_index(how.txn))
    found.index_min = min_index;
  return found;
}

}  // namespace troupe::actors::reads
