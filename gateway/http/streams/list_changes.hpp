// Between a stream and the endpoint that it asks: how far it has come, and an answer that is single
// changes in place of the whole list. No client sees either. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/http/api_request.hpp"
#include "gateway/http/api_response.hpp"

namespace troupe::gateway {

inline constexpr std::string_view stream_asker = "stream";  // api_request::own_asker
inline constexpr std::string_view position_parameter = "position";
inline constexpr std::string_view position_header = "X-Troupe-Position";
// After a position: see FollowedPosition.whole_only.
inline constexpr std::string_view whole_only_mark = ".whole";

inline bool has_position(const api_request& http) {
  return http.own_asker == stream_asker && http.has(position_parameter);
}
std::string text_of_position(const messages::FollowedPosition& position);
// What is none is the beginning.
messages::FollowedPosition parse_position(std::string_view text);

struct list_change {
  std::uint64_t index = 0;
  bool is_gone = false;
  std::string_view alone;  // the list with nothing but this row, in compact JSON
};

api_response changes_response(const messages::QueryMeta& meta);
void add_change(api_response& response, const list_change& change);
bool has_only_changes(const api_response& response);
// Views of its shared_body.
std::vector<list_change> changes_in(const api_response& response);

}  // namespace troupe::gateway
