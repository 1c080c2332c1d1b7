#include "actors/system/crash/crash_report.hpp"

#include <chrono>
#include <cstring>

#include <unistd.h>

#include "actors/system/crash/saved_reports.hpp"
#include "actors/system/crash/standard_error.hpp"
#include "actors/system/crash/symbols.hpp"
#include "actors/system/crash/thread_stacks.hpp"
#include "messages/version.hpp"

namespace troupe::actors::crash {

namespace {

// Its pages are untouched until a crash.
constinit fixed_text<report_capacity> report_text;

// gmtime_r() takes a lock.
void add_time() {
  using namespace std::chrono;
  const auto now = floor<seconds>(system_clock::now());
  const year_month_day date(floor<days>(now));
  const hh_mm_ss time(now - floor<days>(now));
  report_text.add("Time: {}-{:02}-{:02}T{:02}:{:02}:{:02}Z\n", int{date.year()},
                  unsigned{date.month()}, unsigned{date.day()}, time.hours().count(),
                  time.minutes().count(), time.seconds().count());
}

bool is_own_abort(const siginfo_t& signal) {
  return signal.si_code == SI_TKILL && signal.si_pid == ::getpid();
}

void add_summary(const crash_facts& facts) {
  const auto& signal = facts.signal;
  report_text.add("==> {} terminated by signal SIG{}\n", facts.process,
                  ::sigabbrev_np(signal.si_signo));
  if (facts.exception_type != nullptr)
    report_text.add("Uncaught exception: {}\n", demangled(facts.exception_type).view());
  else if (facts.is_fault)
    report_text.add("Fault address: {:#x} (si_code {})\n",
                    reinterpret_cast<std::uintptr_t>(signal.si_addr), signal.si_code);
  else if (!is_own_abort(signal))
    report_text.add("Sent by: PID {}\n", signal.si_pid);
  else if (!last_stderr_line().empty())
    report_text.add("Last message: {}\n", last_stderr_line());
  report_text.add("Version: {}\nBuild ID: {}\nPID: {}\n", messages::troupe_version, facts.build_id,
                  ::getpid());
  add_time();
}

void add_frames(const stack& found, symbols& names) {
  for (std::size_t i = 0; i < found.depth; ++i)
    report_text.add("  {}\n", names.frame_line(i, found.addresses[i]).view());
}

void add_thread(pid_t id, const stack* found, symbols& names) {
  report_text.add("\nThread {} ({}):\n", id, thread_name(id).view());
  if (found != nullptr)
    add_frames(*found, names);
  else
    report_text.add("  {}\n", no_stack_text);
}

}  // namespace

void write_report(const crash_facts& facts) {
  add_summary(facts);
  const auto summary = report_text.view();
  write_standard_error(summary);  // before the symbols are read, which needs the disk
  symbols names;
  add_thread(::gettid(), &facts.own_stack, names);
  if (facts.exception_type != nullptr && facts.last_throw.depth > 0) {
    report_text.add("\nThis thread's last exception was thrown at:\n");
    add_frames(facts.last_throw, names);
  }
  // A signal from outside reaches an arbitrary thread.
  if (!facts.is_fault && !is_own_abort(facts.signal)) {
    await_stacks(facts.other_threads);
    for (const auto& each : facts.other_threads)
      add_thread(each.id, each.found, names);
  }
  report_text.add("\n==> end of the crash report\n");
  write_standard_error(report_text.view().substr(summary.size()));
  save_report(report_text.view());
}

}  // namespace troupe::actors::crash
