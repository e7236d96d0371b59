// shortcuts [times]: makes calls by the instructions of Go's runtime, which the supervisor replaces, and prints their
// results. With `times` it also prints when they end, which depends on the schedule.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

long go(long number, long a, const void *b, long c, long d);
long go_option(long fd, long level, long name, const int *value);
long go_poll(long fd, void *events, long most, long ms);
long go_futex(volatile int *address, long operation, long value);
__asm__(
    "go_option: mov %rcx, %r8; mov %rdx, %rcx; mov %rsi, %rdx; mov %rdi, %rsi; mov $54, %edi\n"
    "go: push %rbx; mov %rdi, %rax; mov %rsi, %rbx; mov %rcx, %rdi; mov %rdx, %rcx; mov %r8, %rsi; mov $4, %r8d\n"
    "   mov %rsi, %r10; mov %rdi, %rdx; mov %rcx, %rsi; mov %rbx, %rdi; syscall; pop %rbx; ret\n"
    "go_poll: mov %rcx, %r10; mov $0, %r8; mov $281, %eax; syscall; ret\n"
    "go_futex: sub $48, %rsp; xor %r10d, %r10d; mov 32(%rsp), %r8; mov 40(%rsp), %r9d; mov $202, %eax; syscall\n"
    "   add $48, %rsp; ret");

// Printing would be a stop, so the lines wait for the end.
static char lines[1 << 20], *end = lines, bytes[1 << 16];
static int has_times, epoll, client, server;
#define SHOW(call) show(#call, call)
#define WRITE(fd, text) go(SYS_write, fd, text, sizeof text - 1, 0)
#define BAD ((void *)8)

static long show(const char *call, long result) {
  struct timespec now = {0};
  if (has_times) clock_gettime(CLOCK_MONOTONIC, &now);
  end += sprintf(end, "%s: %ld at %ld\n", call, result, now.tv_nsec);
  return result;
}
static void show_bytes(long length) { end += sprintf(end, "%.*s\n", (int)length, bytes); }
static void await(int fd, int events) { poll(&(struct pollfd){fd, events}, 1, -1); }

static void connect_pair(void) {
  struct sockaddr_in name = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
  int listener = socket(AF_INET, SOCK_STREAM, 0);
  bind(listener, (void *)&name, sizeof name), listen(listener, 1), getsockname(listener, (void *)&name, &(socklen_t){sizeof name});
  client = socket(AF_INET, SOCK_STREAM, 0), connect(client, (void *)&name, sizeof name), fcntl(client, F_SETFL, O_NONBLOCK);
  server = accept4(listener, NULL, NULL, SOCK_NONBLOCK), close(listener);
  go(SYS_read, server, bytes, 1, 0);
  for (int i = 0; i < 3; i++) SHOW(WRITE(client, "abc"));
}

static void sockets(void) {
  connect_pair();
  SHOW(go(SYS_write, client, BAD, 3, 0)), SHOW(go(SYS_pwrite64, client, "x", 1, 0));
  for (int value = 0; value < 50000; value += 20000) {
    int found;
    SHOW(go_option(server, SOL_TCP, TCP_KEEPIDLE, &value)), SHOW(go_option(server, SOL_SOCKET, SO_KEEPALIVE, &value));
    if (value) getsockopt(server, SOL_TCP, TCP_KEEPIDLE, &found, &(socklen_t){4}), SHOW(found);
  }
  SHOW(go_option(server, SOL_TCP, TCP_NODELAY, BAD)), SHOW(go_option(epoll, SOL_TCP, TCP_NODELAY, &has_times));
  // A buffer that changes after its write.
  for (char digit = '0'; digit <= '9'; digit++) SHOW(go(SYS_write, client, &digit, 1, 0));
  usleep(50000), show_bytes(SHOW(go(SYS_read, server, bytes, 99, 0)));
  shutdown(client, SHUT_WR), SHOW(WRITE(client, "shut"));
  close(client), SHOW(WRITE(client, "closed")), close(server);

  connect_pair();
  usleep(50000), close(server), await(client, POLLERR), SHOW(WRITE(client, "reset")), SHOW(WRITE(client, "broken")), close(client);

  connect_pair();
  long sent = 9, count;
  while ((count = go(SYS_write, client, bytes, 5000, 0)) > 0) sent += count;
  SHOW(count), close(client);
  while (await(server, POLLIN), (count = go(SYS_read, server, bytes, sizeof bytes, 0)) > 0) sent -= count;
  SHOW(sent), close(server);

  // What a process has written is sent although it dies before its next stop.
  connect_pair();
  if (fork() == 0) WRITE(client, "a"), WRITE(client, "b"), WRITE(client, "c"), *(volatile char *)BAD = 0;
  wait(NULL), usleep(50000), show_bytes(SHOW(go(SYS_read, server, bytes, 99, 0)));
}

