// The large lists that a router received last, one for each query and caller, so that servers can
// send deltas. Nothing is served from here unless a server has just named its digest.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include <caf/message.hpp>

#include "actors/rpc/request_type.hpp"

namespace troupe::actors {
class io_thread;
struct received_list;
}  // namespace troupe::actors

namespace troupe::actors::router {

// What a request keeps until its response, however long that takes.
struct list_request {
  std::shared_ptr<const received_list> base = {};
  bool takes_delta = false;  // else its response passes through
  bool takes_rows = false;
};

class held_lists : public std::enable_shared_from_this<held_lists> {
 public:
  // Unset: the response is unusable, and the whole list has to be fetched.
  using on_response = std::function<void(std::optional<caf::message>)>;

  explicit held_lists(io_thread& home) : home_(home) {}

  // Asks for a delta, unless an earlier hop has.
  list_request prepare(const request_type& type, request_type::message& request);
  // Turns a response into the form that the caller takes. `done` may be called later.
  void receive(const request_type& type, const request_type::message& request,
               const list_request& sent, caf::message response, on_response done);

 private:
  using list_ptr = std::shared_ptr<const received_list>;
  using on_list = std::function<void(const list_ptr&)>;
  struct entry {
    list_ptr list;
    bool is_used = true;  // since the last sweep
  };
  struct version {
    std::weak_ptr<const received_list> list;
    std::vector<on_list> waiting;  // while it is decoded
  };

  void decode(const std::string& name, m::EncodedAnswer encoded, const request_type& type,
              list_ptr base, on_list then);
  void deliver_copy(const list_ptr& list, m::QueryMeta meta, on_response done);
  void deliver_decoded(caf::message response, on_response done);
  bool hold(const std::string& key, const list_ptr& list);
  void run(bool is_slow, std::function<void()> work, std::function<void()> done);
  void sweep_later();
  void sweep();

  io_thread& home_;
  std::unordered_map<std::string, entry> latest_;  // by query and caller
  // By type and digest, so that all who are sent one list decode it once.
  std::unordered_map<std::string, version> versions_;
  bool is_sweep_due_ = false;
};

}  // namespace troupe::actors::router
