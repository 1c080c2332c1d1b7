#include "gateway/http/server/request_parser.hpp"

#include <algorithm>
#include <string>

#include <boost/beast/core/string.hpp>
#include <boost/beast/http/error.hpp>

#include "gateway/http/server/gzip.hpp"

namespace troupe::gateway {

namespace http = boost::beast::http;
using boost::beast::iequals;

namespace {

http_method method_of(http::verb method) {
  switch (method) {
    case http::verb::get:
      return http_method::get;
    case http::verb::head:
      return http_method::head;
    case http::verb::post:
      return http_method::post;
    case http::verb::put:
      return http_method::put;
    case http::verb::patch:
      return http_method::patch;
    case http::verb::delete_:
      return http_method::delete_;
    case http::verb::options:
      return http_method::options;
    default:
      return http_method::other;
  }
}

void keep_header(api_request& into, http::field name, boost::beast::string_view name_text,
                 std::string_view as_sent) {
  switch (name) {
    case http::field::authorization:
      into.authorization = as_sent;
      return;
    case http::field::accept:
      into.accept = as_sent;
      return;
    case http::field::accept_encoding:
      into.takes_gzip = takes_gzip(as_sent);
      return;
    case http::field::cache_control:
      into.cache_control = as_sent;
      return;
    case http::field::unknown:
      break;
    default:
      return;
  }
  if (iequals(name_text, "X-Consul-Token"))
    into.token = as_sent;
  else if (iequals(name_text, "X-Forwarded-For") && into.forwarded_for.empty())
    into.forwarded_for = as_sent;
  else if (iequals(name_text, "Last-Event-ID"))
    into.last_event_id = as_sent;
  else if (iequals(name_text, "X-Consul-Namespace") && !as_sent.empty())
    into.enterprise_header = "X-Consul-Namespace";
  else if (iequals(name_text, "X-Consul-Partition") && !as_sent.empty() &&
           into.enterprise_header.empty())
    into.enterprise_header = "X-Consul-Partition";
}

}  // namespace

void set_request_method(api_request& into, std::string_view method) {
  into.method = method_of(http::string_to_verb({method.data(), method.size()}));
  into.method_text = method;
}

void set_request_header(api_request& into, std::string_view name, std::string_view value) {
  const boost::beast::string_view text(name.data(), name.size());
  keep_header(into, http::string_to_field(text), text, value);
}

request_parser::request_parser(api_request& into, std::size_t header_bytes_max)
    : into_(&into), header_bytes_max_(header_bytes_max) {
  header_limit(static_cast<std::uint32_t>(header_bytes_max));
  body_limit(boost::none);  // ours is known only once the route is
}

std::size_t request_parser::read(boost::asio::const_buffer bytes, error& failed) {
  if (is_header_done())
    return put(bytes, failed);
  std::string_view rest(static_cast<const char*>(bytes.data()), bytes.size());
  const auto skipped = skip_empty_lines(rest);
  rest.remove_prefix(skipped);
  failed = http::error::need_more;
  if (rest.empty())
    return skipped;
  has_begun_ = true;
  find_header_end(rest);
  const auto used =
      has_bare_line_end_ ? read_rewritten(rest, failed) : put({rest.data(), rest.size()}, failed);
  looked_at_ -= std::min(used, looked_at_);
  line_begin_ -= std::min(used, line_begin_);
  return skipped + used;
}

// RFC 9112 section 2.2: some clients send one behind a body.
std::size_t request_parser::skip_empty_lines(std::string_view bytes) {
  constexpr std::size_t skipped_max = 4;
  std::size_t count = 0;
  while (!has_begun_ && count < bytes.size() && skipped_ < skipped_max &&
         (bytes[count] == '\r' || bytes[count] == '\n')) {
    ++count;
    ++skipped_;
  }
  return count;
}

// Looks at each byte once, however many pieces a header comes in.
void request_parser::find_header_end(std::string_view bytes) {
  while (header_end_ == 0) {
    const auto end = bytes.find('\n', looked_at_);
    if (end == std::string_view::npos) {
      looked_at_ = bytes.size();
      return;
    }
    const auto line = bytes.substr(line_begin_, end - line_begin_);
    has_bare_line_end_ = has_bare_line_end_ || !line.ends_with('\r');
    looked_at_ = line_begin_ = end + 1;
    if (line.empty() || line == "\r")
      header_end_ = end + 1;
  }
}

// Beast wants each line to end in "\r\n", and all of the header at once. What does not even begin
// as a request is to be refused before that.
std::size_t request_parser::read_rewritten(std::string_view bytes, error& failed) {
  auto end = header_end_;
  if (end == 0 && !has_tried_line_)
    end = bytes.find('\n') + 1;
  has_tried_line_ = true;
  if (end == 0) {
    if (bytes.size() >= header_bytes_max_)
      failed = http::error::header_limit;
    return 0;
  }
  std::string lines;
  for (std::size_t at = 0; at < end;) {
    const auto line = bytes.substr(at, bytes.find('\n', at) - at);
    lines.append(line).append(line.ends_with('\r') ? "\n" : "\r\n");
    at += line.size() + 1;
  }
  return put({lines.data(), lines.size()}, failed) == 0 ? 0 : end;
}

void request_parser::on_request_impl(http::verb method, text method_text, text target, int version,
                                     error& /*failed*/) {
  is_http_1_0_ = version < 11;
  into_->method = method_of(method);
  into_->method_text.assign(method_text.data(), method_text.size());
  into_->target.assign(target.data(), target.size());
}

void request_parser::on_response_impl(int /*status*/, text /*reason*/, int /*version*/,
                                      error& failed) {
  failed = http::error::bad_method;
}

void request_parser::on_field_impl(http::field name, text name_text, text value, error& failed) {
  if (is_header_done())
    return;  // a trailer, which a proxy in front may have passed on unchecked
  if (name == http::field::expect) {
    expects_continue_ = iequals(value, "100-continue");
  } else if (name == http::field::transfer_encoding) {
    has_unknown_coding_ = !iequals(value, "chunked");
    if (has_unknown_coding_)
      failed = http::error::bad_transfer_encoding;
  } else {
    keep_header(*into_, name, name_text, {value.data(), value.size()});
  }
}

std::size_t request_parser::on_body_impl(text part, error& failed) {
  body_bytes_ += part.size();
  if (body_bytes_ > body_bytes_max_) {
    failed = http::error::body_limit;
  } else if (!discards_) {
    // Doubling would copy the body once more and overshoot. A header alone reserves nothing.
    if (const auto whole = content_length();
        whole && *whole <= 2 * (into_->body.size() + part.size()))
      into_->body.reserve(*whole);
    into_->body.append(part.data(), part.size());
  }
  return part.size();
}

std::size_t request_parser::on_chunk_body_impl(std::uint64_t /*remain*/, text part, error& failed) {
  return on_body_impl(part, failed);
}

}  // namespace troupe::gateway
