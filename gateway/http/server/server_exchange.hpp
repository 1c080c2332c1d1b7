// What HTTP/1.1 and HTTP/2 do alike with a request: routing, audit, the budgets of bodies and
// responses, deadlines and cancellation. `connection` and `http2_stream` add their wire formats.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "gateway/http/exchange.hpp"
#include "gateway/http/segmented_body.hpp"
#include "gateway/http/server/body_budget.hpp"
#include "gateway/http/server/unfetched_answers.hpp"

namespace troupe::gateway {

class lane;

// A response of which the client reads nothing for so long is dropped.
inline constexpr std::chrono::seconds write_stall_timeout{60};
// Input is discarded for so long before closing, or the client would see a reset and no response.
inline constexpr std::chrono::seconds drain_timeout{5};

class server_exchange : public exchange {
 public:
  // A client that waits for a change is owed nothing before there is one.
  bool owes_answer() const;

 protected:
  enum class phase : std::uint8_t { header, body, answering, writing, streaming, draining, closed };

  // Memory kept by a connection between requests.
  static constexpr std::size_t kept_bytes_max = std::size_t{64} * 1024;

  // A request of up to `free_bytes` does not count against the body budget.
  server_exchange(lane& home, std::size_t free_bytes);
  ~server_exchange() = default;

  // -- the request
  // Routes it, and returns the limit of its body, which is discarded if `early_` is set. Nothing:
  // it has been refused.
  std::optional<std::size_t> begin_body(bool has_body, bool expects_continue);
  // Writes the body so far to `stored_body` on a worker. False: there is too little yet.
  bool store_body(bool is_last, std::function<void()> done);
  void drop_body();
  void dispatch();
  // These respond without reading the rest of the request.
  void refuse(api_response response);
  void refuse_large_header();
  void refuse_large_body(std::size_t bytes);
  void refuse_body();

  // -- the response
  // Audits it, adds the common headers and starts its deadline. A large one may become a 503.
  void begin_response(api_response& response);
  // Moves its body to body() or `segments_`.
  void hold_body(api_response& response);
  // Moves the next piece of `stream_` to body(); the last may be empty. Nothing: there is none yet.
  std::optional<body_stream::state> hold_next_piece();
  void release_body();
  const std::string& body() const { return shared_body_ ? *shared_body_ : body_; }
  std::size_t body_size() const { return segments_ ? segments_->size() : body().size(); }

  // -- deadlines
  void due_in(std::chrono::seconds delay);
  void extend_write_deadline();
  // Once a second. True: the exchange is overdue, or too slow for the memory that it holds.
  bool check_progress(bool has_begun);
  // Cancels whatever still works for the request.
  void end_exchange();

  static void give_back(std::string& large);

  lane* home_;
  std::optional<api_response> early_;
  std::unique_ptr<body_stream> stream_;
  std::string body_;
  std::shared_ptr<const std::string> shared_body_;  // in place of body_
  std::shared_ptr<const segmented_body> segments_;  // in place of body()
  body_budget::share buffered_;                     // of the request
  std::size_t written_ = 0;
  phase phase_ = phase::header;
  bool storing_ = false;       // a part of the body is on its way to the disk
  bool close_after_ = false;   // HTTP/2 ends only the stream
  bool body_is_left_ = false;  // what was refused may still be arriving

 private:
  void hold_shared(std::shared_ptr<const std::string> shared);
  void charge_shared(long holders);
  bool reads_too_slowly();
  bool sends_too_slowly();

  int slow_sweeps_ = 0;
  unfetched_answers::share held_;  // of body()
  std::uint64_t due_tick_ = 0;
  std::uint64_t answer_due_tick_ = 0;
  // At the last sweep.
  std::size_t written_before_ = 0;
  std::size_t received_before_ = 0;
  std::uint64_t refusals_before_ = 0;
};

}  // namespace troupe::gateway
