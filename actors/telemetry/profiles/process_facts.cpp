#include "actors/telemetry/profiles/process_facts.hpp"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <system_error>

#include <fmt/format.h>

#include "actors/system/crash/thread_stacks.hpp"
#include "actors/system/process_memory.hpp"

namespace troupe::actors::profiles {

namespace {

std::string text_of(const std::filesystem::path& file) {
  std::ifstream in(file);
  return {std::istreambuf_iterator<char>(in), {}};
}

std::string first_word(const std::string& text) {
  return text.substr(0, text.find_first_of(" \n"));
}

}  // namespace

std::vector<thread_facts> all_threads() {
  std::vector<thread_facts> all;
  std::error_code gone;
  for (const auto& each : std::filesystem::directory_iterator("/proc/self/task", gone)) {
    const auto folder = each.path();
    auto name = text_of(folder / "comm");
    if (name.empty())
      continue;  // it has ended
    name.pop_back();
    all.push_back({std::atoi(folder.filename().c_str()), std::move(name),

                   std::strtoull(first_word(text_of(folder / "schedstat")).c_str(), nullptr, 10)});
  }
  return all;
}

std::string memory_profile() {
  const auto bytes = read_process_memory().anonymous_bytes;
  const auto whoever = reinterpret_cast<std::uintptr_t>(&std::malloc);
  return fmt::format(
      "heap profile: 1: {0} [1: {0}] @ heapprofile\n1: {0} [1: {0}] @ "
      "{1:#x}\n\nMAPPED_LIBRARIES:\n{2}",
      bytes, whoever, mapped_files());
}

std::string thread_profile() {
  const auto threads = all_threads();
  auto text = fmt::format("goroutine profile: total {}\n", threads.size());
  for (const auto& each : threads) {
    const auto found = crash::stack_of(each.id);
    text += found.depth == 0 ? "1 @ 0x1" : "1 @";
    for (const auto address : found.frames())
      text += fmt::format(" {:#x}", address + 1);  // pprof expects return addresses
    text += fmt::format("\n#\t{} ({}), ran for {} ms\n{}\n", each.name, each.id,
                        each.ran_ns / 1'000'000, crash::stack_text(found, "#\t"));
  }
  return text + "--- Memory map: ---\n" + mapped_files();
}

std::string mapped_files() {
  return text_of("/proc/self/maps");
}

}  // namespace troupe::actors::profiles
