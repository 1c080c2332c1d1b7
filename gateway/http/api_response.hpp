// An HTTP response before it is put on the wire, and the usual ones. It knows neither sockets nor
// actors.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "messages/common.pb.h"
#include "messages/json/json_writer.hpp"
#include "messages/result.hpp"

namespace google::protobuf {
class Message;
}

namespace troupe::gateway {

inline constexpr std::string_view json_type = "application/json";
// What Consul's own wrapper says of an answer without a body.
inline constexpr std::string_view empty_json_type = "application/json; charset=utf-8";
inline constexpr std::string_view text_type = "text/plain; charset=utf-8";

// LookupGaps.
inline constexpr std::string_view unreachable_header = "X-Troupe-Unreachable";
inline constexpr std::string_view last_known_header = "X-Troupe-Last-Known";
inline constexpr std::string_view denied_header = "X-Troupe-Denied";

struct meta_style {
  bool effective_consistency = true;
};

class segmented_body;
struct stream_memo;

class api_response {
 public:
  unsigned status = 200;
  std::string_view content_type;  // a literal; empty: no such header
  std::string body;
  std::shared_ptr<const std::string> shared_body;  // in place of `body`, for many
  std::shared_ptr<const segmented_body> segments;  // in place of both, for a long list
  std::shared_ptr<stream_memo> memo;               // what streams have derived from the body
  bool close = false;                              // the connection, after this
  bool of_the_api = false;                         // carries the headers of every /v1 answer
  bool is_packed = false;                          // pack() has seen it

  // Whichever form the body has.
  std::size_t body_size() const;
  void append_body_to(std::string& out, std::size_t offset = 0) const;
  void clear_body();
  // Makes it a plain `body`, by copying.
  void unshare_body();

  // Control characters of the value become blanks: nobody can add a header of his own.
  api_response& header(std::string_view name, std::string_view value);
  api_response& header(std::string_view name, std::uint64_t value);

  // Whole lines, each with its line end, known to be good.
  void lines(std::string_view good) { header_lines_.append(good); }

  // As they go on the wire, each with its line end.
  const std::string& header_lines() const { return header_lines_; }
  // For the agent's own requests, and tests.
  std::optional<std::string> header_value(std::string_view name) const;
  // Takes away what add_query_meta() added, which is each asker's own; unset: there was none.
  std::optional<meta_style> remove_query_meta();

 private:
  friend void add_query_meta(api_response& response, const messages::QueryMeta& meta,
                             meta_style style);
  struct meta_lines {
    std::size_t from;
    std::size_t to;
    meta_style style;
  };

  std::string header_lines_;
  std::optional<meta_lines> meta_;
};

api_response json_response(const google::protobuf::Message& message, bool pretty);
api_response json_text_response(std::string json);
// An error always names its reason, even none, so that clients do not guess one from the text.
api_response text_response(unsigned status, std::string text, messages::error_reason reason = {});
// 200 without a body.
api_response empty_response();

// The one place where a failure becomes a status.
api_response render_failure(const messages::failure& why);

// X-Cache and Age, if the request cache made the answer.
void add_cache_headers(api_response& response, const messages::QueryMeta& meta);

// leader, stale or consistent.
std::string_view consistency_name(const messages::QueryMeta& meta);

// What some answers say of themselves in their body as well, after all else.
void write_query_meta(messages::json_writer& out, const messages::QueryMeta& meta,
                      std::string_view consistency);

// X-Consul-Index and its kin, with the cache's; section 1 of the API.
void add_query_meta(api_response& response, const messages::QueryMeta& meta, meta_style style = {});

}  // namespace troupe::gateway
