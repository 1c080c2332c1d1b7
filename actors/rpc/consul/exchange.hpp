// One request and the calls that it takes. Pure.
//
// A row is written as if calls returned at once, and runs again from its start after each response.
// While a response is missing, or after a failure, calls return nil and send nothing, and the row's
// result is discarded. So a row checks no errors, but must not depend on time or randomness.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "actors/rpc/consul/cluster_id.hpp"
#include "actors/rpc/consul/reply.hpp"
#include "actors/rpc/consul/request_table.hpp"
#include "actors/rpc/consul/wire/rpc_session.hpp"
#include "messages/common.pb.h"

namespace troupe::actors::consul {

namespace m = troupe::messages;

struct local_agent {
  std::string node;
  std::string datacenter;
  std::chrono::milliseconds token_ttl{0};
  std::string primary_datacenter = {};
};

// `number` returns a member of a response.
m::QueryMeta query_meta(const std::function<std::uint64_t(std::string_view)>& number);

class exchange {
 public:
  // `agent` outlives it. `response` is an empty one of the right type. `servers` is the version of
  // the oldest.
  exchange(const local_agent& agent, std::unique_ptr<Message> request, const Message& response,
           versions::release servers = versions::tested);

  // -- for rows -------------------------------------------------------------------------

  const local_agent& agent() const { return agent_; }
  const m::RequestContext& context() const { return *context_; }
  const m::ReadOptions& options() const { return *options_; }
  const std::string& datacenter() const;
  const std::string& token() const;
  value arguments() const { return arguments_; }

  // Each call adds Datacenter and Token to a map of arguments, unless it has them. The string of
  // values in which config entries travel is returned as an array.
  //
  // The request's one blocking query, with its filter and other read options.
  reply query(std::string_view method, value arguments);
  // Decodes one row at a time. `results` names members: "entries=Entries node=NodeServices.Node".
  void query_into(std::string_view method, value arguments, Message& into,
                  std::string_view results);
  // In place of query(), one of several reads that a blocking request waits for together. The
  // response has the sum of their indexes, since the largest could hide a change.
  reply watch(std::string_view method, value arguments);
  reply read(std::string_view method, value arguments);
  // Sent once, however often the row runs.
  reply write(std::string_view method, value arguments);
  // The reads in `part` do not depend on each other.
  void concurrently(const std::function<void()>& part);
  // For a result that can change while its index stays.
  void limit_wait(std::chrono::milliseconds most) { wait_max_ = most; }
  // For watches of one table, whose number varies: a sum of fewer indexes could repeat an old one.
  void watches_one_table() { watches_one_table_ = true; }

  value encode(const Message& from);
  void decode(const value& from, Message& into);
  // For what grants or denies access: fails for an unknown field, and keeps empty structs.
  void decode_strictly(const value& from, Message& into);

  bool is_ok() const { return !is_waiting_ && !failure_; }
  void fail(m::failure why);
  // Fails if the servers are older than `needed`.
  void require(versions::release needed, std::string_view what);
  // For the log, if the request succeeds.
  void warn(std::string text) { warning_ = std::move(text); }
  // Withdraws the failure if it has this code.
  std::optional<m::failure> recover(m::errc code);

  // -- for the channel ------------------------------------------------------------------

  struct call {
    std::string key;  // equal for equal reads
    std::string method;
    value arguments;
    std::uint64_t min_index = 0;
  };
  struct step {
    std::vector<call> calls;
    std::optional<m::result<std::string>> outcome;  // the serialized response
    std::string warning = {};
  };

  step run();
  void on_response(const std::string& key, std::shared_ptr<const call_result> response);
  // Before run(): a blocking query begins with a read, which also notices a lower index.
  void read_first() { reads_first_ = true; }
  // From now on the request does not block.
  void end_wait();
  std::chrono::milliseconds wait_max() const { return wait_max_; }
  std::size_t response_bytes() const;

 private:
  enum class call_kind : std::uint8_t { query, watch, read, write };
  struct slot {
    call sent;
    call_kind kind = call_kind::read;
    bool is_in_flight = false;
    std::shared_ptr<const call_result> response;
    std::optional<value> decoded;
    std::map<std::string_view, std::string_view> members;  // of `response`
  };

  void translate(const Message& request, Message& response);
  void add_options(call_kind kind, value& arguments);
  slot* find_response(call_kind kind, std::string_view method, value arguments);
  reply body_of(slot* from);
  void send(slot& one, std::uint64_t min_index);
  void fill(const value& from, Message& into, bool is_strict);
  static std::string_view member_of(slot& one, std::string_view key);
  static m::QueryMeta meta_of(slot& one);
  m::QueryMeta combined_meta();
  bool keeps_waiting(std::uint64_t index);

  const local_agent& agent_;
  std::unique_ptr<Message> request_;
  const Message& empty_response_;
  versions::release servers_;
  const m::RequestContext* context_;
  const m::ReadOptions* options_;
  m::Consistency consistency_;
  std::uint64_t min_index_;
  std::chrono::milliseconds wait_max_ = std::chrono::milliseconds::max();
  std::map<std::string, slot> slots_;
  bool has_written_ = false;
  bool reads_first_ = false;
  bool watches_one_table_ = false;

  // Of the current run.
  value arguments_;
  std::vector<slot*> used_;
  std::vector<call> calls_;
  std::optional<m::failure> failure_;
  std::string warning_;
  int writes_ = 0;
  bool is_waiting_ = false;
  bool is_concurrent_ = false;
};

}  // namespace troupe::actors::consul
