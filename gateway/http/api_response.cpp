#include "gateway/http/api_response.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include "actors/runtime/outside.hpp"
#include "gateway/http/segmented_body.hpp"
#include "gateway/http/streams/list_changes.hpp"
#include "messages/error_reason.hpp"
#include "messages/failure_text.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/lookup/sources.hpp"

namespace troupe::gateway {

using messages::errc;

std::size_t api_response::body_size() const {
  return segments ? segments->size() : (shared_body ? *shared_body : body).size();
}

void api_response::append_body_to(std::string& out, std::size_t offset) const {
  if (segments)
    segments->append_to(out, offset);
  else
    out.append(shared_body ? *shared_body : body, offset);
}

void api_response::clear_body() {
  body.clear();
  shared_body.reset();
  segments.reset();
}

void api_response::unshare_body() {
  if (segments || shared_body)
    append_body_to(body);
  shared_body.reset();
  segments.reset();
}

api_response& api_response::header(std::string_view name, std::string_view value) {
  header_lines_.append(name).append(": ");
  const auto start = header_lines_.size();
  header_lines_.append(value);
  std::replace_if(
      header_lines_.begin() + static_cast<std::ptrdiff_t>(start), header_lines_.end(),
      [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; }, ' ');
  header_lines_.append("\r\n");
  return *this;
}

api_response& api_response::header(std::string_view name, std::uint64_t value) {
  std::array<char, 20> digits{};
  const auto end = std::to_chars(digits.data(), digits.data() + digits.size(), value).ptr;
  return header(name,
                std::string_view(digits.data(), static_cast<std::size_t>(end - digits.data())));
}

std::optional<std::string> api_response::header_value(std::string_view name) const {
  std::string_view rest = header_lines_;
  while (!rest.empty()) {
    const auto line = rest.substr(0, rest.find("\r\n"));
    if (line.starts_with(name) && line.substr(name.size()).starts_with(": "))
      return std::string(line.substr(name.size() + 2));
    rest.remove_prefix(line.size() + 2);
  }
  return std::nullopt;
}

api_response json_response(const google::protobuf::Message& message, bool pretty) {
  api_response response;
  response.content_type = json_type;
  messages::append_json(response.body, message, pretty);
  return response;
}

api_response json_text_response(std::string json) {
  api_response response;
  response.content_type = json_type;
  response.body = std::move(json);
  return response;
}

api_response text_response(unsigned status, std::string text, messages::error_reason reason) {
  api_response response;
  response.status = status;
  response.content_type = text_type;
  response.body = std::move(text);
  if (status >= 400)
    response.header(messages::error_reason_header, messages::reason_name(reason));
  return response;
}

api_response empty_response() {
  api_response response;
  response.content_type = empty_json_type;
  return response;
}

namespace {

void add_gap_headers(api_response& response, const messages::LookupGaps& gaps) {
  for (const auto& [name, sources] : {std::pair(unreachable_header, &gaps.unreachable()),
                                      std::pair(last_known_header, &gaps.last_known()),
                                      std::pair(denied_header, &gaps.denied())}) {
    if (!sources->empty())
      response.header(name, messages::sources_text(*sources));
  }
}

unsigned status_of(errc code) {
  switch (code) {
    case errc::bad_request:
      return 400;
    case errc::unauthorized:
      return 401;
    case errc::forbidden:
      return 403;
    case errc::not_found:
      return 404;
    case errc::conflict:
      return 409;
    case errc::too_large:
      return 413;
    case errc::too_many_requests:
      return 429;
    case errc::unavailable:
    case errc::overloaded:
      return 503;
    case errc::unknown_request:
      return 501;
    case errc::failed:
    case errc::no_leader:
    case errc::timed_out:
    case errc::io:
    case errc::corrupt:
    case errc::not_leader:
    case errc::no_path:
    case errc::no_server:
    case errc::not_sent:
    case errc::maybe_done:
      break;
  }
  return 500;
}

}  // namespace

api_response render_failure(const messages::failure& why) {
  auto response =
      text_response(status_of(why.code), messages::text_of(why), messages::effective_reason(why));
  if (const auto reason = messages::reason_of(why); !reason.empty())
    response.header("X-Troupe-Acl-Reason", reason);
  if (response.status == 429 || response.status == 503)
    response.header("Retry-After", "1");
  return response;
}

void add_cache_headers(api_response& response, const messages::QueryMeta& meta) {
  if (!meta.cached())
    return;
  response.header("X-Cache", meta.cache_hit() ? "HIT" : "MISS");
  if (meta.cache_hit())
    response.header("Age",
                    static_cast<std::uint64_t>(std::max<std::int64_t>(meta.cache_age_s(), 0)));
}

void add_query_meta(api_response& response, const messages::QueryMeta& meta, meta_style style) {
  constexpr std::size_t usual_head_bytes = 320;
  auto& lines = response.header_lines_;
  const auto from = lines.size();
  lines.reserve(from + usual_head_bytes);
  // 0 would make a client's next blocking query return at once, for ever.
  response.header("X-Consul-Index", std::max<std::uint64_t>(meta.index(), 1));
  lines +=
      meta.known_leader() ? "X-Consul-Knownleader: true\r\n" : "X-Consul-Knownleader: false\r\n";
  response.header("X-Consul-Lastcontact", meta.last_contact_ms());
  lines += "X-Consul-Query-Backend: blocking-query\r\n";
  if (meta.filtered())
    lines += "X-Consul-Results-Filtered-By-Acls: true\r\n";
  add_cache_headers(response, meta);
  if (const auto until = meta.peer_synced_until(); until > 0) {
    const auto age_ns = std::max<std::int64_t>(actors::unix_now_ns() - until, 0);
    response.header("X-Troupe-Peer-Age", static_cast<std::uint64_t>(age_ns / 1'000'000'000));
  }
  if (meta.failover_failed())
    lines += "X-Troupe-Failover-Failed: true\r\n";
  if (meta.has_gaps())
    add_gap_headers(response, meta.gaps());
  if (meta.has_position())
    response.header(position_header, text_of_position(meta.position()));
  if (style.effective_consistency)
    response.header("X-Consul-Effective-Consistency", consistency_name(meta));
  response.meta_ = {from, lines.size(), style};
}

std::optional<meta_style> api_response::remove_query_meta() {
  const auto added = std::exchange(meta_, std::nullopt);
  if (!added)
    return std::nullopt;
  header_lines_.erase(added->from, added->to - added->from);
  return added->style;
}

std::string_view consistency_name(const messages::QueryMeta& meta) {
  if (meta.consistency() == messages::STALE)
    return "stale";
  return meta.consistency() == messages::CONSISTENT ? "consistent" : "leader";
}

void write_query_meta(messages::json_writer& out, const messages::QueryMeta& meta,
                      std::string_view consistency) {
  constexpr std::int64_t ns_per_ms = 1'000'000;
  out.key("Index").number(meta.index());
  out.key("LastContact").number(static_cast<std::int64_t>(meta.last_contact_ms()) * ns_per_ms);
  out.key("KnownLeader").boolean(meta.known_leader());
  out.key("ConsistencyLevel").text(consistency);
  out.key("NotModified").boolean(false);
  out.key("Backend").number(std::int64_t{0});
  out.key("ResultsFilteredByACLs").boolean(meta.filtered());
}

}  // namespace troupe::gateway
