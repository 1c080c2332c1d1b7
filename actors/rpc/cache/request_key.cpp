#include "actors/rpc/cache/request_key.hpp"

#include <google/protobuf/message.h>

#include "actors/rpc/results/canonical_bytes.hpp"

namespace troupe::actors::cache {

void keep_what_is_asked(messages::RequestContext& context, messages::ReadOptions& options,
                        const std::string& own_datacenter) {
  context.clear_patience_ms();
  context.clear_ticket();
  context.clear_seen();
  context.clear_fails_fast();
  context.clear_takes_encoded();
  context.clear_known_digest();
  context.clear_takes_rows();
  if (context.datacenter().empty())
    context.set_datacenter(own_datacenter);
  options.clear_min_index();
  options.clear_wait_ms();
  options.clear_cache();
  options.clear_follow();
  options.clear_max_stale_ms();
  // The answer will be old anyway: no reason to trouble the leader.
  options.set_consistency(messages::STALE);
}

std::string request_key(const google::protobuf::Message& asked) {
  return asked.GetDescriptor()->name() + '\0' + canonical_bytes(asked);
}

}  // namespace troupe::actors::cache
