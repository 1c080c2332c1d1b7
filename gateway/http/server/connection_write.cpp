// How a connection writes a response, whole or as a stream.
#include <algorithm>
#include <array>
#include <charconv>

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/status.hpp>

#include "actors/system/prefetch.hpp"
#include "gateway/http/server/connection.hpp"
#include "gateway/http/server/lane.hpp"

namespace troupe::gateway {

namespace asio = boost::asio;
namespace http = boost::beast::http;

namespace {

// A body up to this size is copied behind its head: cheaper than a second buffer.
constexpr std::size_t joined_body_bytes_max = std::size_t{8} * 1024;
// Of one that thousands get at once, each copy would go to memory that is in no cache.
constexpr std::size_t joined_shared_bytes_max = 512;

}  // namespace

// All of the head but the lines that say how long the body is, and its end.
void connection::put_head(const api_response& response) {
  const auto reason = http::obsolete_reason(static_cast<http::status>(response.status));
  out_.assign(std::exchange(owed_, {})).append("HTTP/1.1 ");
  out_.append(std::to_string(response.status)).append(" ");
  out_.append(reason.data(), reason.size()).append("\r\n");
  out_.append(response.header_lines());
  if (!response.content_type.empty())
    out_.append("Content-Type: ").append(response.content_type).append("\r\n");
  out_.append("Date: ").append(home_->date()).append("\r\n");
}

void connection::respond(api_response response) {
  isolate([&] { write_response(response); });
}

void connection::write_response(api_response& response) {
  actors::prefetch(*this);  // with those below and the reader's, a watcher costs 4 % less
  if (phase_ == phase::closed)
    return;
  actors::prefetch(*client_);
  for (const auto* text : {&out_, &request.target, &request.path})
    actors::prefetch(*text->data());
  if (!request.query.empty())
    actors::prefetch(request.query.front());
  begin_response(response);
  put_head(response);
  out_.append("Content-Length: ").append(std::to_string(response.body_size())).append("\r\n");
  if (close_after_)
    out_.append("Connection: close\r\n");
  else if (parser_->is_http_1_0())
    out_.append("Connection: keep-alive\r\n");
  out_.append("\r\n");
  if (request.method == http_method::head)
    response.clear_body();
  const bool is_shared = response.shared_body || response.segments;
  if (response.body_size() <=
      (is_shared && may_block ? joined_shared_bytes_max : joined_body_bytes_max)) {
    response.append_body_to(out_);
  } else {
    hold_body(response);
  }
  phase_ = phase::writing;
  write_more();
}

void connection::respond_with(api_response head, std::unique_ptr<body_stream> body) {
  isolate([&] { begin_stream(head, std::move(body)); });
}

void connection::begin_stream(api_response& head, std::unique_ptr<body_stream> body) {
  if (phase_ == phase::closed)
    return;
  begin_response(head);
  put_head(head);
  // Who speaks HTTP/1.0 knows no chunks: his body ends with the connection.
  out_.append(parser_->is_http_1_0() ? "Connection: close\r\n\r\n"
                                     : "Transfer-Encoding: chunked\r\n\r\n");
  phase_ = phase::streaming;
  stream_ = std::move(body);
  write_more();
  stream_->start([this] { isolate([this] { stream_more(); }); });
}

// The next piece, unless the client has not taken the last one yet.
void connection::stream_more() {
  if (phase_ != phase::streaming || writing_)
    return;
  out_.assign(std::exchange(owed_, {}));
  if (!out_.empty()) {
    release_body();
    return write_more();
  }
  const auto now = hold_next_piece();
  if (!now)
    return;
  if (body().empty() && now == body_stream::state::broken)
    return close();
  // HTTP/1.0 has no end but the connection's.
  if (body().empty() && parser_->is_http_1_0()) {
    send_close_notify();
    return close();
  }
  if (!parser_->is_http_1_0() && shared_body_) {
    begin_chunk(shared_body_->size());
    owed_ = "\r\n";  // sent by itself, so that the piece is not copied
  } else if (!parser_->is_http_1_0()) {
    make_chunk(body_, now == body_stream::state::ended);
  }
  if (now == body_stream::state::ended) {
    close_after_ = close_after_ || parser_->is_http_1_0();
    phase_ = phase::writing;
  }
  write_more();
}

void connection::begin_chunk(std::size_t bytes) {
  std::array<char, 2 * sizeof(std::size_t)> digits{};
  const auto end = std::to_chars(digits.begin(), digits.end(), bytes, 16).ptr;
  out_.assign(digits.data(), end).append("\r\n");
}

void connection::make_chunk(std::string& piece, bool is_last) {
  if (!piece.empty()) {
    begin_chunk(piece.size());
    piece.append("\r\n");
  }
  if (is_last)
    piece.append("0\r\n\r\n");
}

void connection::write_more() {
  extend_write_deadline();
  writing_ = true;
  if (segments_)
    return asio::post(client_.get_executor(), [this] { write_segments({}); });
  const auto head = std::min(written_, out_.size());
  const auto of_body = written_ - head;
  const std::array<asio::const_buffer, 2> rest{
      asio::buffer(out_.data() + head, out_.size() - head),
      asio::buffer(body().data() + of_body, body().size() - of_body)};
  const auto done = [this](const boost::system::error_code& failed, std::size_t bytes) {
    isolate([&] { on_written(failed, bytes); });
    release_if_over();
  };
  if (body().empty())
    client_.async_write_some(rest[0], done);
  else
    client_.async_write_some(rest, done);
}

void connection::write_segments(const boost::system::error_code& failed) {
  using actors::net::byte_stream;
  byte_stream::step step{.what = byte_stream::outcome::ended, .why = failed};
  if (!failed && phase_ != phase::closed) {
    const auto head = std::min(written_, out_.size());
    std::array<std::string_view, 64> rest{std::string_view(out_).substr(head)};
    const auto count = 1 + segments_->views_from(written_ - head, std::span(rest).subspan(1));
    step = client_.write(std::span(rest).first(count));
  }
  if (step.what == byte_stream::outcome::wants_read ||
      step.what == byte_stream::outcome::wants_write)
    return client_.wait_to_write(
        [this](const boost::system::error_code& why) { write_segments(why); });
  isolate([&] { on_written(step.why, step.bytes); });
  release_if_over();
}

void connection::on_written(const boost::system::error_code& failed, std::size_t bytes) {
  writing_ = false;
  if (phase_ == phase::closed)
    return;
  if (failed)
    return close();
  written_ += bytes;
  if (written_ < out_.size() + body_size())
    return write_more();
  if (phase_ == phase::streaming)
    return stream_more();
  on_answered();
}

}  // namespace troupe::gateway
