// How a server finds out who shows a token.
#pragma once

#include "actors/telemetry/metrics.hpp"

namespace troupe::actors::tokens {

struct access_metrics {
  explicit access_metrics(metrics_registry& all)
      : known(all.counter({"acl.token.cache_hit"}, "ACL token lookups served from the cache.")),
        unknown(all.counter({"acl.token.cache_miss"}, "ACL token lookups that missed the cache.")),
        look_ups(all.sample({"acl.ResolveToken"},
                            "Time to resolve an ACL token and its policies, in milliseconds.")) {}

  counter_metric& known;
  counter_metric& unknown;
  sample_metric& look_ups;
};

}  // namespace troupe::actors::tokens
