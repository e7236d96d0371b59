// calls FAMILY: prints what calls return. The output depends neither on timing nor on the order of threads.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <linux/filter.h>
#include <linux/futex.h>
#include <linux/rtnetlink.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/inotify.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/msg.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/sem.h>
#include <sys/sendfile.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#define SHOW(call) show(#call, (long)(call))
#define CHILD(...) ({ int pid_ = fork(); if (pid_ == 0) { __VA_ARGS__; _exit(0); } pid_; })
#define MS(count) (&(struct timespec){0, (count) * 1000000L})
#define LENGTH(of) (&(socklen_t){sizeof of})
static char bytes[4 << 20];
static int pair[2];
static volatile int caught, receiver;

static long show(const char *call, long result) {
  result == -1 ? printf("%s: %s\n", call, strerrorname_np(errno)) : printf("%s: %ld\n", call, result);
  return result;
}
static int status_of(int pid, int options) { int status; return waitpid(pid, &status, options) < 0 ? -1 : status & ~0x80; }
static int events_of(int fd, int wanted, int ms) { struct pollfd p = {fd, wanted}; poll(&p, 1, ms); return p.revents; }
static int option(int fd, int level, int name) { int value; return getsockopt(fd, level, name, &value, LENGTH(value)) ?: value; }
static long now(int clock) { struct timespec t; clock_gettime(clock, &t); return t.tv_sec * 1000000000L + t.tv_nsec; }
static struct timespec *soon(int clock) {
  static struct timespec t;
  long at = now(clock) + 5000000;
  return t = (struct timespec){at / 1000000000, at % 1000000000}, &t;
}
static void note(int signal, siginfo_t *info, void *context) { caught++, receiver = gettid(); }
static void handle(int signal, int flags) { sigaction(signal, &(struct sigaction){.sa_sigaction = note, .sa_flags = SA_SIGINFO | flags}, NULL); }
static void tick(int us) { setitimer(ITIMER_REAL, &(struct itimerval){{0, us}, {0, us}}, NULL); }
static pthread_t start(void *(*body)(void *), void *argument) { pthread_t t; pthread_create(&t, NULL, body, argument); return t; }
static void *rest(void *_) { for (;;) usleep(1000); }
static void *report_and_rest(void *_) { return write(pair[1], "x", 1), rest(0); }
static sigset_t *block(int signal) {
  static sigset_t set;
  return sigemptyset(&set), sigaddset(&set, signal), sigprocmask(SIG_BLOCK, &set, NULL), &set;
}

static void signals(void) {
  sigset_t none = {0};
  struct timespec left;
  struct epoll_event event;
  pipe(pair), handle(SIGALRM, 0), handle(SIGUSR1, 0), tick(2000);
  SHOW(read(pair[0], bytes, 1)), SHOW(pause()), SHOW(write(pair[1], bytes, 100000)), SHOW(read(pair[0], bytes, 100000));
  handle(SIGALRM, SA_RESTART);
  int child = CHILD(usleep(20000), write(pair[1], "x", 1), usleep(20000));
  SHOW(read(pair[0], bytes, 9)), SHOW(status_of(child, 0));
  SHOW(nanosleep(&(struct timespec){900}, &left)), SHOW(left.tv_sec > 800), SHOW(poll(NULL, 0, -1)), SHOW(select(0, 0, 0, 0, 0));
  tick(0), caught = 0;
  sigset_t *set = block(SIGUSR1);
  raise(SIGUSR1), SHOW(usleep(2000)), SHOW(caught), SHOW(ppoll(NULL, 0, NULL, &none)), SHOW(caught);
  raise(SIGUSR1), SHOW(caught), SHOW(sigsuspend(&none)), SHOW(caught);
  raise(SIGUSR1), SHOW(epoll_pwait(epoll_create(1), &event, 1, -1, &none)), SHOW(caught);
  raise(SIGUSR1), SHOW(pselect(0, 0, 0, 0, MS(0), &none)), SHOW(caught);
  SHOW(sigtimedwait(set, NULL, MS(2)));
  siginfo_t info;
  child = CHILD(sigqueue(getppid(), SIGUSR1, (union sigval){7}));
  SHOW(sigwaitinfo(set, &info)), SHOW(info.si_int), SHOW(info.si_pid == child), SHOW(usleep(10000));
  int fd = signalfd(-1, set, SFD_NONBLOCK);
  SHOW(read(fd, bytes, 128)), CHILD(kill(getppid(), SIGUSR1)), SHOW(events_of(fd, POLLIN, -1)), SHOW(read(fd, bytes, 256));
  pipe(pair), close(pair[0]), SHOW(status_of(CHILD(write(pair[1], "x", 1)), 0));
  SHOW(status_of(CHILD(*(volatile int *)0 = 0), 0)), SHOW(status_of(CHILD(abort()), 0)), SHOW(kill(-4000000, 0));
  // On Linux, a thread that is still starting unblocks its signals, and may then take one that was meant for the first thread.
  handle(SIGUSR2, 0), pipe(pair);
  for (int i = 0; i < 2; i++) start(report_and_rest, 0), read(pair[0], bytes, 1);
  for (int i = 0; i < 5; i++) kill(getpid(), SIGUSR2), SHOW(receiver == getpid());
}

