// Ends the connections of callers that are no longer admitted. Envoy closes an open connection only
// with its filter chain, so a chain gets a new generation whenever it loses a caller. Pure.
//
// Each listener's note records its generations and callers. So the next stream, on any agent, keeps
// the chains as they are unless a caller was removed in between.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "gateway/xds/ads/discovery_messages.hpp"

namespace troupe::gateway::xds {

class chain_generations {
 public:
  // Takes what the client has from an earlier stream. True: call stamp() again.
  bool on_request(const discovery_request& request);
  void set_admitted(resource_set::callers_by_filter admitted) { admitted_ = std::move(admitted); }
  // Sets the generations and notes of the listeners.
  void stamp(resource_set& resources);
  // Call it only when the client has the listeners of the last stamp(), and no others.
  void forget_removed() { known_ = stamped_; }

 private:
  bool keep_old_form(const std::string& name, resource& listener);
  void stamp_listener(const std::string& name, resource& listener, const resource_set& resources);
  const messages::AdmittedCallers& advance(const std::string& key, const std::string& filter,
                                           const resource_set& resources);

  resource_set::callers_by_filter admitted_;
  messages::AdmissionRecord known_;
  messages::AdmissionRecord stamped_;
  // Agents before 0.12 wrote no notes. These versions show what has changed since.
  std::map<std::string, std::string> inherited_filters_;
  std::map<std::string, std::string> inherited_listeners_;
  bool has_listener_request_ = false;
  bool has_filter_request_ = false;
  bool had_notes_ = false;
};

}  // namespace troupe::gateway::xds
