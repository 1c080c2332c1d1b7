// A request that the agent makes to its own API: answered as a client's would be, without a socket.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "gateway/http/exchange.hpp"

namespace troupe::gateway {

// GET `target`, on the gateway's io_thread; `from` names who asks in the log. `done` is called
// there once, perhaps at once, unless the handle that is returned ends before: then nobody waits
// any more.
std::shared_ptr<void> ask_own_api(std::shared_ptr<http_gateway> entry, const std::string& target,
                                  const std::string& token, std::string from,
                                  std::function<void(api_response)> done);

// The same for a PUT or POST of `body`.
std::shared_ptr<void> tell_own_api(std::shared_ptr<http_gateway> entry, const std::string& target,
                                   std::string body, const std::string& token, std::string from,
                                   std::function<void(api_response)> done,
                                   http_method method = http_method::put);

}  // namespace troupe::gateway
