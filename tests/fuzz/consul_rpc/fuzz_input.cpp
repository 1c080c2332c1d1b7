// What a Consul server sends while three calls are open; also read as its own calls, and as one
// MessagePack value.
#include "tests/fuzz/fuzz_input.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "actors/rpc/consul/wire/rpc_session.hpp"
#include "messages/acl/acl.pb.h"
#include "messages/catalog/catalog.pb.h"
#include "messages/ensure.hpp"
#include "messages/msgpack/fill_row.hpp"
#include "messages/msgpack/transcode.hpp"

namespace troupe::tests::fuzz {

namespace {

namespace consul = actors::consul;
using messages::ensure;

template <class Row>
void check_row(const consul::value& from) {
  Row pruned;
  if (Row whole; fill_row(from, whole))
    ensure(fill_row(from, pruned, {.skips_empty_structs = true}).has_value());
}

void check_value(std::string_view bytes) {
  ensure(consul::find_member(bytes, "Index").size() <= bytes.size());
  const auto size = consul::value_scanner(1).scan(bytes, bytes.size());
  std::string wire;
  if (auto rest = bytes;
      messages::msgpack::transcode(rest, *messages::ServiceHealth::descriptor(), wire))
    ensure(size && *size == bytes.size() - rest.size() &&
           messages::ServiceHealth().ParseFromString(wire));
  messages::msgpack::decoder from{std::string(bytes)};
  const auto decoded = from.next();
  if (!decoded)
    return;
  ensure(size && *size == bytes.size() - from.left());
  ensure(consul::parse_values(consul::to_bytes(*decoded)).has_value());
  check_row<messages::ServiceHealth>(*decoded);
  check_row<messages::AclTokens>(*decoded);
}

// By call; 0 is the session's error.
std::map<std::uint64_t, std::string> outcomes(std::string_view bytes, std::size_t piece) {
  consul::rpc_session session(2048);
  for (std::uint64_t id = 1; id <= 3; ++id)
    session.call(id, "request");
  consul::rpc_session::events events;
  std::map<std::uint64_t, std::string> all;
  for (std::size_t at = 0; at < bytes.size() && all.empty(); at += piece) {
    if (const auto received = session.receive(bytes.substr(at, piece), events); !received)
      all[0] = received.error().detail;
  }
  for (const auto& [id, response] : events.responses) {
    ensure(id >= 1 && id <= 3 &&
           all.emplace(id, response ? *response : response.error().detail).second);
    if (response)
      check_value(*response);
  }
  return all;
}

void serve_calls(std::string_view bytes) {
  auto session = consul::rpc_session::accepted(2048);
  consul::rpc_session caller;  // opens the stream that the input may use
  caller.call(1, "");
  consul::rpc_session::events events;
  if (!session.receive(caller.take_output() + std::string(bytes), events))
    return;
  for (const auto& [stream, request] : events.requests) {
    const auto parts = consul::parse_values(request);
    ensure(!parts || parts->items.size() == 2);
    session.respond(stream, request);
  }
  session.take_output();
  ensure(session.unsent_bytes() <= bytes.size());
}

}  // namespace

void fuzz_input(std::string_view bytes) {
  serve_calls(bytes);
  ensure(outcomes(bytes, bytes.size()) == outcomes(bytes, 1));
  check_value(bytes);
}

}  // namespace troupe::tests::fuzz
