#include "gateway/http/server/connection.hpp"

#include <boost/asio/error.hpp>

#include "gateway/http/server/lane.hpp"
#include "messages/limit_reached.hpp"

namespace troupe::gateway {

namespace asio = boost::asio;
namespace http = boost::beast::http;

namespace {

constexpr std::size_t header_read_bytes = std::size_t{2} * 1024;
constexpr std::size_t body_read_bytes = std::size_t{64} * 1024;
// What a client may send ahead of its answer before we stop listening to it.
constexpr std::size_t ahead_bytes_max = std::size_t{64} * 1024;
constexpr std::size_t drained_bytes_max = 64 << 20;
// A client may only have half-closed. It is taken for gone if its filter runs for longer than this.
constexpr std::chrono::seconds half_closed_filter_timeout{2};

}  // namespace

connection::connection(lane& home, std::unique_ptr<actors::net::byte_stream> client)
    : server_exchange(home, body_budget::free_bytes), client_(home.io(), std::move(client)) {}

connection::~connection() = default;

void connection::start() {
  begin_request();
  due_in(home_->options().header_timeout);
  read_more();
}

// -- reading -----------------------------------------------------------------

void connection::begin_request() {
  request.clear();
  drop_body();
  give_back(out_);
  release_body();
  if (buffer_.size() == 0 && buffer_.capacity() > kept_bytes_max)
    buffer_.shrink_to_fit();
  early_.reset();
  stored_body.reset();
  run = nullptr;
  parser_.emplace(request, home_->options().header_bytes_max);
  phase_ = phase::header;
  due_in(home_->options().idle_timeout);
}

void connection::read_more() {
  if (reading_ || storing_ || has_all_ || phase_ == phase::closed)
    return;
  const bool idle =
      phase_ == phase::answering || phase_ == phase::writing || phase_ == phase::streaming;
  if (idle && buffer_.size() >= ahead_bytes_max)
    return;
  reading_ = true;
  client_.wait_to_read([this](const boost::system::error_code& failed) {
    isolate([&] { on_readable(failed); });
    release_if_over();
  });
}

void connection::on_readable(const boost::system::error_code& failed) {
  reading_ = false;
  if (phase_ == phase::closed)
    return;
  if (failed)
    return close();
  // A body usually arrives with its header. Under load, another event would take a whole turn.
  const bool was_header = phase_ == phase::header;
  if (read_some() && was_header && phase_ == phase::body && !storing_)
    read_some();
  read_more();
}

// True: it filled the buffer, so more may be there.
bool connection::read_some() {
  using outcome = actors::net::byte_stream::outcome;
  const bool is_body = phase_ == phase::body || phase_ == phase::draining;
  const auto room = buffer_.prepare(is_body ? body_read_bytes : header_read_bytes);
  const auto step = client_.read({static_cast<char*>(room.data()), room.size()});
  if (step.what == outcome::ended)
    on_peer_gone(step.why == asio::error::eof);
  if (step.what != outcome::done)
    return false;
  if (client_->is_http2()) {
    phase_ = phase::closed;
    home_->adopt_http2(client_.release(), {static_cast<char*>(room.data()), step.bytes});
    return false;
  }
  buffer_.commit(step.bytes);
  if (phase_ == phase::draining)
    drain(step.bytes);
  if (phase_ == phase::header)
    request.peer = client_->peer();
  parse();
  return step.bytes == room.size();
}

// A client may have closed its sending half and still wait for what it asked, and sent ahead.
void connection::on_peer_gone(bool half) {
  if (!half || !owes_answer())
    return close();
  has_all_ = true;
  if (phase_ == phase::answering && request.method == http_method::get && request.has("filter"))
    due_in(half_closed_filter_timeout);
}

void connection::close_when_answered() {
  if (owes_answer())
    close_after_ = true;
  else
    close();
}

void connection::parse() {
  while ((phase_ == phase::header || phase_ == phase::body) && parse_some()) {
  }
}

// False: more bytes are needed, or nothing is left to do.
bool connection::parse_some() {
  if (phase_ == phase::header && buffer_.size() == 0)
    return false;
  boost::system::error_code failed;
  const bool had_begun = parser_->has_begun();
  const auto used = parser_->read(buffer_.data(), failed);
  buffer_.consume(used);
  // Beast waits without limit for the end of a chunk's size line, or of a trailer.
  if (failed == http::error::need_more && phase_ == phase::body &&
      buffer_.size() > home_->options().header_bytes_max)
    failed = http::error::buffer_overflow;
  if (failed == http::error::need_more) {
    if (!had_begun && parser_->has_begun())
      due_in(home_->options().header_timeout);
    return false;
  }
  if (failed == http::error::body_limit) {
    refuse_large_body(parser_->body_bytes());
    return false;
  }
  if (failed) {
    refuse_malformed(failed);
    return false;
  }
  if (phase_ == phase::header)
    on_header();
  const auto stored = [this] {
    isolate([&] { on_body_stored(); });
    release_if_over();
  };
  if (phase_ == phase::body && stored_body && store_body(parser_->is_done(), stored))
    return false;
  // A body that goes to the disk is in memory one bounded piece at a time.
  if (phase_ == phase::body && !stored_body && !buffered_.try_resize(request.body.size()))
    refuse_body();
  if (phase_ == phase::body && parser_->is_done())
    on_request();
  return phase_ == phase::body && buffer_.size() > 0;
}

void connection::on_body_stored() {
  storing_ = false;
  if (phase_ != phase::body)
    return;
  if (const auto& failed = stored_body->failed()) {
    refuse(render_failure(*failed));
  } else if (parser_->is_done()) {
    on_request();
  } else {
    due_in(home_->options().body_timeout);
    parse();
  }
  read_more();
}

void connection::on_header() {
  const auto told = parser_->content_length();
  request.body_bytes_told = told ? static_cast<std::size_t>(*told) : 0;
  const bool has_body = !parser_->is_done();
  const auto bytes_max = begin_body(has_body, parser_->expects_continue());
  if (!bytes_max)
    return;
  if (early_)
    parser_->discard_body();
  parser_->body_bytes_max(*bytes_max);
  parser_->eager(true);
  if (has_body && parser_->expects_continue() && buffer_.size() == 0) {
    // What is not taken at once goes before the answer: a client that never sees it sends its body
    // all the same after a while.
    constexpr std::string_view go_on = "HTTP/1.1 100 Continue\r\n\r\n";
    owed_ = go_on.substr(client_.write(go_on).bytes);
  }
}

void connection::refuse_malformed(const boost::system::error_code& why) {
  if (why == http::error::header_limit)
    return refuse_large_header();
  if (why == http::error::buffer_overflow)
    messages::limit_reached<"request_header_bytes_max">();
  refuse(parser_->has_unknown_coding() ? text_response(501, "Unsupported transfer encoding")
                                       : text_response(400, "400 Bad Request"));
}

void connection::on_request() {
  if (!parser_->keep_alive())
    close_after_ = true;
  dispatch();
}

// -- after the response ------------------------------------------------------

void connection::on_answered() {
  stream_.reset();
  if (close_after_ && body_is_left_ && !has_all_) {
    drop_body();
    client_->end_writing();
    phase_ = phase::draining;
    due_in(drain_timeout);
    return drain(buffer_.size());
  }
  if (close_after_) {
    send_close_notify();
    return close();
  }
  begin_request();
  parse();
  if (has_all_ && !owes_answer())
    return close();
  read_more();
}

void connection::drain(std::size_t bytes) {
  drained_ += bytes;
  buffer_.consume(buffer_.size());
  if (drained_ > drained_bytes_max)
    return close();
  read_more();
}

// -- the end -----------------------------------------------------------------

// TLS close_notify tells the client that nothing was cut off (RFC 8446, section 6.1). It is
// therefore not sent in the middle of a response.
void connection::send_close_notify() {
  if (client_.is_open() && client_->peer().is_sealed)
    client_->end_writing();
}

void connection::close() {
  if (phase_ == phase::header)
    send_close_notify();
  end_exchange();
  client_.close();
}

void connection::sweep() {
  if (check_progress(parser_->has_begun()))
    close();
  // The client closed while its request was queued, before it was known to block or to stream.
  if (has_all_ && !owes_answer())
    close();
  release_if_over();
}

// The last thing a handler does: nothing of this object may be touched afterwards.
void connection::release_if_over() {
  if (is_over())
    home_->release(*this);
}

}  // namespace troupe::gateway