static void *replace(void *_) { execlp("sh", "sh", "-c", "exit 5", NULL); return 0; }
static void *quit(void *_) { usleep(2000), _exit(6); }
static void *join_first(void *first) { pthread_join((pthread_t)first, NULL), _exit(7); }
static void processes(void) {
  siginfo_t info;
  SHOW(wait(NULL));
  int child = CHILD(rest(0));
  SHOW(waitpid(child, NULL, WNOHANG));
  kill(child, SIGSTOP), SHOW(status_of(child, WUNTRACED)), kill(child, SIGCONT), SHOW(status_of(child, WCONTINUED));
  kill(child, SIGTERM), SHOW(waitid(P_PID, child, &info, WEXITED | WNOWAIT)), SHOW(info.si_status), SHOW(status_of(child, 0));
  child = CHILD(start(rest, 0), rest(0));
  setpgid(child, child), usleep(3000), SHOW(kill(-child, SIGKILL)), SHOW(status_of(-child, 0));
  SHOW(status_of(CHILD(start(rest, 0), raise(SIGKILL)), 0));
  SHOW(status_of(CHILD(start(rest, 0), start(replace, 0), rest(0)), 0)), SHOW(status_of(CHILD(start(rest, 0), replace(0)), 0));
  SHOW(status_of(CHILD(start(quit, 0), rest(0)), 0)), SHOW(status_of(CHILD(start(quit, 0), pthread_exit(0)), 0));
  SHOW(status_of(CHILD(start(join_first, (void *)pthread_self()), pthread_exit(0)), 0));
  SHOW(posix_spawn(&child, "/missing", NULL, NULL, (char *[]){"x", NULL}, NULL)), SHOW(system("exit 3"));
  pipe2(pair, O_CLOEXEC), child = CHILD(execlp("sleep", "sleep", "900", NULL));
  close(pair[1]), SHOW(read(pair[0], bytes, 1)), SHOW(waitpid(child, NULL, WNOHANG)), kill(child, SIGKILL), wait(NULL);
  pipe(pair), prctl(PR_SET_CHILD_SUBREAPER, 1);
  child = CHILD(CHILD(prctl(PR_SET_PDEATHSIG, SIGKILL), write(pair[1], "x", 1), rest(0)), read(pair[0], bytes, 1));
  SHOW(status_of(child, 0)), SHOW(status_of(-1, 0));
  signal(SIGCHLD, SIG_IGN), CHILD(usleep(2000)), SHOW(wait(NULL));
}

