// How a server finds out who shows a token.
#pragma once

#include "actors/telemetry/metrics.hpp"

namespace troupe::actors::tokens {

struct access_metrics {
  explicit access_metrics(metrics_registry& all)
      : known(all.counter({"acl.token.cache_hit"}, "Tokens shown that were known already.")),
        unknown(all.counter({"acl.token.cache_miss"}, "Tokens shown that were looked up.")),
        look_ups(all.sample({"acl.ResolveToken"},
                            "Time to look up a token with its policies, in milliseconds.")) {}

  counter_metric& known;
  counter_metric& unknown;
  sample_metric& look_ups;
};

}  // namespace troupe::actors::tokens
