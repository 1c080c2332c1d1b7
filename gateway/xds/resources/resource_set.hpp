// The xDS resources of one proxy, serialized, by type and name.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <google/protobuf/any.pb.h>
#include <google/protobuf/message.h>

#include "messages/mesh/admitted_callers.pb.h"

namespace troupe::gateway::xds {

// In the order in which updates are sent.
enum class resource_type : std::uint8_t { secret, cluster, endpoints, extension, listener, route };
inline constexpr std::size_t resource_types = 6;
// Starts the names of the ECDS resources of Envoy extensions. They are never removed: a draining
// listener needs them, and Envoy unsubscribes once it has none.
inline constexpr const char* envoy_extension_prefix = "extension.";

struct resource {
  std::string bytes;
  // A cluster's endpoints, a listener's routes: Envoy waits for them again when this one changes.
  std::vector<std::string> children;
  // Built without some input. It lets a new client start, and a reconnected one keeps its own.
  bool is_placeholder = false;
  // Sent as part of the version, which the client returns on its next stream.
  std::string note = {};
};

class resource_set {
 public:
  using by_name = std::map<std::string, resource, std::less<>>;
  using callers_by_filter = std::map<std::string, messages::AdmittedCallers>;

  // While it lives, what is added is a placeholder if `is_unknown`.
  class placeholder_scope {
   public:
    placeholder_scope(resource_set& set, bool is_unknown)
        : set_(set), outer_(set.adds_placeholders_) {
      set_.adds_placeholders_ = outer_ || is_unknown;
    }
    ~placeholder_scope() { set_.adds_placeholders_ = outer_; }
    placeholder_scope(const placeholder_scope&) = delete;
    placeholder_scope& operator=(const placeholder_scope&) = delete;

   private:
    resource_set& set_;
    bool outer_;
  };

  // The first resource of a name stays.
  void add(resource_type type, std::string name, const google::protobuf::Message& content,
           std::vector<std::string> children = {});
  // Reports a setting that has no effect, or a part that is left out, to the operator.
  void warn(std::string text) { warnings_.insert(std::move(text)); }
  // Resources may exist whose names are unknown.
  void set_partial(bool is_so) { is_partial_ = is_so; }
  bool is_partial() const { return is_partial_; }

  bool has(resource_type type, const std::string& name) const { return of(type).contains(name); }
  const by_name& of(resource_type type) const { return all_[static_cast<std::size_t>(type)]; }
  by_name& of(resource_type type) { return all_[static_cast<std::size_t>(type)]; }
  const std::set<std::string>& warnings() const { return warnings_; }
  // Whom each filter that enforces intentions admits.
  callers_by_filter& admitted() { return admitted_; }
  // Those that prefer the caller's zone.
  std::set<std::string>& zoned_clusters() { return zoned_clusters_; }

 private:
  std::array<by_name, resource_types> all_;
  std::set<std::string> warnings_;
  callers_by_filter admitted_;
  std::set<std::string> zoned_clusters_;
  bool adds_placeholders_ = false;
  bool is_partial_ = false;
};

// Equal messages give equal bytes, whatever the order of their maps.
std::string serialized(const google::protobuf::Message& message);
// Use it instead of Any::PackFrom(), whose bytes vary, which Envoy would take for a change.
void pack(const google::protobuf::Message& message, google::protobuf::Any& into);

}  // namespace troupe::gateway::xds
