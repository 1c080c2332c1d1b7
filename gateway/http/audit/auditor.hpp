// The audit log of one io_thread's connections. A request's line is written once its response and
// its caller's accessor are both known. A client agent may have to ask a server for the accessor;
// that happens in parallel with the request.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "gateway/http/audit/record.hpp"
#include "gateway/http/exchange.hpp"

namespace troupe::gateway {

// Calls `done` on the same thread, perhaps at once. The accessor of an unknown token is empty.
using accessor_lookup =
    std::function<void(const std::string& secret, std::function<void(audited_caller)> done)>;

class auditor : public std::enable_shared_from_this<auditor> {
 public:
  auditor(std::string node, accessor_lookup lookup, std::function<void(const std::string&)> write)
      : node_(std::move(node)), lookup_(std::move(lookup)), write_(std::move(write)) {}

  // Once the gateway has seen the header. Sets `what.audit` unless the request is not for the API.
  void begin(exchange& what);
  // Calls `handle`, usually at once, and never after finish().
  void when_ready(const exchange& what, std::function<void()> handle);
  // Resets `what.audit`. A null response: the connection closed first.
  void finish(exchange& what, const api_response* response);

  // Once a second: gives up on lookups that take too long.
  void tick();
  // Gives up on all lookups, after the last connection has closed.
  void flush();

 private:
  using record_ptr = std::shared_ptr<audit_record>;
  struct pending_lookup {
    int seconds = 0;
    bool is_finished = false;
    std::function<void()> handle;
  };

  void on_accessor(const record_ptr& record, audited_caller caller);

  std::string node_;
  accessor_lookup lookup_;
  std::function<void(const std::string&)> write_;
  std::map<record_ptr, pending_lookup> pending_;
};

}  // namespace troupe::gateway
