#include "gateway/http/server/connection.hpp"

#include <boost/asio/error.hpp>

#include "gateway/http/server/lane.hpp"
#include "messages/limit_reached.hpp"

namespace troupe::gateway {

namespace asio = boost::asio;
namespace http = boost::beast::http;

namespace {

constexpr std::size_t header_read_bytes = std::size_t{2} * 1024;
// Of a body that goes to the disk.
constexpr std::size_t stored_piece_bytes = std::size_t{1} << 20;
constexpr std::size_t body_read_bytes = std::size_t{64} * 1024;
// What a client may send ahead of its answer before we stop listening to it.
constexpr std::size_t ahead_bytes_max = std::size_t{64} * 1024;
// Of a refused request that is still arriving: read and dropped, so that the client sees our answer
// and not a reset. As net/http does.
constexpr std::size_t discarded_bytes_max = std::size_t{256} * 1024;
constexpr std::size_t drained_bytes_max = 64 << 20;
constexpr std::chrono::seconds drain_timeout{5};
// A client may only have half-closed. It is taken for gone if its filter runs for longer than this.
constexpr std::chrono::seconds half_closed_filter_timeout{2};
// A client that reads or sends less than this between two sweeps, again and again, makes room if
// other responses or bodies need it.
constexpr std::size_t slow_bytes = std::size_t{64} * 1024;
constexpr int slow_sweeps_max = 3;
// Memory kept by a connection between requests.
constexpr std::size_t kept_bytes_max = std::size_t{64} * 1024;

api_response too_many_bodies() {
  messages::limit_reached<"buffered_bodies_bytes_max">();
  auto response = text_response(503, "Too many request bodies are being received: try again");
  response.header("Retry-After", "1");
  response.of_the_api = true;
  response.close = true;
  return response;
}

}  // namespace

connection::connection(lane& home, std::unique_ptr<actors::net::byte_stream> client)
    : home_(&home), client_(home.io(), std::move(client)) {}

connection::~connection() = default;

void connection::start() {
  begin_request();
  due_in(home_->options().header_timeout);
  read_more();
}

void connection::due_in(std::chrono::seconds delay) {
  due_tick_ = home_->tick() + 1 + static_cast<std::uint64_t>(delay.count());
}

void connection::give_back(std::string& large) {
  if (large.capacity() > kept_bytes_max)
    std::string().swap(large);
}

// -- reading -----------------------------------------------------------------

void connection::begin_request() {
  request.clear();
  drop_body();
  give_back(out_);
  give_back(body_);
  shared_body_.reset();
  held_ = {};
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
    on_readable(failed);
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

// Who waits for a change is owed nothing before there is one.
bool connection::owes_answer() const {
  return phase_ == phase::writing || (phase_ == phase::answering && !may_block) ||
         (phase_ == phase::streaming && stream_->is_finite());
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
    body_is_left_ = true;
    phase_ = phase::answering;
    if (early_)
      early_->close = true;
    respond(early_ ? std::move(*early_) : home_->entry().too_large(*this, parser_->body_bytes()));
    return false;
  }
  if (failed) {
    refuse_malformed(failed);
    return false;
  }
  if (phase_ == phase::header)
    on_header();
  if (phase_ == phase::body && stored_body && store_body())
    return false;
  // A body that goes to the disk is in memory one bounded piece at a time.
  if (phase_ == phase::body && !stored_body && !buffered_.try_resize(request.body.size()))
    refuse_body();
  if (phase_ == phase::body && parser_->is_done())
    on_request();
  return phase_ == phase::body && buffer_.size() > 0;
}

// What waits for the disk must not keep the thread's other connections waiting. Until it is there
// nothing more is read. False: there is nothing to store yet.
bool connection::store_body() {
  const bool is_last = parser_->is_done();
  if (request.body.size() < (is_last ? 1 : stored_piece_bytes))
    return false;
  storing_ = true;
  home_->entry().run_beside(
      [into = stored_body, piece = std::exchange(request.body, {})] { into->write(piece); },
      [this] {
        on_body_stored();
        release_if_over();
      });
  return true;
}

void connection::on_body_stored() {
  storing_ = false;
  if (phase_ != phase::body)
    return;
  if (const auto& failed = stored_body->failed()) {
    body_is_left_ = !parser_->is_done();
    phase_ = phase::answering;
    auto refused = render_failure(*failed);
    refused.close = true;
    respond(std::move(refused));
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
  auto start = home_->entry().begin(*this);
  if (auto* log = home_->audit())
    log->begin(*this);
  const bool has_body = !parser_->is_done();
  if (!start.early && !start.body_into && !process_body_budget().admits(request.body_bytes_told))
    start.early = too_many_bodies();
  if (start.early && has_body &&
      (parser_->expects_continue() || start.early->close ||
       request.body_bytes_told > discarded_bytes_max)) {
    body_is_left_ = true;
    start.early->close = true;
    phase_ = phase::answering;
    return respond(std::move(*start.early));
  }
  if (start.early) {
    early_ = std::move(start.early);
    parser_->discard_body();
  }
  stored_body = early_ ? nullptr : std::move(start.body_into);
  parser_->body_bytes_max(early_ ? discarded_bytes_max : start.body_bytes_max);
  parser_->eager(true);
  phase_ = phase::body;
  if (!has_body)
    return;
  received_before_ = 0;
  slow_sweeps_ = 0;
  due_in(home_->options().body_timeout);
  if (parser_->expects_continue() && buffer_.size() == 0) {
    // What is not taken at once goes before the answer: a client that never sees it sends its body
    // all the same after a while.
    constexpr std::string_view go_on = "HTTP/1.1 100 Continue\r\n\r\n";
    owed_ = go_on.substr(client_.write(go_on).bytes);
  }
}

void connection::refuse_malformed(const boost::system::error_code& why) {
  phase_ = phase::answering;
  body_is_left_ = true;
  auto response = text_response(400, "400 Bad Request");
  if (why == http::error::header_limit || why == http::error::buffer_overflow)
    messages::limit_reached<"request_header_bytes_max">();
  if (why == http::error::header_limit)
    response = text_response(431, "431 Request Header Fields Too Large");
  else if (parser_->has_unknown_coding())
    response = text_response(501, "Unsupported transfer encoding");
  response.close = true;
  respond(std::move(response));
}

void connection::refuse_body() {
  drop_body();
  phase_ = phase::answering;
  body_is_left_ = true;
  respond(too_many_bodies());
}

void connection::drop_body() {
  request.body.clear();
  give_back(request.body);
  buffered_.resize(0);
}

void connection::on_request() {
  phase_ = phase::answering;
  due_tick_ = UINT64_MAX;  // the gateway watches it now
  if (!parser_->keep_alive())
    close_after_ = true;
  may_block = false;
  if (early_)
    respond(std::move(*early_));
  else if (audit)
    home_->audit()->when_ready(*this, [this] { home_->entry().handle(*this); });
  else
    home_->entry().handle(*this);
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
  if (phase_ == phase::closed)
    return;
  if (phase_ == phase::answering)
    home_->entry().abandon(*this);
  if (audit)
    home_->audit()->finish(*this, nullptr);
  if (phase_ == phase::header)
    send_close_notify();
  phase_ = phase::closed;
  stream_.reset();
  client_.close();
}

void connection::make_room_if_slow() {
  if ((phase_ != phase::writing && phase_ != phase::streaming) || !writing_ || body().empty())
    return;
  const bool is_slow = written_ - std::exchange(written_before_, written_) < slow_bytes;
  slow_sweeps_ = is_slow ? slow_sweeps_ + 1 : 0;
  if (slow_sweeps_ >= slow_sweeps_max && home_->unfetched().are_too_many())
    close();
}

void connection::refuse_body_if_slow() {
  if (phase_ != phase::body || buffered_.is_empty())
    return;
  const auto received = request.body.size();
  const bool is_slow = received - std::exchange(received_before_, received) < slow_bytes;
  slow_sweeps_ = is_slow ? slow_sweeps_ + 1 : 0;
  const auto refusals = process_body_budget().refusals();
  const bool is_needed = std::exchange(refusals_before_, refusals) != refusals;
  if (slow_sweeps_ >= slow_sweeps_max && is_needed)
    refuse_body();
}

// Closing an idle connection refuses nothing.
void connection::count_timeout() const {
  if (phase_ == phase::header && parser_->has_begun())
    messages::limit_reached<"request_header_timeout">();
  else if (phase_ == phase::body)
    messages::limit_reached<"request_body_timeout">();
}

void connection::sweep() {
  make_room_if_slow();
  refuse_body_if_slow();
  // The client closed while its request was queued, before it was known to block or to stream.
  if (has_all_ && !owes_answer())
    close();
  if (phase_ != phase::closed && home_->tick() >= due_tick_) {
    count_timeout();
    close();
  }
  release_if_over();
}

// The last thing a handler does: nothing of this object may be touched afterwards.
void connection::release_if_over() {
  if (is_over())
    home_->release(*this);
}

}  // namespace troupe::gateway
