#include "actors/assembly/requests.hpp"

#include <unordered_map>

#include "actors/rpc/request_type.hpp"

namespace troupe::actors {

namespace {

template <class... Lists>
struct request_index {
  request_types all;
  // By address, which is cheaper than hashing a type's name: the program is linked statically.
  std::unordered_map<const std::type_info*, const request_type*> by_type;
  std::unordered_map<std::string_view, const request_type*> by_name;

  request_index() {
    (add_request_types<Lists>(all), ...);
    for (const auto& type : all) {
      const auto& empty = *type->is.request;
      by_type.emplace(&typeid(empty), type.get());
      by_name.emplace(type->name(), type.get());
    }
  }
};

const auto& known_requests() {
  static const with_request_lists<request_index> index;
  return index;
}

}  // namespace

const request_types& all_request_types() {
  return known_requests().all;
}

const request_type* find_request_type(const std::type_info* type) {
  const auto found = known_requests().by_type.find(type);
  return found == known_requests().by_type.end() ? nullptr : found->second;
}

const request_type* find_request_type(std::string_view name) {
  const auto found = known_requests().by_name.find(name);
  return found == known_requests().by_name.end() ? nullptr : found->second;
}

}  // namespace troupe::actors
