// How many files the process may have open: every waiting query and every watched connection is
// one. Programs that it starts get the limit back that it was started with: some try every
// descriptor that they might have.
#pragma once

#include <sys/resource.h>

namespace troupe::actors {

// As many as the system lets it. Once, before there are other threads.
void allow_many_files();

// What a program that we start may have.
rlimit files_of_programs();

}  // namespace troupe::actors
