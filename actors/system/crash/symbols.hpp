// Names code addresses, from the symbol tables of the program and its libraries.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "actors/system/crash/fixed_text.hpp"

struct backtrace_state;

namespace troupe::actors::crash {

using symbol_text = fixed_text<400>;

// In hexadecimal. The symbol file has the same one.
std::string build_id();

// In the tarball /proc/self/exe is the loader. There this opens the program before an upgrade can
// replace it, and returns the descriptor. Otherwise -1.
int keep_program_open();

// A function's name without its parameters, or a type's name.
symbol_text demangled(const char* name);

// Never calls malloc. The first use maps a few megabytes, which libbacktrace cannot release.
class symbols {
 public:
  // "#3 troupe+0x4f1a2b troupe::storage::apply". The offset is what addr2line takes.
  symbol_text frame_line(std::size_t number, std::uintptr_t address);

 private:
  const char* name_at(std::uintptr_t address);

  backtrace_state* tables_ = nullptr;
};

}  // namespace troupe::actors::crash
