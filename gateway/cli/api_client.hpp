// The commands' way to an agent: one HTTP request at a time, waiting for the answer.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "actors/system/target_url.hpp"
#include "gateway/cli/conversation.hpp"
#include "gateway/cli/response.hpp"
#include "gateway/cli/response_check.hpp"
#include "messages/go_compat/go_flags.hpp"
#include "messages/result.hpp"

namespace troupe::gateway::cli {

class api_client {
 public:
  // Declares the flags that every such command takes, with the environment as their defaults.
  void add_flags(messages::go_flags& flags);

  // For code that runs inside an agent: its requests go to `api` instead of a socket.
  using own_api = std::function<messages::result<http_answer>(const std::string& target,
                                                              const std::string& body)>;
  void run_in_agent(own_api api) { own_api_ = std::move(api); }
  bool runs_in_agent() const { return static_cast<bool>(own_api_); }

  // Called, also by copies, for each response from which ACLs have removed results.
  void on_filtered(std::function<void()> notify) { on_filtered_ = std::move(notify); }
  // A copy that does not call it, for lookups that are not the command's output.
  api_client quiet() const;

  // What requests mind from now on, and what they end by; it outlives them.
  void mind(attention* what) { minding_ = what; }
  // Answers are never older than the leader's, whatever the flags say.
  void never_stale() { stale_ = false; }
  // Of the flags; empty: the agent's own.
  const std::string& datacenter() const { return datacenter_; }

  // `query` are names and values, escaped here; an empty value is written as a bare name. Fails
  // with errc::io and Go's words: `Get "http://...": dial tcp 127.0.0.1:8500: connect: connection
  // refused`. Redirects are followed as Go's client does, but tokens stay with the agent's host.
  using parameters = std::vector<std::pair<std::string, std::string>>;
  messages::result<http_answer> request(const std::string& method, const std::string& path,
                                        parameters query = {}, const std::string& body = {}) const;

  // As request(), and any status but those in `accepted` is a failure too:
  // "Unexpected response code: 500 (why)". So is a body that does not fit the route's schema, or T:
  // a type of response.hpp, bool, a JSON value, a message or a vector of messages.
  template <class T = confirmation>
  messages::result<typed_response<T>> expect(const std::string& method, const std::string& path,
                                             parameters query = {}, const std::string& body = {},
                                             const std::vector<int>& accepted = {200}) const {
    auto sent = check_head(method, path, send(method, path, std::move(query), body), accepted);
    if (!sent)
      return sent.error();
    typed_response<T> typed{*std::move(sent)};
    if constexpr (!std::is_same_v<T, raw_body>) {
      if (typed.status != 200)
        return typed;
      auto parsed = parse_response(method, path, typed.body);
      const auto decoded = parsed ? decode_body(*std::move(parsed), typed.value) : parsed.error();
      if (!decoded)
        return unreadable_response(method, path, decoded.error().detail);
    }
    return typed;
  }

  // GET of an answer without an end: `show` gets its pieces as they come. Returns once the agent
  // has ended it. Fails as expect() does.
  messages::result<void> follow(const std::string& path, parameters query,
                                const show_text& show) const;

  // GET of what is too large for memory: `take` gets its pieces. PUT of a file. Both fail as
  // expect() does, the first also if something of it is missing.
  messages::result<void> download(const std::string& path, const show_text& take) const;
  messages::result<void> upload(const std::string& path, const std::string& file,
                                parameters query = {}) const;

 private:
  struct agent_address {
    std::string base;       // "http://127.0.0.1:8500"; a proxy's may have a path
    std::string unix_path;  // where it listens, if not there
  };
  messages::result<http_answer> send(const std::string& method, const std::string& path,
                                     parameters query, const std::string& body,
                                     const long_bodies& bodies = {}) const;
  static messages::result<http_answer> check_head(const std::string& method,
                                                  const std::string& path,
                                                  messages::result<http_answer> response,
                                                  const std::vector<int>& accepted);
  messages::result<void> move(const std::string& method, const std::string& path, parameters query,
                              const long_bodies& bodies) const;
  messages::result<http_request> make_request(const std::string& method,
                                              const actors::target_url& url,
                                              const std::string& body) const;
  agent_address parse_address() const;
  // `path` with the options that all requests share.
  std::string with_query(const std::string& path, parameters query) const;
  messages::result<std::string> token() const;
  static bool verifies();
  messages::result<std::shared_ptr<const actors::net::tls_context>> tls_of_environment() const;

  std::string http_addr_;
  std::string token_;
  std::string token_file_;
  std::string datacenter_;
  std::string ca_file_;
  std::string ca_path_;
  std::string client_cert_;
  std::string client_key_;
  std::string tls_server_name_;
  std::string namespace_;
  std::string partition_;
  own_api own_api_;
  std::function<void()> on_filtered_;
  bool stale_ = false;
  attention* minding_ = nullptr;  // null: nothing
};

// A path segment or query value, escaped as Go's url.PathEscape does; '/' stays if keep_slash.
std::string escape(std::string_view text, bool keep_slash);
// Where the API has a key of the store.
std::string key_path(std::string_view key);

}  // namespace troupe::gateway::cli
