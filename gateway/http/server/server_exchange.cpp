#include "gateway/http/server/server_exchange.hpp"

#include <algorithm>
#include <utility>

#include "actors/runtime/side_threads.hpp"
#include "gateway/http/server/lane.hpp"
#include "messages/limit_reached.hpp"

namespace troupe::gateway {

namespace {

// Of a body that goes to the disk.
constexpr std::size_t stored_piece_bytes = std::size_t{1} << 20;
// Of a refused request that is still arriving: read and dropped, so that the client sees our answer
// and not a reset. As net/http does.
constexpr std::size_t discarded_bytes_max = std::size_t{256} * 1024;
// A client that reads or sends less than this between two sweeps, again and again, makes room if
// other responses or bodies need it.
constexpr std::size_t slow_bytes = std::size_t{64} * 1024;
constexpr int slow_sweeps_max = 3;
// Up to this size, a response is never refused for lack of memory.
constexpr std::size_t small_response_bytes = std::size_t{8} * 1024;

constexpr std::string_view crowded = "Too many responses are buffered for slow clients: try again";

api_response too_many_bodies() {
  messages::limit_reached<"buffered_bodies_bytes_max">();
  auto response = text_response(503, "Too many request bodies are being received: try again");
  response.header("Retry-After", "1");
  response.of_the_api = true;
  response.close = true;
  return response;
}

}  // namespace

server_exchange::server_exchange(lane& home, std::size_t free_bytes)
    : home_(&home), buffered_(process_body_budget(), free_bytes) {}

bool server_exchange::owes_answer() const {
  return phase_ == phase::writing || (phase_ == phase::answering && !may_block) ||
         (phase_ == phase::streaming && stream_->is_finite());
}

void server_exchange::give_back(std::string& large) {
  if (large.capacity() > kept_bytes_max)
    std::string().swap(large);
}

// -- the request -------------------------------------------------------------

std::optional<std::size_t> server_exchange::begin_body(bool has_body, bool expects_continue) {
  auto start = home_->entry().begin(*this);
  if (auto* log = home_->audit())
    log->begin(*this);
  if (!start.early && !start.body_into && !process_body_budget().admits(request.body_bytes_told))
    start.early = too_many_bodies();
  if (start.early && has_body &&
      (expects_continue || start.early->close || request.body_bytes_told > discarded_bytes_max)) {
    refuse(std::move(*start.early));
    return std::nullopt;
  }
  early_ = std::move(start.early);
  stored_body = early_ ? nullptr : std::move(start.body_into);
  phase_ = phase::body;
  received_before_ = 0;
  slow_sweeps_ = 0;
  due_in(home_->options().body_timeout);
  return early_ ? discarded_bytes_max : start.body_bytes_max;
}

bool server_exchange::store_body(bool is_last, std::function<void()> done) {
  if (request.body.size() < (is_last ? 1 : stored_piece_bytes))
    return false;
  storing_ = true;
  actors::run_disk_work(
      [into = stored_body, piece = std::exchange(request.body, {})] { into->write(piece); },
      std::move(done));
  return true;
}

void server_exchange::drop_body() {
  request.body.clear();
  give_back(request.body);
  buffered_.resize(0);
}

void server_exchange::dispatch() {
  phase_ = phase::answering;
  due_tick_ = UINT64_MAX;  // the gateway watches it now
  may_block = false;
  if (early_)
    respond(std::move(*early_));
  else if (audit)
    home_->audit()->when_ready(*this, [this] { home_->entry().handle(*this); });
  else
    home_->entry().handle(*this);
}

void server_exchange::refuse(api_response response) {
  phase_ = phase::answering;
  body_is_left_ = true;
  response.close = true;
  respond(std::move(response));
}

void server_exchange::refuse_large_header() {
  messages::limit_reached<"request_header_bytes_max">();
  refuse(text_response(431, "431 Request Header Fields Too Large"));
}

void server_exchange::refuse_large_body(std::size_t bytes) {
  refuse(early_ ? std::move(*early_) : home_->entry().too_large(*this, bytes));
}

void server_exchange::refuse_body() {
  drop_body();
  refuse(too_many_bodies());
}

// -- the response ------------------------------------------------------------

void server_exchange::begin_response(api_response& response) {
  close_after_ = close_after_ || response.close;
  if (response.body_size() > small_response_bytes && home_->unfetched().are_too_many()) {
    messages::limit_reached<"unfetched_answers_bytes_max">();
    response = text_response(503, std::string(crowded));
    response.header("Retry-After", "1");
  }
  if (audit)
    home_->audit()->finish(*this, &response);
  home_->entry().finish(response, request);
  written_before_ = 0;
  slow_sweeps_ = 0;
  due_in(home_->options().answer_timeout);
  answer_due_tick_ = due_tick_;
}

void server_exchange::hold_body(api_response& response) {
  if (response.segments) {
    segments_ = std::move(response.segments);
    return charge_shared(segments_.use_count());
  }
  if (response.shared_body)
    return hold_shared(std::move(response.shared_body));
  body_ = std::move(response.body);
  held_ = {home_->unfetched(), body_.capacity()};
}

void server_exchange::hold_shared(std::shared_ptr<const std::string> shared) {
  shared_body_ = std::move(shared);
  charge_shared(shared_body_.use_count());
}

// Each client that has not read it yet bears a part.
void server_exchange::charge_shared(long holders) {
  if (body_size() > small_response_bytes)
    held_ = {home_->unfetched(), body_size() / static_cast<std::size_t>(holders)};
}

std::optional<body_stream::state> server_exchange::hold_next_piece() {
  release_body();
  due_tick_ = UINT64_MAX;
  const bool is_crowded = home_->unfetched().are_too_many();
  if (auto shared = is_crowded ? nullptr : stream_->take_shared()) {
    hold_shared(std::move(shared));
    return body_stream::state::goes_on;
  }
  auto piece = stream_->take();
  auto now = stream_->now();
  if (piece.empty() && now == body_stream::state::goes_on)
    return std::nullopt;
  if (piece.size() > small_response_bytes && is_crowded) {
    messages::limit_reached<"unfetched_answers_bytes_max">();
    piece = stream_->last_word(crowded);
    now = body_stream::state::ended;
    close_after_ = true;
  }
  body_ = std::move(piece);
  held_ = {home_->unfetched(), body_.capacity()};
  return now;
}

void server_exchange::release_body() {
  std::string().swap(body_);
  shared_body_.reset();
  segments_.reset();
  held_ = {};
  written_ = 0;
}

// -- deadlines ---------------------------------------------------------------

void server_exchange::due_in(std::chrono::seconds delay) {
  due_tick_ = home_->tick() + 1 + static_cast<std::uint64_t>(delay.count());
}

void server_exchange::extend_write_deadline() {
  due_in(write_stall_timeout);
  if (!stream_)
    due_tick_ = std::min(due_tick_, answer_due_tick_);
}

bool server_exchange::reads_too_slowly() {
  if ((phase_ != phase::writing && phase_ != phase::streaming) || body_size() == 0)
    return false;
  const bool is_slow = written_ - std::exchange(written_before_, written_) < slow_bytes;
  slow_sweeps_ = is_slow ? slow_sweeps_ + 1 : 0;
  return slow_sweeps_ >= slow_sweeps_max && home_->unfetched().are_too_many();
}

bool server_exchange::sends_too_slowly() {
  if (phase_ != phase::body || buffered_.is_empty())
    return false;
  const auto received = request.body.size();
  const bool is_slow = received - std::exchange(received_before_, received) < slow_bytes;
  slow_sweeps_ = is_slow ? slow_sweeps_ + 1 : 0;
  const auto refusals = process_body_budget().refusals();
  const bool is_needed = std::exchange(refusals_before_, refusals) != refusals;
  return slow_sweeps_ >= slow_sweeps_max && is_needed;
}

bool server_exchange::check_progress(bool has_begun) {
  if (reads_too_slowly())
    return true;
  if (sends_too_slowly())
    refuse_body();
  if (phase_ == phase::closed || home_->tick() < due_tick_)
    return false;
  // Closing an idle connection refuses nothing.
  if (phase_ == phase::header && has_begun)
    messages::limit_reached<"request_header_timeout">();
  else if (phase_ == phase::body)
    messages::limit_reached<"request_body_timeout">();
  return true;
}

void server_exchange::end_exchange() {
  if (std::exchange(phase_, phase::closed) == phase::answering)
    home_->entry().abandon(*this);
  if (audit)
    home_->audit()->finish(*this, nullptr);
  stream_.reset();
}

}  // namespace troupe::gateway
