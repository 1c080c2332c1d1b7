// The HTTP client of auth methods. It follows redirects, honours Retry-After and caches key sets.
#pragma once

#include <functional>
#include <memory>

#include <boost/asio/io_context.hpp>

#include "messages/acl/acl.pb.h"

namespace troupe::actors {

class document_cache;

// Called once, later, in the io_context. A fetch takes ten seconds at most.
using outside_callback = std::function<void(messages::AclOutsideAnswer)>;

std::function<void(messages::AclOutsideRequest, outside_callback)> make_outside_client(
    boost::asio::io_context& io, std::shared_ptr<document_cache> documents);

}  // namespace troupe::actors
