// The end of a child process as a descriptor.
#pragma once

#include <sys/types.h>

namespace troupe::actors {

// Readable once the process has ended; it is still to be waited for. The caller closes it.
// -1: errno says why there is none.
int exit_descriptor(pid_t child);

}  // namespace troupe::actors