static void *count(void *lock) {
  for (int i = 0; i < 20; i++) {
    pthread_mutex_lock(lock);
    int before = caught;
    usleep(10), caught = before + 1, pthread_mutex_unlock(lock);
  }
  return 0;
}
static void *await(void *word) { return (void *)syscall(SYS_futex, word, FUTEX_WAIT_PRIVATE, 0, NULL); }
static void locks(void) {
  int file = memfd_create("shared", 0), words[2] = {0};
  ftruncate(file, 4096);
  struct { pthread_mutex_t lock; sem_t go; } *a = mmap(0, 4096, 3, MAP_SHARED, file, 0), *b = mmap(0, 4096, 3, MAP_SHARED, file, 0);
  sem_init(&a->go, 1, 0), SHOW(sem_timedwait(&a->go, soon(CLOCK_REALTIME))), SHOW(sem_clockwait(&a->go, 1, soon(1)));
  for (int protocol = PTHREAD_PRIO_NONE; protocol <= PTHREAD_PRIO_INHERIT; protocol++) {
    pthread_mutexattr_t kind;
    pthread_mutexattr_init(&kind), pthread_mutexattr_setprotocol(&kind, protocol), pthread_mutex_init(&a->lock, &kind);
    pthread_t one = start(count, &a->lock), two = start(count, &a->lock);
    count(&a->lock), pthread_join(one, 0), pthread_join(two, 0), SHOW(caught);
    pthread_mutexattr_setrobust(&kind, 1), pthread_mutexattr_setpshared(&kind, 1), pthread_mutex_init(&a->lock, &kind);
    CHILD(pthread_mutex_lock(&b->lock), usleep(2000), sem_post(&b->go), usleep(5000));
    SHOW(sem_wait(&a->go)), SHOW(pthread_mutex_lock(&a->lock)), pthread_mutex_consistent(&a->lock), SHOW(pthread_mutex_unlock(&a->lock));
  }
  pthread_t waiter = start(await, words);
  while (syscall(SYS_futex, words, FUTEX_CMP_REQUEUE_PRIVATE, 0, 1, words + 1, 0) == 0) usleep(1000);
  SHOW(syscall(SYS_futex, words, FUTEX_WAKE_PRIVATE, 1));
  SHOW(syscall(SYS_futex, words, FUTEX_WAKE_OP_PRIVATE, 1, 1, words + 1, FUTEX_OP(FUTEX_OP_ADD, 4, FUTEX_OP_CMP_EQ, 0)));
  SHOW(pthread_join(waiter, 0)), SHOW(words[1]), SHOW(await(words + 1)), SHOW(await(0));
  waiter = start(rest, 0), pthread_cancel(waiter), SHOW(pthread_join(waiter, 0));
  int id = semget(IPC_PRIVATE, 1, 0600);
  SHOW(semop(id, &(struct sembuf){0, -1, IPC_NOWAIT}, 1)), SHOW(semtimedop(id, &(struct sembuf){0, -1}, 1, MS(3)));
  CHILD(usleep(3000), semop(id, &(struct sembuf){0, 1}, 1)), SHOW(semop(id, &(struct sembuf){0, -1}, 1)), semctl(id, 0, IPC_RMID);
  CHILD(file = creat("lock", 0600), flock(file, LOCK_EX), lockf(file, F_LOCK, 0), sem_post(&a->go), usleep(5000));
  sem_wait(&a->go), file = creat("lock", 0600), SHOW(lockf(file, F_LOCK, 0)), SHOW(flock(file, LOCK_EX));
}

static void post(union sigval value) { sem_post(value.sival_ptr); }
static void timers(void) {
  struct itimerspec setting;
  for (int clock = CLOCK_REALTIME; clock <= CLOCK_MONOTONIC; clock++) {
    long began = now(clock), expirations;
    SHOW(clock_nanosleep(clock, TIMER_ABSTIME, soon(clock), NULL)), SHOW(now(clock) - began >= 5000000);
    int fd = timerfd_create(clock, 0);
    timerfd_settime(fd, TFD_TIMER_ABSTIME, &(struct itimerspec){*MS(2), *soon(clock)}, NULL), usleep(12000);
    SHOW(read(fd, &expirations, 4)), SHOW(read(fd, &expirations, 8)), SHOW(expirations >= 4);
    timerfd_settime(fd, 0, &(struct itimerspec){0}, &setting), SHOW(setting.it_interval.tv_nsec), SHOW(events_of(fd, POLLIN | POLLOUT, 5));
    while (now(clock) - began < 25000000) {}
  }
  for (long began = __builtin_ia32_rdtsc(); __builtin_ia32_rdtsc() - began < 100000;) {}
  SHOW(nanosleep(MS(1000), NULL)), SHOW(clock_gettime(99, MS(0))), SHOW(alarm(900)), SHOW(alarm(0) > 800);
  struct timeval left = {0, 3000};
  SHOW(select(0, 0, 0, 0, &left)), SHOW(left.tv_usec);
  timer_t timer;
  siginfo_t info;
  sigset_t *set = block(SIGRTMIN);
  timer_create(CLOCK_MONOTONIC, &(struct sigevent){{42}, SIGRTMIN, SIGEV_SIGNAL}, &timer);
  timer_settime(timer, 0, &(struct itimerspec){.it_value = *MS(2)}, NULL);
  SHOW(sigwaitinfo(set, &info)), SHOW(info.si_code), SHOW(info.si_int), SHOW(timer_gettime(timer, &setting) + setting.it_value.tv_nsec);
  SHOW(timer_delete(timer)), SHOW(timer_delete(timer));
  static sem_t fired;
  timer_create(CLOCK_REALTIME, &(struct sigevent){{.sival_ptr = &fired}, 0, SIGEV_THREAD, .sigev_notify_function = post}, &timer);
  timer_settime(timer, 0, &(struct itimerspec){*MS(2), *MS(2)}, NULL), SHOW(sem_wait(&fired)), SHOW(sem_wait(&fired));
}

