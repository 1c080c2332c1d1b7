// A value in a response, as a row reads it. A member that is absent fails the exchange, because a
// version of Consul that has renamed it must not look like an empty result.
#pragma once

#include <initializer_list>
#include <string_view>
#include <vector>

#include "actors/rpc/consul/wire/values.hpp"

namespace troupe::actors::consul {

class exchange;

class reply {
 public:
  // Both outlive it.
  reply(exchange& with, const value& found) : with_(&with), value_(&found) {}

  // Nil after a failure. Go sends nil for an empty list, map or pointer, which is not absent.
  reply operator[](std::string_view key) const;
  // For a member with `omitempty`, or a key of a Go map.
  reply optional(std::string_view key) const { return {*with_, (*value_)[key]}; }
  // For a struct that is decoded whole.
  const value& with_members(std::initializer_list<std::string_view> keys) const;
  // Of a list, or the values of a map.
  std::vector<reply> items() const;

  const value& operator*() const { return *value_; }
  const value* operator->() const { return value_; }

 private:
  exchange* with_;
  const value* value_;
};

}  // namespace troupe::actors::consul
