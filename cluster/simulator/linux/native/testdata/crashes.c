// Crashes in the way that its argument names.
#include <assert.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#define SEPARATE __attribute__((noinline, noipa))

static int *volatile nowhere;
static void (*volatile nothing)(void);
static volatile int calls;
static sigjmp_buf resumed;

SEPARATE void store(void) { *nowhere = 1; }
SEPARATE void check(void) { assert(calls < 0); }
SEPARATE void call(void) { nothing(); calls++; }
SEPARATE void measure(void) { calls += strlen((char *)nowhere); }
SEPARATE int compare(const void *a, const void *b) { return *nowhere; }
SEPARATE void sort(void) { int items[] = {2, 1}; qsort(items, 2, sizeof *items, compare); calls++; }
SEPARATE void recurse(void) { recurse(); calls++; }
SEPARATE void *work(void *unused) { store(); calls++; return 0; }
static void again(int number) { signal(number, SIG_DFL); abort(); }
static void resume(int number) { siglongjmp(resumed, 1); }

SEPARATE void apply(const char *how) {
  pthread_t thread;
  if (!strcmp(how, "handled")) signal(SIGSEGV, again);
  if (!strcmp(how, "survived")) {
    signal(SIGSEGV, resume);
    if (sigsetjmp(resumed, 1)) exit(3);
  }
  if (!strcmp(how, "assert")) check();
  else if (!strcmp(how, "pointer")) call();
  else if (!strcmp(how, "library")) measure();
  else if (!strcmp(how, "callback")) sort();
  else if (!strcmp(how, "overflow")) recurse();
  else if (!strcmp(how, "thread")) pthread_create(&thread, 0, work, 0), pthread_join(thread, 0);
  else store();
  calls++;
}

int main(int count, char **words) {
  apply(words[1]);
  return 0;
}
