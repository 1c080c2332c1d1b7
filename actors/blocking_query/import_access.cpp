#include "actors/blocking_query/import_access.hpp"

#include <memory>

#include "storage/peering/imported_catalog.hpp"

namespace troupe::actors::reads {

namespace {

bool reads_imported(const caller& who, resource of) {
  return who.may.allow_any(resource::service, access::write) ||
         who.may.allow_under(of, {}, access::read);
}

}  // namespace

caller_ptr reader_of_imports(const caller& who) {
  messages::acl::policy_rules granted;
  for (const auto of : {resource::service, resource::node}) {
    if (reads_imported(who, of))
      granted.rules.push_back({.of = of, .name = {}, .for_prefix = true, .allowed = access::read});
  }
  auto reader = std::make_shared<caller>();
  reader->accessor = who.accessor;
  reader->may.add(granted);
  return reader;
}

std::int64_t peer_synced_until(const storage::read_transaction& txn, std::string_view peer,
                               const caller* who) {
  const auto until = storage::imported_catalog(txn, peer).synced_until();
  const bool is_shown = until != 0 && (who == nullptr || reads_imported(*who, resource::service) ||
                                       reads_imported(*who, resource::node));
  return is_shown ? until : 0;
}

}  // namespace troupe::actors::reads
