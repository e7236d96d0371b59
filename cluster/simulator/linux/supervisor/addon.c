// Lets the simulator's own thread be the tracer, which halves the context switches of a stop. See `Addon` in host.ts.
#include <linux/fcntl.h>
#include <linux/prctl.h>
#include <linux/ptrace.h>
#include <linux/signal.h>
#include <stddef.h>
#include "shared.h"

// Node-API is a stable ABI, and these declarations save its headers. Each function returns 0 for success.
typedef void *env, *value, *info;
int napi_get_cb_info(env, info, size_t *count, value *args, value *self, void **data);
int napi_get_value_int64(env, value, long *);
int napi_get_value_bigint_int64(env, value, long *, _Bool *is_exact);
int napi_get_buffer_info(env, value, void **data, size_t *length);
int napi_create_int64(env, long, value *);
int napi_create_external_arraybuffer(env, void *data, size_t length, void *finalize, void *hint, value *);
int napi_create_function(env, const char *name, size_t length, value (*)(env, info), void *data, value *);
int napi_set_named_property(env, value object, const char *name, value);

#define MOST_ARGS 7

// A typed array stands for its address.
static void read_args(env e, info call, long words[MOST_ARGS]) {
  value args[MOST_ARGS];
  _Bool is_exact;
  size_t count = MOST_ARGS;
  napi_get_cb_info(e, call, &count, args, NULL, NULL);
  for (size_t i = 0; i < MOST_ARGS; i++) {
    words[i] = 0;
    if (i < count && napi_get_value_int64(e, args[i], &words[i]) && napi_get_value_bigint_int64(e, args[i], &words[i], &is_exact))
      napi_get_buffer_info(e, args[i], (void **)&words[i], NULL);
  }
}

static value number(env e, long word) {
  value result;
  napi_create_int64(e, word, &result);
  return result;
}

static value call(env e, info i) {
  long a[MOST_ARGS];
  read_args(e, i, a);
  return number(e, call6(a[0], a[1], a[2], a[3], a[4], a[5], a[6]));
}

static value copy(env e, info i) {
  long a[MOST_ARGS];
  read_args(e, i, a);
  long remote[] = {a[2], a[4]}, local[] = {a[3], a[4]};
  return number(e, call6(a[0], a[1], (long)local, 1, (long)remote, 1, 0));
}

// All the system calls of a usual stop, since entering the addon costs as much as one of them. Returns ptrace's error.
static value move(env e, info i) {
  enum { RAX = 10 * 8, ORIG_RAX = 15 * 8, STOPPED = 0x7f };
  long a[MOST_ARGS], error = 0;
  read_args(e, i, a);
  struct move *m = (void *)a[0];
  struct parking *parking = (void *)a[1];
  // Two single registers cost less than all.
  if (m->skips) error = CALL(ptrace, PTRACE_POKEUSR, m->tid, ORIG_RAX, -1) ?: CALL(ptrace, PTRACE_POKEUSR, m->tid, RAX, m->result);
  error = error ?: CALL(ptrace, m->request, m->tid, 0, m->signal);
  if (error) return number(e, error);
  m->found = CALL(wait4, m->whom, &m->status, m->flags);
  if (m->found == m->tid && (m->status & 0xff) == STOPPED && !parking->is_parked) error = CALL(ptrace, PTRACE_GETREGS, m->tid, 0, m->registers);
  return number(e, error);
}

static value view(env e, info i) {
  long a[MOST_ARGS];
  value result = NULL;
  read_args(e, i, a);
  napi_create_external_arraybuffer(e, (void *)a[0], a[1], NULL, NULL, &result);
  return result;
}

// Node's own fork would copy the page tables of its whole heap.
static value start(env e, info i) {
  long a[MOST_ARGS], all = -1;
  read_args(e, i, a);
  volatile long mask, argv[] = {a[0], 0}, parent = CALL(getpid, 0);
  CALL(rt_sigprocmask, SIG_SETMASK, &all, &mask, 8);
  long pid = CALL(vfork, 0);
  if (pid == 0) {
    CALL(prctl, PR_SET_PDEATHSIG, SIGKILL);
    long shared = CALL(fcntl, a[1], F_DUPFD, WATCH_FD + 1), watch = CALL(fcntl, a[2], F_DUPFD, WATCH_FD + 1);
    CALL(dup2, shared, SHARED_FD);
    CALL(dup2, watch, WATCH_FD);
    CALL(exit, CALL(getppid, 0) == parent ? -CALL(execve, a[0], argv, argv + 1) : 0);
  }
  CALL(rt_sigprocmask, SIG_SETMASK, &mask, 0, 8);
  return number(e, pid);
}

value napi_register_module_v1(env e, value exports) {
  value function;
#define EXPORT(name) napi_create_function(e, #name, -1, name, NULL, &function), napi_set_named_property(e, exports, #name, function)
  EXPORT(call), EXPORT(copy), EXPORT(move), EXPORT(view), EXPORT(start);
  return exports;
}
