// Changes to the tags and metadata of a registered service. Pure.
#pragma once

#include <string>

#include "messages/agent/agent.pb.h"
#include "messages/catalog/catalog.pb.h"
#include "messages/result.hpp"

namespace troupe::actors {

using tag_list = google::protobuf::RepeatedPtrField<std::string>;

// Refuses an empty or contradictory update with errc::bad_request.
messages::result<void> validate_update(const messages::ServiceUpdate& update);

// Idempotent. Tags keep their order, and new ones go last.
void update_tags(const messages::ServiceUpdate& update, tag_list& tags);

// Fails as the registration of the result would.
messages::result<messages::NodeService> updated_service(messages::NodeService service,
                                                        const messages::ServiceUpdate& update);

// The part of an update that a sidecar follows: tags and metadata, each only while they equal its
// service's, as they do when they were inherited.
messages::ServiceUpdate inherited_update(messages::ServiceUpdate update,
                                         const messages::NodeService& service,
                                         const messages::NodeService& sidecar);

// Makes `earlier` change tags as it and then `later` would.
void append_tag_changes(messages::ServiceUpdate& earlier, const messages::ServiceUpdate& later);

}  // namespace troupe::actors