static void pipes(void) {
  SHOW(mkfifo("fifo", 0600)), SHOW(open("fifo", O_WRONLY | O_NONBLOCK));
  int fd = SHOW(open("fifo", O_RDONLY | O_NONBLOCK));
  SHOW(events_of(fd, POLLIN, 0)), SHOW(read(fd, bytes, 1)), close(fd);
  CHILD(write(open("fifo", O_WRONLY), bytes, 300000));
  FILE *stream = fopen("fifo", "r");
  SHOW(fread(bytes, 1, sizeof bytes, stream)), SHOW(events_of(fileno(stream), POLLIN, 0)), SHOW(lseek(fileno(stream), 0, 0));
  pipe2(pair, O_NONBLOCK), SHOW(fcntl(pair[1], F_SETPIPE_SZ, 8192)), SHOW(write(pair[1], bytes, 9000)), SHOW(fcntl(pair[1], F_GETFL));
  fd_set set = {0};
  // Linux ignores descriptors beyond its table, which has at least 64.
  FD_SET(60, &set), SHOW(select(61, &set, 0, 0, 0));
  SHOW(system("bash -c 'cat <(echo a) - <<<b >/dev/stdout; yes | head -1' | cat"));
  fd = inotify_init(), inotify_add_watch(fd, ".", IN_CREATE), SHOW(events_of(fd, POLLIN, 0));
  CHILD(usleep(2000), mkdir("made", 0700)), SHOW(read(fd, bytes, 999)), puts(((struct inotify_event *)bytes)->name);
}

static void local(void) {
  struct sockaddr_un name = {AF_UNIX, "socket"}, moved = {AF_UNIX, "./moved"}, seen;
  int server = socket(AF_UNIX, SOCK_STREAM, 0), client = socket(AF_UNIX, SOCK_STREAM, 0);
  socklen_t length = sizeof seen;
  SHOW(connect(client, &name, sizeof name)), SHOW(bind(server, &name, sizeof name)), SHOW(bind(client, &name, sizeof name));
  SHOW(connect(client, &name, sizeof name)), SHOW(listen(server, 5)), rename("socket", "moved"), SHOW(connect(client, &moved, sizeof moved));
  int peer = SHOW(accept(server, &seen, &length));
  SHOW(length), length = sizeof seen, getpeername(client, &seen, &length), SHOW(length), puts(seen.sun_path);
  SHOW(option(peer, SOL_SOCKET, SO_PEERCRED) == getpid());
  struct { struct cmsghdr header; int fds[2]; } control = {{sizeof control, SOL_SOCKET, SCM_RIGHTS}};
  struct msghdr message = {0, 0, &(struct iovec){bytes, 1}, 1, &control, sizeof control};
  status_of(CHILD(pipe(pair), write(pair[1], "abc", 3), control.fds[0] = pair[0], control.fds[1] = open("/dev/zero", 0), sendmsg(client, &message, 0)), 0);
  SHOW(recvmsg(peer, &message, 0)), SHOW(message.msg_controllen), SHOW(message.msg_flags);
  for (int i = 0; i < 4; i++) SHOW(control.fds[i % 2]), SHOW(fcntl(control.fds[i % 2], F_GETFD)), SHOW(read(control.fds[i % 2], bytes, 9));
  status_of(CHILD(CHILD(write(client, bytes, sizeof bytes))), 0), SHOW(recv(peer, bytes, sizeof bytes, MSG_WAITALL));
}

