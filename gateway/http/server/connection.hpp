// One client's connection: reads requests, one at a time, and writes their answers in order. What
// is sent ahead waits, bounded, in its buffer. All of it happens on its lane's io_thread.
//
//   header -> body -> answering -> writing -> header ...
//                                          -> draining -> closed
//                               -> streaming -> closed
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <boost/beast/core/flat_buffer.hpp>

#include "actors/net/async_stream.hpp"
#include "actors/rpc/interface.hpp"
#include "gateway/http/exchange.hpp"
#include "gateway/http/gateway_options.hpp"
#include "gateway/http/server/body_budget.hpp"
#include "gateway/http/server/request_parser.hpp"
#include "gateway/http/server/unfetched_answers.hpp"

namespace troupe::gateway {

class lane;

class connection final : public exchange {
 public:
  connection(lane& home, std::unique_ptr<actors::net::byte_stream> client);
  ~connection();
  connection(const connection&) = delete;
  connection& operator=(const connection&) = delete;

  void start();
  // Ends what has taken too long. Once a second.
  void sweep();
  void close();
  // At once, or after the answer that is owed.
  void close_when_answered();

  void respond(api_response response) override;
  void respond_with(api_response head, std::unique_ptr<body_stream> body) override;

  std::size_t place = 0;  // in the lane's list

  bool is_over() const { return phase_ == phase::closed && !reading_ && !writing_ && !storing_; }

 private:
  enum class phase : std::uint8_t { header, body, answering, writing, streaming, draining, closed };

  void begin_request();
  void read_more();
  bool read_some();
  void on_readable(const boost::system::error_code& failed);
  void on_peer_gone(bool half);
  bool owes_answer() const;
  void parse();
  bool parse_some();
  void on_header();
  void refuse_malformed(const boost::system::error_code& why);
  void refuse_body();
  void drop_body();
  void on_request();
  bool store_body();
  void on_body_stored();
  void on_answered();
  void make_room_if_slow();
  void refuse_body_if_slow();
  void count_timeout() const;
  void drain(std::size_t bytes);
  void release_if_over();
  void due_in(std::chrono::seconds delay);
  void send_close_notify();
  static void give_back(std::string& large);

  // -- connection_write.cpp --------------------------------------------------
  void put_head(const api_response& response);
  const std::string& body() const { return shared_body_ ? *shared_body_ : body_; }
  void stream_more();
  void stream_piece(std::string piece);
  void stream_shared(std::shared_ptr<const std::string> piece);
  void begin_chunk(std::size_t bytes);
  void make_chunk(std::string& piece, bool is_last);
  void write_more();
  void on_written(const boost::system::error_code& failed, std::size_t bytes);

  lane* home_;
  actors::net::async_stream client_;
  boost::beast::flat_buffer buffer_;
  std::optional<request_parser> parser_;
  std::optional<api_response> early_;
  std::unique_ptr<body_stream> stream_;
  std::string_view owed_;  // to go next: of a "100 Continue", or a chunk's end
  std::string out_;        // head, and body if it is small
  std::string body_;       // a large one
  std::shared_ptr<const std::string> shared_body_;      // or this
  unfetched_answers::share held_;                       // of either
  body_budget::share buffered_{process_body_budget()};  // of the request's body
  std::size_t received_before_ = 0;                     // of that body, at the last sweep
  std::uint64_t refusals_before_ = 0;                   // of the budget, likewise
  std::size_t written_ = 0;
  std::size_t written_before_ = 0;  // at the last sweep
  int slow_sweeps_ = 0;
  std::size_t drained_ = 0;
  std::uint64_t due_tick_ = 0;
  std::uint64_t answer_due_tick_ = 0;
  phase phase_ = phase::header;
  bool reading_ = false;
  bool writing_ = false;
  bool storing_ = false;  // a part of the body is on its way to the disk
  bool close_after_ = false;
  bool has_all_ = false;       // that the client will send
  bool body_is_left_ = false;  // what was refused may still be arriving
};

}  // namespace troupe::gateway
