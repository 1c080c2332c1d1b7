// The actor that reads the catalog for the connections of its io_thread; see README.md.
#pragma once

#include "actors/blocking_query/reader_actor.hpp"

namespace troupe::actors::reads {

catalog_actor spawn_catalog(const node_context& node, reader_settings settings);

}  // namespace troupe::actors::reads
