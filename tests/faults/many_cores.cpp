// Preloaded into an agent, it reports as many processors as the variable CORES says.
#include <cstdlib>

#include <dlfcn.h>
#include <sched.h>
#include <sys/sysinfo.h>
#include <unistd.h>

extern "C" {

int get_nprocs() {
  const char* cores = std::getenv("CORES");
  return cores == nullptr ? 1 : static_cast<int>(std::strtol(cores, nullptr, 10));
}

long sysconf(int name) {
  static const auto next = reinterpret_cast<long (*)(int)>(dlsym(RTLD_NEXT, "sysconf"));
  return name == _SC_NPROCESSORS_ONLN || name == _SC_NPROCESSORS_CONF ? get_nprocs() : next(name);
}

int sched_getaffinity(pid_t /*pid*/, size_t cpusetsize, cpu_set_t* cpuset) {
  CPU_ZERO_S(cpusetsize, cpuset);
  for (int core = 0; core < get_nprocs(); ++core)
    CPU_SET_S(core, cpusetsize, cpuset);
  return 0;
}

}  // extern "C"
