#include "gateway/http/server/http2_stream.hpp"

#include <algorithm>
#include <charconv>
#include <tuple>
#include <utility>

#include <boost/beast/core/string.hpp>

#include "gateway/http/server/http2_connection.hpp"
#include "gateway/http/server/lane.hpp"
#include "gateway/http/server/request_parser.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/http2.hpp"

namespace troupe::gateway {

namespace {

// For all streams of a connection, about what the headers of one HTTP/1.1 request may take.
constexpr std::size_t stream_free_bytes = std::size_t{4} * 1024;
// As in HTTP/1.1: the colon, a space and the line end.
constexpr std::size_t field_overhead_bytes = 4;

std::size_t kept_header_bytes(const api_request& request) {
  std::size_t bytes = 0;
  for (const auto* text :
       {&request.method_text, &request.target, &request.token, &request.authorization,
        &request.accept, &request.cache_control, &request.forwarded_for, &request.last_event_id})
    bytes += text->capacity();
  return bytes;
}

}  // namespace

http2_stream::http2_stream(lane& home, http2_connection& owner, http2::stream_id id)
    : server_exchange(home, stream_free_bytes), owner_(owner), id_(id) {
  request.peer = owner.peer();
  due_in(home.options().header_timeout);
}

void http2_stream::on_header(std::string_view name, std::string_view value) {
  header_bytes_ += name.size() + value.size() + field_overhead_bytes;
  if (header_bytes_ > messages::limits::http2_header_bytes_max)
    return;
  if (name == ":method")
    set_request_method(request, value);
  else if (name == ":path")
    request.target = value;
  else if (name == "content-length")  // nghttp2 validates it, also against the body
    std::from_chars(value.data(), value.data() + value.size(), request.body_bytes_told);
  else if (name == "expect")
    expects_continue_ = boost::beast::iequals({value.data(), value.size()}, "100-continue");
  else
    set_request_header(request, name, value);
}

void http2_stream::on_headers_end() {
  has_all_headers_ = true;
  wake();
}

void http2_stream::on_data(std::string_view data) {
  if (phase_ != phase::header && phase_ != phase::body)
    return;
  body_bytes_ += data.size();
  request.body.append(data);
  wake();
}

void http2_stream::on_half_close() {
  is_half_closed_ = true;
  wake();
}

void http2_stream::on_body_stored() {
  storing_ = false;
  if (phase_ == phase::body)
    due_in(home_->options().body_timeout);
  wake();
}

void http2_stream::wake() {
  if (phase_ != phase::closed && !std::exchange(is_awake_, true))
    owner_.advance_soon(id_);
}

void http2_stream::advance() {
  is_awake_ = false;
  isolate([&] {
    if (phase_ == phase::header && has_all_headers_)
      begin_request();
    if (phase_ == phase::body && !storing_)
      read_body();
    if (phase_ == phase::streaming && unsent_bytes() == 0)
      stream_more();
  });
}

void http2_stream::begin_request() {
  if (header_bytes_ >
      std::min(home_->options().header_bytes_max, messages::limits::http2_header_bytes_max))
    return refuse_large_header();
  const auto bytes_max = begin_body(!is_half_closed_, expects_continue_);
  if (!bytes_max)
    return;
  body_bytes_max_ = *bytes_max;
  if (stored_body && owner_.stored_bodies() > messages::limits::http2_restores_max) {
    messages::limit_reached<"http2_restores_max">();
    return refuse(text_response(429, "Too many snapshots are being restored on this connection"));
  }
  if (expects_continue_ && !is_half_closed_ && body_bytes_ == 0)
    owner_.send_continue(id_);
}

void http2_stream::read_body() {
  if (body_bytes_ > body_bytes_max_)
    return refuse_large_body(body_bytes_);
  if (early_)
    std::string().swap(request.body);
  if (stored_body) {
    if (const auto& failed = stored_body->failed())
      return refuse(render_failure(*failed));
    if (store_body(is_half_closed_, owner_.resumption(id_)))
      return owner_.pause_reading();
  } else if (!buffered_.try_resize(kept_header_bytes(request) + request.body.size())) {
    return refuse_body();
  }
  if (is_half_closed_)
    dispatch();
}

void http2_stream::respond(api_response response) {
  if (phase_ == phase::closed)
    return;
  isolate([&] {
    begin_response(response);
    const auto length = std::to_string(response.body_size());
    if (request.method != http_method::head)
      hold_body(response);
    phase_ = phase::writing;
    send_head(response, length, unsent_bytes() > 0);
  });
  // A refused request is in no budget, and the client can keep the stream open by not reading.
  if (body_is_left_) {
    std::ignore = std::exchange(request, {});  // an assignment would keep the memory
    stored_body.reset();
    buffered_.resize(0);
  }
}

void http2_stream::respond_with(api_response head, std::unique_ptr<body_stream> body) {
  if (phase_ == phase::closed)
    return;
  isolate([&] {
    begin_response(head);
    phase_ = phase::streaming;
    stream_ = std::move(body);
    send_head(head, {}, true);
    stream_->start([this] { wake(); });
  });
}

void http2_stream::send_head(const api_response& response, std::string_view length, bool has_body) {
  const auto status = std::to_string(response.status);
  http2::header_fields fields{{":status", status}, {"date", home_->date()}};
  for (std::string_view rest = response.header_lines(); !rest.empty();) {
    const auto line = rest.substr(0, rest.find("\r\n"));
    rest.remove_prefix(line.size() + 2);
    const auto colon = line.find(':');
    fields.emplace_back(line.substr(0, colon), line.substr(colon + 1));
  }
  if (!response.content_type.empty())
    fields.emplace_back("content-type", response.content_type);
  if (!length.empty())
    fields.emplace_back("content-length", length);
  owner_.send_response(id_, fields, has_body);
  extend_write_deadline();
  wake();
}

void http2_stream::take_unsent(std::size_t bytes, std::string& to) {
  if (segments_)
    segments_->append_to(to, written_, bytes);
  else
    to.append(body(), written_, bytes);
  written_ += bytes;
  extend_write_deadline();
  if (phase_ == phase::streaming && unsent_bytes() == 0)
    wake();
}

void http2_stream::drain() {
  phase_ = phase::draining;
  release_body();
  due_in(drain_timeout);
}

void http2_stream::stream_more() {
  const auto now = hold_next_piece();
  if (!now)
    return;
  if (body().empty() && now == body_stream::state::broken)
    return cancel(http2::error_code::internal);
  if (now == body_stream::state::ended)
    phase_ = phase::writing;
  extend_write_deadline();
  owner_.resume_body(id_);
}

bool http2_stream::sweep() {
  if (!check_progress(true))
    return true;
  cancel();
  return has_all_headers_;
}

void http2_stream::cancel(http2::error_code why) {
  if (phase_ == phase::closed)
    return;
  owner_.reset_stream(id_, phase_ == phase::draining ? http2::error_code::none : why);
  wake();
  end_exchange();
  drop_body();
  release_body();
}

}  // namespace troupe::gateway
