#include "actors/system/crash/symbols.hpp"

#include <cerrno>
#include <string_view>

#include <backtrace.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <link.h>
#include <sys/auxv.h>

// libiberty's demangler, which does not allocate. Its header conflicts with <cstring>.
extern "C" int cplus_demangle_v3_callback(const char* name, int options,
                                          void (*append)(const char*, std::size_t, void*),
                                          void* data);

// NOLINTBEGIN(performance-no-int-to-ptr): the loader gives addresses as integers
namespace troupe::actors::crash {

namespace {

constinit fixed_text<32> kept_program_path;

std::string build_id_in(std::string_view notes) {
  const auto padded = [](std::size_t bytes) { return (bytes + 3) / 4 * 4; };
  std::string id;
  for (std::size_t at = 0; at + sizeof(ElfW(Nhdr)) <= notes.size();) {
    const auto& note = *reinterpret_cast<const ElfW(Nhdr)*>(&notes[at]);
    at += sizeof note + padded(note.n_namesz);
    if (note.n_type == NT_GNU_BUILD_ID) {
      for (const char byte : notes.substr(at, note.n_descsz))
        id += fmt::format("{:02x}", static_cast<unsigned char>(byte));
    }
    at += padded(note.n_descsz);
  }
  return id;
}

}  // namespace

std::string build_id() {
  const auto read_first = [](dl_phdr_info* program, std::size_t, void* id) {
    for (int i = 0; i < program->dlpi_phnum; ++i) {
      if (const auto& segment = program->dlpi_phdr[i]; segment.p_type == PT_NOTE)
        *static_cast<std::string*>(id) += build_id_in(
            {reinterpret_cast<const char*>(program->dlpi_addr + segment.p_vaddr), segment.p_memsz});
    }
    return 1;
  };
  std::string id;
  ::dl_iterate_phdr(read_first, &id);
  return id;
}

int keep_program_open() {
  if (::getauxval(AT_BASE) != 0)
    return -1;
  const int program =
      ::open(reinterpret_cast<const char*>(::getauxval(AT_EXECFN)), O_PATH | O_CLOEXEC);
  kept_program_path.add("/proc/self/fd/{}", program);
  return program;
}

symbol_text demangled(const char* name) {
  constexpr int also_types = 1 << 4;  // DMGL_TYPES
  const auto append = [](const char* part, std::size_t size, void* text) {
    static_cast<symbol_text*>(text)->add("{}", std::string_view(part, size));
  };
  symbol_text text;
  if (cplus_demangle_v3_callback(name, also_types, append, &text) == 0) {
    text = {};
    text.add("{}", name);
  }
  return text;
}

const char* symbols::name_at(std::uintptr_t address) {
  struct lookup {
    const char* name = "?";
    bool may_retry = false;
  } found;
  const auto on_error = [](void* data, const char*, int error) {
    static_cast<lookup*>(data)->may_retry = error == EMFILE;
  };
  const auto on_symbol = [](void* data, std::uintptr_t, const char* name, std::uintptr_t,
                            std::uintptr_t) {
    *static_cast<lookup*>(data) = {name != nullptr ? name : "?", false};
  };
  if (tables_ == nullptr)  // with an empty path it reads /proc/self/exe
    tables_ = ::backtrace_create_state(kept_program_path.c_str(), 0, on_error, &found);
  if (tables_ != nullptr)
    ::backtrace_syminfo(tables_, address, on_symbol, on_error, &found);
  if (found.may_retry)  // libbacktrace would remember the failure
    tables_ = nullptr;
  return found.name;
}

symbol_text symbols::frame_line(std::size_t number, std::uintptr_t address) {
  symbol_text line;
  dl_find_object object{};
  if (::_dl_find_object(reinterpret_cast<void*>(address), &object) != 0) {
    line.add("#{} (not a code address)", number);  // it may be data that overwrote the stack
    return line;
  }
  const std::string_view path = object.dlfo_link_map->l_name;
  line.add("#{} {}+{:#x} ", number, path.empty() ? "troupe" : path.substr(path.rfind('/') + 1),
           address - object.dlfo_link_map->l_addr);
  const std::string_view name = name_at(address);
  line.add("{}", name.starts_with("_Z") ? demangled(name.data()).view() : name);
  return line;
}

}  // namespace troupe::actors::crash
// NOLINTEND(performance-no-int-to-ptr)
