// One request to an agent and its answer, over a connection of their own.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "actors/net/http_client/transport.hpp"
#include "actors/net/tls_context.hpp"
#include "gateway/cli/attention.hpp"
#include "messages/result.hpp"

namespace troupe::gateway::cli {

struct http_answer {
  int status = 0;
  std::string body;
  std::string location{};           // of a redirect
  std::uint64_t index = 0;          // X-Consul-Index: of the state that it shows; 0: none
  std::string restart_required{};   // X-Troupe-Restart-Required
  std::string new_warnings{};       // X-Troupe-New-Warnings
  bool is_filtered = false;         // X-Consul-Results-Filtered-By-ACLs
  messages::error_reason reason{};  // of an error
  std::string unreachable{};        // X-Troupe-Unreachable
  std::string denied{};             // X-Troupe-Denied
  bool is_html = false;             // by Content-Type: a proxy's page, since the API has none
};

// How an agent is reached.
struct agent_place {
  std::string unix_path;  // instead of the URL's host and port
  std::shared_ptr<const actors::net::tls_context> tls = nullptr;  // null: plain
  std::string server_name = {};  // with tls: expected in the certificate; empty: the URL's host
  attention* minding = nullptr;  // what ends the conversation, too; null: nothing does
};

using http_request = actors::http_client::request;
using show_text = std::function<void(std::string_view)>;

// What is too long to be kept, on either way.
struct long_bodies {
  std::filesystem::path sent = {};  // a file in place of the request's body; empty: none
  // What is answered with 200 is shown piece by piece as it comes, and is not in the answer.
  show_text show = nullptr;
  bool may_break_off = true;  // what is shown has no end of its own
};

// Fails with errc::io and Go's words.
messages::result<http_answer> converse(const agent_place& with, const http_request& what,
                                       const long_bodies& bodies);

}  // namespace troupe::gateway::cli
