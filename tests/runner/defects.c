// Has the defect that its argument names, for the test of `tests/run --sanitize`.
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static volatile int shared = INT_MAX;

static void* write_shared(void* unused) {
  shared = 1;
  return unused;
}

static void serve_until(int wanted) {
  sigset_t signals;
  sigfillset(&signals);
  sigprocmask(SIG_BLOCK, &signals, NULL);
  puts("ready");
  fflush(stdout);
  while (sigwaitinfo(&signals, NULL) != wanted) {
  }
}

int main(int count, char** arguments) {
  if (strcmp(arguments[1], "overflow") == 0)
    shared += count;
  if (strcmp(arguments[1], "free") == 0) {
    char* freed = malloc(1);
    free(freed);
    shared = *freed;
  }
  if (strcmp(arguments[1], "race") == 0) {
    // Several threads: the detector may miss two accesses that happen at the same instant.
    pthread_t threads[8];
    for (int i = 0; i < 8; ++i)
      pthread_create(&threads[i], NULL, write_shared, NULL);
    for (int i = 0; i < 8; ++i)
      pthread_join(threads[i], NULL);
  }
  if (strcmp(arguments[1], "leak") == 0) {
    for (int i = 0; i < 8; ++i)
      shared = *strdup(arguments[1]);
  }
  if (strcmp(arguments[1], "abort") == 0) {
    signal(SIGABRT, _Exit);
    abort();
  }
  serve_until(strcmp(arguments[1], "hang") == 0 ? SIGKILL : SIGTERM);
  return 0;
}
