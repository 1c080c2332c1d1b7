// A transfer on an Asio io_context.
#pragma once

#include <chrono>
#include <functional>

#include <boost/asio/io_context.hpp>

#include "actors/net/http_client/transfer.hpp"
#include "actors/net/http_client/transport.hpp"
#include "messages/result.hpp"

namespace troupe::actors::http_client {

using response_handler = std::function<void(messages::result<response>)>;

// Calls `done` once, later, in the io_context. The returned function cancels the transfer, after
// which no callback runs; call it in the io_context, or discard it.
std::function<void()> send_async(boost::asio::io_context& io, request sent,
                                 transfer_options options, response_handler done);

// A request whose only time limit is the deadline, and that takes no proxy from the environment.
request request_until(std::chrono::steady_clock::time_point deadline);

// Whether such a request has timed out.
bool has_expired(std::chrono::steady_clock::time_point deadline);

}  // namespace troupe::actors::http_client
