// One running agent: opens what it keeps, starts the actors in order, and ends them in order. This
// is the only place that knows all of them.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "deploy/agent/config/agent_config.hpp"
#include "messages/result.hpp"

namespace troupe::agent {

class node {
 public:
  struct callbacks {
    std::function<messages::result<void>()> on_leave;  // a request asked this node to leave
    std::function<void()> on_joined;                   // it has joined, or there was nobody to join
    std::function<void()> on_give_up;  // it could not join; the reason is in the log
  };
  // The callbacks are called on any thread. Fails with one line for the operator; what was opened
  // until then is closed again.
  static messages::result<std::unique_ptr<node>> start(agent_config config, callbacks tell);

  // Reads the configuration again, soon. `done` is called on any thread.
  void reload(std::function<void(const messages::result<void>&)> done);
  // What was counted in the last interval, a line each, at whatever level the log is kept.
  void log_metrics() const;

  // Nobody new is answered; who is connected goes on, and may learn that the agent has left.
  void stop_listening();

  // A server transfers its leadership, finishes other nodes' writes and refuses their new requests.
  void drain();

  // Drains and leaves the gossip pools. Fails if a server's removal is not committed in time.
  messages::result<void> leave();
  // After a leave that was requested: waits for the connections of hosted sidecars, whose keys are
  // then deleted.
  void retire_sidecars();
  // Waits once more after such a failure. True: it is committed.
  bool await_removal();

  // Answers what is under way, ends every actor and closes the data.
  ~node();
  node(const node&) = delete;
  node& operator=(const node&) = delete;

  const std::string& id() const;
  const agent_config& config() const;
  bool gossip_is_encrypted() const;
  // It hosts sidecars that keep running if it stops without leaving.
  bool has_lasting_sidecars() const;

 private:
  struct parts;
  explicit node(std::unique_ptr<parts> made);

  std::unique_ptr<parts> parts_;
};

}  // namespace troupe::agent
