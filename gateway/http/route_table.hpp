// What a feature's routes.cpp writes its table with.
#pragma once

#include <span>

#include "gateway/http/routes.hpp"
#include "gateway/http/serve.hpp"

namespace troupe::gateway::routing {

template <class Endpoint>
inline constexpr method_handler get{http_method::get, &serve<Endpoint>};
template <class Endpoint>
inline constexpr method_handler put{http_method::put, &serve<Endpoint>};
template <class Endpoint>
inline constexpr method_handler post{http_method::post, &serve<Endpoint>};
template <class Endpoint>
inline constexpr method_handler del{http_method::delete_, &serve<Endpoint>};

inline constexpr auto GET = http_method::get;
inline constexpr auto PUT = http_method::put;
inline constexpr auto POST = http_method::post;
inline constexpr auto DELETE = http_method::delete_;

using route_table = std::span<const route>;

}  // namespace troupe::gateway::routing
