// The actor that reads the catalog for the connections of its io_thread; see README.md.
#pragma once

#include "actors/blocking_query/reader_actor.hpp"

namespace troupe::actors::reads {

catalog_actor spawn_catalog(caf::actor_system& system, io_thread& home, reader_needs needs);

}  // namespace troupe::actors::reads
