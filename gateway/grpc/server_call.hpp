// The state of one RPC: its request headers, messages in both directions, deadline and handler.
// It uses neither nghttp2 nor the socket; its connection sends what it has queued.
#pragma once

#include <chrono>
#include <cstddef>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gateway/grpc/call.hpp"
#include "gateway/grpc/wire.hpp"

namespace troupe::gateway::grpc {

using time_point = std::chrono::steady_clock::time_point;

// What a call needs of its connection.
class call_owner {
 public:
  virtual const std::string& peer_address() const = 0;
  // A call has something to send. Must not call into it before returning.
  virtual void flush_soon() = 0;

 protected:
  ~call_owner() = default;
};

class server_call final : public call {
 public:
  // `pending_bytes` is shared by all calls of a server; see grpc_pending_bytes_max.
  server_call(call_owner& owner, std::size_t& pending_bytes, time_point now);
  ~server_call();
  server_call(const server_call&) = delete;
  server_call& operator=(const server_call&) = delete;

  std::string_view metadata(std::string_view name) const override;
  const std::string& peer_address() const override { return owner_.peer_address(); }
  void send(std::string message) override;
  bool is_writable() const override;
  void finish(status how) override;
  void keep_open() override;

  // -- from the client
  void on_header(std::string_view name, std::string_view value);
  void on_headers_end(const method_table& methods);
  void on_data(std::string_view data);
  void on_half_close();

  // -- to the client
  bool has_all_headers() const { return has_all_headers_; }
  std::string_view http_status() const { return http_status_; }
  const std::optional<status>& outcome() const { return outcome_; }
  std::size_t unsent_bytes() const { return unsent_bytes_; }
  void take_unsent(std::size_t bytes, std::string& to);
  // Destroys the handler of a finished call, or tells a blocked one that it may send again.
  void notify_handler();

  // Of a finished call: by when the client must have read the rest.
  time_point deadline() const { return deadline_; }
  void expire();

 private:
  std::optional<status> check_request();
  bool reserve(std::size_t bytes);
  void release_reserved();
  void drop_unstarted_messages();

  call_owner& owner_;
  std::size_t& pending_bytes_;
  std::size_t reserved_bytes_ = 0;
  const time_point started_;
  time_point client_deadline_ = time_point::max();
  time_point deadline_;

  std::vector<std::pair<std::string, std::string>> headers_;
  std::size_t header_bytes_ = 0;
  message_reader reader_;

  std::list<std::string> unsent_;  // messages with their prefixes
  std::size_t first_sent_bytes_ = 0;
  std::size_t unsent_bytes_ = 0;
  std::string_view http_status_ = "200";
  std::optional<status> outcome_;

  bool has_all_headers_ = false;
  bool is_kept_open_ = false;
  bool was_blocked_ = false;
  std::unique_ptr<call_handler> handler_;
};

}  // namespace troupe::gateway::grpc