static void internet(void) {
  struct sockaddr_in name = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}}, own, seen;
  int server = socket(AF_INET, SOCK_STREAM, 0), client = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
  signal(SIGPIPE, SIG_IGN);
  SHOW(read(client, bytes, 1)), SHOW(write(client, bytes, 1)), SHOW(events_of(client, POLLIN | POLLOUT, 0)), SHOW(accept(server, NULL, NULL));
  bind(server, &name, sizeof name), getsockname(server, &name, LENGTH(name)), SHOW(bind(client, &name, sizeof name));
  SHOW(connect(client, &name, sizeof name)), SHOW(events_of(client, POLLOUT, -1)), SHOW(getpeername(client, &seen, LENGTH(seen)));
  SHOW(option(client, SOL_SOCKET, SO_ERROR)), SHOW(option(client, SOL_SOCKET, SO_ERROR));
  client = socket(AF_INET, SOCK_STREAM, 0), SHOW(connect(client, &name, sizeof name));
  setsockopt(server, SOL_TCP, TCP_NODELAY, &(int){1}, 4), listen(server, 5), SHOW(option(server, SOL_SOCKET, SO_ACCEPTCONN));
  SHOW(connect(client, &name, sizeof name)), SHOW(connect(client, &name, sizeof name));
  int peer = accept4(server, &seen, LENGTH(seen), SOCK_CLOEXEC), file = memfd_create("file", 0);
  getsockname(client, &own, LENGTH(own)), SHOW(memcmp(&own, &seen, sizeof own)), SHOW(fcntl(peer, F_GETFD)), SHOW(option(peer, SOL_TCP, TCP_NODELAY));
  setsockopt(client, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){0, 3000}, sizeof(struct timeval)), SHOW(read(client, bytes, 1));
  ftruncate(file, sizeof bytes), CHILD(sendfile(client, file, NULL, 2 * sizeof bytes));
  SHOW(recv(peer, bytes, sizeof bytes, MSG_WAITALL)), wait(NULL), SHOW(lseek(file, 0, SEEK_CUR));
  setsockopt(client, SOL_SOCKET, SO_LINGER, &(struct linger){1, 0}, sizeof(struct linger)), close(client);
  SHOW(read(peer, bytes, 1)), SHOW(read(peer, bytes, 1)), SHOW(write(peer, bytes, 1));
  client = socket(AF_INET, SOCK_STREAM, 0), connect(client, &name, sizeof name), events_of(server, POLLIN, -1), close(server), SHOW(read(client, bytes, 1));
  name.sin_port = 0;
  for (int i = 0; i < 2; i++) {
    setsockopt(pair[i] = socket(AF_INET, SOCK_STREAM, 0), SOL_SOCKET, SO_REUSEPORT, &(int){1}, 4);
    SHOW(bind(pair[i], &name, sizeof name)), SHOW(listen(pair[i], 5)), getsockname(pair[i], &name, LENGTH(name));
  }
  close(pair[0]), SHOW(connect(client = socket(AF_INET, SOCK_STREAM, 0), &name, sizeof name)), peer = accept(pair[1], NULL, NULL);
  // A connection that this side has closed first keeps its port taken.
  close(pair[1]), close(peer), read(client, bytes, 1), close(client), server = socket(AF_INET, SOCK_STREAM, 0), SHOW(bind(server, &name, sizeof name));
  name.sin_port = 0, server = socket(AF_INET, SOCK_DGRAM, 0), client = socket(AF_INET, SOCK_DGRAM, 0);
  bind(server, &name, sizeof name), getsockname(server, &name, LENGTH(name));
  SHOW(write(client, bytes, 1)), SHOW(sendto(client, bytes, 70000, 0, &name, sizeof name)), SHOW(sendto(client, bytes, 9, 0, &name, sizeof name));
  SHOW(recvfrom(server, bytes, 4, MSG_TRUNC, &seen, LENGTH(seen)));
  struct mmsghdr two[2] = {[0 ... 1] = {{&seen, sizeof seen, &(struct iovec){bytes, 3}, 1}}};
  SHOW(sendmmsg(server, two, 2, 0)), SHOW(recvmmsg(client, two, 2, 0, NULL)), SHOW(two[1].msg_len);
  int control[16] = {0};
  setsockopt(server, SOL_IP, IP_PKTINFO, &(int){1}, 4), sendto(client, bytes, 1, 0, &name, sizeof name);
  SHOW(recvmsg(server, &(struct msghdr){NULL, 0, &(struct iovec){bytes, 3}, 1, control, sizeof control}, 0));
  for (int i = 0; i < 7; i++) SHOW(control[i]);
  close(server), setsockopt(client, SOL_IP, IP_RECVERR, &(char){1}, 1), sendto(client, bytes, 1, 0, &name, sizeof name);
  SHOW(events_of(client, POLLIN, -1)), SHOW(read(client, bytes, 1));
  client = socket(AF_NETLINK, SOCK_RAW, NETLINK_ROUTE), SHOW(events_of(client, POLLIN | POLLOUT, 0));
  SHOW(send(client, &(struct nlmsghdr){16, NLMSG_NOOP, NLM_F_ACK}, 16, 0)), SHOW(events_of(client, POLLIN, 0));
  SHOW(read(client, bytes, 99)), SHOW(events_of(client, POLLIN, 0)), SHOW(recv(client, bytes, 99, MSG_DONTWAIT));
}

