// Large targets of a MeshEndpoints response in small rows, because a delta consists of whole rows.
#pragma once

#include "messages/mesh/mesh_gateways.pb.h"

namespace troupe::actors::proxy_config {

// Moves most endpoints of the last target into continuation rows.
void split_last_target(messages::MeshEndpoints& response);

// Appends a row, or only the endpoints of a continuation.
void append_chunk(const messages::MeshTargetEndpoints& row, messages::MeshEndpoints& joined);

}  // namespace troupe::actors::proxy_config
