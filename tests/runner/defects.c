// Has the defect that its argument names, for the test of `tests/run --sanitize`.
#include <limits.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

static volatile int shared = INT_MAX;

static void* write_shared(void* unused) {
  shared = 1;
  return unused;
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
  return 0;
}
