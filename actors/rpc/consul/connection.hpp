// The calls on one connection to a Consul server.
//
// A blocking query cannot be canceled at a Consul server. So equal ones share a call, which also
// serves the next caller after one has left.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>

#include <boost/asio/steady_timer.hpp>

#include "actors/rpc/consul/exchange.hpp"
#include "actors/rpc/consul/refetch_limit.hpp"
#include "actors/rpc/consul/session_socket.hpp"

namespace troupe::actors::consul {

class connection : public session_socket {
 public:
  // `is_full_wait`: the call was made for this caller, with all of its wait.
  using response_handler =
      std::function<void(std::shared_ptr<const call_result>, bool is_full_wait)>;
  struct handlers {
    std::function<void(bool has_pong)> on_received;  // after the responses
    std::function<void(const m::failure&)> on_end;
    // The server has returned a lower index than just before, for the same query.
    std::function<void()> on_restore = [] {};
  };

  connection(boost::asio::io_context& io, std::unique_ptr<net::byte_stream> stream)
      : session_socket(io, std::move(stream), rpc_session()), io_(io) {}

  void start(handlers given);

  // Returns a number for abandon(). Never calls `then` at once.
  std::uint64_t call(exchange::call request, std::chrono::nanoseconds wait, response_handler then);
  void abandon(std::uint64_t caller);
  bool is_full() const;

 private:
  struct open_call {
    std::string shared_as;  // empty: it is not shared
    bool is_shortened = false;
    exchange::call request;         // of a blocking call, without its index in the arguments
    std::uint64_t early_index = 0;  // of an early response, while the query is repeated
    std::unique_ptr<boost::asio::steady_timer> delay;
    std::chrono::steady_clock::time_point due;
    std::map<std::uint64_t, response_handler> callers;  // the first had the call's ID
  };

  void on_events(rpc_session::events& events) override;
  void on_end(const m::failure& why) override { handlers_.on_end(why); }
  void on_response(std::uint64_t id, call_result response);
  void begin_wait(std::uint64_t id, std::chrono::nanoseconds wait);
  void send_blocking(std::uint64_t id, std::chrono::nanoseconds wait);
  void repeat_without_index(std::uint64_t id, std::uint64_t last_index);
  bool repeats_after(std::uint64_t id, const std::string& response);

  boost::asio::io_context& io_;
  handlers handlers_;
  refetch_limit refetches_;
  std::unordered_map<std::uint64_t, open_call> calls_;
  std::unordered_map<std::string, std::uint64_t> shared_;
  std::unordered_map<std::uint64_t, std::uint64_t> call_of_;  // by caller
  std::uint64_t last_number_ = 0;
  std::uint64_t early_responses_ = 0;
  std::size_t abandoned_ = 0;
};

}  // namespace troupe::actors::consul
