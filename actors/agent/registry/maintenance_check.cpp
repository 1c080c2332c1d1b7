#include "actors/agent/registry/local_state.hpp"
#include "messages/catalog/check_ids.hpp"

namespace troupe::actors {

planned_check maintenance_check(std::string_view node, const messages::NodeService* service,
                                const std::string& reason) {
  planned_check planned;
  auto& shown = planned.shown;
  shown.set_node(std::string(node));
  shown.set_status("critical");
  shown.set_type("maintenance");
  if (service == nullptr) {
    shown.set_check_id(std::string(messages::node_maintenance_id));
    shown.set_name("Node Maintenance Mode");
  } else {
    shown.set_check_id(std::string(messages::service_maintenance_prefix) + service->id());
    shown.set_name("Service Maintenance Mode");
    shown.set_service_id(service->id());
    shown.set_service_name(service->service());
    *shown.mutable_service_tags() = service->tags();
  }
  const std::string what = service == nullptr ? "node" : "service";
  shown.set_notes(!reason.empty() ? reason
                                  : "Maintenance mode is enabled for this " + what +
                                        ", but no reason was provided. "
                                        "This is a default message.");
  planned.definition.set_id(shown.check_id());
  planned.definition.set_name(shown.name());
  planned.definition.set_notes(shown.notes());
  planned.definition.set_service_id(shown.service_id());
  planned.asked = planned.definition;
  return planned;
}

}  // namespace troupe::actors