static void files(void) {
  int fd = open("file", O_CREAT | O_RDWR, 0600), empty = open("empty", O_CREAT | O_RDWR, 0600);
  for (int i = 0; i < 3; i++) SHOW(WRITE(fd, "abcd"));
  lseek(fd, 1, SEEK_SET), SHOW(WRITE(fd, "B")), SHOW(go(SYS_pwrite64, fd, "XY", 2, 6)), SHOW(go(SYS_pwrite64, fd, "X", 1, -1));
  show_bytes(pread(fd, bytes, 99, 0));
  SHOW(go(SYS_write, fd, BAD, 1, 0)), SHOW(go(SYS_write, fd, mmap(NULL, 1, PROT_READ, MAP_PRIVATE, empty, 0), 1, 0));
  fcntl(fd, F_SETFL, O_APPEND), SHOW(WRITE(fd, "end")), SHOW(go(SYS_fdatasync, fd, NULL, 0, 0));
  show_bytes(pread(fd, bytes, 99, 0));
  dup2(open("file", O_RDONLY), fd), SHOW(WRITE(fd, "read-only")), SHOW(go(SYS_fsync, 99, NULL, 0, 0));
}

static volatile int word, caught;
static void *sleep_on_word(void *_) { return (void *)go_futex(&word, FUTEX_WAIT_PRIVATE, 0); }
// Its own calls take the ways of the call that it interrupts.
static void note(int signal) { caught++, go_futex(&word, FUTEX_WAIT_PRIVATE, 7), go_poll(epoll, bytes, 1, 1); }

static void waits(void) {
  pthread_t threads[2];
  void *result;
  SHOW(go_futex(&word, FUTEX_WAIT_PRIVATE, 1)), SHOW(go_futex(BAD, FUTEX_WAIT_PRIVATE, 1));
  for (int i = 0; i < 2; i++) pthread_create(&threads[i], NULL, sleep_on_word, NULL);
  usleep(200000), pthread_kill(threads[0], SIGUSR1), usleep(200000), SHOW(caught);
  for (int i = 0; i < 3; i++) SHOW(go_futex(&word, FUTEX_WAKE_PRIVATE, 1));
  for (int i = 0; i < 2; i++) pthread_join(threads[i], &result), SHOW((long)result);
  SHOW(go_futex(&word, FUTEX_WAKE_PRIVATE, 1));

  struct epoll_event events[2];
  connect_pair();
  SHOW(go_poll(epoll, events, 2, 0)), SHOW(go_poll(epoll, events, 2, 2));
  ualarm(200000, 0), SHOW(go_poll(epoll, events, 2, -1));
  epoll_ctl(epoll, EPOLL_CTL_ADD, server, &(struct epoll_event){EPOLLIN, {.u64 = 42}});
  SHOW(go_poll(epoll, events, 2, -1)), SHOW(events[0].data.u64), SHOW(go_poll(epoll, BAD, 2, -1));
  // Signals that come as a call returns.
  int wrong = 0;
  ualarm(150, 150);
  for (caught = 0; caught < 100;) {
    events[0].data.u64 = 0;
    long count = go_poll(epoll, events, 2, -1);
    wrong += count != 1 || events[0].data.u64 != 42;
  }
  ualarm(0, 0), SHOW(wrong);
}

int main(int argc, char **argv) {
  has_times = argc > 1;
  signal(SIGPIPE, SIG_IGN), signal(SIGUSR1, note), signal(SIGALRM, note);
  epoll = epoll_create1(0);
  for (int i = 0; i < 2; i++) go_poll(epoll, bytes, 1, 1);
  sockets(), files(), waits();
  return printf("%sdone\n", lines) < 0;
}
