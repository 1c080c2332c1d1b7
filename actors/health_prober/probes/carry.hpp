// Brings a call's bytes to its peer and the answer back.
#pragma once

#include <functional>
#include <memory>

#include <boost/asio/awaitable.hpp>

#include "actors/health_prober/probes/byte_stream.hpp"
#include "actors/health_prober/probes/http_call.hpp"
#include "actors/health_prober/probes/probe_run.hpp"

namespace troupe::actors {

// Until the response is over or `take`, which is shown it after every piece, has enough.
boost::asio::awaitable<void> carry(std::shared_ptr<probe_run> run,
                                   std::shared_ptr<byte_stream> stream, http_call& call,
                                   std::function<bool(http_response&)> take);

}  // namespace troupe::actors
