// What a feature's routes.cpp writes its table with.
#pragma once

#include "gateway/http/routes.hpp"
#include "gateway/http/serve.hpp"

namespace troupe::gateway::routing {

inline constexpr auto GET = http_method::get;
inline constexpr auto PUT = http_method::put;
inline constexpr auto POST = http_method::post;
inline constexpr auto DELETE = http_method::delete_;

}  // namespace troupe::gateway::routing
