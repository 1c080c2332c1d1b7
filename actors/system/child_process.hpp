// A program started by ours. Owns nothing but numbers: whoever starts a child waits for it and
// closes its descriptors. Its environment and working directory are ours; it may have as many files
// open as we could when we were started.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <sys/types.h>

#include "messages/result.hpp"

namespace troupe::actors {

struct child_process {
  pid_t pid = -1;
  int exit_descriptor = -1;    // readable once the process has ended
  int output_descriptor = -1;  // reading end of its standard output and error; -1: they are ours
  int error_descriptor = -1;   // of its standard error, if that is asked for apart
};

enum class child_output : std::uint8_t { one_pipe, errors_apart, ours };

// What a program is given beside its arguments.
struct child_input {
  std::string text;                    // on its standard input
  std::vector<std::string> variables;  // "NAME=value", before those of our environment
  // Our own standard input instead. Such a child stays in our process group, or it could not read
  // from a terminal; every other has a group of its own.
  bool is_ours = false;
  int descriptor = -1;  // in place of either; the group is as `is_ours` says
};

// Blocks until the program is loaded, not longer. Fails with errc::io in the words of Go's os/exec.
messages::result<child_process> start_child(const std::vector<std::string>& arguments,
                                            const child_input& input = {},
                                            child_output output = child_output::one_pipe);

// Takes what waitpid() says of a process that has ended; -1: there is none.
int take_exit_status(pid_t pid);
// The exit code in it: 0-255, or -1 if a signal ended it.
int take_exit_code(pid_t pid);

// Kills every process of the child's group.
void kill_group(pid_t pid);

}  // namespace troupe::actors