static void set(int fd, int level, int name, int value) { setsockopt(fd, level, name, &value, sizeof value); }
static int unacknowledged(int fd) { int count; return ioctl(fd, TIOCOUTQ, &count) ?: count; }
// Prints how a connection ends within six seconds, and whether it has lasted for `ms`.
static void await_end(const char *what, int fd, long since, int ms) {
  events_of(fd, 0, 6000);
  long lasted = (now(CLOCK_MONOTONIC) - since) / 1000000;
  printf("%s: %s %d\n", what, strerrorname_np(option(fd, SOL_SOCKET, SO_ERROR)), lasted >= ms);
}

// On Linux a filter drops the packets. In the simulator, the test cuts the link at the line "cut".
static void timeouts(void) {
  enum { FULL, SENT, IDLE, PROBED, SOONER, LATER, DIAL, RETRY, COUNT };
  struct sockaddr_in name = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
  struct sock_fprog drop = {1, &(struct sock_filter)BPF_STMT(BPF_RET, 0)};
  int server = socket(AF_INET, SOCK_STREAM, 0), fds[COUNT], peers[COUNT], limits[COUNT] = {300, 300, 300, 0, 1500, 2500, 1500};
  bind(server, &name, sizeof name), getsockname(server, &name, LENGTH(name)), listen(server, 9);
  long start = now(CLOCK_MONOTONIC);
  for (int i = 0; i < COUNT; i++) {
    set(fds[i] = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0), SOL_TCP, TCP_USER_TIMEOUT, limits[i]);
    if (i < DIAL) connect(fds[i], &name, sizeof name), peers[i] = accept(server, NULL, NULL), events_of(fds[i], POLLOUT, -1);
    if (i != FULL) continue;
    while (write(fds[i], bytes, sizeof bytes) > 0) {}
    SHOW(unacknowledged(fds[FULL]) > 0), await_end("zero window", fds[i], start, 300), start = now(CLOCK_MONOTONIC);
  }
  write(fds[SENT], "abc", 3), events_of(peers[SENT], POLLIN, -1), usleep(100000), SHOW(unacknowledged(fds[SENT]));
  for (int i = SENT; i <= DIAL; i++) setsockopt(i < DIAL ? peers[i] : server, SOL_SOCKET, SO_ATTACH_FILTER, &drop, sizeof drop);
  puts("cut"), usleep(1000);
  for (int i = PROBED; i <= LATER; i++) {
    set(fds[i], SOL_TCP, TCP_KEEPIDLE, 1), set(fds[i], SOL_TCP, TCP_KEEPINTVL, 1);
    set(fds[i], SOL_TCP, TCP_KEEPCNT, i == SOONER ? 99 : 1), set(fds[i], SOL_SOCKET, SO_KEEPALIVE, 1);
  }
  set(fds[RETRY], SOL_TCP, TCP_SYNCNT, 1), connect(fds[DIAL], &name, sizeof name), connect(fds[RETRY], &name, sizeof name);
  write(fds[SENT], "abcde", 5), SHOW(unacknowledged(fds[SENT]));
  await_end("unacknowledged", fds[SENT], start, 400), await_end("connect", fds[DIAL], start, 1500);
  await_end("keepalive", fds[PROBED], start, 1900), await_end("before the count", fds[SOONER], start, 1900);
  await_end("after the count", fds[LATER], start, 2900), await_end("one retry", fds[RETRY], start, 2900);
  SHOW(events_of(fds[IDLE], POLLIN, 0));
}

