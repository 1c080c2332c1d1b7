// Preloaded before libfaketime, which takes every timerfd for one of the wall clock. It would move
// a timer that is already due by its whole offset, and so stop all timers of that thread.
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <unistd.h>

extern "C" int timerfd_settime(int ufd, int flags, const itimerspec* utmr,
                               itimerspec* otmr) noexcept {
  return static_cast<int>(::syscall(SYS_timerfd_settime, ufd, flags, utmr, otmr));
}
