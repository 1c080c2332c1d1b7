// A TCP or Unix listener that keeps trying to bind, and pauses when descriptors run out.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <sys/types.h>

#include "actors/mesh/mesh_proxy/event_loop.hpp"
#include "actors/mesh/mesh_proxy/native_address.hpp"
#include "actors/telemetry/log_limit.hpp"

namespace troupe::actors::mesh_proxy {

class socket_listener final : private event_watcher {
 public:
  // Takes over the descriptor. Must not destroy the listener.
  using accepted = std::function<void(int descriptor, const native_address& client)>;
  // A socket that already listens on the address, or -1.
  using inherited = std::function<int(const std::string& address)>;

  // `label` begins its log lines.
  socket_listener(event_loop& loop, socket_address address, std::string label, accepted on_accept,
                  inherited inherit = {});
  ~socket_listener();
  socket_listener(const socket_listener&) = delete;
  socket_listener& operator=(const socket_listener&) = delete;

  const socket_address& address() const { return address_; }
  int descriptor() const { return descriptor_; }  // -1 while it does not listen
  // Why it does not listen; empty if it does.
  const std::string& problem() const { return problem_; }
  // Takes the connections that wait in the backlog, which closing would reset.
  void accept_backlog();

 private:
  void on_events(std::uint32_t events) override;
  bool accept_one();
  void open();
  void finish_open(const std::string& error);
  int bind_to(const socket_address& address);
  int listen_on(const native_address& native);

  event_loop& loop_;
  socket_address address_;
  std::string label_;
  accepted on_accept_;
  inherited inherit_;
  loop_timer retry_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();  // for a name lookup
  std::string problem_ = "not listening yet";
  log_limit accept_errors_;
  int descriptor_ = -1;
  ino_t socket_file_ = 0;  // the one that it made
};

}  // namespace troupe::actors::mesh_proxy