// The host need not have IPv6, so the test has the expected output.
static void ipv6(void) {
  struct sockaddr_in6 name = {AF_INET6, htons(80)}, seen;
  int server = socket(AF_INET6, SOCK_STREAM, 0);
  bind(server, &name, sizeof name), listen(server, 5);
  for (char **host = (char *[]){"::1", "localhost", "n1", "nowhere", NULL}; *host; host++) {
    struct addrinfo *to;
    if (getaddrinfo(*host, "80", &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &to) == EAI_NONAME) return;
    connect(socket(to->ai_family, SOCK_STREAM, 0), to->ai_addr, to->ai_addrlen), accept(server, &seen, LENGTH(seen));
    puts(inet_ntop(AF_INET6, &seen.sin6_addr, bytes, 99));
  }
}

static aio_context_t context;
static struct iocb request;
#define SUBMIT(opcode, fd, ...) \
  (request = (struct iocb){.aio_data = 7, .aio_lio_opcode = IOCB_CMD_##opcode, .aio_fildes = fd, __VA_ARGS__}, \
   syscall(SYS_io_submit, context, 1, &(struct iocb *){&request}))
static long outcome(struct timespec *timeout) {
  struct io_event event;
  if (syscall(SYS_io_getevents, context, 1, 1, &event, timeout) < 1) return -999;
  return event.data == 7 && event.obj == (long)&request ? event.res : -998;
}
static void *await_events(void *_) { return SHOW(syscall(SYS_io_getevents, context, 1, 1, bytes, 0)), NULL; }
static void aio(void) {
  int fd = open("a", O_CREAT | O_RDWR, 0600), counter = eventfd(0, 0);
  struct iovec parts[] = {{"ab", 2}, {"cd", 2}};
  SHOW(SUBMIT(FSYNC, fd)), SHOW(syscall(SYS_io_setup, 0, &context)), SHOW(syscall(SYS_io_setup, 4, &context));
  SHOW(syscall(SYS_io_setup, 4, &context)), SHOW(outcome(MS(2)));
  SHOW(SUBMIT(PWRITE, fd, .aio_buf = (long)"hello", .aio_nbytes = 5, .aio_offset = 1)), SHOW(outcome(0));
  SHOW(SUBMIT(PWRITEV, fd, .aio_buf = (long)parts, .aio_nbytes = 2, .aio_rw_flags = RWF_APPEND | RWF_DSYNC)), SHOW(outcome(0));
  SHOW(SUBMIT(PREAD, fd, .aio_buf = (long)bytes, .aio_nbytes = 99, .aio_offset = 1)), SHOW(outcome(0)), puts(bytes);
  SHOW(lseek(fd, 0, SEEK_CUR)), SHOW(SUBMIT(PWRITE, fd)), SHOW(outcome(0));
  SHOW(SUBMIT(FDSYNC, fd, .aio_flags = IOCB_FLAG_RESFD, .aio_resfd = counter)), SHOW(read(counter, bytes, 8)), SHOW(outcome(MS(0)));
  SHOW(SUBMIT(FSYNC, 99)), SHOW(SUBMIT(FSYNC, fd, .aio_nbytes = 1)), SHOW(SUBMIT(NOOP, fd)), SHOW(SUBMIT(PREAD, fd, .aio_offset = -1));
  SHOW(SUBMIT(PWRITE, open("a", O_RDONLY))), SHOW(SUBMIT(FSYNC, fd, .aio_flags = IOCB_FLAG_RESFD, .aio_resfd = fd));
  pipe(pair), SHOW(SUBMIT(POLL, pair[0], .aio_buf = POLLIN)), SHOW(outcome(MS(2))), write(pair[1], "x", 1), SHOW(outcome(0) & POLLIN);
  SHOW(SUBMIT(POLL, counter, .aio_buf = POLLIN)), SHOW(syscall(SYS_io_cancel, context, &request, bytes)), SHOW(outcome(0));
  SHOW(SUBMIT(FSYNC, fd)), SHOW(syscall(SYS_io_destroy, context)), SHOW(syscall(SYS_io_destroy, context));
  context = 0, syscall(SYS_io_setup, 1, &context);
  pthread_t waiter = start(await_events, 0);
  usleep(5000), syscall(SYS_io_destroy, context), pthread_join(waiter, 0);
}

// Lists this program's sockets by ss, without the ports and the pid, which differ.
static void listed(void) {
  struct sockaddr_in name = {AF_INET, 0, htonl(INADDR_LOOPBACK)};
  int server = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), client = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  int udp = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0), local = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  bind(udp, &name, sizeof name), bind(local, &(struct sockaddr_un){AF_UNIX, "here"}, sizeof(struct sockaddr_un)), listen(local, 1);
  bind(server, &name, sizeof name), listen(server, 1), getsockname(server, &name, LENGTH(name)), connect(client, &name, sizeof name);
  write(client, "abc", 3), events_of(accept4(server, 0, 0, SOCK_CLOEXEC), POLLIN, -1);
  system("ss -Hanptux | awk -v own=pid=$PPID, '$0 ~ own \"fd=[3-9]\" { sub(/:.*/, x, $5); sub(/.*fd=/, x, $NF); print $1, $2, $3, $5, $NF }' | sort");
}

// The rest runs only in the simulator.
static void *race(void *name) { for (int i = 0; i < 40; i++) write(1, name, 1); return 0; }
static void chance(void) {
  long drawn[2];
  getrandom(drawn, 8, 0), read(open("/dev/urandom", O_RDONLY), drawn + 1, 8);
  printf("%lx\n%lx\n%lx\n%llx\n", drawn[0], drawn[1], *(long *)getauxval(AT_RANDOM), __builtin_ia32_rdtsc());
  // This is C++'s std::random_device("default")().
  void *library = dlopen("libstdc++.so.6", RTLD_NOW);
  unsigned (*make)(void *, void *) = dlsym(library, "_ZNSt13random_device7_M_initERKNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEE");
  unsigned (*draw)(void *) = dlsym(library, "_ZNSt13random_device9_M_getvalEv");
  make(bytes, (long[4]){(long)"default", 7}), printf("%x\n", draw(bytes));
  pthread_t other = start(race, "a");
  race("b"), pthread_join(other, 0), printf(" %d %p %p %ld\n", getpid(), drawn, malloc(1), now(CLOCK_REALTIME));
}
static void settings(void) {
  int fd = socket(AF_INET, SOCK_STREAM, 0);
  set(fd, SOL_TCP, TCP_NODELAY, 1), set(fd, SOL_TCP, TCP_CORK, 0), set(fd, SOL_TCP, TCP_SYNCNT, 2), set(fd, SOL_IP, IP_FREEBIND, 1);
  set(fd, SOL_SOCKET, SO_RCVLOWAT, 9), set(fd, SOL_TCP, TCP_DEFER_ACCEPT, 1), set(fd, SOL_TCP, TCP_THIN_LINEAR_TIMEOUTS, 1);
  for (int seconds = 0; seconds < 2; seconds++) setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){1, seconds}, sizeof(struct linger));
  fcntl(fd, F_SETFL, O_ASYNC), open("a", O_CREAT | O_RDWR | O_DIRECT, 0600);
}
// Both print how many milliseconds 60,000 calls take.
static void works(void) {
  long began = now(CLOCK_MONOTONIC);
  int fd = open("a", O_CREAT | O_RDWR, 0600);
  ftruncate(fd, 60000);
  while (read(fd, bytes, 1) > 0) {}
  printf("%ld\n", (now(CLOCK_MONOTONIC) - began) / 1000000);
}
static void overwrites(void) {
  long began = now(CLOCK_MONOTONIC);
  int fd = open("a", O_CREAT | O_RDWR, 0600);
  for (int i = 0; i < 36000; i++) pwrite(fd, "a", 1, 0);
  for (int i = 0; i < 18000; i++) lseek(fd, 0, SEEK_SET), write(fd, "a", 1);
  printf("%ld\n", (now(CLOCK_MONOTONIC) - began) / 1000000);
}
static void polls(void) {
  long began = now(CLOCK_MONOTONIC);
  for (long i = 0; i < 60000; i++) syscall(SYS_stat, "missing", bytes, i, i, i, i);
  printf("%ld\n", (now(CLOCK_MONOTONIC) - began) / 1000000);
}
static void spins(void) { while (!caught) {} }
static void unsupported(void) { msgget(IPC_PRIVATE, 0600); }

int main(int argc, char **argv) {
  setvbuf(stdout, NULL, _IONBF, 0), closefrom(3);
#define FAMILY(name) if (!strcmp(argv[1], #name)) return name(), puts("done"), 0;
  FAMILY(signals) FAMILY(processes) FAMILY(locks) FAMILY(timers) FAMILY(pipes) FAMILY(local) FAMILY(internet) FAMILY(timeouts)
  FAMILY(aio) FAMILY(listed) FAMILY(works) FAMILY(overwrites) FAMILY(polls)
  FAMILY(ipv6) FAMILY(chance) FAMILY(settings) FAMILY(spins) FAMILY(unsupported)
  return 2;
}
